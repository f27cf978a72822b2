package trader_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// The price is 100. For a minute, the exchange moves a sale at 97 to 100.5, or a purchase at 103 to 99.5.
func TestOrderThatTheExchangeHasMovedReturnsAtItsPrice(t *testing.T) {
	const all = 3.996
	start, purchase := startWith(settingValues{"stop_loss": "0.1"}), returns(scriptCall{buy: true, amount: 400})
	moveOrders := func(m runMinute) {
		edges := map[exchange.Side]string{exchange.Buy: "99.5", exchange.Sell: "100.5"}
		m.at(0, func() {
			m.onPlace = func(a *trader.Action, place placement) ([]exchange.OrderUpdate, error) {
				if a.Order.Type == exchange.Limit {
					a.Order.Price = d(edges[a.Order.Side])
				}
				return place()
			}
		})
		m.at(59, func() { m.onPlace = nil })
	}
	for name, test := range map[string]struct {
		book          string
		before, order minute
		coins         float64
	}{
		"manual sale":     {"manual", minute{}, orderOf(strategy.Request{Side: exchange.Sell, Price: d("97")}), 0},
		"manual purchase": {"manual", minute{}, orderOf(strategy.Request{Side: exchange.Buy, Quantity: d("4"), Price: d("103")}), 2 * all},
		"script's sale":   {scriptBook, purchase, returns(scriptCall{price: 97}), 0},
	} {
		// A script has to repeat a refused order in the next candle.
		s := story{book: test.book, minutes: []minute{start, test.before, test.order, {calls: test.order.calls}}}
		for s.seed = range 8 { // other latencies, in both protocols
			r := tell(t, s, twin{minutes: 1 << 2, detour: detour{take: moveOrders}})
			if got := r.outcomes[2]; exceeds(all, got.protected()) || !strings.Contains(got.told, "price band") {
				t.Errorf("%s, seed %d: %s, want a stop order and a warning", name, s.seed, got)
			}
			if got := r.outcomes[3]; exceeds(got.held, test.coins) || exceeds(test.coins, got.held) || got.told != "" {
				t.Errorf("%s, seed %d: %s, want %v coins in the end", name, s.seed, got, test.coins)
			}
		}
	}
}
