package caution

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// NeedsStopPrice reports whether a book buys again what a stop-loss has sold, at any price, and could have a stop price instead.
func NeedsStopPrice(b *strategy.Settings) bool {
	return BuysAbove(b) && !b.Basket
}

// reboughtLots returns the warning for a book that NeedsStopPrice, and has a stop-loss or a trailing stop.
func reboughtLots(b *strategy.Settings) []string {
	name, flag := "stop-loss", "--stop-loss"
	if b.StopLoss.IsZero() {
		name, flag = "trailing stop", "--trailing-stop"
	}
	advice := "To sell everything and end the grid, use " + flag + " 0 --stop-price PRICE"
	if b.StopPrice.Sign() > 0 {
		advice = "The stop price is enough, so use " + flag + " 0"
	}
	return []string{fmt.Sprintf("with buy_above, the grid buys each lot again after the %s has sold it, so that does not limit the loss. %s",
		name, advice)}
}

// earlyStopPrice is EarlyStops for the stop price.
func earlyStopPrice(b *strategy.Settings, source MarketSource) []string {
	if b.StopPrice.IsZero() {
		return nil
	}
	var idle, lowest decimal.Decimal
	for _, o := range plannedBuys(b, source) {
		if !o.Price.GreaterThan(b.StopPrice) {
			idle, lowest = idle.Add(o.Spend), o.Price
		}
	}
	if idle.IsZero() {
		return nil
	}
	market, _ := source() // plannedBuys has read it
	return []string{fmt.Sprintf("the stop price of %s ends the strategy before it can use buy orders for %s of the budget of %s. "+
		"Place the orders above it, or accept a larger loss with a --stop-price below %s",
		b.StopPrice, human.RoundMoney(idle), human.RoundMoney(b.Budget), market.Symbol.FloorPrice(lowest))}
}

// StopPriceOrders says for which of a book's lots the exchange holds no order at the stop price, and what happens to those.
func StopPriceOrders(b *strategy.Settings, source MarketSource) (warnings []string) {
	if b.StopPrice.IsZero() {
		return nil
	}
	market, err := source()
	if err != nil {
		return nil // other checks report it
	}
	rules := &market.Symbol
	lowest := rules.LowestStop(market.Price)
	hasNearerStop := b.StopLoss.Sign() > 0 && !b.StopLossPrice(market.Price).LessThan(lowest)
	if b.StopPrice.LessThan(lowest) && !hasNearerStop {
		accepted := rules.FloorPrice(b.StopPrice.Mul(market.Price).Div(lowest))
		warnings = append(warnings, fmt.Sprintf("the exchange accepts no stop order below %s at the moment. Until the price has fallen to "+
			"about %s, only a node watches the stop price of %s, so nothing is sold while no node runs. To avoid that, raise --stop-price",
			rules.FloorPrice(lowest), accepted, b.StopPrice))
	}
	switch lots, slots := mostLots(b), rules.Filters.MaxNumAlgoOrders; {
	case slots > 0 && lots > slots:
		warnings = append(warnings, fmt.Sprintf("the exchange holds stop orders for at most %d of the %d lots. A node sells the others "+
			"at the stop price. While no node runs, they are not protected, and neither are new purchases", slots, lots))
	case lots > 1:
		warnings = append(warnings, fmt.Sprintf("the exchange can hold stop orders for all %d lots, but a purchase that fills "+
			"while no node runs is not protected until a node returns", lots))
	}
	return warnings
}

// TrailsWithoutSlot warns of each running trail among a symbol's books that may get no stop order, because the lots of the others can
// take all that the exchange allows.
func TrailsWithoutSlot(books []strategy.Settings, rules *exchange.Symbol) (warnings []string) {
	slots, lots := rules.Filters.MaxNumAlgoOrders, 0
	var trailing []string
	for i := range books {
		switch b := &books[i]; {
		case b.Status != strategy.On:
		case builtin.TrailsProfit(b):
			trailing = append(trailing, b.Book)
		case b.HasStopLoss():
			lots += mostLots(b)
		}
	}
	if slots == 0 || lots < slots {
		return nil
	}
	for _, name := range trailing {
		warnings = append(warnings, fmt.Sprintf("%s, %s: other strategies can take all %d stop orders that the exchange allows in this symbol. "+
			"The trail then sells only while a node runs. To avoid that, trade them in different symbols.", rules.Name, name, slots))
	}
	return warnings
}

// lotParams has the parameter with the number of lots, for each built-in strategy that has several.
var lotParams = map[string]string{"grid": "levels", "naive": "chunks"}

// mostLots returns how many positions a book can hold at a time. A script counts as one.
func mostLots(b *strategy.Settings) int {
	lots, ok := builtin.Param(b, lotParams[b.Strategy])
	if !ok { // other checks report invalid parameters
		return 1
	}
	return int(lots.IntPart())
}
