package caution

import (
	"encoding/json"
	"fmt"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/grid"
)

// NeedsStopPrice reports whether a book buys again what a stop-loss has sold, and can have a stop price instead.
func NeedsStopPrice(b *strategy.Settings) bool {
	return b.Strategy == grid.Definition.Name && !b.Basket
}

// CutStopPercent returns a change for Settings.Merge without a stop price that is a percentage, and that as a fraction, or 0. Only
// StopPriceBelow knows the price. A change that is not valid stays as it is.
func CutStopPercent(change json.RawMessage) (rest json.RawMessage, below decimal.Decimal) {
	var fields map[string]json.RawMessage
	var text string
	if json.Unmarshal(change, &fields) != nil || json.Unmarshal(fields["stop_price"], &text) != nil || !strings.Contains(text, "%") {
		return change, decimal.Zero
	}
	below, err := human.ParseFraction(text)
	if err != nil {
		return change, decimal.Zero
	}
	delete(fields, "stop_price")
	if below.IsZero() {
		fields["stop_price"] = json.RawMessage(`"0"`)
	}
	rest, _ = json.Marshal(fields) // all values are valid JSON
	return rest, below
}

// Place returns a grid's settings with the prices that follow from the market: the range of one on a perpetual if that was not given,
// and the stop price if below is not 0. See StopPriceBelow.
func Place(b strategy.Settings, below decimal.Decimal, m strategy.Market, memory []byte) (_ strategy.Settings, err error) {
	if AwaitsRange(&b) {
		if m.Price.IsZero() {
			return b, fmt.Errorf("%s has no price yet: give the range with --set lower=PRICE --set upper=PRICE", m.Symbol.Name)
		}
		b.Params = grid.WithRange(&m, b.Params)
	}
	if !below.IsZero() {
		b.StopPrice, err = StopPriceBelow(&b, below, m, memory)
	}
	return b, err
}

// AwaitsRange reports whether a book is a grid on a perpetual whose range is still to be chosen.
func AwaitsRange(b *strategy.Settings) bool { return builtin.Scales(b) && grid.LacksRange(b.Params) }

// StopPriceBelow returns the price that is a fraction below the lowest level of a grid, or above the highest of a short one. memory is
// that of its book, and may be empty.
func StopPriceBelow(b *strategy.Settings, below decimal.Decimal, m strategy.Market, memory []byte) (decimal.Decimal, error) {
	var lowest decimal.Decimal
	var err error
	direction := strategy.Terms{Short: b.Strategy == grid.Short.Name}
	switch {
	case NeedsStopPrice(b):
		lowest, err = grid.LowestLevel(m, b.Params, memory)
	case builtin.Scales(b):
		lowest, err = grid.LastLevel(direction, m, b.Params)
	default:
		err = fmt.Errorf("stop_price %s: a percentage is for a grid in one symbol: give a price, or use --stop-loss %[1]s", percent(below))
	}
	if err != nil {
		return decimal.Zero, err
	}
	if lowest.Sign() <= 0 {
		return decimal.Zero, fmt.Errorf("stop_price %s: the grid's lowest level is not known yet: give a price", percent(below))
	}
	price := direction.RoundStop(&m.Symbol, lowest.Sub(direction.Signed(lowest.Mul(below))))
	if below.Sign() <= 0 || price.Sign() <= 0 {
		return decimal.Zero, fmt.Errorf("stop_price %s: want a percentage between 0 and 100, such as --stop-price 5%%", percent(below))
	}
	return price, nil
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
	if b.StopPrice.IsZero() || builtin.Scales(b) { // a perpetual's entry needs its stop order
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
	if lots, slots := mostLots(b), rules.Filters.MaxNumAlgoOrders; slots > 0 && lots > slots {
		warnings = append(warnings, fmt.Sprintf("the exchange holds stop orders for at most %d of the %d lots. A node sells the others "+
			"at the stop price. While no node runs, they are not protected, and neither are new purchases", slots, lots))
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
