// Package b596399 keeps programs working that were written for the API of release b596399. They know one strategy, naive,
// whose settings were those of the symbol. Their requests are translated, and answers have the old fields besides today's.
// The description of the API has neither.
package b596399

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/naive"
)

// book is the name of the only strategy, and of its book.
const book = "naive"

// paramNames are the parameters that were fields of their own.
var paramNames = []string{"chunks", "buy_down_interval", "profit_target", "rebuy_interval"}

// Change translates the body of a request that changes a symbol. A body without old fields stays as it is, also if it is
// invalid.
func Change(body []byte) []byte { return translate(body, change) }

// Backtest translates the body of a request for a backtest, like Change.
func Backtest(body []byte) []byte { return translate(body, backtest) }

// translate passes the fields of a JSON object to change, which reports whether it has changed them.
func translate(body []byte, change func(fields map[string]json.RawMessage) bool) []byte {
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil || !change(fields) {
		return body
	}
	return encode(fields)
}

func change(body map[string]json.RawMessage) bool {
	trading, found := takeParams(body)
	if status, ok := body["trading_status"]; ok {
		if string(status) == `"off"` {
			status = encode(strategy.Stopping) // which ends in off
		}
		trading["status"], found = status, true
		delete(body, "trading_status")
	}
	if budget, ok := body["budget"]; ok {
		trading["budget"], found = budget, true
		delete(body, "budget")
	}
	if found {
		body["book"], body["trading"] = encode(book), encode(trading)
	}
	return found
}

func backtest(body map[string]json.RawMessage) bool {
	var settings map[string]json.RawMessage
	if json.Unmarshal(body["settings"], &settings) != nil {
		return false
	}
	changed, found := takeParams(settings)
	if found {
		maps.Copy(settings, changed)
		body["settings"] = encode(settings)
	}
	return found
}

// takeParams moves the parameters from fields to settings of a book.
func takeParams(fields map[string]json.RawMessage) (trading map[string]json.RawMessage, found bool) {
	trading, params := make(map[string]json.RawMessage), make(map[string]json.RawMessage)
	for _, name := range paramNames {
		if value, ok := fields[name]; ok {
			params[name] = value
			delete(fields, name)
		}
	}
	if len(params) > 0 {
		trading["params"] = encode(params)
	}
	return trading, len(params) > 0
}

func encode(v any) json.RawMessage {
	text, _ := json.Marshal(v) // strings and JSON that was decoded
	return text
}

// The answers with the old fields.
type (
	settings struct {
		api.Settings
		Trading tradingSettings `json:"trading"`
	}
	tradingSettings struct {
		Status strategy.Status `json:"status"`
		Budget decimal.Decimal `json:"budget"`
		values
	}
	values struct {
		Chunks          int64           `json:"chunks"`
		BuyDownInterval decimal.Decimal `json:"buy_down_interval"`
		ProfitTarget    decimal.Decimal `json:"profit_target"`
		RebuyInterval   decimal.Decimal `json:"rebuy_interval"`
	}
	symbolStatus struct {
		api.SymbolStatus
		Trading tradingSettings `json:"trading"`
	}
	status struct {
		api.Status
		Symbols []symbolStatus `json:"symbols"`
	}
	bookSettings struct {
		strategy.Settings
		*values
	}
	backtestResult struct {
		api.BacktestResult
		Settings bookSettings `json:"settings"`
	}
	position struct {
		*strategy.Position
		ID     string          `json:"position_id"`
		Slot   int             `json:"slot"`
		State  string          `json:"state"`
		Profit decimal.Decimal `json:"profit"`
		Buy    *exchange.Order `json:"buy,omitempty"`
		Sell   *exchange.Order `json:"sell,omitempty"`
	}
)

// Answer returns an answer or event with the old fields. Other values stay as they are.
func Answer(v any) any {
	switch v := v.(type) {
	case api.Settings:
		return settings{v, tradingOf(v.Books)}
	case []api.Settings:
		return each(v, func(s api.Settings) any { return Answer(s) })
	case api.Status:
		s := status{Status: v, Symbols: make([]symbolStatus, len(v.Symbols))}
		for i := range v.Symbols {
			s.Symbols[i] = symbolStatus{v.Symbols[i], tradingOf(v.Symbols[i].Books)}
		}
		return s
	case *strategy.Settings:
		return bookOf(*v)
	case api.Backtest:
		return Answer(api.BacktestResult{Backtest: v})
	case []api.Backtest:
		return each(v, func(b api.Backtest) any { return Answer(b) })
	case api.BacktestResult:
		return backtestResult{v, bookOf(v.Settings)}
	case *strategy.Position:
		return positionOf(v)
	case []*strategy.Position:
		return each(v, func(p *strategy.Position) any { return positionOf(p) })
	default:
		return v
	}
}

// each returns the results of do. Those of an empty list are one, too, not null.
func each[T any](list []T, do func(T) any) []any {
	all := make([]any, len(list))
	for i, v := range list {
		all[i] = do(v)
	}
	return all
}

func tradingOf(books []strategy.Settings) tradingSettings {
	s := strategy.DefaultSettings(book)
	if i := slices.IndexFunc(books, func(b strategy.Settings) bool { return b.Book == book }); i >= 0 {
		s = books[i]
	}
	t := tradingSettings{Status: s.Status, Budget: s.Budget}
	if s.Status == strategy.Stopping {
		t.Status = strategy.Off // that release had no other name for it
	}
	if values := bookOf(s).values; values != nil {
		t.values = *values
	}
	return t
}

// bookOf adds the parameters if the strategy is naive.
func bookOf(s strategy.Settings) bookSettings {
	if s.Strategy != naive.Definition.Name {
		return bookSettings{Settings: s}
	}
	params, err := naive.Definition.Complete(s.Params)
	if err != nil {
		params = s.Params
	}
	return bookSettings{s, &values{
		params["chunks"].IntPart(), params["buy_down_interval"], params["profit_target"], params["rebuy_interval"],
	}}
}

func positionOf(p *strategy.Position) position {
	old := position{Position: p, ID: strconv.FormatInt(p.Number, 10), Slot: p.Lot, State: "open"}
	if len(p.Orders) > 0 {
		if id, found := strings.CutPrefix(p.Orders[0].ClientID, "hh-"); found {
			old.ID, _, _ = strings.Cut(id, "-")
		}
	}
	switch {
	case p.End != 0 && p.Bought.Sign() > 0:
		old.State, old.Profit = "finished", p.Profit()
	case p.End != 0:
		old.State = "dropped"
	}
	if o := p.Last(exchange.Buy, 0); o != nil {
		old.Buy = &o.Order
	}
	if o := p.Last(exchange.Sell, 0); o != nil {
		old.Sell = &o.Order
	}
	return old
}
