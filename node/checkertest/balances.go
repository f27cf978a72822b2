package checkertest

import (
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// amounts are amounts by asset.
type amounts map[string]decimal.Decimal

func (a amounts) add(asset string, amount decimal.Decimal) { a[asset] = a[asset].Add(amount) }

// addFills adds the changes of the balances by the fills of an order.
func (a amounts) addFills(rules exchange.Symbol, o *order) {
	for _, f := range o.fills {
		quantity, value := f.quantity, f.price.Mul(f.quantity)
		if o.Side == exchange.Buy {
			value = value.Neg()
		} else {
			quantity = quantity.Neg()
		}
		a.add(rules.BaseAsset, quantity)
		a.add(rules.QuoteAsset, value)
		a.add(f.asset, f.commission.Neg())
	}
}

// addLocked adds the balances that open orders lock.
func (a amounts) addLocked(rules exchange.Symbol, orders map[int64]*order) {
	sells := make([]*order, 0, len(orders))
	for _, o := range orders {
		switch {
		case o.unreserved:
		case o.Side == exchange.Buy:
			a.add(rules.QuoteAsset, o.Price.Mul(o.open()))
		default:
			sells = append(sells, o)
		}
	}
	a.add(rules.BaseAsset, openSells(sells))
}

// CheckBalances checks the balances that the exchange reports against the initial free
// balances and all fills in the journal so far.
func (c *Checker) CheckBalances(initial map[string]decimal.Decimal, final []exchange.Balance) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checks(BalancesAddUp)
	total, locked := make(amounts), make(amounts)
	maps.Copy(total, initial)
	for _, s := range c.symbols {
		for _, o := range s.orders {
			total.addFills(s.rules, o)
		}
		locked.addLocked(s.rules, s.orders)
	}
	reported := make(map[string]exchange.Balance)
	for _, b := range final {
		reported[b.Asset] = b
		total.add(b.Asset, decimal.Zero)
	}
	for asset := range locked {
		total.add(asset, decimal.Zero)
	}
	for _, asset := range slices.Sorted(maps.Keys(total)) {
		free := total[asset].Sub(locked[asset])
		if b := reported[asset]; !b.Free.Equal(free) || !b.Locked.Equal(locked[asset]) {
			c.violate(BalancesAddUp, "", "%s: %s free and %s locked, the fills give %s and %s", asset, b.Free, b.Locked, free, locked[asset])
		}
	}
}
