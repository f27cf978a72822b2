package binanceserver

import (
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// tickersWeight returns the weight of ticker/24hr, which depends on the number of symbols.
func tickersWeight(p params) int {
	switch symbols := 1 + strings.Count(p["symbols"], ","); {
	case p["symbol"] != "", p["symbols"] != "" && symbols <= 20:
		return 2
	case p["symbols"] != "" && symbols <= 100:
		return 40
	default:
		return 80
	}
}

// windowWeight returns the weight of ticker.
func windowWeight(p params) int { return min(4*(1+strings.Count(p["symbols"], ",")), 200) }

func depthWeight(p params) int {
	limit := (&request{params: p}).integer("limit")
	switch {
	case limit <= 100:
		return 5
	case limit <= 500:
		return 25
	case limit <= 1000:
		return 50
	default:
		return 250
	}
}

// tickers returns the ticker of one symbol, or of several symbols without those that have not traded.
// of creates a ticker from the symbol's newest trade, which is zero before the first.
func tickers[T any](s *Server, r *request, of func(exchange.Symbol, exchange.TradeEvent) (T, error)) (any, error) {
	symbols, single := r.symbols(s)
	if r.err != nil {
		return nil, r.err
	}
	found := make([]T, 0, len(symbols))
	for _, symbol := range symbols {
		last, err := s.newest(symbol.Name)
		if err != nil {
			return nil, err
		}
		if last.Price == 0 && !single {
			continue
		}
		ticker, err := of(symbol, last)
		if err != nil {
			return nil, err
		}
		found = append(found, ticker)
	}
	if single {
		return found[0], nil
	}
	return found, nil
}

// newest returns the newest trade of symbol, the zero value before the first.
func (s *Server) newest(symbol string) (exchange.TradeEvent, error) {
	trades, err := s.engine.Trades(symbol, 0, 1)
	if err != nil || len(trades) == 0 {
		return exchange.TradeEvent{}, err
	}
	return trades[0], nil
}

// market returns the rules of a symbol and its newest trade, the zero value before the first.
func (s *Server) market(symbol string) (exchange.Symbol, exchange.TradeEvent, error) {
	rules, err := s.engine.Symbol(symbol)
	if err != nil {
		return exchange.Symbol{}, exchange.TradeEvent{}, err
	}
	last, err := s.newest(symbol)
	return rules, last, err
}

type priceJSON struct {
	Symbol string `json:"symbol"`
	Price  fixed  `json:"price"`
}

func (s *Server) tickerPrice(r *request) (any, error) {
	return tickers(s, r, func(symbol exchange.Symbol, last exchange.TradeEvent) (priceJSON, error) {
		return priceJSON{symbol.Name, fixed{last.Price.Decimal()}}, nil
	})
}

// quote is the best bid and the best ask. The Engine has no orders of other traders, so they are derived
// from the newest trade: it was made at the bid if the buyer was the maker, otherwise at the ask, and
// the other side is one tick away. Both have the quantity of the trade.
type quote struct {
	Bid         fixed `json:"bidPrice"`
	BidQuantity fixed `json:"bidQty"`
	Ask         fixed `json:"askPrice"`
	AskQuantity fixed `json:"askQty"`
}

func quoteOf(symbol exchange.Symbol, last exchange.TradeEvent) quote {
	bid, ask, quantity := last.Price.Decimal(), last.Price.Decimal(), fixed{last.Quantity.Decimal()}
	switch tick := symbol.Filters.TickSize; {
	case last.Price == 0:
	case last.BuyerIsMaker:
		ask = ask.Add(tick)
	default:
		bid = decimal.Max(bid.Sub(tick), decimal.Zero)
	}
	return quote{fixed{bid}, quantity, fixed{ask}, quantity}
}

type bookJSON struct {
	Symbol string `json:"symbol"`
	quote
}

func (s *Server) bookTicker(r *request) (any, error) {
	return tickers(s, r, func(symbol exchange.Symbol, last exchange.TradeEvent) (bookJSON, error) {
		return bookJSON{symbol.Name, quoteOf(symbol, last)}, nil
	})
}

// depthJSON is an order book. Its levels are pairs of price and quantity.
type depthJSON struct {
	LastUpdateID int64      `json:"lastUpdateId"`
	Bids         [][2]fixed `json:"bids"`
	Asks         [][2]fixed `json:"asks"`
}

// depthOf returns an order book with the levels of quoteOf. Each trade updates it.
func depthOf(symbol exchange.Symbol, last exchange.TradeEvent) depthJSON {
	q := quoteOf(symbol, last)
	d := depthJSON{LastUpdateID: last.ID, Bids: [][2]fixed{}, Asks: [][2]fixed{}}
	if q.Bid.Sign() > 0 {
		d.Bids = append(d.Bids, [2]fixed{q.Bid, q.BidQuantity})
	}
	if q.Ask.Sign() > 0 {
		d.Asks = append(d.Asks, [2]fixed{q.Ask, q.AskQuantity})
	}
	return d
}

func (s *Server) depth(r *request) (any, error) {
	symbol := r.symbol(s)
	r.integer("limit") // more than the one level that there is
	if r.err != nil {
		return nil, r.err
	}
	last, err := s.newest(symbol.Name)
	return depthOf(symbol, last), err
}

// tickerJSON holds the statistics of the last 24 hours. Its fields are those of tickerEvent.
type tickerJSON struct {
	Symbol        string `json:"symbol"`
	Change        fixed  `json:"priceChange"`
	ChangePercent string `json:"priceChangePercent"`
	AveragePrice  fixed  `json:"weightedAvgPrice"`
	PreviousClose fixed  `json:"prevClosePrice"`
	LastPrice     fixed  `json:"lastPrice"`
	LastQuantity  fixed  `json:"lastQty"`
	Bid           fixed  `json:"bidPrice"`
	BidQuantity   fixed  `json:"bidQty"`
	Ask           fixed  `json:"askPrice"`
	AskQuantity   fixed  `json:"askQty"`
	Open          fixed  `json:"openPrice"`
	High          fixed  `json:"highPrice"`
	Low           fixed  `json:"lowPrice"`
	Volume        fixed  `json:"volume"`
	Quote         fixed  `json:"quoteVolume"`
	OpenTime      int64  `json:"openTime"`
	CloseTime     int64  `json:"closeTime"`
	FirstID       int64  `json:"firstId"`
	LastID        int64  `json:"lastId"`
	Trades        int64  `json:"count"`
}

type miniTickerJSON struct {
	Symbol    string `json:"symbol"`
	Open      fixed  `json:"openPrice"`
	High      fixed  `json:"highPrice"`
	Low       fixed  `json:"lowPrice"`
	LastPrice fixed  `json:"lastPrice"`
	Volume    fixed  `json:"volume"`
	Quote     fixed  `json:"quoteVolume"`
	OpenTime  int64  `json:"openTime"`
	CloseTime int64  `json:"closeTime"`
	FirstID   int64  `json:"firstId"`
	LastID    int64  `json:"lastId"`
	Trades    int64  `json:"count"`
}

// windowJSON holds the statistics of a time that the client chooses. Its fields are those of windowEvent.
type windowJSON struct {
	Symbol        string `json:"symbol"`
	Change        fixed  `json:"priceChange"`
	ChangePercent string `json:"priceChangePercent"`
	AveragePrice  fixed  `json:"weightedAvgPrice"`
	Open          fixed  `json:"openPrice"`
	High          fixed  `json:"highPrice"`
	Low           fixed  `json:"lowPrice"`
	LastPrice     fixed  `json:"lastPrice"`
	Volume        fixed  `json:"volume"`
	Quote         fixed  `json:"quoteVolume"`
	OpenTime      int64  `json:"openTime"`
	CloseTime     int64  `json:"closeTime"`
	FirstID       int64  `json:"firstId"`
	LastID        int64  `json:"lastId"`
	Trades        int64  `json:"count"`
}

func windowOf(t tickerJSON) windowJSON {
	return windowJSON{
		t.Symbol, t.Change, t.ChangePercent, t.AveragePrice, t.Open, t.High, t.Low, t.LastPrice, t.Volume, t.Quote,
		t.OpenTime, t.CloseTime, t.FirstID, t.LastID, t.Trades,
	}
}

func (s *Server) dayTicker(r *request) (any, error) {
	return s.statistics(r, sim.Day, func(t tickerJSON) any { return t })
}

// windowTicker returns the statistics of a number of minutes, hours or days.
func (s *Server) windowTicker(r *request) (any, error) {
	window := sim.Day
	if text := r.matching("windowSize", windowRange); text != "" {
		n, _ := strconv.Atoi(text[:len(text)-1]) // one or two digits
		window = sim.Interval(n) * map[byte]sim.Interval{'m': sim.Minute, 'h': sim.Hour, 'd': sim.Day}[text[len(text)-1]]
	}
	if !r.has("symbols") {
		r.required("symbol")
	}
	return s.statistics(r, window, func(t tickerJSON) any { return windowOf(t) })
}

// statistics returns the tickers of a window as of converts them, or short ones if the client wants that.
func (s *Server) statistics(r *request, window sim.Interval, of func(tickerJSON) any) (any, error) {
	if r.has("type") && r.choice("type", invalid("type"), "FULL", "MINI") == "MINI" {
		of = func(t tickerJSON) any {
			return miniTickerJSON{
				t.Symbol, t.Open, t.High, t.Low, t.LastPrice, t.Volume, t.Quote, t.OpenTime, t.CloseTime, t.FirstID, t.LastID, t.Trades,
			}
		}
	}
	return tickers(s, r, func(symbol exchange.Symbol, last exchange.TradeEvent) (any, error) {
		t, err := s.tickerOf(symbol, last, window, r.unit)
		return of(t), err
	})
}

// tickerOf returns the statistics of a window that ends with the newest trade.
func (s *Server) tickerOf(symbol exchange.Symbol, last exchange.TradeEvent, window sim.Interval, unit timeUnit) (tickerJSON, error) {
	sum, before, err := s.engine.Summary(symbol.Name, window)
	if err != nil {
		return tickerJSON{}, err
	}
	if sum.Trades == 0 {
		return tickerJSON{Symbol: symbol.Name, ChangePercent: "0.000", FirstID: -1, LastID: -1}, nil
	}
	q, change := quoteOf(symbol, last), last.Price.Decimal().Sub(sum.Open)
	return tickerJSON{
		Symbol: symbol.Name, Change: fixed{change}, ChangePercent: change.Shift(2).DivRound(sum.Open, 3).StringFixed(3),
		AveragePrice: fixed{sum.Quote.DivRound(sum.Volume, symbol.PriceScale().Places())}, PreviousClose: fixed{before},
		LastPrice: fixed{last.Price.Decimal()}, LastQuantity: fixed{last.Quantity.Decimal()},
		Bid: q.Bid, BidQuantity: q.BidQuantity, Ask: q.Ask, AskQuantity: q.AskQuantity,
		Open: fixed{sum.Open}, High: fixed{sum.High}, Low: fixed{sum.Low}, Volume: fixed{sum.Volume}, Quote: fixed{sum.Quote},
		OpenTime: unit.of(sum.StartTime), CloseTime: unit.of(last.TradeTime), FirstID: sum.FirstID, LastID: sum.LastID, Trades: sum.Trades,
	}, nil
}
