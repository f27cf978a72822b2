package trader

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// committed returns the part of the budget that the position uses: its cost, with the remainders that it has taken over,
// and what its buy orders can still spend, less its income.
func (p *position) committed() decimal.Decimal {
	used := p.Cost
	for i := range p.Orders {
		used = used.Add(p.Orders[i].Unspent())
	}
	return decimal.Max(decimal.Zero, used.Sub(p.Income))
}

// usedBudget returns the part of the budget that the positions and the remainder use.
func (b *Book) usedBudget() decimal.Decimal {
	used := b.positions.committed()
	if b.state.RemainderCost.Sign() <= 0 {
		return used
	}
	return used.Add(b.state.RemainderCost)
}

// dust is the part of the budget by which remainders may exceed it. Nearly every position leaves one, and to count each
// exactly would make the size of orders depend on the order in which simultaneous fills arrive.
var dust = decimal.New(5, -3)

// fitBudget returns an error if a buy order would make the book cost more than its budget. If only remainders are in
// the way, which strategies do not count, it makes the order smaller instead. freed is what an order can spend that r
// would replace.
func (b *Book) fitBudget(r *exchange.OrderRequest, freed decimal.Decimal) error {
	if r.Side == exchange.Sell || b.definition.Requests || b.definition.Tasks { // a user or the basket decides how much to spend
		return nil
	}
	budget, used, cost := b.settings.Budget, b.usedBudget().Sub(freed), orderCost(r, b.in.Price)
	total := used.Add(cost)
	if !total.GreaterThan(budget) {
		return nil
	}
	most := budget.Mul(strategy.BudgetTolerance)
	if !total.GreaterThan(most) {
		return nil
	}
	if !total.Sub(b.positions.remainderCosts(b.state.RemainderCost)).GreaterThan(most) {
		// The log adds up the books of a basket exactly.
		if isDust := !b.settings.Basket && total.Sub(budget).LessThan(budget.Mul(dust)); isDust || shrink(r, budget.Sub(used), &b.market.Symbol, b.in.Price) {
			return nil
		}
	}
	return fmt.Errorf("budget: %s %s of %s are in use, and the order needs %s: %w", used, b.market.Symbol.QuoteAsset, budget, cost, exchange.ErrOrderRejected)
}

// shrink makes a buy order spend only an amount, unless the exchange would refuse it then. It reports whether it has.
func shrink(r *exchange.OrderRequest, amount decimal.Decimal, symbol *exchange.Symbol, price decimal.Decimal) bool {
	smaller := *r
	switch {
	case amount.Sign() <= 0:
		return false
	case r.QuoteAmount.Sign() > 0:
		smaller.QuoteAmount = amount.RoundFloor(int32(symbol.QuoteAssetPrecision))
	case r.Price.Sign() > 0:
		smaller.Quantity = symbol.Affordable(amount, r.Price)
	default:
		smaller.Quantity = symbol.Affordable(amount, price)
	}
	if cost := orderCost(&smaller, price); cost.IsZero() || cost.LessThan(symbol.Filters.MinNotional) {
		return false
	}
	*r = smaller
	return true
}

// orderCost returns what a buy order can spend at the latest price.
func orderCost(r *exchange.OrderRequest, price decimal.Decimal) decimal.Decimal {
	if spend := marketSpend(r, price); !spend.IsZero() {
		return spend
	}
	return r.Price.Mul(r.Quantity)
}

// marketSpend returns what a market buy order spends, at the last price if it has a quantity. It returns 0 for
// other orders.
func marketSpend(r *exchange.OrderRequest, price decimal.Decimal) decimal.Decimal {
	if r.Side == exchange.Buy && r.Type == exchange.Market && r.QuoteAmount.IsZero() {
		return price.Mul(r.Quantity)
	}
	return r.QuoteAmount
}

// affordable returns what a purchase can spend of an amount. After the account did not cover one, it is at most what fees,
// losses, purchases and open orders have left of the budget. Otherwise a budget as large as the account would be refused
// after the first cycle. After losses of half the budget, the user has added money, so that they say nothing.
func (b *Book) affordable(amount decimal.Decimal) decimal.Decimal {
	if !b.capped || b.definition.Tasks {
		return amount
	}
	left, invested := b.settings.Budget.Add(b.state.Totals.Cash), decimal.Zero
	for _, p := range b.positions.open {
		invested = invested.Add(p.Invested())
		for i := range p.Orders {
			left = left.Sub(p.Orders[i].Unspent())
		}
	}
	if b.state.Totals.Cash.Add(invested).LessThan(b.settings.Budget.Div(decimal.New(-2, 0))) {
		return amount
	}
	return decimal.Max(decimal.Zero, decimal.Min(amount, left.RoundFloor(int32(b.market.Symbol.QuoteAssetPrecision))))
}

// revokeBuys cancels the buy orders that the book does not permit any more: all of them, or those of the latest positions
// until the rest fits the budget.
func (b *Book) revokeBuys() {
	if !b.mayBuy() {
		for _, p := range b.positions.open {
			b.cancelBuys(p)
		}
		return
	}
	if b.definition.Requests || b.definition.Tasks || !slices.ContainsFunc(b.positions.open, (*position).buying) {
		return
	}
	used := b.usedBudget()
	if !used.GreaterThan(b.settings.Budget) {
		return
	}
	excess := used.Sub(b.settings.Budget).Sub(b.settings.Budget.Mul(strategy.BudgetSlack))
	for i := len(b.positions.open) - 1; i >= 0 && excess.Sign() > 0; i-- {
		for j := range b.positions.open[i].Orders {
			excess = excess.Sub(b.positions.open[i].Orders[j].Unspent())
		}
		b.cancelBuys(b.positions.open[i])
	}
}
