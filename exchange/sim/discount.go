package sim

import (
	"cmp"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// bnb is the asset in which accounts can pay commissions, at a discount.
const bnb = "BNB"

// The fractions of a commission that are left when it is paid in BNB.
var discountFactor, perpetualDiscountFactor = decimal.New(75, -2), decimal.New(9, -1)

// PayCommissionsInBNB sets whether accounts pay their commissions in BNB. As on the real
// exchange, that needs a sufficient free balance of BNB; otherwise the commission is deducted
// from the received amount. It also needs a price of BNB in the quote asset of the symbol.
func (e *Engine) PayCommissionsInBNB(on bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.payInBNB = on
}

// discount changes the commissions of fills to BNB, if that is possible. account is that of new
// orders.
func (e *Engine) discount(account string, changes []change) {
	if !e.payInBNB {
		return
	}
	spent := e.spentBNB(account, changes)
	for _, c := range changes {
		perpetual := exchange.IsPerpetual(c.Order.Symbol)
		if c.Fill == nil || perpetual && !e.cfg.Netting || c.Order.Forced() != "" {
			continue
		}
		name := e.state.accountOf(&c.Order, account)
		price := e.priceOfBNB(e.state.markets[c.Order.Symbol].rules.QuoteAsset)
		if price.Sign() <= 0 {
			continue
		}
		value, factor := c.Fill.Commission, discountFactor // in the quote asset
		if perpetual {
			factor = perpetualDiscountFactor
		} else if c.Fill.Side == exchange.Buy {
			value = value.Mul(c.Fill.Price)
		}
		commission := value.Mul(factor).DivRound(price, exchange.UnitPlaces)
		total := spent[name].Add(commission)
		if total.GreaterThan(e.state.account(name).balance(bnb).Free) {
			continue
		}
		spent[name] = total
		c.Fill.Commission, c.Fill.CommissionAsset = commission, bnb
	}
}

// spentBNB returns how much of the free BNB the orders of the changes pay or lock, by account. It is not there for
// commissions.
func (e *Engine) spentBNB(account string, changes []change) map[string]decimal.Decimal {
	paid, latest := make(map[int64]decimal.Decimal), make(map[int64]*Order) // by id; the changes are of one symbol
	for i := range changes {
		c := &changes[i]
		o := &c.Order
		if lockedAsset(&e.state.markets[o.Symbol].rules, o.Side) != bnb || exchange.IsPerpetual(o.Symbol) {
			continue
		}
		latest[o.ID] = o
		if f := c.Fill; f != nil && o.Side == exchange.Buy {
			paid[o.ID] = paid[o.ID].Add(f.Quantity.Mul(f.Price))
		} else if f != nil {
			paid[o.ID] = paid[o.ID].Add(f.Quantity)
		}
	}
	spent := make(map[string]decimal.Decimal)
	for id, o := range latest {
		amount := o.locked()
		if stored := e.state.stored(o); stored != nil {
			amount = amount.Sub(stored.lockedWithOther())
		}
		name := e.state.accountOf(o, account)
		spent[name] = spent[name].Add(decimal.Max(decimal.Zero, amount.Add(paid[id])))
	}
	return spent
}

// accountOf returns the account of an order, which is ofNew if the order is not stored yet.
func (s *state) accountOf(o *Order, ofNew string) string {
	if stored := s.stored(o); stored != nil {
		return stored.account.name
	}
	return ofNew
}

// priceOfBNB returns the last price of BNB in the asset, or zero if there is none.
func (e *Engine) priceOfBNB(asset string) decimal.Decimal {
	if asset == bnb {
		return decimal.New(1, 0)
	}
	m := cmp.Or(e.state.markets[bnb+asset], e.state.markets[bnb+asset+exchange.PerpetualSuffix])
	if m == nil {
		return decimal.Zero
	}
	return m.average.last.Price.Decimal()
}
