package caution

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/dca"
)

// MarketSource returns a book's market. It is called only if one of the book's settings is a price.
type MarketSource func() (strategy.Market, error)

// EarlyStops returns a warning for each stop of a book that a falling price reaches before some of the book's buy orders.
// It knows the orders of built-in strategies only.
func EarlyStops(b *strategy.Settings, source MarketSource) []string {
	return slices.Concat(earlyDistances(b, source), earlyStopPrice(b, source))
}

// earlyDistances is EarlyStops for the stop-loss and the trailing stop.
func earlyDistances(b *strategy.Settings, source MarketSource) (warnings []string) {
	trails := b.TrailingStop.Sign() > 0 && b.TrailingFrom.IsZero()
	if b.StopLoss.IsZero() && !trails {
		return nil
	}
	if NeedsStopPrice(b) { // a wider stop would not help
		return nil
	}
	buys := plannedBuys(b, source)
	warn := func(name, flag string, stop decimal.Decimal, falls []decimal.Decimal) {
		var idle, deepest decimal.Decimal
		for i, fall := range falls {
			deepest = decimal.Max(deepest, fall)
			if !deepest.LessThan(stop) {
				idle = idle.Add(buys[i].Spend)
			}
		}
		if idle.Sign() > 0 {
			warnings = append(warnings, fmt.Sprintf("the %s of %s%% sells before the price reaches buy orders for %s of the budget of %s. "+
				"Place the orders closer together, or accept a larger loss with --%s %d%%",
				name, stop.Shift(2), human.RoundMoney(idle), human.RoundMoney(b.Budget), flag, deepest.Shift(2).Round(1).IntPart()+1))
		}
	}
	belowAverage, belowFirst := fallsTo(buys)
	if b.StopLoss.Sign() > 0 {
		warn("stop-loss", "stop-loss", b.StopLoss, belowAverage)
	}
	if trails {
		warn("trailing stop", "trailing-stop", b.TrailingStop, belowFirst)
	}
	return warnings
}

// DistantOrders returns a warning if the risk limit on the distance refuses some of the buy orders with which a book begins. It knows
// the orders of built-in strategies only. A limit of 0 is none.
func DistantOrders(b *strategy.Settings, limit decimal.Decimal, source MarketSource) []string {
	if limit.IsZero() {
		return nil
	}
	buys := plannedBuys(b, source)
	_, belowFirst := fallsTo(buys)
	var refused decimal.Decimal
	for i, fall := range belowFirst {
		if fall.GreaterThan(limit) {
			refused = refused.Add(buys[i].Spend)
		}
	}
	if refused.IsZero() {
		return nil
	}
	return []string{fmt.Sprintf("the distance limit of %s%% refuses buy orders for %s of the budget of %s until the price is nearer. "+
		"Place the orders closer together", limit.Shift(2), human.RoundMoney(refused), human.RoundMoney(b.Budget))}
}

// FarOrders returns a note if some of the buy orders with which a book begins wait until the price is nearer.
func FarOrders(b *strategy.Settings, source MarketSource) []string {
	definition, err := builtin.Find(b.Strategy)
	if err != nil || !definition.FixedBuyPrices {
		return nil
	}
	market, err := source()
	if err != nil || market.Price.IsZero() {
		return nil // other checks report it
	}
	reach, far := market.Symbol.Reach(exchange.Buy), 0
	for _, o := range plannedBuysIn(b, definition, market) {
		if !o.Price.GreaterThan(market.Price.Mul(reach)) {
			far++
		}
	}
	if far == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the exchange's price band holds back %s, %s%% or more below the price. A node places each when the "+
		"price comes nearer, so none of them buys while no node runs", human.Count(far, "buy order"), decimal.New(1, 0).Sub(reach).Shift(2))}
}

// fallsTo returns how far each order is below the average price of the first position when a falling price reaches it, and below
// the first purchase. Both are fractions.
func fallsTo(buys []strategy.TargetOrder) (belowAverage, belowFirst []decimal.Decimal) {
	var cost, coins decimal.Decimal
	for _, o := range buys {
		first, average := buys[0].Price, o.Price
		if coins.Sign() > 0 {
			average = cost.Div(coins)
		}
		belowAverage, belowFirst = append(belowAverage, average.Sub(o.Price).Div(average)), append(belowFirst, first.Sub(o.Price).Div(first))
		if o.Lot == buys[0].Lot {
			cost, coins = cost.Add(o.Spend), coins.Add(o.Spend.Div(o.Price))
		}
	}
	return belowAverage, belowFirst
}

// plannedBuys returns the buy orders with which a built-in strategy begins, the highest first. It returns none for invalid
// settings, which other checks report.
func plannedBuys(b *strategy.Settings, source MarketSource) []strategy.TargetOrder {
	definition, err := builtin.Find(b.Strategy)
	if err != nil || definition.AtMarket { // those buy once
		return nil
	}
	// Unless a setting is a price, any market gives the same distances. As in a real one, levels are rounded down to ticks.
	market := strategy.Market{Price: decimal.New(1_000_003, -6)}
	market.Symbol.Filters.TickSize = decimal.New(1, -6)
	isPrice := func(p strategy.Param) bool { return p.Unit == strategy.Price && b.Params[p.Name].Sign() > 0 }
	if b.StopPrice.Sign() > 0 || slices.ContainsFunc(definition.Params, isPrice) {
		if market, err = source(); err != nil || market.Price.IsZero() {
			return nil
		}
	}
	return plannedBuysIn(b, definition, market)
}

// plannedBuysIn is plannedBuys in a market.
func plannedBuysIn(b *strategy.Settings, definition *strategy.Definition, market strategy.Market) []strategy.TargetOrder {
	instance, err := definition.Instance(dca.AtOnce(*b), market)
	if err != nil {
		return nil
	}
	in := &strategy.Input{Price: market.Price}
	plan, _ := instance.Decide(in)
	orders := slices.Clone(plan.Orders)
	if len(orders) == 1 && orders[0].Price.IsZero() { // further orders follow a purchase at the market price
		orders[0].Price = market.Price
		coins := orders[0].Spend.Div(market.Price)
		in.Positions = []*strategy.Position{{Bought: coins, Held: coins, Cost: orders[0].Spend}}
		plan, _ = instance.Decide(in)
		orders = append(orders, plan.Orders...)
	}
	orders = slices.DeleteFunc(orders, func(o strategy.TargetOrder) bool { return o.Side != exchange.Buy || o.Price.Sign() <= 0 })
	slices.SortFunc(orders, func(a, b strategy.TargetOrder) int { return b.Price.Cmp(a.Price) })
	return orders
}
