package integration_test

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// limitedLog commits one step or other command after the other, each in a given time, like a cluster that has no processor time to spare.
type limitedLog struct {
	member.Consensus
	each *atomic.Int64 // a time.Duration
	busy chan struct{}
}

func (l limitedLog) Propose(ctx context.Context, command []byte) (any, error) {
	if each := time.Duration(l.each.Load()); each > 0 {
		c, _ := replicated.DecodeCommand(command) // the log refuses an invalid one
		l.busy <- struct{}{}
		time.Sleep(each * time.Duration(max(1, len(c.Steps))))
		<-l.busy
	}
	return l.Consensus.Propose(ctx, command)
}

func commitsTake(d time.Duration) step {
	return func(r *problemRun) { r.faults["n1"].commitTime.Store(int64(d)) }
}

// overloadRun is a node whose log takes 16 steps a second, which is enough for about 8 orders.
type overloadRun struct {
	*problemRun
	prices map[string]exchange.Units
	trades int64
}

func startOverloadRun(t *testing.T) *overloadRun {
	config := sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "ETHUSDT"))
	config.Journal = filepath.Join(t.TempDir(), "journal")
	c := &faultyCluster{startClusterWith(t, serveExchange(t, config), func(c *node.Config) { c.Profile = "lan" }), make(map[string]*nodeFaults)}
	c.dirs["n1"], c.faults["n1"] = t.TempDir(), &nodeFaults{route: newExchangeRoute(networkOf(t))}
	c.start("n1")
	c.waitForNodes(1)
	return &overloadRun{problemRun: &problemRun{faultyCluster: c}, prices: map[string]exchange.Units{"XRPUSDT": 0.5e8, "ETHUSDT": 2000e8}}
}

// startBooks starts the books with the numbers from first to last.
func (r *overloadRun) startBooks(symbol string, first, last int, settings string) {
	for i := first; i <= last; i++ {
		r.request("PATCH /symbols/"+symbol, fmt.Sprintf(`{"streaming":true,"book":"b%d","trading":{"strategy":"naive","status":"on","budget":"50",%s}}`, i, settings), http.StatusOK)
	}
}

// ordersIn lets the prices fall tick by tick for a time, so that each purchase is filled, and returns the orders that the exchange has accepted meanwhile.
func (r *overloadRun) ordersIn(d time.Duration) []sim.JournalEntry {
	began := time.Now()
	for ; time.Since(began) < d; time.Sleep(251 * time.Millisecond) {
		r.trades++
		for _, symbol := range []string{"ETHUSDT", "XRPUSDT"} {
			price := r.prices[symbol] - exchange.Units(r.trades)*map[string]exchange.Units{"ETHUSDT": 0.01e8, "XRPUSDT": 0.0001e8}[symbol]
			r.must(r.exchange.engine.Trade(exchange.TradeEvent{Symbol: symbol, ID: r.trades, Price: price, Quantity: 1e6 * 1e8, TradeTime: exchange.MicrosOf(time.Now())}))
		}
	}
	orders := append(r.accepted(exchange.Buy), r.accepted(exchange.Sell)...)
	return slices.DeleteFunc(orders, func(o sim.JournalEntry) bool { return o.Time.Time().Before(began) })
}

func TestOverloadDelaysPurchasesAndNotExitsOrHalts(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const holders = 24
		const busy = `"max_age":"1s","buy_timeout":"10s","pause":"0s","params":{"chunks":"1","buy_down_interval":"0"}`
		r := startOverloadRun(t)
		r.ordersIn(time.Millisecond)
		r.exchange.takeStopSlots(t, "ETHUSDT", 4000)
		r.startBooks("ETHUSDT", 1, holders, `"trailing_stop":"0.05","params":{"chunks":"1","buy_down_interval":"0","profit_target":"0.2"}`)
		r.startBooks("XRPUSDT", 1, 6, busy)
		r.ordersIn(10 * time.Second)
		possible := len(r.ordersIn(10 * time.Second))
		if issues := r.issuesOf("n1"); possible < 80 || len(issues) > 0 {
			t.Fatalf("%d orders in ten seconds and the problems %q without a limit, want as many as the log will take and none", possible, issues)
		}

		r.startBooks("XRPUSDT", 7, 24, busy)
		commitsTake(60 * time.Millisecond)(r.problemRun)
		r.ordersIn(10 * time.Second)
		n := len(r.ordersIn(10 * time.Second))
		t.Logf("%d orders in ten seconds without a limit, and %d with four times the books and the limit", possible, n)
		if n < 40 {
			t.Errorf("%d orders in ten seconds at four times the load, want at least half of 80", n)
		}
		why, err := r.nodes["n1"].Why(t.Context(), "XRPUSDT")
		if issues := r.issuesOf("n1"); err != nil || !slices.Equal(issues, []string{"overload"}) || !strings.Contains(fmt.Sprint(why), "overloaded") {
			t.Errorf("problems %q, and why says %+v, %v; want both to name the overload", issues, why, err)
		}

		r.prices["ETHUSDT"] = 1800e8
		isStop := func(o sim.JournalEntry) bool { return o.Symbol == "ETHUSDT" && o.Type == exchange.Market }
		r.ordersIn(time.Second)
		began := time.Now()
		if _, err := r.nodes["n1"].Halt(t.Context(), api.Halt{Level: strategy.HaltBuying}); err != nil || time.Since(began) > 2*time.Second {
			t.Errorf("the halt has taken %s, %v; want at most two seconds", time.Since(began), err)
		}
		r.ordersIn(30*time.Second - time.Second - time.Since(began))
		if orders := slices.DeleteFunc(r.accepted(exchange.Sell), func(o sim.JournalEntry) bool { return !isStop(o) }); len(orders) != holders {
			t.Errorf("%d stops were sold within 30 seconds, want %d", len(orders), holders)
		}
	})
}
