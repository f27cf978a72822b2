package trader_test

import (
	"cmp"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// moveLimits has the exchange move the minute's new limit orders to the edges of a price band.
func (m runMinute) moveLimits(purchase, sale string) {
	edges := map[exchange.Side]string{exchange.Buy: purchase, exchange.Sell: sale}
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

// The price is 100. For a minute, the exchange moves a sale at 97 to 100.5, or a purchase at 103 to 99.5.
func TestOrderThatTheExchangeHasMovedReturnsUnlessItIsManual(t *testing.T) {
	const all = 3.996
	start, purchase := startWith(settingValues{"stop_loss": "0.1"}), returns(scriptCall{buy: true, amount: 400})
	how := twin{minutes: 1 << 2, detour: detour{take: func(m runMinute) { m.moveLimits("99.5", "100.5") }}}
	sale := returns(scriptCall{price: 97})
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

// The price is 100, and the exchange moves a sale at 97 to 99.5. Each attempt sells 0.7 of the eight coins.
func TestMovedOrderThatFillsInPartsIsRepeatedWithoutAGrowingDelayOrAWarning(t *testing.T) {
	start, purchase := startWith(settingValues{"stop_loss": "0.1"}), returns(scriptCall{buy: true, amount: 800})
	for seed := range uint64(8) {
		var warning string
		var protected bool
		thinMarket := func(m runMinute) {
			m.moveLimits("100.5", "99.5")
			m.at(-4, func() { m.thin = true })
			for i := range 100 {
				m.at(float64(i)/2, func() {
					m.tradeAt(100, largeTrade)
					warning = cmp.Or(warning, m.owner.Blockers().String())
					protected = protected || i > 10 && m.outcome().protected() > 0
				})
			}
		}
		s := story{seed: seed, book: scriptBook, minutes: []minute{start, purchase, returns(scriptCall{price: 97})}}
		r := tell(t, s, twin{minutes: 1 << 2, detour: detour{take: thinMarket}})
		if got := r.outcomes[2]; exceeds(got.held, 0) || got.fills < 13 {
			t.Errorf("seed %d: %s, want all coins sold in parts within the minute", seed, got)
		}
		if warning != "" || !protected {
			t.Errorf("seed %d: warning %q, stop order between the attempts: %t; want only the stop order", seed, warning, protected)
		}
	}
}

// A node keeps running for a while after a book has reported that it is done, for example to wait for other books.
func TestShutdownKeepsTheStopOrderOfAMovedSale(t *testing.T) {
	const all = 3.996
	start, purchase := startWith(settingValues{"stop_loss": "0.1"}), returns(scriptCall{buy: true, amount: 400})
	sale := returns(scriptCall{price: 97})
	for name, leave := range map[string]func(*Book, exchange.Micros) bool{"last node": (*Book).Leave, "handover": (*Book).HandOver} {
		for seed := range uint64(8) {
			var done, unprotected bool
			shutDown := func(m runMinute) {
				m.moveLimits("99.5", "100.5")
				for i := range 1000 {
					m.at(3+float64(i)/50, func() {
						if !done {
							m.withOwner(func(b *Book) { done = leave(b, m.now) })
						}
						unprotected = unprotected || done && exceeds(all, m.outcome().protected())
					})
				}
				m.at(24, m.kill)
			}
			s := story{seed: seed, book: scriptBook, minutes: []minute{start, purchase, sale, sale}}
			r := tell(t, s, twin{minutes: 1 << 2, detour: detour{take: shutDown}})
			if !done || unprotected {
				t.Errorf("%s, seed %d: done: %t, without a stop order afterwards: %t", name, seed, done, unprotected)
			}
			if got := r.outcomes[3]; exceeds(got.held, 0) {
				t.Errorf("%s, seed %d: %s, want that the next owner sells", name, seed, got)
			}
		}
	}
}
