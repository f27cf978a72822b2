package integration_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// perpetualsNamed returns the names of a number of perpetuals other than XRP.
func perpetualsNamed(n int) (symbols []string) {
	for i := range n {
		symbols = append(symbols, fmt.Sprintf("CA%cUSDT.P", 'A'+i))
	}
	return symbols
}

// The price passes a line every four seconds. That asks for more purchases than Binance's limit admits, so it is used up in the end.
func TestFiveFuturesGridsInAFastMarketDelayNoExit(t *testing.T) {
	symbols := append(perpetualsNamed(4), future)
	forFuturesGrids(t, problemCase{others: symbols[:4]}, func(r *futuresGridRun) {
		r.request("POST /symbols/start", r.startRequest(86, symbols[:3]...), http.StatusOK)
		r.request("POST /symbols/start", r.startRequest(85.5, symbols[3:]...), http.StatusOK)
		r.awaitLots(5)
		for _, late := range []time.Duration{0, 2 * time.Second} {
			r.trades.delay(late)
			for _, level := range []float64{97.9, 95.9, 98.1, 95.9, 93.9, 96.1, 93.9, 96.1, 95.9, 98.1, 102.1} {
				r.hold(level, 4*time.Second)
			}
		}
		r.move(85.9)
		r.awaitTrade()
		for _, symbol := range symbols[:3] {
			if d := r.dealIn(symbol); !d.size.IsZero() || d.exit.Type != exchange.StopLoss {
				r.t.Errorf("beyond its stop price, %s has %v after a %s order", symbol, d, d.exit.Type)
			}
		}
		r.hold(85.9, 3*time.Second) // the others now try to buy
		userCloses(r.problemRun)
		r.until("the halt has closed all positions", 3*time.Second, func() bool {
			return !slices.ContainsFunc(symbols, func(symbol string) bool { return r.dealIn(symbol).size.IsPositive() })
		})
		for _, symbol := range symbols {
			r.wantTimelyExits(symbol)
		}
		if fills := len(r.contracts.of(sim.JournalFill)); fills < 40 {
			r.t.Errorf("the grids have only %d fills", fills)
		}
		if limited := r.faults["n1"].route.limited.Load(); limited > 0 {
			r.t.Errorf("the exchange has refused %d requests for a rate limit", limited)
		}
		steps{timePasses(20 * time.Second), rejectedAtMost(0), profitIsTheWallets}.run(r.problemRun)
		r.wantCriticalOnly("CRITICAL: halted")
		for _, line := range r.inbox {
			entriesWait := r.okx == nil && strings.HasPrefix(line, "WARNING: overload: Entries of perpetuals wait for their turn")
			hasEnded := slices.ContainsFunc(symbols[:3], func(s string) bool { return strings.HasPrefix(line, r.spelled("WARNING: ended "+s)) })
			if strings.HasPrefix(line, "WARNING") && !entriesWait && !hasEnded {
				r.t.Errorf("false alert %q", line)
			}
		}
	})
}

// wantTimelyExits checks that a symbol's contracts never lacked a stop, and never lacked a sale for long.
func (r *futuresGridRun) wantTimelyExits(symbol string) {
	r.t.Helper()
	const mostWithoutSale = 2 * exchange.Second
	r.contracts.mu.Lock()
	journal := slices.DeleteFunc(slices.Clone(r.contracts.entries), func(e sim.JournalEntry) bool { return e.Symbol != symbol })
	r.contracts.mu.Unlock()
	var served exchange.Micros // the latest time at which the position had a sale, or needed none
	for i, e := range journal[:len(journal)-1] {
		d, next := dealOf(journal[:i+1], symbol), journal[i+1].Time
		if next > e.Time && d.uncovered().IsPositive() {
			r.t.Errorf("%s has no stop for %s after the %s of %s", symbol, d.uncovered(), e.Event, e.ClientOrderID)
		}
		resting, _ := d.resting(exchange.Limit)
		isSale := e.Event == sim.JournalFill && e.ReduceOnly
		if isSale {
			served = e.Time
		}
		if d.size.IsZero() || resting.IsPositive() {
			served = next
		}
		if next-served > mostWithoutSale {
			r.t.Errorf("%s has no sale for %v after the %s of %s", symbol, next.Time().Sub(served.Time()), e.Event, e.ClientOrderID)
		}
	}
}

func TestStartBeyondFiveFuturesGridsIsRefused(t *testing.T) {
	symbols := perpetualsNamed(11)
	list := func(symbols []string) string { return `{"symbols":["` + strings.Join(symbols, `","`) + `"]` }
	const dca = `"trading":{"strategy":"dca","budget":"100","leverage":3}}`
	inVirtualTime(t, func(t *testing.T) {
		r := &futuresGridRun{ladderRun: ladderVariant{}.startCluster(t, problemCase{others: symbols})}
		grids := func(symbols ...string) string {
			return strings.Replace(r.startRequest(86, symbols...), `"150"`, `"50"`, 1)
		}
		refused := func(route, body, words string) {
			t.Helper()
			wantTexts(t, string(r.request(route, body, http.StatusBadRequest)), "serves at most 5 grids in perpetuals", words)
		}
		stop := func(symbol string) {
			userSends("PATCH /symbols/"+symbol, `{"trading":{"status":"stopping"}}`)(r.problemRun)
		}
		r.hold(111, 2*time.Second)
		refused("POST /symbols/start", grids(symbols[:6]...), "would make 6")
		r.request("POST /symbols/start", grids(symbols[:5]...), http.StatusOK)
		refused("POST /symbols/start", grids(symbols[5]), "would make 6")
		r.request("PATCH /symbols/"+symbols[0], `{"trading":{"budget":"60"}}`, http.StatusOK)

		stop(symbols[0])
		r.request("POST /symbols/start", grids(symbols[5]), http.StatusOK)
		refused("POST /symbols/start", list(symbols[:1])+"}", "would make 6")

		refused("POST /symbols/start", list(symbols[6:])+","+dca, "5 beside 5 deals")
		basket := list(symbols[6:]) + `,"hold":5,` + strings.Replace(dca, "100", "500", 1)
		refused("POST /baskets/deals/start", basket, "5 beside 5 deals")
		stop(symbols[1])
		r.request("POST /baskets/deals/start", basket, http.StatusOK)
		refused("POST /symbols/start", list(symbols[:1])+"}", "5 beside 5 deals")
	})
}

func TestPaperTradingHasNoLimitOnFuturesGrids(t *testing.T) {
	symbols := perpetualsNamed(6)
	inVirtualTime(t, func(t *testing.T) {
		paper := problemCase{others: symbols, configure: atFutures("paper-binance-futures")}
		r := &futuresGridRun{ladderRun: ladderVariant{}.startCluster(t, paper)}
		r.request("POST /symbols/start", r.startRequest(86, symbols...), http.StatusOK)
	})
}
