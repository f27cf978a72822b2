package sim

import (
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// This file has the rules of Config.Netting.

// StatusSettling is the status of a perpetual after Engine.Settle.
const StatusSettling = "SETTLING"

// LiquidationFee is the fraction of its value that a liquidated position pays, as far as its margin lasts.
var LiquidationFee = decimal.New(125, -4)

// Origin describes how the exchange has made an order. It is shared and must not be changed.
type Origin struct {
	// Forced is JournalLiquidation, JournalADL or JournalSettlement for an order that the account has not placed.
	Forced JournalEvent `json:"forced,omitempty"`
	// TriggeredID is the id that a stop gets when it is triggered, from the sequence of order ids. Requested is its quantity
	// before it was cut down, or amended after its trigger. RequestedPrice is its limit price before such an amendment.
	TriggeredID    int64           `json:"triggered_id,omitempty"`
	Requested      decimal.Decimal `json:"requested,omitzero"`
	RequestedPrice decimal.Decimal `json:"requested_price,omitzero"`
}

// Forced returns the reason why the exchange has placed the order, or "" if the account has.
func (o *Order) Forced() JournalEvent {
	if o.Origin == nil {
		return ""
	}
	return o.Origin.Forced
}

// nets reports whether the rules of Config.Netting apply to a market.
func (s *state) nets(m *market) bool { return s.cfg.Netting && m.perpetual }

// acceptNetted is acceptPerpetual with Config.Netting.
func (e *Engine) acceptNetted(a *account, m *market, o *Order) *wire.Error {
	p, last := &a.ledger(o.Symbol).position, m.average.last.Price.Decimal()
	held := p.reducible(o.Side)
	switch {
	case o.Type.HasStopPrice() && (o.Type != exchange.StopLoss || !o.ReduceOnly):
		return errPerpetualType
	case o.Type.HasStopPrice(): // it meets the position only when it is triggered
	case o.ReduceOnly && !o.canReduce(held):
		return errReduceOnly
	case o.ReduceOnly && e.state.isBlocked(a, m, o, held):
		return errClaimed
	case o.ReduceOnly:
		o.OriginalQuantity = decimal.Min(o.OriginalQuantity, held)
	case o.OriginalQuantity.GreaterThan(held):
		if rejected := e.checkMargin(a, m, o, o.OriginalQuantity.Sub(held)); rejected != nil {
			return rejected
		}
	}
	return checkImmediate(o, last)
}

// canReduce reports whether a reduce-only order is executed when it finds a quantity to close.
func (o *Order) canReduce(held decimal.Decimal) bool {
	if o.Uncut {
		return held.GreaterThanOrEqual(o.OriginalQuantity)
	}
	return held.IsPositive()
}

// TradeByHand places a market order for a perpetual as the account's user does on an exchange's web site. A negative quantity sells.
func (e *Engine) TradeByHand(account, symbol, clientID string, quantity decimal.Decimal, leverage int) error {
	o := exchange.OrderRequest{
		Symbol: symbol, ClientID: clientID, Side: exchange.Buy, Type: exchange.Market, Quantity: quantity.Abs(), Leverage: leverage,
	}
	if quantity.IsNegative() {
		o.Side = exchange.Sell
	}
	_, err := e.Place(PlaceRequest{Account: account, Order: o, UserAgent: "browser", Filters: new(exchange.Filters)})
	return err
}

// assumedAsk is the multiple of the ask at which Binance expects a long market order to fill.
var assumedAsk = decimal.New(10005, -4)

// openingCost returns what must be free to open a quantity: its initial margin, plus its loss at the mark price.
func (e *Engine) openingCost(m *market, o *Order, quantity decimal.Decimal) decimal.Decimal {
	last := m.average.last.Price
	price := e.state.takerPrice(o, last.Decimal())
	if o.Type.HasPrice() {
		price = o.Price
	} else if o.Side == exchange.Buy {
		price = price.Mul(assumedAsk)
	}
	loss := price.Sub(m.mark(last)).Mul(quantity)
	if o.Side == exchange.Sell {
		loss = loss.Neg()
	}
	return exchange.Margin(quantity.Mul(price), int(o.Leverage)).Add(decimal.Max(decimal.Zero, loss))
}

// mark returns the mark price at a last price.
func (m *market) mark(last exchange.Units) decimal.Decimal {
	return m.rules.FloorPrice(last.Decimal().Add(last.Decimal().Mul(m.markShift)))
}

// MarkPrice returns a perpetual's mark price, which is 0 before the first trade.
func (e *Engine) MarkPrice(symbol string) decimal.Decimal {
	e.mu.Lock()
	defer e.mu.Unlock()
	m := e.state.market(symbol)
	if m == nil {
		return decimal.Zero
	}
	return m.mark(m.average.last.Price)
}

// ShiftMark makes a perpetual's mark price differ from the last price by a fraction, such as -0.1, and liquidates the
// positions that it reaches. A restart loses the shift.
func (e *Engine) ShiftMark(symbol string, fraction decimal.Decimal) error {
	return e.withNetted(symbol, func(m *market) error {
		m.markShift = fraction
		for _, a := range m.holders {
			if err := e.liquidateAtMark(a, m, m.average.last.Price); err != nil {
				return err
			}
		}
		return nil
	})
}

// HoldStops sets whether a perpetual's stops stay open although trades reach them. A restart loses the setting.
func (e *Engine) HoldStops(symbol string, held bool) error {
	return e.withNetted(symbol, func(m *market) error {
		m.stopsHeld = held
		return nil
	})
}

// Deleverage closes up to a quantity of an account's position at the mark price, without a fee.
func (e *Engine) Deleverage(account, symbol string, quantity decimal.Decimal) error {
	return e.withNetted(symbol, func(m *market) error {
		a := e.state.account(account)
		quantity = decimal.Min(quantity, a.ledger(symbol).position.Size.Abs())
		return e.force(a, m, JournalADL, quantity, m.mark(m.average.last.Price), decimal.Zero)
	})
}

// Settle ends a perpetual's listing: it cancels its orders, closes its positions at the mark price with the usual fee, and
// sets StatusSettling. Queries still work.
func (e *Engine) Settle(symbol string) error {
	return e.withNetted(symbol, func(m *market) error {
		if err := e.cancelEveryone(symbol); err != nil {
			return err
		}
		price := m.mark(m.average.last.Price)
		for _, a := range m.holders {
			quantity := a.ledger(symbol).position.Size.Abs()
			if err := e.force(a, m, JournalSettlement, quantity, price, quantity.Mul(price).Mul(e.cfg.PerpetualCommission)); err != nil {
				return err
			}
		}
		rules := m.rules
		rules.Status = StatusSettling
		e.setRules(m, rules)
		return nil
	})
}

// Accounts returns the sorted names of the accounts.
func (e *Engine) Accounts() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Sorted(maps.Keys(e.state.accounts))
}

// withNetted calls change with the Engine locked.
func (e *Engine) withNetted(symbol string, change func(*market) error) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return fmt.Errorf("%s: %w", symbol, err)
	}
	if !e.state.nets(m) {
		return fmt.Errorf("%s: want a perpetual of an engine with Config.Netting", symbol)
	}
	return change(m)
}

// liquidateAtMark closes a position whose equity at the mark price is too low. It never loses more than its margin.
func (e *Engine) liquidateAtMark(a *account, m *market, last exchange.Units) error {
	p, price := &a.ledger(m.rules.Name).position, m.mark(last)
	if p.Size.IsZero() || p.maintainedAt(&m.rules, price) {
		return nil
	}
	if p.Equity(price).IsNegative() {
		price = p.priceAt(decimal.Zero)
	}
	fee := decimal.Min(p.Equity(price), p.Size.Abs().Mul(price).Mul(LiquidationFee))
	if err := e.force(a, m, JournalLiquidation, p.Size.Abs(), price, fee); err != nil {
		return err
	}
	return e.endLimitExits(a, m, Liquidated)
}

// force reduces a position with an order of the exchange, which has the client id that Binance gives it.
func (e *Engine) force(a *account, m *market, reason JournalEvent, quantity, price, fee decimal.Decimal) error {
	if !quantity.IsPositive() {
		return nil
	}
	now := e.micros()
	id := e.nextOrderID(now)
	clientIDs := map[JournalEvent]string{
		JournalLiquidation: fmt.Sprint("autoclose-", id), JournalADL: "adl_autoclose", JournalSettlement: fmt.Sprint("settlement_autoclose-", id),
	}
	r := PlaceRequest{Account: a.name, Order: exchange.OrderRequest{
		Symbol: m.rules.Name, ClientID: clientIDs[reason], Side: exchange.Sell, Type: exchange.Limit, Price: price, Quantity: quantity,
	}}
	if a.ledger(m.rules.Name).position.Size.IsNegative() {
		r.Order.Side = exchange.Buy
	}
	o := Order{Terms: Terms{TimeInForce: ImmediateOrCancel, ReduceOnly: true}, Origin: &Origin{Forced: reason}}
	o.init(&r.Order, id, now)
	changes := e.state.fill(e.state.newChanges(), m, &o, 0, price, quantity, false, now)
	changes[0].Fill.Commission = fee.Truncate(exchange.UnitPlaces)
	return e.place(&r, changes, now)
}

// sizeAfter returns an account's position after the fills among changes of one perpetual that are not applied yet.
// ofNew is the account of new orders.
func (s *state) sizeAfter(changes []change, account, ofNew, symbol string) decimal.Decimal {
	size := s.account(account).ledger(symbol).position.Size
	for i := range changes {
		if f := changes[i].Fill; f != nil && s.accountOf(&changes[i].Order, ofNew) == account {
			size = size.Add(signed(f))
		}
	}
	return size
}

// reducibleAfter returns the quantity that an open order can close after changes that are not applied yet.
func (s *state) reducibleAfter(changes []change, o *order) decimal.Decimal {
	p := Position{Size: s.sizeAfter(changes, o.account.name, "", o.Symbol)}
	return p.reducible(o.Side)
}
