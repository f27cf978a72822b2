package integration_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
)

func TestWatchStreamsEachOrderUpdateOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newFallingExchange(t), "n1", "n2", "n3")
		// This opens more positions as soon as the price falls.
		c.any().mustChange(t, "XRPUSDT", allPartsWith(`"params":{"chunks":"50","buy_down_interval":"0.0001","rebuy_interval":"0"}`))
		c.waitForTrading("XRPUSDT")
		var watching sync.WaitGroup
		for name, r := range c.nodes {
			watching.Go(func() { watchOrders(t, name, r) })
		}
		watching.Wait()
	})
}

func TestWatchCountsTheTradesOfAFailover(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, "XRPUSDT")
		owner, other := c.owners()["XRPUSDT"], "n1"
		if owner == other {
			other = "n2"
		}
		ctx, cancel := context.WithCancel(t.Context())
		var watching sync.WaitGroup
		var next, skipped int64 // the id that has to follow
		watching.Go(func() {
			_ = c.nodes[other].Watch(ctx, "TRADE_EVENTS:XRPUSDT", func(line []byte) error {
				var m struct {
					Event   *exchange.TradeEvent
					Dropped int64
				}
				err := json.Unmarshal(line, &m)
				if next, skipped = next+m.Dropped, skipped+m.Dropped; m.Event != nil {
					if next != 0 && m.Event.ID != next {
						t.Errorf("trade %d follows, want %d", m.Event.ID, next)
					}
					next = m.Event.ID + 1
				}
				return err
			})
		})
		c.tradeFor(3*time.Second, "0.5")
		c.faults[owner].route.set(routeRefused)
		c.tradeFor(20*time.Second, "0.5")
		cancel()
		watching.Wait()
		if want := nextTradeID(c.exchange); c.owners()["XRPUSDT"] == owner || skipped == 0 || next != want {
			t.Errorf("%d trades skipped, next id %d, owners %v; want some, %d and a failover from %s", skipped, next, c.owners(), want, owner)
		}
	})
}

// newFallingExchange serves an exchange at which XRPUSDT falls and jumps back every second, each time a little lower. Unlike a
// random walk, that soon fills a buy order at any price.
func newFallingExchange(t *testing.T) *testExchange {
	t.Helper()
	m, ctx := serveExchange(t, sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT"))), t.Context()
	var trading sync.WaitGroup
	trading.Go(func() {
		for id, tick := int64(1), time.Tick(50*time.Millisecond); ctx.Err() == nil; id++ {
			price := exchange.Units(5000-2*(id%20)-2*(id/20)) * 1e4
			trade := exchange.TradeEvent{Symbol: "XRPUSDT", ID: id, Price: price, Quantity: 1e10, TradeTime: exchange.MicrosOf(<-tick)}
			if err := m.engine.Trade(trade); err != nil {
				t.Error(err)
				return
			}
		}
	})
	t.Cleanup(trading.Wait)
	return m
}

// watchOrders checks that a watch receives four order updates, each once. It ignores the first
// order, which can have duplicate updates because the trader queries open orders when it starts.
func watchOrders(t *testing.T, name string, r *testNode) {
	enough := errors.New("seen enough")
	seen := make(map[string]bool)
	err := r.Watch(t.Context(), "ORDERS:XRPUSDT", func(line []byte) error {
		var message struct {
			Event struct {
				ID     int64  `json:"order_id"`
				Status string `json:"status"`
			}
		}
		if err := json.Unmarshal(line, &message); err != nil {
			return err
		}
		if message.Event.ID == 1 {
			return nil
		}
		update := fmt.Sprint(message.Event.ID, message.Event.Status)
		if message.Event.ID == 0 || seen[update] {
			return fmt.Errorf("seen twice, or no order: %s", line)
		}
		if seen[update] = true; len(seen) == 4 {
			return enough
		}
		return nil
	})
	if !errors.Is(err, enough) {
		t.Errorf("%s: %v", name, err)
	}
}
