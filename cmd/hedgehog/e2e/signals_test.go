package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy/portfolio"
)

// signalWithin is the longest time that a test waits for a signal. An order that a dead node may have sent is asked for
// during a minute at most.
const signalWithin = 3 * time.Minute

// startSignals starts three nodes with the basket model, and waits until its symbols have traders.
func startSignals(t testing.TB) *cluster {
	t.Helper()
	c := openRandomMarket(t, simulatedSymbols[:3])
	c.startCluster("n1", "n2", "n3")
	c.startModel()
	return c
}

func (c *cluster) startModel() {
	c.t.Helper()
	c.command("basket", "start", "model", "--budget", "1000", "--symbols", "BTC,ETH,BNB")
	c.awaitTraders(c.symbols, time.Time{})
}

// halfIn returns a signal that holds half of the value in a symbol, and nothing else.
func halfIn(symbol string, number int) api.Signal {
	return api.Signal{RequestID: fmt.Sprint("signal-", number), Weights: map[string]decimal.Decimal{symbol: decimal.New(5, -1)}}
}

// send sends a node a signal until it has the number as the answer.
func (c *cluster) send(m *member, s api.Signal, number int) {
	c.t.Helper()
	eventually(c.t, m.name+" to take "+s.RequestID, func() bool {
		a, err := m.client.Signal(c.t.Context(), "model", s)
		if err == nil && a.Number != int64(number) {
			c.t.Fatalf("%s has the number %d at %s, want %d", s.RequestID, a.Number, m.name, number)
		}
		return err == nil
	})
}

// awaitFate waits until the latest signal has the number and is done.
func (c *cluster) awaitFate(number int) (r portfolio.Record) {
	c.t.Helper()
	eventuallyWithin(c.t, signalWithin, 20*time.Millisecond, fmt.Sprint("the fate of signal ", number), func() bool {
		if all, _ := c.any().client.Signals(c.t.Context(), "model", 1); len(all) > 0 {
			r = all[0]
		}
		return r.Number == int64(number) && r.Fate != portfolio.Accepted
	})
	if r.Fate != portfolio.Done {
		c.t.Fatalf("signal %+v, want it done", r)
	}
	return r
}

// accepted returns the orders that the exchange has accepted.
func (c *cluster) accepted() []sim.JournalEntry {
	return slices.DeleteFunc(c.entries(), func(e sim.JournalEntry) bool { return e.Event != sim.JournalOrder })
}

// TestSignalIsExecutedOnceWhenTheLeaderIsKilled moves a basket from symbol to symbol. Each time, the leader is killed at
// another moment, and then all signals so far are sent again to all nodes. At the end, one node alone accepts no signal.
func TestSignalIsExecutedOnceWhenTheLeaderIsKilled(t *testing.T) {
	if testing.Short() {
		t.Skip("runs three nodes")
	}
	c := startSignals(t)
	signals, want := []api.Signal{halfIn(c.symbols[0], 1)}, []string{"BUY " + c.symbols[0]}
	c.send(c.any(), signals[0], 1)
	traded := c.awaitFate(1).Traded

	for i, moment := range []string{"during the request", "after the answer", "after the sale"} {
		from, to, number := c.symbols[i], c.symbols[(i+1)%3], i+2
		s, leader := halfIn(to, number), c.leader()
		follower := c.members[c.others(leader)[0]]
		var sender sync.WaitGroup
		if moment == "during the request" {
			client := follower.client
			sender.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				_, _ = client.Signal(ctx, "model", s) // it may be stored or not
			})
		} else {
			c.send(follower, s, number)
		}
		if moment == "after the sale" {
			eventuallyWithin(t, signalWithin, time.Millisecond, "the sale", func() bool { return len(c.accepted()) > len(want) })
		}
		c.kill(leader)
		sender.Wait()
		c.send(follower, s, number)
		c.start(leader)
		signals, want = append(signals, s), append(want, "SELL "+from, "BUY "+to)
		for symbol, quantity := range c.awaitFate(number).Traded {
			traded[symbol] = traded[symbol].Add(quantity)
		}
		c.awaitMembers(3)
		for _, m := range c.running() {
			for k, s := range signals {
				c.send(m, s, k+1)
			}
		}
	}

	var got []string
	for _, e := range c.accepted() {
		got = append(got, fmt.Sprint(e.Side, " ", e.Symbol))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the exchange has accepted %q, want %q", got, want)
	}
	held := make(map[string]decimal.Decimal)
	for _, e := range c.entries() {
		if e.Event == sim.JournalFill && e.Side == exchange.Buy {
			held[e.Symbol] = held[e.Symbol].Add(e.Quantity).Sub(e.Commission)
		} else if e.Event == sim.JournalFill {
			held[e.Symbol] = held[e.Symbol].Sub(e.Quantity)
		}
	}
	if !maps.EqualFunc(traded, held, decimal.Decimal.Equal) {
		t.Errorf("the signals have traded %v, and by the journal %v", traded, held)
	}
	c.checkJournal()

	c.kill("n1")
	c.kill("n2")
	_, err := c.any().client.Signal(t.Context(), "model", halfIn(c.symbols[1], 5))
	if refusal, ok := errors.AsType[*api.StatusError](err); !ok || refusal.Status != http.StatusServiceUnavailable {
		t.Errorf("signal without a majority: %v, want 503", err)
	}
}

// removeBrake lets signals buy and sell in a loop.
func (c *cluster) removeBrake() {
	client := c.any().client
	account, err := client.Account(c.t.Context())
	if err == nil {
		account.Limits.Brake = new(0)
		_, err = client.SetLimits(c.t.Context(), account.Limits)
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

// timeSignal sends the signal with index n, and returns the time until the exchange has its order.
func (c *cluster) timeSignal(n int) time.Duration {
	if n == 0 {
		c.removeBrake()
	}
	s := api.Signal{RequestID: fmt.Sprint(n), Symbol: c.symbols[n/6%3], Position: []string{"long", "flat"}[n%2]}
	sent := time.Now()
	c.send(c.running()[n%3], s, n+1)
	time.Sleep(100 * time.Millisecond) // polling the signal's status would compete with the nodes for CPU time
	c.awaitFate(n + 1)
	orders := c.accepted()
	if len(orders) != n+1 {
		c.t.Fatalf("%d orders for %d signals", len(orders), n+1)
	}
	return orders[n].Time.Time().Sub(sent)
}

// BenchmarkSignal measures the time from the request of a signal to its order at the exchange. The signals go to each of
// three nodes in turn, and buy and sell each of three symbols.
func BenchmarkSignal(b *testing.B) {
	c := startSignals(b)
	var delays []time.Duration
	for n := 0; b.Loop(); n++ {
		delays = append(delays, c.timeSignal(n))
	}
	slices.Sort(delays)
	median := delays[len(delays)/2]
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median.Seconds()*1000, "median-ms")
	b.ReportMetric(delays[len(delays)-1].Seconds()*1000, "longest-ms")
	if median >= 50*time.Millisecond {
		b.Errorf("the median is %s, want less than 50 ms", median)
	}
}
