package integration_test

import (
	"math"
	"net/http"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/storage"
	"hedgehog/storage/releasedtest"
)

// futuresDir has a second node with its exchange, OKX's futures, in the recordings since release 0.14.
const futuresDir = "okx-futures"

// releasedSwap is the engine's name of that node's perpetual, ADA-USDT.P.
const releasedSwap = "ADAUSDT.P"

func startFuturesNode(t *testing.T, dir string) (s *solitaryNode, stop func()) {
	t.Helper()
	return startSolitaryNodeWith(t, dir, func(c *node.Config, _ *node.Environment) { c.Exchange = "okx-futures+" + c.Exchange }, releasedSwap)
}

// recordFutures leaves the node in dir with a long position, whose entry has carried its stop. A reserve has cut that entry
// from 400 ADA to about 240, and has then ended.
func recordFutures(t *testing.T, dir string) {
	synctest.Test(t, func(t *testing.T) {
		n, stop := startFuturesNode(t, dir)
		defer stop()
		n.setLimits(t, "", 99_940)
		n.change(t, "", http.MethodPatch, "/api/v1/symbols/ADA-USDT.P", `{"streaming":true,"collect_trade_events":true,"collect_orders":true}`)
		n.change(t, "", http.MethodPost, "/api/v1/baskets/core/start",
			`{"symbols":["ADA-USDT.P"],"trading":{"budget":"100","leverage":2,"stop_loss":"0.1"}}`)
		n.tradeSwapAt(t, "0.5")
		n.signal(t, "", `{"request_id":"long","symbol":"ADA-USDT.P","position":"long","prev_market_position":"flat"}`)
		n.tradeSwapAt(t, "0.5")
		n.checkSwap(t, 240, 0.45)
		n.setLimits(t, "", 0)
		n.tradeSwapAt(t, "0.5")
		n.checkSwap(t, 240, 0.45)
	})
	recordDatabase(t, dir)
}

// TestReleasedFuturesGoOn continues with a position at OKX's futures. The node keeps it as it is, moves its stop, reverses it, and
// books the next stop.
func TestReleasedFuturesGoOn(t *testing.T) {
	if testing.Short() {
		t.Skip("trades on with the futures of each release")
	}
	continued := 0
	for _, name := range releasedtest.Names(t) {
		dir := filepath.Join(releasedtest.Unpack(t, name), futuresDir)
		if !isRecorded(t, dir) {
			continue
		}
		continued++
		t.Run(name, func(t *testing.T) {
			last := checkReleasedDatabase(t, dir)
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(last.Time().Add(time.Hour)))
				continueFutures(t, dir)
			})
		})
	}
	if continued == 0 && *record == "" { // new data is embedded only by the next build
		t.Error("no release has futures")
	}
}

func continueFutures(t *testing.T, dir string) {
	n, stop := startFuturesNode(t, dir)
	defer stop()
	n.tradeSwapAt(t, "0.5")
	n.checkSwap(t, 240, 0.45)
	if orders := n.engine.AllOrders("hedgehog", releasedSwap, sim.OrderQuery{Limit: 100}); len(orders) != 2 {
		t.Errorf("orders %+v, want only the release's entry and stop", orders)
	}

	n.signal(t, "", `{"request_id":"tighter","symbol":"ADA-USDT.P","own_stop":0.48}`)
	n.tradeSwapAt(t, "0.5")
	n.checkSwap(t, 240, 0.48)

	n.signal(t, "", `{"request_id":"short","symbol":"ADA-USDT.P","position":"short","prev_market_position":"long"}`)
	n.tradeSwapAt(t, "0.5")
	n.checkSwap(t, -400, 0.55)

	n.tradeSwapAt(t, "0.56")
	if size := n.engine.Position("hedgehog", releasedSwap).Size; !size.IsZero() {
		t.Errorf("the account holds %s ADA after the stop", size)
	}
	db := orFail(storage.OpenReadOnly(t.Context(), filepath.Join(dir, "data", "hedgehog.db")))(t)
	defer func() { _ = db.Close() }()
	earnings := orFail(db.Replicated.Earnings(t.Context(), ""))(t)
	if len(earnings) != 1 {
		t.Fatalf("earnings %+v, want those of one book", earnings)
	}
	change := n.engine.Free("hedgehog", "USDT").Sub(sim.DefaultConfig(n.engine.Info()).Balances["USDT"])
	if e := earnings[0]; e.Open != 0 || !e.Profit.Equal(change) {
		t.Errorf("earnings %+v, want no open position, and the wallet's change of %s as the profit", e, change)
	}
}

// tradeSwapAt makes trades at a price for two minutes.
func (s *solitaryNode) tradeSwapAt(t *testing.T, price string) {
	t.Helper()
	for range 24 {
		s.tradeAt(t, map[string]exchange.Units{releasedSwap: exchange.MustParseUnits(price)})
	}
}

// checkSwap checks at the exchange that the position has about that size, and that its only order is a stop for all of it.
func (s *solitaryNode) checkSwap(t *testing.T, size, stopPrice float64) {
	t.Helper()
	held := s.engine.Position("hedgehog", releasedSwap).Size
	if math.Abs(held.InexactFloat64()/size-1) > 0.02 { // an entry leaves money for its fees
		t.Fatalf("the account holds %s ADA, want about %v", held, size)
	}
	open := s.engine.OpenOrders("hedgehog", releasedSwap)
	if len(open) != 1 {
		t.Fatalf("open orders %+v, want one", open)
	}
	if o := open[0]; o.StopPrice.InexactFloat64() != stopPrice || !o.OriginalQuantity.Equal(held.Abs()) {
		t.Errorf("the open order is %+v, want a stop at %v for %s", o, stopPrice, held.Abs())
	}
}
