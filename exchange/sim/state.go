package sim

import (
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// state is everything that survives a restart. Only apply changes it, so replaying the log
// restores the same state.
type state struct {
	cfg      Config
	accounts map[string]*account
	markets  map[string]*market // none is replaced or deleted, since there are pointers to them

	lastOrderID     int64
	lastExecutionID int64
	orderLists      int64 // number of order lists so far; their ids start at 0

	limitExits       LimitExits // see Engine.SetLimitExits
	lossesFromMargin bool       // see Engine.SetLossesFromMargin

	// The latest results of account and market. A backtest has only one of each, and asks several times for each order.
	lastAccount *account
	lastMarket  *market

	// The changes of the current request or trade and their fills; see newChanges.
	changes [4]change
	fills   []exchange.Fill
	trade   exchange.TradeEvent // here it needs no allocation

	spare []*order // that Engine.Prune has deleted, for reuse
}

// market is the state of one symbol.
type market struct {
	rules   exchange.Symbol
	listed  bool             // false if it is delisted, or only an earlier run had the symbol
	orders  map[int64]*order // by id, all that are kept; restored orders of other symbols can have the same ids
	book    book
	history history
	average average
	maximum decimal.Decimal // see Engine.SetMarketMaximum

	perpetual bool
	holders   []*account      // that have had a position in the perpetual
	markShift decimal.Decimal // see Engine.ShiftMark
	stopsHeld bool            // see Engine.HoldStops

	// With Config.ShareTrades, fills have taken this quantity of the trade takenFrom, or of that period of Config.Available.
	taken     decimal.Decimal
	takenFrom int64

	// With Config.CarryCommission, rounding has left this of the commissions so far.
	owedBase, owedQuote decimal.Decimal
}

func newMarket(rules exchange.Symbol, listed bool, keep int) *market {
	window := exchange.Minutes(rules.Filters.AvgPriceMinutes)
	return &market{
		rules: rules, listed: listed, perpetual: rules.Perpetual(), orders: make(map[int64]*order), history: history{keep: keep}, average: average{window: window},
	}
}

// The kinds of records, with the fields that they use. The first four are changes, the others
// restore a part of the state.
const (
	kindPlace   = "place"   // Account, Changes, UserAgent
	kindCancel  = "cancel"  // Changes, UserAgent
	kindAmend   = "amend"   // Changes, UserAgent
	kindTrade   = "trade"   // Trade, Changes
	kindIDs     = "ids"     // Version, LastOrderID, LastExecutionID, OrderLists
	kindSymbol  = "symbol"  // Symbol, Base, Quote, Minutes
	kindAccount = "account" // Account, Balances, Counts
	kindOrder   = "order"   // Account, Order, UserAgent
	kindFill    = "fill"    // Account, Fills

	// Only for perpetuals. A bill is a change.
	kindBill     = "bill"     // Account, Symbol, Bills
	kindPosition = "position" // Account, Symbol, Bills, Position
)

// record is one line of the state log.
type record struct {
	Kind      string               `json:"kind"`
	Account   string               `json:"account,omitempty"`
	UserAgent string               `json:"user_agent,omitempty"`
	Trade     *exchange.TradeEvent `json:"trade,omitempty"`
	Changes   []change             `json:"changes,omitempty"`
	Order     *Order               `json:"order,omitempty"`
	Fills     []exchange.Fill      `json:"fills,omitempty"`
	Bills     []exchange.Bill      `json:"bills,omitempty"`
	Position  *Position            `json:"position,omitempty"`

	Version         int                `json:"version,omitempty"`
	LastOrderID     int64              `json:"last_order_id,omitempty"`
	LastExecutionID int64              `json:"last_execution_id,omitempty"`
	OrderLists      int64              `json:"order_lists,omitempty"`
	Symbol          string             `json:"symbol,omitempty"`
	Base            string             `json:"base,omitempty"`
	Quote           string             `json:"quote,omitempty"`
	Minutes         []bar              `json:"minutes,omitempty"`
	Balances        []exchange.Balance `json:"balances,omitempty"`
	Counts          *orderCounts       `json:"counts,omitempty"`
}

func newState(cfg Config) *state {
	s := &state{
		cfg:      cfg,
		accounts: make(map[string]*account),
		markets:  make(map[string]*market),
	}
	for _, rules := range cfg.Info.Symbols {
		s.markets[rules.Name] = newMarket(rules, true, cfg.KeepTrades)
	}
	return s
}

// account returns the named account, which it creates with the initial balances if necessary.
func (s *state) account(name string) *account {
	if s.lastAccount != nil && s.lastAccount.name == name {
		return s.lastAccount
	}
	a := s.accounts[name]
	if a == nil {
		a = newAccount(name)
		for asset, free := range s.cfg.Balances {
			a.balance(asset).Free = free
		}
		s.accounts[name] = a
	}
	s.lastAccount = a
	return a
}

// market returns the market of a symbol, or nil.
func (s *state) market(symbol string) *market {
	if s.lastMarket == nil || s.lastMarket.rules.Name != symbol {
		s.lastMarket = s.markets[symbol]
	}
	return s.lastMarket
}

// stored returns the kept order of which o is a state, or nil. Its symbol must be known.
func (s *state) stored(o *Order) *order { return s.market(o.Symbol).orders[o.ID] }

// apply applies a record. It returns an error, and changes nothing, if the record does not match
// the state.
func (s *state) apply(r *record) error {
	switch r.Kind {
	case kindPlace, kindCancel, kindAmend, kindTrade:
		return s.applyChanges(r)
	case kindOrder:
		return s.restoreOrder(r)
	case kindBill, kindPosition:
		return s.applyBills(r)
	case kindFill:
		for _, f := range r.Fills {
			s.account(r.Account).ledger(f.Symbol).addFill(f, s.cfg.KeepFills)
		}
	case kindAccount:
		a := s.account(r.Account)
		a.logged = true
		a.balances = nil
		for _, b := range r.Balances {
			*a.balance(b.Asset) = b
		}
		if r.Counts != nil {
			a.counts = *r.Counts
		}
	case kindSymbol:
		if s.markets[r.Symbol] == nil {
			rules := exchange.Symbol{Name: r.Symbol, BaseAsset: r.Base, QuoteAsset: r.Quote}
			s.markets[r.Symbol] = newMarket(rules, false, s.cfg.KeepTrades)
		}
		s.markets[r.Symbol].history.minutes = r.Minutes
	case kindIDs:
		if r.Version != stateVersion {
			return fmt.Errorf("version %d: this program reads version %d: use another --data-dir", r.Version, stateVersion)
		}
		s.lastOrderID, s.lastExecutionID, s.orderLists = r.LastOrderID, r.LastExecutionID, r.OrderLists
	default:
		return fmt.Errorf("record of kind %q is not known", r.Kind)
	}
	return nil
}

func (s *state) applyChanges(r *record) error {
	changes := r.Changes
	if len(changes) == 0 && r.Kind != kindTrade {
		return fmt.Errorf("%s record without an order", r.Kind)
	}
	for i := range changes {
		if o := &changes[i].Order; s.market(o.Symbol) == nil || r.Kind != kindPlace && s.stored(o) == nil {
			return fmt.Errorf("%s record: %s order %d is not known", r.Kind, o.Symbol, o.ID)
		}
	}
	if r.Kind == kindTrade {
		if err := s.addTrade(r.Trade); err != nil {
			return err
		}
	}
	for i := range changes {
		s.applyChange(r, &changes[i])
	}
	return nil
}

func (s *state) addTrade(t *exchange.TradeEvent) error {
	if t == nil {
		return errors.New("trade record without trade")
	}
	m := s.market(t.Symbol)
	if m == nil {
		return fmt.Errorf("trade %d: symbol %q is not known", t.ID, t.Symbol)
	}
	trade := t.Trade()
	if !s.cfg.Lean {
		m.history.add(trade)
	}
	m.average.add(trade)
	m.book.takers = slices.DeleteFunc(m.book.takers, func(o *order) bool { return o.Status.Done() || !o.marketable(t.Price.Decimal()) })
	return nil
}

// applyChange changes an order, or adds it if it is new, and books the balances.
func (s *state) applyChange(r *record, c *change) {
	o := s.stored(&c.Order)
	var before decimal.Decimal
	if o == nil {
		o = s.addOrder(r, &c.Order)
		if o.other != nil {
			before = o.other.locked()
		}
		o.account.counts.change(o.Time, 1)
		s.lastOrderID = o.ID
		s.orderLists = max(s.orderLists, o.ListID+1)
	} else {
		before = o.lockedWithOther()
		if c.Fill != nil && o.ExecutedQuantity.IsZero() {
			o.account.counts.change(c.Fill.Time, -fillCredit(c.Fill))
		}
		if o.ClientID != c.Order.ClientID { // only an amendment changes it
			delete(o.account.open, o.ClientID)
			o.account.open[c.Order.ClientID] = o
		}
		o.market.book.remove(o)
		o.Order = c.Order
		o.market.book.add(o)
		if o.Origin != nil {
			s.lastOrderID = max(s.lastOrderID, o.Origin.TriggeredID)
		}
	}
	if m := o.market; s.cfg.PartialFills && c.Execution == ExecutionNew && !o.Immediate() && o.marketable(m.average.last.Price.Decimal()) {
		m.book.takers = append(m.book.takers, o)
	}
	a := o.account
	a.lock(lockedAsset(&o.market.rules, o.Side), o.lockedWithOther().Sub(before))
	if c.Fill != nil {
		s.settle(a, o.market, &o.Order, c.Fill)
		a.ledger(o.Symbol).addFill(*c.Fill, s.cfg.KeepFills)
	}
	if o.Status.Done() {
		delete(a.open, o.ClientID)
	}
	s.lastExecutionID++
}

// settle books a fill on the account and on its trade.
func (s *state) settle(a *account, m *market, o *Order, f *exchange.Fill) {
	if s.cfg.ShareTrades {
		from := f.TradeID
		if s.cfg.Available != nil {
			_, from = s.cfg.Available()
		}
		m.taken, m.takenFrom = m.takenOf(from).Add(f.Quantity), from
	}
	if m.perpetual {
		b := a.balance(m.rules.QuoteAsset)
		p := m.position(a)
		var withheld decimal.Decimal
		if s.lossesFromMargin {
			withheld = p.partialLoss(f)
		}
		b.Free = b.Free.Add(p.settle(f, int(o.Leverage))).Add(withheld)
		p.Funding = p.Funding.Sub(withheld) // the part of the margin that does not follow from the size
		if f.CommissionAsset != b.Asset {
			other := a.balance(f.CommissionAsset)
			b.Free, other.Free = b.Free.Add(f.Commission), other.Free.Sub(f.Commission)
		}
		return
	}
	a.settle(&m.rules, f)
}

// restoreOrder adds an order of a snapshot, whose balances are in another record.
func (s *state) restoreOrder(r *record) error {
	switch {
	case r.Order == nil || r.Account == "":
		return errors.New("order record without order or account")
	case s.markets[r.Order.Symbol] == nil:
		return fmt.Errorf("order %d: symbol %q is not known", r.Order.ID, r.Order.Symbol)
	case s.stored(r.Order) != nil:
		return fmt.Errorf("order %d exists already", r.Order.ID)
	}
	s.addOrder(r, r.Order)
	return nil
}

// addOrder adds an order to its account and, if it is open, to the book. It joins the orders
// of a list.
func (s *state) addOrder(r *record, state *Order) *order {
	a := s.account(r.Account)
	var o *order
	if n := len(s.spare); n > 0 {
		o, s.spare = s.spare[n-1], s.spare[:n-1]
	} else {
		o = new(order)
	}
	o.Order = *state
	o.account, o.market, o.userAgent, o.other = a, s.market(state.Symbol), r.UserAgent, nil
	if o.ListID != exchange.NoList {
		// The two orders of a list have consecutive ids.
		if other := o.market.orders[o.ID-1]; other != nil && other.ListID == o.ListID {
			o.other, other.other = other, o
		}
	}
	if !o.Status.Done() {
		o.market.book.add(o)
		a.open[o.ClientID] = o
	}
	o.market.orders[o.ID] = o
	for _, old := range a.ledger(o.Symbol).add(o, s.cfg.KeepOrders) {
		delete(o.market.orders, old.ID)
	}
	return o
}
