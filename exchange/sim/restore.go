package sim

import (
	"fmt"

	"hedgehog/exchange"
)

// Forget deletes the trades, orders and positions of a symbol, for Restore. Balances stay as they are, so it is
// meant for an Engine with AnyBalance.
func (e *Engine) Forget(symbol string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return fmt.Errorf("forget %s: %w", symbol, err)
	}
	if e.log != nil {
		return fmt.Errorf("forget %s: %w", symbol, errPersistent)
	}
	*m = *newMarket(m.rules, true, e.cfg.KeepTrades)
	for _, a := range e.state.accounts {
		l := a.ledgers[symbol]
		if l == nil {
			continue
		}
		for _, o := range l.orders {
			if a.open[o.ClientID] == o {
				delete(a.open, o.ClientID)
			}
		}
		delete(a.ledgers, symbol)
	}
	return nil
}

// RestorePosition sets an account's position in a perpetual to the state that it had in another Engine. It must include
// the fills of restored orders.
func (e *Engine) RestorePosition(account, symbol string, p Position) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.state.apply(&record{Kind: kindPosition, Account: account, Symbol: symbol, Position: &p})
}

// Restore adds an order of an account in the state that it had in another Engine, without a report. An
// order without an id gets one. If u lacks fills, one with the average price takes their place. An open
// order with a stop price waits for it, even if it was triggered before.
func (e *Engine) Restore(account string, u exchange.OrderUpdate) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(u.Symbol)
	if err != nil {
		return fmt.Errorf("restore order %s: %w", u.ClientID, err)
	}
	if u.ID == 0 {
		u.ID = e.nextOrderID(e.micros())
	}
	o := Order{Order: u.Order, WorkingTime: u.Time}
	if u.Type.HasStopPrice() {
		o.WorkingTime, o.ReduceOnly = 0, m.perpetual
	}
	if err := e.state.apply(&record{Kind: kindOrder, Account: account, Order: &o}); err != nil {
		return fmt.Errorf("restore order %s: %w", u.ClientID, err)
	}
	e.state.lastOrderID = max(e.state.lastOrderID, o.ID)
	e.state.orderLists = max(e.state.orderLists, o.ListID+1)
	fills := u.Fills
	if f, missing := MissingFill(u); missing {
		made := e.state.fill(nil, m, &o, -1, f.Price, f.Quantity, !o.marketable(f.Price), f.Time)[0]
		fills = append(fills[:len(fills):len(fills)], *made.Fill)
	}
	ledger := e.state.account(account).ledger(m.rules.Name)
	for _, f := range fills {
		ledger.addFill(f, e.cfg.KeepFills)
	}
	return nil
}

// MissingFill returns the side, price, quantity and time of the fill with which Restore completes an order's fills, if any.
func MissingFill(u exchange.OrderUpdate) (_ exchange.Fill, missing bool) {
	quantity, cost := u.ExecutedQuantity, u.QuoteQuantity
	for _, f := range u.Fills {
		quantity, cost = quantity.Sub(f.Quantity), cost.Sub(f.Price.Mul(f.Quantity))
	}
	if quantity.Sign() <= 0 {
		return exchange.Fill{}, false
	}
	return exchange.Fill{Side: u.Side, Price: exchange.AveragePrice(cost, quantity), Quantity: quantity, Time: u.UpdateTime}, true
}
