package binanceserver

import (
	"encoding/json"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
)

func (s *Server) ping(*request) (any, error) { return struct{}{}, nil }

func (s *Server) time(r *request) (any, error) {
	return struct {
		ServerTime int64 `json:"serverTime"`
	}{s.stamp(r.unit)}, nil
}

// stamp returns the current time in the unit.
func (s *Server) stamp(u timeUnit) int64 { return u.of(exchange.MicrosOf(s.now())) }

func (s *Server) exchangeInfo(r *request) (any, error) {
	symbols, _ := r.symbols(s)
	if r.err != nil {
		return nil, r.err
	}
	info := s.engine.Info()
	info.Symbols = slices.Clone(symbols)
	for i := range info.Symbols {
		if symbol := &info.Symbols[i]; symbol.Permissions == nil {
			symbol.Permissions = [][]string{{"SPOT"}}
		}
	}
	info.ServerTime = exchange.MicrosOf(s.now())
	if r.unit == micros {
		// MarshalExchangeInfo writes milliseconds. Multiplied by 1000 they become microseconds.
		info.ServerTime *= 1000
	}
	document, err := wire.MarshalExchangeInfo(info)
	return json.RawMessage(document), err
}

// executionRules returns no rule for each symbol: the Engine has no price range.
func (s *Server) executionRules(r *request) (any, error) {
	symbols, _ := r.symbols(s)
	rules := make([]map[string]any, len(symbols))
	for i, symbol := range symbols {
		rules[i] = map[string]any{"symbol": symbol.Name, "rules": []any{}}
	}
	return map[string]any{"symbolRules": rules}, r.err
}

func rulesWeight(p params) int {
	if p["symbol"] == "" && p["symbols"] == "" {
		return 40
	}
	return min(2*(1+strings.Count(p["symbols"], ",")), 40)
}

// symbols returns the symbols named by the parameter symbol or symbols, or all symbols. single is true
// if the parameter symbol is set.
func (r *request) symbols(s *Server) (symbols []exchange.Symbol, single bool) {
	switch {
	case r.has("symbol") && r.has("symbols"):
		r.fail(refuse(codeParameterCombination, "Combination of optional parameters invalid."))
		return nil, false
	case r.has("symbol"):
		return []exchange.Symbol{r.symbol(s)}, true
	case !r.has("symbols"):
		return s.listed(), false
	}
	var names []string
	if err := json.Unmarshal([]byte(r.params["symbols"]), &names); err != nil {
		r.fail(illegal("symbols", symbolsRange))
		return nil, false
	}
	for i, name := range names {
		symbol, err := s.symbol(name)
		switch {
		case err != nil:
			r.fail(err)
		case slices.Contains(names[:i], name):
			r.fail(refuse(codeDuplicateSymbols, "Symbol is present multiple times in the list."))
		}
		symbols = append(symbols, symbol)
	}
	return symbols, false
}

type tradeJSON struct {
	ID           int64 `json:"id"`
	Price        fixed `json:"price"`
	Quantity     fixed `json:"qty"`
	Quote        fixed `json:"quoteQty"`
	Time         int64 `json:"time"`
	IsBuyerMaker bool  `json:"isBuyerMaker"`
	IsBestMatch  bool  `json:"isBestMatch"`
}

// trades returns the trades with ids from fromId upwards, or the newest ones without fromId.
func (s *Server) trades(r *request) (any, error) {
	symbol, fromID, limit := r.symbol(s), r.integer("fromId"), r.limit()
	if r.err != nil {
		return nil, r.err
	}
	if r.has("fromId") && fromID == 0 {
		fromID = -1 // 0 would return the newest trades
	}
	trades, err := s.engine.Trades(symbol.Name, fromID, limit)
	if err != nil {
		return nil, err
	}
	answer := make([]tradeJSON, 0, len(trades))
	for _, t := range trades {
		price, quantity := t.Price.Decimal(), t.Quantity.Decimal()
		answer = append(answer, tradeJSON{
			ID: t.ID, Price: fixed{price}, Quantity: fixed{quantity}, Quote: fixed{price.Mul(quantity)},
			Time: r.unit.of(t.TradeTime), IsBuyerMaker: t.BuyerIsMaker, IsBestMatch: true,
		})
	}
	return answer, nil
}

func (s *Server) avgPrice(r *request) (any, error) {
	symbol := r.symbol(s)
	if r.err != nil {
		return nil, r.err
	}
	minutes, price, last, err := s.engine.AveragePrice(symbol.Name)
	return struct {
		Minutes   int   `json:"mins"`
		Price     fixed `json:"price"`
		CloseTime int64 `json:"closeTime"`
	}{minutes, fixed{price.Round(max(places, symbol.PriceScale().Places()))}, r.unit.of(last)}, err
}
