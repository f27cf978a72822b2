package trader_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// The price is 100. For a minute, the exchange moves a sale at 97 to 100.5, or a purchase at 103 to 99.5.
func TestOrderThatTheExchangeHasMovedReturnsUnlessItIsManual(t *testing.T) {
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
	how, sale := twin{minutes: 1 << 2, detour: detour{take: moveOrders}}, returns(scriptCall{price: 97})
	manual := orderOf(strategy.Request{Side: exchange.Buy, Quantity: d("4"), Price: d("103")})
	for seed := range uint64(8) { // other latencies, in both protocols
		r := tell(t, story{seed: seed, book: scriptBook, minutes: []minute{start, purchase, sale, sale}}, how)
		if got := r.outcomes[2]; exceeds(all, got.protected()) || !strings.Contains(got.told, "price band") {
			t.Errorf("seed %d: %s, want a stop order and a warning", seed, got)
		}
		if got := r.outcomes[3]; exceeds(got.held, 0) || got.told != "" {
			t.Errorf("seed %d: %s, want no coins in the end", seed, got)
		}
		r = tell(t, story{seed: seed, book: "manual", minutes: []minute{start, {}, manual, {}}}, how)
		if got := r.outcomes[3]; got.quantityAt(limitPurchase, 99.5) != 4 || exceeds(got.held, all) {
			t.Errorf("seed %d: %s, want the user's order once, at the moved price", seed, got)
		}
	}
}
