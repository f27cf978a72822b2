package sim

import (
	"fmt"
	"slices"
	"sort"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// FundingInterval is the usual time between funding payments, which are due at 00:00, 08:00 and 16:00 UTC.
const FundingInterval = 8 * exchange.Hour

// DefaultFundingRate is 0.01 %. It stands in for missing rates, and is the rate of a GeneratedMarket.
var DefaultFundingRate = decimal.New(1, -4)

// Funding is a funding payment that falls due.
type Funding struct {
	exchange.FundingRate
	// Assumed reports that the rate is missing. Long and short positions then both pay DefaultFundingRate.
	Assumed bool
}

// NextFunding returns the first funding after a time. It assumes one at each usual time at which no rate is less than
// FundingInterval old. The rates must be sorted by time.
func NextFunding(rates []exchange.FundingRate, after exchange.Micros) Funding {
	i := sort.Search(len(rates), func(i int) bool { return rates[i].Time > after })
	due := after - after%FundingInterval + FundingInterval
	if i > 0 && rates[i-1].Time > due-FundingInterval {
		due += FundingInterval
	}
	if i < len(rates) && rates[i].Time <= due {
		return Funding{FundingRate: rates[i]}
	}
	return Funding{FundingRate: exchange.FundingRate{Time: due, Rate: DefaultFundingRate}, Assumed: true}
}

// Fund settles a funding payment; price is the last one before its time. The margin pays, or the free balance if the
// position has ended since. Fund returns nil if no position was open, or if this or a later payment is already settled.
func (e *Engine) Fund(account, symbol string, f Funding, price decimal.Decimal) (*exchange.Bill, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	p := &e.state.account(account).ledger(symbol).position
	size := p.SizeBefore(f.Time)
	if size.IsZero() || int64(f.Time) <= p.Billed.Funding {
		return nil, nil
	}
	if f.Assumed {
		size = size.Abs()
	}
	paid := size.Mul(price).Mul(f.Rate).Round(exchange.UnitPlaces)
	return e.bill(account, symbol, &exchange.Bill{ID: int64(f.Time), Time: f.Time, Funding: paid.Neg()})
}

// Liquidate closes a position at its bankruptcy price if the next trade reaches its liquidation price. Otherwise it
// returns nil. Trade does the same for all accounts; Liquidate is for callers that need the bill before the trade.
func (e *Engine) Liquidate(account, symbol string, next *exchange.Trade) (*exchange.Bill, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return nil, err
	}
	return e.liquidate(e.state.account(account), m, *next)
}

func (e *Engine) liquidate(a *account, m *market, t exchange.Trade) (*exchange.Bill, error) {
	if e.cfg.Netting {
		return nil, e.liquidateAtMark(a, m, t.Price)
	}
	p := &a.ledger(m.rules.Name).position
	if p.Size.IsZero() || e.cfg.LateTrades && t.Time < p.Since || p.maintainedAt(&m.rules, t.Price.Decimal()) {
		return nil, nil
	}
	at := max(t.Time, p.Since)
	f := &exchange.Fill{
		Symbol: m.rules.Name, TradeID: t.ID, Side: exchange.Sell, Quantity: p.Size.Abs(), CommissionAsset: m.rules.QuoteAsset, Time: at,
	}
	if p.Size.IsNegative() {
		f.Side = exchange.Buy
	}
	if e.cfg.OrderIDsFromTime {
		f.OrderID = int64(at) - 1 // the same in every engine, and below the id of an order that reacts to the trade
	}
	f.Price = p.priceAt(decimal.Zero)
	f.Commission = p.offset().Add(p.Size.Mul(f.Price)) // the rounding error, so that exactly the margin is lost
	return e.bill(a.name, f.Symbol, &exchange.Bill{ID: max(int64(at), p.Billed.Forced+1), Time: at, Fill: f, Liquidation: true})
}

func (e *Engine) bill(account, symbol string, b *exchange.Bill) (*exchange.Bill, error) {
	if err := e.commit(&record{Kind: kindBill, Account: account, Symbol: symbol, Bills: []exchange.Bill{*b}}); err != nil {
		return nil, fmt.Errorf("bill %d of %s: %w", b.ID, symbol, err)
	}
	return b, nil
}

// Bills returns an account's bills after a cursor, in the order in which they were made. Config.KeepFills limits their number.
func (e *Engine) Bills(account, symbol string, after exchange.BillCursor) []exchange.Bill {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(e.state.account(account).ledger(symbol).bills), func(b exchange.Bill) bool { return after.Has(&b) })
}

// applyBills books the bills of a record, or restores them with their position.
func (s *state) applyBills(r *record) error {
	m := s.market(r.Symbol)
	if m == nil || !m.perpetual {
		return fmt.Errorf("%s record: perpetual %q is not known", r.Kind, r.Symbol)
	}
	a := s.account(r.Account)
	l, p, balance := a.ledger(r.Symbol), m.position(a), a.balance(m.rules.QuoteAsset)
	l.bills = trim(append(l.bills, r.Bills...), s.cfg.KeepFills)
	if r.Position != nil {
		*p = *r.Position
		return nil
	}
	for _, b := range r.Bills {
		switch {
		case b.Fill != nil:
			p.Billed.Forced, balance.Free = b.ID, balance.Free.Add(p.settle(b.Fill, 0))
		case !p.Size.IsZero() && p.Since < b.Time:
			p.Billed.Funding, p.Funding = b.ID, p.Funding.Add(b.Funding)
		default:
			p.Billed.Funding, balance.Free = b.ID, balance.Free.Add(b.Funding)
		}
	}
	return nil
}

// billEntries returns the journal entries for a record's bills.
func billEntries(r *record) (entries []JournalEntry) {
	for _, b := range r.Bills {
		e := JournalEntry{Time: b.Time, Event: JournalFunding, Symbol: r.Symbol, OrderListID: exchange.NoList, Funding: b.Funding, Account: r.Account}
		if f := b.Fill; f != nil {
			e.Event, e.Side, e.Price, e.Quantity, e.TradeID = JournalLiquidation, f.Side, f.Price, f.Quantity, f.TradeID
			e.Commission, e.CommissionAsset = f.Commission, f.CommissionAsset
		}
		entries = append(entries, e)
	}
	return entries
}
