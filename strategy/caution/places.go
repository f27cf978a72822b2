package caution

import (
	"fmt"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/manual"
)

// orderParams has the parameter that sets the number of limit orders, for each built-in strategy that has several.
var orderParams = map[string]string{"grid": "levels", "naive": "chunks", "dca": "safety_orders"}

// mostOrders returns how many limit orders a book can have open. The orders of scripts are not known, and count as one.
func mostOrders(b *strategy.Settings, positions map[string]int) int {
	if b.Strategy == manual.Name {
		return 0
	}
	if b.Status != strategy.On {
		return positions[b.Book]
	}
	if safetyOrders, ok := builtin.Param(b, "safety_orders"); ok {
		return int(safetyOrders.IntPart()) + 1 // and the sale
	}
	return mostLots(b)
}

// CheckPlaces returns an error if a change adds orders that do not fit into a symbol. before and after are all its books.
// positions has the number of open positions by book, since those of a stopped strategy keep their sales.
func CheckPlaces(before, after []strategy.Settings, positions map[string]int, rules *exchange.Symbol) error {
	former, excess := make(map[string]int), -rules.OrderPlaces()
	for i := range before {
		former[before[i].Book] = mostOrders(&before[i], positions)
	}
	var added int
	var grown *strategy.Settings
	var counts []string
	for i := range after {
		b := &after[i]
		orders := mostOrders(b, positions)
		excess += orders
		added += orders - former[b.Book]
		if orders > former[b.Book] {
			grown = b
		}
		if orders > 0 {
			counts = append(counts, fmt.Sprintf("%s %d", b.Book, orders))
		}
	}
	if rules.OrderPlaces() == 0 || excess <= 0 || added <= 0 {
		return nil
	}
	advice := "stop one of the others and close its positions, or choose another symbol"
	name := orderParams[grown.Strategy]
	if value, ok := builtin.Param(grown, name); ok && int(value.IntPart())-excess >= fewestOrders {
		advice = fmt.Sprintf("give %s --set %s=%d or fewer, %s", grown.Book, name, int(value.IntPart())-excess, advice)
	}
	return fmt.Errorf("its strategies would need %d open orders (%s), and only %d fit beside the places for sales and stops: %s",
		rules.OrderPlaces()+excess, strings.Join(counts, ", "), rules.OrderPlaces(), advice)
}

// fewestOrders is a value that all orderParams allow.
const fewestOrders = 2
