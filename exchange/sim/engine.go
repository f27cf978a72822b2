package sim

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// Engine is the matching engine of a simulated exchange. It is safe for concurrent use.
//
// A request that is rejected returns an error that errors.As finds as *wire.Error, with
// the code and message of the real exchange. If the state or the journal cannot be
// written, that is code -1000 with status 500.
type Engine struct {
	cfg Config

	mu        sync.Mutex // guards the fields below
	state     *state
	log       *stateLog   // nil without a data directory
	journal   *appendFile // nil without a journal file
	listeners map[string]*listeners
	reporters map[string][]*reporter // by account
	pasts     map[string]past        // by symbol
	counts    Counts
	payInBNB  bool
}

// New returns an Engine with the state of its data directory. The caller must close it.
func New(cfg Config) (*Engine, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("simulated exchange: %w", err)
	}
	e := &Engine{
		cfg:       cfg,
		state:     newState(cfg),
		listeners: make(map[string]*listeners),
		reporters: make(map[string][]*reporter),
		pasts:     make(map[string]past),
	}
	for _, s := range cfg.Info.Symbols {
		e.listeners[s.Name] = newListeners()
	}
	if err := e.open(); err != nil {
		return nil, fmt.Errorf("simulated exchange: %w", errors.Join(err, e.Close()))
	}
	return e, nil
}

func (e *Engine) open() error {
	var lastLines []byte
	var err error
	if e.cfg.DataDir != "" {
		if e.log, lastLines, err = openStateLog(e.cfg.DataDir, e.state); err != nil {
			return err
		}
	}
	if e.cfg.Journal != "" {
		if e.journal, err = openJournal(e.cfg.Journal, lastLines); err != nil {
			return err
		}
	}
	if e.log != nil {
		return e.log.rewrite(e.state)
	}
	return nil
}

// Close closes the files. It writes nothing, so a process that is killed loses nothing.
func (e *Engine) Close() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	var err error
	if e.journal != nil {
		err = e.journal.close()
	}
	if e.log != nil {
		err = errors.Join(err, e.log.close())
	}
	return err
}

// Now returns the time of the exchange's clock.
func (e *Engine) Now() time.Time { return e.cfg.Now() }

// Info returns the exchange info with the current time. The caller must not change the
// symbols.
func (e *Engine) Info() exchange.ExchangeInfo {
	e.mu.Lock()
	defer e.mu.Unlock()
	info := e.cfg.Info
	info.ServerTime = exchange.MicrosOf(e.cfg.Now())
	return info
}

// Symbol returns the current rules of a symbol, or an error if the symbol is not listed.
func (e *Engine) Symbol(name string) (exchange.Symbol, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(name)
	if err != nil {
		return exchange.Symbol{}, err
	}
	return m.rules, nil
}

// LastRules is Symbol, but also knows delisted symbols. ok is false for one that was never listed.
func (e *Engine) LastRules(name string) (rules exchange.Symbol, ok bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if m := e.state.market(name); m != nil {
		return m.rules, true
	}
	return exchange.Symbol{}, false
}

// SetSymbol changes the status and the filters of a listed symbol. Open orders stay as they
// are. A restart loses the change.
func (e *Engine) SetSymbol(s exchange.Symbol) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(s.Name)
	if err != nil {
		return fmt.Errorf("set symbol %q: %w", s.Name, err)
	}
	old := m.rules
	if s.BaseAsset != old.BaseAsset || s.QuoteAsset != old.QuoteAsset || s.Filters.AvgPriceMinutes != old.Filters.AvgPriceMinutes {
		return fmt.Errorf("set symbol %s: the assets and the period of the average price cannot change", s.Name)
	}
	e.setRules(m, s)
	return nil
}

func (e *Engine) setRules(m *market, s exchange.Symbol) {
	m.rules = s
	symbols := slices.Clone(e.cfg.Info.Symbols) // callers of Info have the old ones
	symbols[slices.IndexFunc(symbols, func(listed exchange.Symbol) bool { return listed.Name == s.Name })] = s
	e.cfg.Info.Symbols = symbols
}

// SetInfo replaces the exchange info. Orders of symbols that it lacks are rejected. A restart loses the
// change.
func (e *Engine) SetInfo(info exchange.ExchangeInfo) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.cfg.Info, e.state.cfg.Info = info, info
	for _, m := range e.state.markets {
		m.listed = false
	}
	for _, rules := range info.Symbols {
		m := e.state.markets[rules.Name]
		if m == nil {
			e.state.markets[rules.Name] = newMarket(rules, true, e.cfg.KeepTrades)
		} else {
			m.rules, m.listed = rules, true
		}
		if e.listeners[rules.Name] == nil {
			e.listeners[rules.Name] = newListeners()
		}
	}
}

// Delist cancels the open orders of a symbol and removes it from the exchange info. Requests for it are then rejected, and
// a Walk makes no more trades of it. A restart lists it again.
func (e *Engine) Delist(symbol string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return fmt.Errorf("delist %q: %w", symbol, err)
	}
	if err := e.cancelEveryone(symbol); err != nil {
		return fmt.Errorf("delist %s: %w", symbol, err)
	}
	m.listed, m.rules.Status = false, exchange.StatusDelisted
	e.cfg.Info.Symbols = slices.DeleteFunc(slices.Clone(e.cfg.Info.Symbols), func(s exchange.Symbol) bool { return s.Name == symbol })
	return nil
}

// cancelEveryone cancels the open orders of all accounts in a symbol.
func (e *Engine) cancelEveryone(symbol string) error {
	for _, account := range slices.Sorted(maps.Keys(e.state.accounts)) {
		r := CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: symbol}}
		if _, err := e.cancelAll(r); err != nil && !errors.Is(err, exchange.ErrUnknownOrder) {
			return err
		}
	}
	return nil
}

// Reset deletes all accounts, orders and trades, as the operator of the testnet does about
// once a month. The ids of orders and trades start again. Listeners keep their subscriptions.
func (e *Engine) Reset() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	empty := newState(e.cfg)
	if e.log != nil {
		if err := e.log.rewrite(empty); err != nil {
			return err
		}
	}
	e.state = empty
	return nil
}

// Trade makes a trade on the exchange. It fills the orders whose price the trade goes
// through, triggers those whose stop price it reaches, adds the trade to the history, and
// delivers it to the symbol's listeners and then the reports of the orders to theirs. The id must be higher than that of the trade
// before. An EventTime of zero is set to the current time.
func (e *Engine) Trade(t exchange.TradeEvent) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.trade(t)
}

// tradeNext is Trade with the next id. It does nothing while the symbol is not trading.
func (e *Engine) tradeNext(t exchange.TradeEvent) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if m := e.state.markets[t.Symbol]; m != nil && m.rules.Status != exchange.StatusTrading {
		return nil
	}
	m, err := e.market(t.Symbol)
	if err != nil {
		return err
	}
	t.ID = m.average.last.ID + 1
	return e.trade(t)
}

// trade is Trade for callers that hold e.mu.
func (e *Engine) trade(t exchange.TradeEvent) error {
	m, err := e.market(t.Symbol)
	if err != nil {
		return fmt.Errorf("trade %s %d: %w", t.Symbol, t.ID, err)
	}
	last := m.average.last
	switch {
	case t.ID < 0:
		return fmt.Errorf("trade %s %d: ids start at 0", t.Symbol, t.ID)
	case t.ID <= last.ID && last.Price != 0:
		return fmt.Errorf("trade %s %d: ids must rise, the last one is %d", t.Symbol, t.ID, last.ID)
	case t.Price <= 0 || t.Quantity <= 0:
		return fmt.Errorf("trade %s %d: price %s and quantity %s must be above 0", t.Symbol, t.ID, t.Price, t.Quantity)
	}
	now := e.micros()
	if t.EventTime == 0 {
		t.EventTime = now
	}
	for _, a := range m.holders {
		if _, err := e.liquidate(a, m, t.Trade()); err != nil {
			return err
		}
	}
	e.state.trade = t
	r := &record{Kind: kindTrade, Trade: &e.state.trade, Changes: e.state.match(&t, now)}
	e.discount("", r.Changes)
	if err := e.commit(r); err != nil {
		return fmt.Errorf("trade %s %d: %w", t.Symbol, t.ID, err)
	}
	e.counts.Trades++
	e.listeners[t.Symbol].publish(t)
	e.publish(r.Changes, "", now)
	return e.displaceLimitExits(m)
}

// Trades returns up to limit trades of symbol with ids from fromID upwards, in order of
// id. It returns the newest if fromID is zero, and the oldest if fromID is negative. A
// limit of zero means 500.
func (e *Engine) Trades(symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return nil, err
	}
	return m.history.from(symbol, fromID, limitOrDefault(limit)), nil
}

// AveragePrice returns the volume-weighted average price that the filters use, the number
// of minutes that it covers, and the time of the newest trade, at which they end. If
// minutes is 0, the price is that of the newest trade. The price is zero before the first
// trade.
func (e *Engine) AveragePrice(symbol string) (minutes int, price decimal.Decimal, last exchange.Micros, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return 0, decimal.Zero, 0, err
	}
	return m.rules.Filters.AvgPriceMinutes, m.average.price(), m.average.last.Time, nil
}

// lastTrade returns the newest trade of symbol, the zero value before the first.
func (e *Engine) lastTrade(symbol string) (exchange.TradeEvent, error) {
	trades, err := e.Trades(symbol, 0, 1)
	if err != nil || len(trades) == 0 {
		return exchange.TradeEvent{}, err
	}
	return trades[0], nil
}

// commit writes a change to the log and the journal and then applies it. After an error
// nothing has changed.
func (e *Engine) commit(r *record) error {
	var entries []JournalEntry
	if e.journalEnabled() {
		entries = e.state.journalEntries(r)
	}
	if e.log != nil {
		logged := *r // so that r stays on the stack of an engine without a log
		before, err := e.log.append(&logged)
		if err != nil {
			return err
		}
		if err := e.writeJournal(entries); err != nil {
			return errors.Join(err, e.log.file.truncate(before))
		}
	} else if err := e.writeJournal(entries); err != nil {
		return err
	}
	if err := e.state.apply(r); err != nil {
		return err
	}
	e.notifyJournal(entries)
	if e.log != nil {
		if err := e.log.rewriteIfGrown(e.state); err != nil {
			// Not an error of the change: the old log has it.
			e.cfg.Log.Warn("snapshot of the state not written", "error", err)
		}
	}
	return nil
}

// micros returns the time of the exchange's clock.
func (e *Engine) micros() exchange.Micros { return exchange.MicrosOf(e.cfg.Now()) }

// market returns the market of a symbol, or an error if the symbol is not listed.
func (e *Engine) market(symbol string) (*market, error) {
	m := e.state.market(symbol)
	if m == nil || !m.listed {
		return nil, refusal(wire.CodeInvalidSymbol, "Invalid symbol.")
	}
	return m, nil
}

// defaultLimit is the limit of queries that set none.
const defaultLimit = 500

func limitOrDefault(limit int) int {
	if limit <= 0 {
		return defaultLimit
	}
	return limit
}
