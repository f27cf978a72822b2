package simulation_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
)

// entryRun is a run with a futures account in which a portfolio opens positions.
type entryRun struct {
	*matrixRun
	symbol  string        // the first one
	entered chan struct{} // gets an element when the exchange accepts a purchase
}

// runEntries forms a cluster 250 ms from the exchange, and calls steps.
func runEntries(t *testing.T, p protocolName, nodes, symbols int, steps func(*entryRun)) {
	useProtocol(t, p)
	defer func(before time.Duration) { *distance = before }(*distance)
	*distance = 250 * time.Millisecond
	result := runWorld(t, 1, timelineWriter(), func(w *world) error {
		r := &entryRun{matrixRun: &matrixRun{world: w}, entered: make(chan struct{}, 100)}
		if err := r.openMarket(nodes, symbols); err != nil {
			return err
		}
		r.configure = func(c *node.Config) {
			c.Profile = "lan"
			alertByTelegram(c)
		}
		return r.play(func() {
			defer background(r.repeatPrice)()
			time.Sleep(2 * tradeEvery)
			r.formCluster()
			steps(r)
		})
	})
	if failure := result.failure(); failure != "" {
		t.Error(failure)
	}
}

func (r *entryRun) openMarket(nodes, symbols int) error {
	var rules []exchange.Symbol
	for i := range symbols {
		s, err := rulesOf(fmt.Sprintf("COIN%dUSDT", i))
		if err != nil {
			return err
		}
		rules = append(rules, s)
	}
	r.symbol = rules[0].Name
	r.addMachines(nodes)
	r.market = &scriptedMarket{unanswered: func(sentOrder, bool) {}, journal: func(e sim.JournalEntry) {
		if e.Event == sim.JournalOrder && e.Side == exchange.Buy {
			r.entered <- struct{}{}
		}
	}}
	return r.open(rules)
}

func (r *entryRun) repeatPrice(ctx context.Context) {
	for exchange.Sleep(ctx, tradeEvery+1) == nil {
		for _, symbol := range r.symbols {
			r.trade(symbol, 100)
		}
	}
}

// startPortfolio asks for a long position with a stop at 95.
func (r *entryRun) startPortfolio() {
	settings := fields{"budget": "1000", "leverage": 2, "stop_loss": "0.05"}
	r.insist(http.MethodPost, "/baskets/p/start", fields{"weights": fields{r.symbol: "0.5"}, "trading": settings}, nil)
}

// enter starts the portfolio, and returns before the answer to its entry has left the exchange.
func (r *entryRun) enter() {
	r.startPortfolio()
	select {
	case <-r.entered:
	case <-time.After(time.Minute):
		r.must(errors.New("no entry within a minute"))
	}
}

// wantProtected checks that the journal has only the entry and its stop, which is open and covers the position.
func (r *entryRun) wantProtected() {
	c := r.venue.futures.of(r.symbol)
	if len(c.stops) != 1 || len(c.open) != 1 || len(r.entered) > 0 {
		r.must(fmt.Errorf("%d stops, %d further entries and the open orders %v, want one stop", len(c.stops), len(r.entered), c.open))
	}
	if s := c.stops[0]; !same(signedQuantity(&s.JournalEntry), -c.size) || !same(s.StopPrice.InexactFloat64(), 95) {
		r.must(fmt.Errorf("a stop for %s at %s, want one for %v at 95", s.Quantity, s.StopPrice, c.size))
	}
}

// wantTakeover checks that the next owner keeps the position and its stop, and can close both.
func (r *entryRun) wantTakeover() {
	time.Sleep(2 * outcomeWait)
	r.wantProtected()
	r.insist(http.MethodPost, "/halt", fields{"level": "sell"}, nil)
	r.awaitFlat()
}

func (r *entryRun) awaitFlat() {
	r.await("the position and its orders have ended", func() bool {
		c := r.venue.futures.of(r.symbol)
		return same(c.size, 0) && len(c.open) == 0
	})
}

func TestPositionHasItsStopIfTheOnlyNodeDiesDuringTheEntry(t *testing.T) {
	runEntries(t, okxFutures, 1, 1, func(r *entryRun) {
		r.enter()
		r.kill(r.owner)
		time.Sleep(time.Second)
		r.wantProtected()
		r.machines[r.owner].start()
		r.wantTakeover()
	})
}

func TestThreeNodesKeepAPositionAtOKXThroughAKill(t *testing.T) {
	for _, after := range []time.Duration{0, 5 * time.Second} {
		runEntries(t, okxFutures, 3, 1, func(r *entryRun) {
			r.enter()
			time.Sleep(after)
			r.kill(r.owner)
			r.wantTakeover()
		})
	}
}

func TestFailedAttachedStopIsReplaced(t *testing.T) {
	runEntries(t, okxFutures, 1, 1, func(r *entryRun) {
		r.venue.changeFaults(func(f *binanceserver.Faults) { f.AttachedStopsFail = true })
		r.enter()
		time.Sleep(time.Second)
		r.wantProtected()
	})
}

func TestPositionWithoutAStopIsClosedWithAnAlert(t *testing.T) {
	runEntries(t, okxFutures, 1, 1, func(r *entryRun) {
		r.venue.changeFaults(func(f *binanceserver.Faults) { f.AttachedStopsFail, f.StopsRefused = true, true })
		r.enter()
		r.awaitFlat()
		r.awaitWithin(alertBound, "there is an alert", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return slices.ContainsFunc(r.alerts, func(l line) bool { return strings.Contains(l.text, "CRITICAL: forced close "+r.symbol) })
		})
	})
}

func TestManyEntriesAtOnceGetThroughTheRateLimitOfOKX(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates a cluster with 20 symbols")
	}
	runEntries(t, okxFutures, 3, 20, func(r *entryRun) {
		weights := fields{}
		for _, symbol := range r.symbols {
			weights[symbol] = "0.04"
		}
		r.insist(http.MethodPost, "/baskets/p/start", fields{"weights": weights, "trading": fields{"budget": "10000", "leverage": 2}}, nil)
		r.awaitWithin(time.Minute, "all positions are open", func() bool { return len(r.entered) == len(r.symbols) })
	})
}
