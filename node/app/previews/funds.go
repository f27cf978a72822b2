package previews

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// addFunds returns what a position of dca would buy with a budget that is higher by an amount, and one more safety order.
func (pv *Previews) addFunds(ctx context.Context, m strategy.Market, book strategy.Settings, p *strategy.Position,
	amount string) (*api.AddedFunds, error) {
	more, err := decimal.NewFromString(amount)
	if err != nil || exchange.CheckAmount("add", more) != nil || more.Sign() <= 0 {
		return nil, service.Invalid("add %.50q: want a positive amount", amount)
	}
	definition := dca.Find(book.Strategy)
	if definition == nil || book.Basket {
		return nil, service.Invalid("book %s: only dca outside of a basket can get funds for a position", book.Book)
	}
	budget, err := pv.DB.PresentBudget(ctx, m.Symbol.Name, book)
	if err != nil {
		return nil, err
	}
	m.Price, err = pv.price(ctx, m.Symbol.Name)
	if err != nil {
		return nil, err
	}
	params, err := definition.Complete(book.Params)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	leg := params.Int("safety_orders") + 1
	previous := p.Last(exchange.Buy, leg-1)
	addedOnce := p.Perpetual() && previous != nil && previous.ExecutedQuantity.Sign() > 0
	if !previous.Done() && !addedOnce {
		return nil, service.Invalid("safety order %d has not filled yet: funds can be added after it", leg-1)
	}
	book.Budget, book.Params = budget.Add(more), maps.Clone(params)
	book.Params["safety_orders"] = decimal.New(int64(leg), 0)
	if p.Perpetual() {
		return lastAddition(m, &book, p, leg, pv.ExchangeTime())
	}
	return lastOrder(m, &book, *p, leg, pv.ExchangeTime())
}

// lastAddition is lastOrder for a perpetual.
func lastAddition(m strategy.Market, book *strategy.Settings, p *strategy.Position, leg int, now exchange.Micros) (*api.AddedFunds, error) {
	orders, err := dca.PurchasesOf(m, book, p, now)
	if err != nil && isLeverageTooHigh(m, *book) { // the strategy advises a lower one, which would end the position's additions
		return nil, service.Invalid("at leverage %d, the margin stop could close the position before safety order %d, so no funds can be added",
			book.EntryLeverage(), leg)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	if len(orders) == 0 || orders[len(orders)-1].Number != leg {
		return nil, service.Invalid("safety order %d would add nothing: the amount is too small, a part of the position was closed, "+
			"its trail has started, or the leverage was lowered", leg)
	}
	order := orders[len(orders)-1]
	return &api.AddedFunds{Budget: book.Budget, Order: order, AtOnce: !p.Better(m.Price, order.Price)}, nil
}

// isLeverageTooHigh reports whether settings that dca refuses would be valid without leverage.
func isLeverageTooHigh(m strategy.Market, book strategy.Settings) bool {
	book.Budget = book.Budget.Mul(decimal.NewFromInt(int64(book.EntryLeverage()))) // for orders of the same size
	book.Leverage = 1
	_, err := dca.Purchases(m, &book)
	return err == nil
}

// lastOrder asks dca for the safety order of a leg, and returns the state of the position after its fill.
func lastOrder(m strategy.Market, book *strategy.Settings, p strategy.Position, leg int, now exchange.Micros) (*api.AddedFunds, error) {
	instance, err := dca.Definition.Instance(dca.AtOnce(*book), m)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	plan, err := instance.Decide(&strategy.Input{Price: m.Price, Positions: []*strategy.Position{&p}})
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(plan.Orders, func(t strategy.TargetOrder) bool { return t.Side == exchange.Buy && t.Leg == leg })
	if at < 0 {
		return nil, service.Invalid("the position buys nothing more, since a part of it was sold or its trail has started")
	}
	target := plan.Orders[at]
	limit := m.Symbol.FloorPrice(target.Price)
	if limit.Sign() <= 0 {
		return nil, service.Invalid("safety order %d would be below the lowest price", leg)
	}
	order := strategy.Order{Leg: leg, State: strategy.Open}
	order.Side, order.Price = exchange.Buy, decimal.Min(limit, m.Price)
	order.OriginalQuantity = m.Symbol.FloorQuantity(target.Spend.Div(limit))
	if cost := p.Cost.Add(order.OriginalQuantity.Mul(limit)); cost.GreaterThan(book.Budget.Mul(strategy.BudgetTolerance)) {
		return nil, service.Invalid("safety order %d would exceed the budget, and be refused: want a larger amount", leg)
	}
	p.Orders = append(slices.Clone(p.Orders), order)
	purchases, err := dca.PurchasesOf(m, book, &p, now)
	if err != nil {
		return nil, err
	}
	if len(purchases) == 0 || purchases[len(purchases)-1].Number != leg {
		return nil, service.Invalid("the orders of the position do not tell its average price")
	}
	return &api.AddedFunds{Budget: book.Budget, Order: purchases[len(purchases)-1], AtOnce: !limit.LessThan(m.Price)}, nil
}
