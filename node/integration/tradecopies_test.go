package integration_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage"
)

// With one copy, the trades come from the exchange. With two, they come from the other node.
func TestCopiesOfTradesAreRestoredAfterARemoval(t *testing.T) {
	for _, copies := range []int{1, 2} {
		t.Run(fmt.Sprint(copies), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				m := newExchange(t)
				c := startClusterWith(t, m, func(c *node.Config) { c.HistoryCopies, c.MaxBackfill = copies, 5 }, "n1", "n2", "n3")
				n1 := c.nodes["n1"]
				moveTo := func(name string) {
					if _, err := n1.Pin(t.Context(), api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: name}); err != nil {
						t.Fatal(err)
					}
					waitFor(t, "the move to "+name, func() (map[string]string, bool) {
						owners := c.owners()
						return owners, owners["XRPUSDT"] == name
					})
				}
				awaitStream := func(connected bool) {
					waitFor(t, "the stream to start or stop", func() (api.Status, bool) {
						s, err := c.nodes["n3"].Status(t.Context())
						return s, err == nil && len(s.Symbols) == 1 && s.Symbols[0].StreamConnected == connected
					})
				}
				stopCollecting := func() { // in two steps, since the status omits an inactive symbol even while its stream still runs
					n1.mustChange(t, "XRPUSDT", api.Change{Streaming: ptr(false)})
					awaitStream(false)
					n1.mustChange(t, "XRPUSDT", api.Change{CollectTrades: ptr(false)})
				}
				trade := func(first, last int64) {
					for id := first; id <= last; id++ {
						m.trade(t, id, "0.5")
					}
				}
				awaitWatermark := func(id int64) {
					waitFor(t, "the watermark", func() (storedTrades, bool) {
						s := readStoredTrades(t, c.dirs["n1"])
						return s, s.watermark == id
					})
				}
				awaitCopies := func() {
					waitFor(t, "copies of the trades 5 to 9 and 45 to 49", func() (all []storedTrades, ok bool) {
						for name := range c.nodes {
							if s := readStoredTrades(t, c.dirs[name]); s.trades > 0 {
								if all = append(all, s); s != (storedTrades{trades: 10, first: 5, last: 49, watermark: 49}) {
									return all, false
								}
							}
						}
						return all, len(all) == copies
					})
				}

				n1.mustChange(t, "XRPUSDT", collectTrades())
				moveTo("n3")
				awaitStream(true)
				trade(5, 9)
				awaitWatermark(9)
				stopCollecting()
				trade(10, 49)
				n1.mustChange(t, "XRPUSDT", collectTrades()) // backfills only the last five
				awaitWatermark(49)
				moveTo("n1")
				awaitCopies()

				c.stop("n3")
				c.waitForNodes(2)
				if _, err := n1.ChangeNode(t.Context(), "remove", api.NodeRequest{Node: "n3"}); err != nil {
					t.Fatal(err)
				}
				awaitCopies()
			})
		})
	}
}

// The stream continues after the highest stored id, also if that is an imported one.
func TestImportAfterTheWatermarkLeavesNoHole(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m, dir := newExchange(t), t.TempDir()
		configure := func(c *node.Config) { c.Exchange, c.DataDir, c.MaxBackfill = m.url, dir, 10 }
		awaitStored := func(trades, watermark int64) {
			waitFor(t, fmt.Sprint(trades, " trades"), func() (storedTrades, bool) {
				s := readStoredTrades(t, dir)
				return s, s.trades == trades && s.watermark == watermark
			})
		}
		n := startNode(t, configure)
		n.mustChange(t, "XRPUSDT", collectTrades())
		waitFor(t, "the stream", func() (api.Status, bool) {
			s, err := n.Status(t.Context())
			return s, err == nil && len(s.Symbols) == 1 && s.Symbols[0].StreamConnected
		})
		m.trade(t, 5, "0.5")
		awaitStored(1, 5)
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		for id := int64(6); id <= 30; id++ {
			m.trade(t, id, "0.5")
		}
		db, err := storage.Open(t.Context(), filepath.Join(dir, "hedgehog.db"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = db.Market.PutTrades(t.Context(), "XRPUSDT", []exchange.Trade{{ID: 29, Price: 1, Quantity: 1, Time: exchange.MicrosOf(m.engine.Now())}})
		if err := errors.Join(err, db.Market.KeepTrades(t.Context(), "XRPUSDT", exchange.IDRun{First: 29, End: 30}), db.Close()); err != nil {
			t.Fatal(err)
		}
		startNode(t, configure)
		time.Sleep(time.Minute) // until the next round of copies
		awaitStored(11, 30)     // 5, and 21 to 30 as without the import
	})
}
