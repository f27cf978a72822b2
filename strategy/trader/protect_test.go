package trader_test

import (
	"strings"
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
)

// A grid buys at seven levels, of which five get a stop-loss at the exchange. Then five positions end, and the price
// falls again. The new positions have to get the free places.
func TestStopsArePlacedAfterTheFifth(t *testing.T) {
	orders := ordersOf(t, &grid.Definition, func(s *strategy.Settings) {
		s.Budget, s.StopLoss = d("1000"), d("0.1")
		s.Params = strategy.Params{"lower": d("0.9"), "upper": d("1.1"), "levels": d("20")}
	}, "1", "0.985", "0.975", "0.965", "0.955", "0.945", "0.935", "0.925", // buys
		"0.935", "0.945", "0.955", "0.965", "0.975", "0.985", "0.995", "1.005", // sells
		"0.985", "0.975", "0.965") // buys again
	stops, sells := 0, 0
	for _, o := range orders {
		if strings.HasPrefix(o, "SELL") && strings.Contains(o, " NEW") {
			if strings.Contains(o, "STOP_LOSS") {
				stops++
			} else {
				sells++
			}
		}
	}
	t.Log("\n" + strings.Join(orders, "\n"))
	if stops != min(sells, 5) {
		t.Errorf("%d positions have a sell order, and %d a stop-loss at the exchange", sells, stops)
	}
}
