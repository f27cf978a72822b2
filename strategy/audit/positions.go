package audit

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Liquidation is a position's liquidation price as reported by the exchange. Price is 0 if there is none.
type Liquidation struct {
	Number int64           `json:"number"` // of the position
	Price  decimal.Decimal `json:"price"`
}

// checkPositions finds the perpetuals in which the exchange has another position than their book, or liquidates it before its stop.
func checkPositions(r *Reading) (found []Finding) {
	if !r.Account.Traits.SharedPosition {
		return nil
	}
	lost := r.LostPositions()
	for symbol, m := range r.Markets {
		there := exchange.PositionIn(r.Account.Positions, symbol)
		book, p, size := m.contracts()
		f := Finding{Kind: Positions, Symbol: symbol, Number: NoPosition, Asset: m.Rules.BaseAsset, Amount: there.Size.Sub(size)}
		if p != nil {
			f.Book, f.Number = p.Book, AllPositions
		}
		switch {
		case !m.inUse() && !exchange.PositionIn(lost, symbol).Size.IsZero():
			f.Lost, f.Reason = true, "the position has a stop order of this cluster but no running strategy, as after a restore"
			f.Advice = "Only that stop closes it. Close it at the exchange, and then cancel the stop"
		case p == nil && (there.Size.IsZero() || !m.inUse()):
			continue
		case p == nil && r.hasStopFor(there):
			f.Reason = "the exchange has a position that no strategy has booked, which can be from an entry without an answer"
			f.Advice = "A stop order of Hedgehog may rest on it, and would also close contracts of your own. Check the position at the exchange"
		case p == nil:
			f.Reason = "the exchange has a position that no strategy has opened"
			f.Advice = "Hedgehog gives it no stop, and opens nothing in the symbol meanwhile. Close it at the exchange, or stop the strategy"
			if m.StoppedBasket != "" { // its books cannot be removed
				f.Advice = "Hedgehog gives it no stop. Close it at the exchange, or stop the basket with 'hedgehog basket stop " + m.StoppedBasket + "'"
			} else if m.StoppedItself {
				f.Advice = "Hedgehog gives it no stop. Close it at the exchange, or remove the stopped strategy with 'hedgehog trade remove'"
			}
		case f.Amount.Sign() == size.Sign():
			f.Reason = "the position at the exchange is larger than the strategy's, whose stop does not cover the rest"
			f.Advice = "Close the strategy's position with 'hedgehog position close', and the rest at the exchange"
		case !f.Amount.IsZero():
			f.Reason = "the exchange does not have the strategy's whole position"
			f.Advice = "Check the position at the exchange, and look for the cause in 'hedgehog status'"
		case there.Cross:
			f.Reason = "the position has cross margin, so it can lose the whole wallet"
			f.Advice = "Close it with 'hedgehog position close'; the next one gets isolated margin"
		case there.Liquidation.Sign() > 0 && !p.Better(p.StopLoss(&book.Settings.Exits), there.Liquidation):
			f.Reason = "the exchange would liquidate the position before its stop"
			f.Advice = "Set a tighter --stop-loss, add margin at the exchange, or close it with 'hedgehog position close'"
		default:
			continue
		}
		f.Key = m.positionKey(symbol, p, f.Amount)
		found = append(found, f)
	}
	return found
}

// positionKey returns the key of a finding about a perpetual whose size at the exchange is off by an amount. p is nil if no book holds any.
//
// The account is read before the books, so a fill in between is a difference. The next reading can have another one at the same size, since
// a grid returns to its sizes. So the key changes with each booked fill. A real difference still lasts, because it stops all entries.
func (m *Market) positionKey(symbol string, p *strategy.Position, amount decimal.Decimal) string {
	switch {
	case p == nil:
		return fmt.Sprint("position ", symbol, " none ", m.Cash)
	case amount.IsZero(): // its margin is wrong, whatever it trades
		return fmt.Sprint("position ", symbol, " ", p.Number)
	default:
		return fmt.Sprint("position ", symbol, " ", p.Number, " ", p.Held, " ", p.Bought)
	}
}

// hasStopFor reports whether a stop of the cluster would reduce a position of the account. The exchange's list can lack a new one.
func (r *Reading) hasStopFor(there exchange.Position) bool {
	reduces := func(o *exchange.Order) bool {
		return o.Symbol == there.Symbol && o.Type.HasStopPrice() && (o.Side == exchange.Sell) == there.Size.IsPositive()
	}
	for _, o := range r.orders() {
		if o.Live() && reduces(&o.Order) {
			return true
		}
	}
	return slices.ContainsFunc(r.Account.Open, func(o exchange.Order) bool { return r.placed(o.ClientID) && reduces(&o) })
}

// inUse reports whether the user has started a book and not stopped it, and so may expect the symbol's position to be protected.
func (m *Market) inUse() bool { return m.Traded || m.StoppedItself }

// contracts returns a perpetual's latest position that holds something with its book, or nil, and the signed size of all.
func (m *Market) contracts() (book *Book, latest *strategy.Position, size decimal.Decimal) {
	for _, b := range m.Books {
		for _, p := range b.Positions {
			if size = size.Add(p.Signed(p.Held)); !p.Held.IsZero() && (latest == nil || p.Since > latest.Since) {
				book, latest = b, p
			}
		}
	}
	return book, latest, size
}

// liquidations returns the liquidation prices of the positions that the exchange has as their books do, by symbol.
func (r *Reading) liquidations() map[string]Liquidation {
	if len(r.Account.Positions) == 0 {
		return nil
	}
	all := make(map[string]Liquidation)
	for symbol, m := range r.Markets {
		there := exchange.PositionIn(r.Account.Positions, symbol)
		if _, p, size := m.contracts(); p != nil && p.Since < r.Time && there.Size.Equal(size) {
			all[symbol] = Liquidation{p.Number, there.Liquidation}
		}
	}
	return all
}

// LostPositions returns the account's positions that no book holds, although they have a stop of the cluster that no book has either.
func (r *Reading) LostPositions() []exchange.Position {
	open := r.Account.byID()
	for _, o := range r.orders() {
		delete(open, o.ClientID)
	}
	stopped := make(map[string]bool)
	for id, o := range open {
		stopped[o.Symbol] = stopped[o.Symbol] || r.placed(id) && o.Type.HasStopPrice()
	}
	return slices.DeleteFunc(slices.Clone(r.Account.Positions), func(there exchange.Position) bool {
		if !stopped[there.Symbol] {
			return true
		}
		_, p, _ := r.Markets[there.Symbol].contracts()
		return p != nil
	})
}

// ForeignPositions returns the account's positions in the symbols in which no book runs, has stopped itself or holds anything, except
// for LostPositions.
func (r *Reading) ForeignPositions() []exchange.Position {
	lost := r.LostPositions()
	return slices.DeleteFunc(slices.Clone(r.Account.Positions), func(there exchange.Position) bool {
		m := r.Markets[there.Symbol]
		_, p, _ := m.contracts()
		return p != nil || m.inUse() || !exchange.PositionIn(lost, there.Symbol).Size.IsZero()
	})
}
