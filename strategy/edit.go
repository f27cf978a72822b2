package strategy

import (
	"fmt"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Edit describes how the user has changed a resting order at the exchange, such as "its stop price from 95 to 60". It returns "" if the
// exchange reports the order's own terms, or has changed them by itself. held is what the order's position holds.
func (o *Order) Edit(reported *exchange.Order, rules *exchange.Symbol, held decimal.Decimal) string {
	if o.Type == exchange.Market {
		return ""
	}
	var changes []string
	compare := func(name string, own, there, unit decimal.Decimal) {
		isRounding := own.Equal(there) || own.Sub(there).Abs().LessThan(unit)
		if !isRounding && there.IsPositive() {
			changes = append(changes, fmt.Sprintf("its %s from %s to %s", name, own, there))
		}
	}
	if o.StopPrice.IsPositive() {
		compare("stop price", o.StopPrice, reported.StopPrice, rules.Filters.TickSize)
	} else { // at OKX, the limit order of an OCO is triggered at its own price
		compare("trigger price", o.Price, reported.StopPrice, rules.Filters.TickSize)
	}
	switch {
	case o.Price.IsPositive() && reported.Type == exchange.TakeProfit:
		changes = append(changes, fmt.Sprintf("its price from a limit of %s to the market", o.Price))
	case o.Price.IsZero() && reported.Price.IsPositive():
		changes = append(changes, fmt.Sprintf("its price from the market to a limit of %s", reported.Price))
	case !o.movedIntoBand(reported):
		compare("price", o.Price, reported.Price, rules.Filters.TickSize)
	}
	if !o.cutDown(reported, held) {
		compare("quantity", o.OriginalQuantity, reported.OriginalQuantity, rules.Filters.StepSize)
	}
	return strings.Join(changes, " and ")
}

// movedIntoBand reports whether the first report of a limit order has a better price, as after a move into the exchange's price band.
func (o *Order) movedIntoBand(reported *exchange.Order) bool {
	isBetter := reported.Price.GreaterThan(o.Price) == (o.Side == exchange.Sell)
	return o.Type == exchange.Limit && o.Status == exchange.NoStatus && isBetter
}

// cutDown reports whether a reduce-only order has become smaller, and still closes all that its position holds.
func (o *Order) cutDown(reported *exchange.Order, held decimal.Decimal) bool {
	isSmaller := reported.OriginalQuantity.LessThan(o.OriginalQuantity)
	closesAll := !reported.OriginalQuantity.Sub(o.ExecutedQuantity).LessThan(held)
	reduces := o.Perpetual() && !o.Opens()
	return reduces && isSmaller && closesAll
}
