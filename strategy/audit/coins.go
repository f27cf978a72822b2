package audit

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// checkCoins finds the books whose coins the account lacks, or other orders need. It does not use free balances, because
// exchanges differ in whether stops lock coins.
func checkCoins(r *Reading) (found []Finding) {
	held, needed := r.leastHeld(), r.neededByOthers()
	for m, b := range r.books() {
		asset := m.Rules.BaseAsset
		if m.Rules.Perpetual() || !b.hasCoins() || held[asset].Sign() <= 0 {
			continue
		}
		missing := held[asset].Sub(r.Account.Total(asset))
		if missing.Sign() > 0 { // fees never make coins available to other orders
			missing = decimal.Max(decimal.Zero, missing.Sub(r.Fees[asset]))
		}
		if missing.Sign() > 0 && m.isDust(missing, b) && r.coversSales(asset) { // a later sale writes it off
			missing = decimal.Zero
		}
		f := Finding{
			Kind: Coins, Key: fmt.Sprint("coins ", m.Rules.Name, " ", b.Settings.Book), Symbol: m.Rules.Name, Book: b.Settings.Book, Number: AllPositions,
			Harmless: !b.hasExits(), Asset: asset,
		}
		switch short := m.Rules.FloorQuantity(missing).Sign() > 0; {
		case short && exchange.InEarn(r.Account.Balances, asset).Sign() > 0:
			f.Reason, f.Amount = fmt.Sprintf("the spot wallet has less %s than the strategies hold, and orders cannot sell the %[1]s in Binance Earn", asset), missing.Neg()
			f.Advice = "Redeem it and turn off Auto-Subscribe; the positions stay open meanwhile"
		case short:
			f.Reason, f.Amount = fmt.Sprintf("the account has less %s than the strategies hold", asset), missing.Neg()
			f.Missing = true
			f.Advice = "They buy nothing meanwhile. Buy it back, or give up the positions that lack it with 'hedgehog position release'; 'hedgehog balance' shows both amounts"
		case m.Rules.FloorQuantity(missing.Add(needed[asset])).Sign() > 0:
			f.Reason = fmt.Sprintf("other orders need the %s that the strategies hold", asset)
			f.Advice = "Cancel them, or the positions cannot be sold; 'hedgehog reconcile' lists those that Hedgehog has not placed"
		default:
			continue
		}
		found = append(found, f)
	}
	return found
}

// isDust reports whether a quantity is too small for an order. Without a price, the book's purchase prices decide.
func (m *Market) isDust(quantity decimal.Decimal, b *Book) bool {
	if !m.Price.IsZero() {
		return !m.Rules.Sellable(quantity, m.Price)
	}
	return !slices.ContainsFunc(b.Positions, func(p *strategy.Position) bool { return m.Rules.Sellable(quantity, p.AveragePrice()) })
}

// coversSales reports whether the account has enough of an asset for the books' sell orders. A stop order that locks no coins
// fails if it lacks even one step.
func (r *Reading) coversSales(asset string) bool {
	left := r.Account.Total(asset)
	for p, o := range r.orders() {
		sharesCoins := o.Pair != "" && o.Type.HasStopPrice() // with the limit order of its OCO
		if !sharesCoins && !p.Perpetual() && r.Markets[p.Symbol].Rules.BaseAsset == asset {
			left = left.Sub(o.Unsold())
		}
	}
	return left.Sign() >= 0
}

// HeldSince returns when the oldest position that holds an asset got its first coins, or 0 if there is none.
func (r *Reading) HeldSince(asset string) (since exchange.Micros) {
	for m, b := range r.books() {
		for _, p := range b.Positions {
			if m.Rules.BaseAsset == asset && !p.Perpetual() && p.Held.Sign() > 0 && (since == 0 || p.Since < since) {
				since = p.Since
			}
		}
	}
	return since
}

// leastHeld returns the least that the books can have held of each asset when the balances were read: the lower of their
// holdings before and after it, less sales that may not be booked yet.
func (r *Reading) leastHeld() map[string]decimal.Decimal {
	held := make(map[string]decimal.Decimal)
	for m, b := range r.books() {
		if m.Rules.Perpetual() {
			continue
		}
		total := held[m.Rules.BaseAsset].Add(b.State.Remainder)
		for _, p := range b.Positions {
			total = total.Add(p.Held)
		}
		held[m.Rules.BaseAsset] = total
	}
	for asset, after := range held {
		held[asset] = decimal.Min(after, r.HeldBefore[asset])
	}
	open := r.Account.byID()
	for p, o := range r.orders() {
		sold := o.Unsold()
		if there := open[o.ClientID]; there != nil {
			sold = decimal.Min(sold, there.ExecutedQuantity.Sub(booked(o)))
		}
		if asset := r.Markets[p.Symbol].Rules.BaseAsset; sold.Sign() > 0 && !p.Perpetual() {
			held[asset] = held[asset].Sub(sold)
		}
	}
	return held
}

// neededByOthers returns what open orders need of each asset, except for the cluster's sell orders. Its buy orders count:
// one book's quote asset can be the coins of another.
func (r *Reading) neededByOthers() map[string]decimal.Decimal {
	type list struct {
		symbol string
		id     int64
	}
	needed, counted := make(map[string]decimal.Decimal), make(map[list]bool)
	add := func(orders []exchange.Order, side exchange.Side) {
		for _, o := range orders {
			of := list{o.Symbol, o.ListID}
			if o.Side != side || exchange.IsPerpetual(o.Symbol) || o.ListID != exchange.NoList && counted[of] { // the orders of a list need the same coins
				continue
			}
			counted[of] = true
			rules, rest := &r.Markets[o.Symbol].Rules, o.OriginalQuantity.Sub(o.ExecutedQuantity)
			if side == exchange.Buy {
				needed[rules.QuoteAsset] = needed[rules.QuoteAsset].Add(rest.Mul(o.Price))
			} else {
				needed[rules.BaseAsset] = needed[rules.BaseAsset].Add(rest)
			}
		}
	}
	add(r.Account.Open, exchange.Buy)
	add(r.Foreign(), exchange.Sell)
	return needed
}
