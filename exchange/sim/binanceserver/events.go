package binanceserver

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// open is api.open for spot.
func (c *streamClient) open(name string) (cancel func()) {
	if stream, all := strings.CutPrefix(name, "!"); all {
		return c.follow(name, c.server.allSymbolsSource(stream, c.unit), time.Second, c.server.engine.Info().Names()...)
	}
	lower, kind, _ := strings.Cut(name, "@")
	if strings.ToLower(lower) != lower {
		return func() {}
	}
	symbol := strings.ToUpper(lower)
	if kind == "trade" {
		return c.subscribeTrades(c.conn, symbol)
	}
	next, interval := c.server.eventSource(symbol, kind, c.unit)
	return c.follow(name, next, interval, symbol)
}

// follow sends the events of a source when the symbols have trades. A nil source has none.
func (c *streamClient) follow(stream string, next eventSource, interval time.Duration, symbols ...string) (cancel func()) {
	if next == nil {
		return func() {}
	}
	feed := &eventFeed{
		conn: c.conn, stream: stream, next: next, interval: interval,
		traded: make(chan struct{}, 1), done: make(chan struct{}), ended: make(chan struct{}),
	}
	unsubscribe := c.subscribeTrades(feed, symbols...)
	go feed.run()
	return func() {
		unsubscribe()
		close(feed.done)
		<-feed.ended
	}
}

// subscribeTrades subscribes to the trades of those symbols that are listed.
func (c *streamClient) subscribeTrades(listener sim.TradeListener, symbols ...string) (cancel func()) {
	var subscriptions []func()
	for _, symbol := range symbols {
		if unsubscribe, err := c.server.engine.SubscribeTrades(symbol, listener); err == nil {
			subscriptions = append(subscriptions, unsubscribe)
		}
	}
	return func() {
		for _, unsubscribe := range subscriptions {
			unsubscribe()
		}
	}
}

// eventSource creates the events of a stream that are due after one or more trades.
type eventSource func() (events []any, err error)

// eventFeed sends the events of a stream, other than the trades themselves, when there have been trades. It
// implements sim.TradeListener.
type eventFeed struct {
	*conn
	stream   string
	next     eventSource
	interval time.Duration // shortest time between two calls of next
	traded   chan struct{} // receives a value after a trade
	done     chan struct{} // closed to end run
	ended    chan struct{} // closed when run has returned
}

// Trade implements sim.TradeListener.
func (f *eventFeed) Trade(*exchange.TradeEvent) {
	select {
	case f.traded <- struct{}{}:
	default:
	}
}

func (f *eventFeed) run() {
	defer close(f.ended)
	for {
		select {
		case <-f.traded:
		case <-f.done:
			return
		}
		events, err := f.next()
		if err != nil {
			return // the symbol is no longer listed
		}
		for _, event := range events {
			payload, err := json.Marshal(event)
			if err != nil {
				// The events are plain structs of numbers and strings.
				panic(fmt.Sprintf("event of %s does not marshal: %v", f.stream, err))
			}
			f.Send(f.wrap(f.stream, payload))
		}
		select {
		case <-time.After(f.interval):
		case <-f.done:
			return
		}
	}
}

// eventSource returns the source of a kind of stream and the shortest time between two calls, or nil if the
// kind does not exist.
func (s *Server) eventSource(symbol, kind string, unit timeUnit) (eventSource, time.Duration) {
	if interval, found := strings.CutPrefix(kind, "kline_"); found && intervals[interval] != 0 {
		if interval == "1s" {
			return s.klineEvents(symbol, interval, unit), time.Second
		}
		return s.klineEvents(symbol, interval, unit), 2 * time.Second
	}
	// Most events depend only on the newest trade.
	fromNewest := func(of func(exchange.Symbol, exchange.TradeEvent) (any, error)) eventSource {
		return func() ([]any, error) {
			rules, last, err := s.market(symbol)
			if err != nil {
				return nil, err
			}
			event, err := of(rules, last)
			return []any{event}, err
		}
	}
	switch kind {
	case "aggTrade":
		return s.aggregateEvents(symbol, unit), 0
	case "bookTicker":
		return fromNewest(func(rules exchange.Symbol, last exchange.TradeEvent) (any, error) {
			return bookEvent{last.ID, symbol, quoteEvent(quoteOf(rules, last))}, nil
		}), 0
	case "depth5", "depth10", "depth20", "depth5@100ms", "depth10@100ms", "depth20@100ms":
		return fromNewest(func(rules exchange.Symbol, last exchange.TradeEvent) (any, error) {
			return depthOf(rules, last), nil
		}), 100 * time.Millisecond
	case "depth", "depth@100ms":
		return s.depthEvents(symbol, unit), 100 * time.Millisecond
	default:
		if of := s.tickerEvents(kind, unit); of != nil {
			return fromNewest(of), time.Second
		}
		return nil, 0
	}
}

// tickerEvents returns the function that creates the events of a kind of ticker, or nil if the kind does not
// exist.
func (s *Server) tickerEvents(kind string, unit timeUnit) func(exchange.Symbol, exchange.TradeEvent) (any, error) {
	switch kind {
	case "ticker":
		return func(rules exchange.Symbol, last exchange.TradeEvent) (any, error) {
			t, err := s.tickerOf(rules, last, sim.Day, unit)
			return tickerEvent{"24hrTicker", s.stamp(unit), tickerFields(t)}, err
		}
	case "miniTicker":
		return func(rules exchange.Symbol, last exchange.TradeEvent) (any, error) {
			t, err := s.tickerOf(rules, last, sim.Day, unit)
			return miniTickerEvent{
				"24hrMiniTicker", s.stamp(unit), t.Symbol, t.LastPrice, t.Open, t.High, t.Low, t.Volume, t.Quote,
			}, err
		}
	case "ticker_1h", "ticker_4h", "ticker_1d":
		window := strings.TrimPrefix(kind, "ticker_")
		return func(rules exchange.Symbol, last exchange.TradeEvent) (any, error) {
			t, err := s.tickerOf(rules, last, intervals[window], unit)
			return windowEvent{window + "Ticker", s.stamp(unit), windowFields(windowOf(t))}, err
		}
	default:
		return nil
	}
}

// allSymbolsSource returns the source of a stream of all symbols, or nil if there is none with the name. Its
// events are lists of the tickers that have changed.
func (s *Server) allSymbolsSource(name string, unit timeUnit) eventSource {
	kind, found := strings.CutSuffix(name, "@arr")
	of := s.tickerEvents(kind, unit)
	if !found || of == nil || kind == "ticker" { // the real exchange has abolished !ticker@arr
		return nil
	}
	sent := make(map[string]int64) // ids of trades, by symbol
	for _, rules := range s.listed() {
		last, _ := s.newest(rules.Name)
		sent[rules.Name] = lastID(last)
	}
	return func() ([]any, error) {
		changed := []any{}
		for _, rules := range s.listed() {
			last, err := s.newest(rules.Name)
			if err != nil {
				continue // no longer listed
			}
			id := lastID(last)
			if before, known := sent[rules.Name]; id == allTrades || known && id == before {
				continue
			}
			event, err := of(rules, last)
			if err != nil {
				return nil, err
			}
			sent[rules.Name] = id
			changed = append(changed, event)
		}
		return []any{changed}, nil
	}
}

type aggregateEvent struct {
	Event  string `json:"e"`
	Time   int64  `json:"E"`
	Symbol string `json:"s"`
	aggregateJSON
}

// aggregateEvents returns the source of aggregate trades. Trades that belong together are in one event if they
// were made before it was sent.
func (s *Server) aggregateEvents(symbol string, unit timeUnit) eventSource {
	last, _ := s.newest(symbol) // zero if the symbol is not listed
	after := lastID(last)
	return func() (events []any, err error) {
		for a := range groupTrades(s.history(symbol, after, &err), beginAggregate, joinAggregate) {
			events = append(events, aggregateEvent{"aggTrade", s.stamp(unit), symbol, a.json(unit)})
			after = a.last
		}
		return events, err
	}
}

type klineEvent struct {
	Event  string    `json:"e"`
	Time   int64     `json:"E"`
	Symbol string    `json:"s"`
	Kline  klineJSON `json:"k"`
}

type klineJSON struct {
	Start       int64  `json:"t"`
	End         int64  `json:"T"`
	Symbol      string `json:"s"`
	Interval    string `json:"i"`
	FirstID     int64  `json:"f"`
	LastID      int64  `json:"L"`
	Open        fixed  `json:"o"`
	Close       fixed  `json:"c"`
	High        fixed  `json:"h"`
	Low         fixed  `json:"l"`
	Volume      fixed  `json:"v"`
	Trades      int64  `json:"n"`
	Closed      bool   `json:"x"`
	Quote       fixed  `json:"q"`
	TakerVolume fixed  `json:"V"`
	TakerQuote  fixed  `json:"Q"`
	Ignored     string `json:"B"`
}

// klineEvents returns the source of klines. A kline is closed with the first trade after its end.
func (s *Server) klineEvents(symbol, interval string, unit timeUnit) eventSource {
	query := sim.KlineQuery{Interval: intervals[interval], Start: 1, Limit: math.MaxInt, Traded: true} // from the first trade
	if current, _ := s.engine.Klines(symbol, sim.KlineQuery{Interval: query.Interval, Limit: 1}); len(current) > 0 {
		query.Start = current[0].StartTime
	}
	return func() (events []any, err error) {
		klines, err := s.engine.Klines(symbol, query)
		for i, k := range klines {
			events = append(events, klineEvent{"kline", s.stamp(unit), symbol, klineJSON{
				unit.of(k.StartTime), unit.last(k.End), symbol, interval, k.FirstID, k.LastID,
				fixed{k.Open}, fixed{k.Close}, fixed{k.High}, fixed{k.Low}, fixed{k.Volume}, k.Trades, i < len(klines)-1,
				fixed{k.Quote}, fixed{k.TakerVolume}, fixed{k.TakerQuote}, "0",
			}})
			query.Start = k.StartTime
		}
		return events, err
	}
}

type depthEvent struct {
	Event   string     `json:"e"`
	Time    int64      `json:"E"`
	Symbol  string     `json:"s"`
	FirstID int64      `json:"U"`
	LastID  int64      `json:"u"`
	Bids    [][2]fixed `json:"b"`
	Asks    [][2]fixed `json:"a"`
}

// depthEvents returns the source of changes of the order book.
func (s *Server) depthEvents(symbol string, unit timeUnit) eventSource {
	rules, last, _ := s.market(symbol) // zero if the symbol is not listed
	before := depthOf(rules, last)
	return func() ([]any, error) {
		rules, last, err := s.market(symbol)
		if err != nil {
			return nil, err
		}
		now := depthOf(rules, last)
		event := depthEvent{"depthUpdate", s.stamp(unit), symbol, before.LastUpdateID + 1, now.LastUpdateID, changedLevels(before.Bids, now.Bids), changedLevels(before.Asks, now.Asks)}
		before = now
		return []any{event}, nil
	}
}

// changedLevels returns the new levels, and the old ones that are gone with a quantity of 0.
func changedLevels(before, now [][2]fixed) [][2]fixed {
	changed := slices.Clone(now)
	for _, old := range before {
		if !slices.ContainsFunc(now, func(level [2]fixed) bool { return level[0].Equal(old[0].Decimal) }) {
			changed = append(changed, [2]fixed{old[0], {}})
		}
	}
	return changed
}

// lastID returns the id of the newest trade, or allTrades if there is none.
func lastID(newest exchange.TradeEvent) int64 {
	if newest.Price == 0 {
		return allTrades
	}
	return newest.ID
}

// The events of tickers have the fields of the REST answers under short names.

type bookEvent struct {
	UpdateID int64  `json:"u"`
	Symbol   string `json:"s"`
	quoteEvent
}

type quoteEvent struct {
	Bid         fixed `json:"b"`
	BidQuantity fixed `json:"B"`
	Ask         fixed `json:"a"`
	AskQuantity fixed `json:"A"`
}

type miniTickerEvent struct {
	Event     string `json:"e"`
	Time      int64  `json:"E"`
	Symbol    string `json:"s"`
	LastPrice fixed  `json:"c"`
	Open      fixed  `json:"o"`
	High      fixed  `json:"h"`
	Low       fixed  `json:"l"`
	Volume    fixed  `json:"v"`
	Quote     fixed  `json:"q"`
}

type tickerEvent struct {
	Event string `json:"e"`
	Time  int64  `json:"E"`
	tickerFields
}

type windowEvent struct {
	Event string `json:"e"`
	Time  int64  `json:"E"`
	windowFields
}

type windowFields struct {
	Symbol        string `json:"s"`
	Change        fixed  `json:"p"`
	ChangePercent string `json:"P"`
	AveragePrice  fixed  `json:"w"`
	Open          fixed  `json:"o"`
	High          fixed  `json:"h"`
	Low           fixed  `json:"l"`
	LastPrice     fixed  `json:"c"`
	Volume        fixed  `json:"v"`
	Quote         fixed  `json:"q"`
	OpenTime      int64  `json:"O"`
	CloseTime     int64  `json:"C"`
	FirstID       int64  `json:"F"`
	LastID        int64  `json:"L"`
	Trades        int64  `json:"n"`
}

type tickerFields struct {
	Symbol        string `json:"s"`
	Change        fixed  `json:"p"`
	ChangePercent string `json:"P"`
	AveragePrice  fixed  `json:"w"`
	PreviousClose fixed  `json:"x"`
	LastPrice     fixed  `json:"c"`
	LastQuantity  fixed  `json:"Q"`
	Bid           fixed  `json:"b"`
	BidQuantity   fixed  `json:"B"`
	Ask           fixed  `json:"a"`
	AskQuantity   fixed  `json:"A"`
	Open          fixed  `json:"o"`
	High          fixed  `json:"h"`
	Low           fixed  `json:"l"`
	Volume        fixed  `json:"v"`
	Quote         fixed  `json:"q"`
	OpenTime      int64  `json:"O"`
	CloseTime     int64  `json:"C"`
	FirstID       int64  `json:"F"`
	LastID        int64  `json:"L"`
	Trades        int64  `json:"n"`
}
