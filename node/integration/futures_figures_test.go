package integration_test

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

const (
	liquidated    = "CRITICAL: liquidation XRPUSDT.P"
	figuresDiffer = "WARNING: figures differ"
	forcedClose   = "WARNING: forced close XRPUSDT.P: Position XRPUSDT.P/own/0 (long 5×) was "
)

var (
	incomeIsRefused = exchangeFails(func(f *binanceserver.Faults) { f.IncomeRefused = true })
	portfolioStarts = userSends("POST /baskets/core/start", `{"symbols":["XRPUSDT.P"],"trading":{"budget":"100.25","leverage":5}}`)
)

// figuresScenarios compare the books with the exchange's bills, margins and wallet.
var figuresScenarios = map[string]futuresScenario{
	"fee of a liquidation is listed minutes late": {critical: []string{liquidated}, steps: steps{
		strategyGoesLong, reconcileSays("", false), incomeLags(5 * time.Minute), markLiquidates,
		alertArrives(liquidated), reconcileSays("", false),
		nodeStops("n1"), nodeStarts("n1"), timePasses(7 * time.Minute), positionEnds("liquidation -98.7325"), profitIsTheWallets,
		reconcileSays("", false),
		taxExportIsTheJournals,
	}},
	"liquidation while the income is refused": {critical: []string{liquidated}, steps: steps{
		strategyGoesLong, incomeIsRefused, markLiquidates, alertArrives(liquidated), timePasses(time.Minute), alertArrives("WARNING: funding unknown"),
		noFaults, timePasses(70 * time.Second), profitIsTheWallets,
	}},
	"funding is listed minutes after the exit": {steps: steps{
		strategyGoesLong, hourBegins, incomeLags(5 * time.Minute), fundingIsPaid("0.001"), timePasses(time.Second), userCloses, exchangeHas("0", 0),
		timePasses(7 * time.Minute), positionEnds("halt -0.0015"), profitIsTheWallets,
		taxExportIsTheJournals,
	}},
	"wallet differs only by a fee that is never listed": {critical: []string{liquidated}, others: []string{"CAAUSDT.P"}, steps: steps{
		strategyGoesLong, timePasses(14 * time.Minute), userTradesElsewhere, timePasses(14 * time.Minute), noAlert(figuresDiffer),
		incomeLags(24 * time.Hour), markLiquidates, timePasses(13 * time.Minute), alertArrives(figuresDiffer + " USDT"),
	}},
	"user changes the entry price": {critical: []string{differs}, steps: steps{
		strategyGoesLong, priceMoves("0.52"), userTrades("1000"), userTrades("-1000"), timePasses(4 * time.Minute), noAlert(figuresDiffer),
	}},
	"margin of the user's position is not free": {others: []string{"CAAUSDT.P"}, steps: steps{
		func(r *problemRun) { // with leverage 20, this locks 600 of 1,000
			r.must(r.exchange.server.TradeByHand("hedgehog", "CAAUSDT.P", decimal.New(24000, 0)))
		},
		userSends("PUT /limits", `{"assets":{"USDT":{"reserve":"350"}}}`), timePasses(70 * time.Second), userStarts(false, stopAt046),
		whySays("reserve"), exchangeHas("0", 0),
	}},
	"deleveraging": {steps: steps{
		strategyGoesLong, func(r *problemRun) { r.must(r.exchange.engine.Deleverage("hedgehog", future, decimal.New(400, 0))) },
		alertArrives(forcedClose + "partly deleveraged by the exchange (400 of 1000"), fillIsListed(strategy.ByDeleveraging),
	}},
	"settlement": {steps: steps{
		strategyGoesLong, reconcileSays("", false), func(r *problemRun) { r.must(r.exchange.engine.Settle(future)) }, reconcileSays("", false),
		alertArrives(forcedClose + "settled by the exchange at 0.501 and gained"), fillIsListed(strategy.BySettlement), reconcileSays("", false),
	}},
	"restore from before a change of the leverage": {steps: steps{
		userSends("POST /baskets/core/start", `{"symbols":["XRPUSDT.P"],"trading":{"budget":"100.25","leverage":2}}`),
		restoreLoses(portfolioStarts, portfolioGoesLong), timePasses(90 * time.Second), exchangeHas("1000", 1),
		func(r *problemRun) {
			p := r.awaitPerpetual("be protected", isProtected)
			r.wantFigures("leverage and stop", "5 0.45", p.Leverage, p.MarginStop)
		},
	}},
	"restore from before a liquidation and the next entry": {critical: []string{liquidated}, steps: steps{
		portfolioStarts, portfolioGoesLong, restoreLoses(markLiquidates, func(r *problemRun) {
			r.must(r.exchange.engine.ShiftMark(future, decimal.Zero))
			steps{priceMoves("0.5"), userSends("POST /baskets/core/start", `{"trading":{"budget":"500"}}`), timePasses(5 * time.Second)}.run(r)
			steps{portfolioSignal("long"), timePasses(20 * time.Second)}.run(r)
		}),
		func(r *problemRun) {
			size, _ := r.contracts.state(future)
			if size == "0" {
				r.t.Fatal("the second position has not opened")
			}
			steps{timePasses(3 * time.Minute), exchangeHas(size, 1)}.run(r)
		},
		taxExportIsTheJournals,
	}},
	"restore from before the strategy": {critical: []string{differs, "CRITICAL: orders differ"}, steps: steps{
		restoreLoses(strategyGoesLong), alertArrives(differs + ": XRPUSDT.P: the position has a stop order of this cluster"),
		reconcileSays("no running strategy", true), userCloses,
		func(r *problemRun) {
			const want = `"positions":[{"symbol":"XRPUSDT.P","size":"1000"}]`
			if left := r.request("POST /halt/unclaimed", "{}", http.StatusOK); !strings.Contains(string(left), r.spelled(want)) {
				r.t.Errorf("the halt reports %s, want %s", left, want)
			}
		},
	}},
}

func TestFiguresScenario(t *testing.T) { runFuturesScenarios(t, figuresScenarios) }

func incomeLags(d time.Duration) step {
	return exchangeFails(func(f *binanceserver.Faults) { f.IncomeLag = d })
}

// markLiquidates liquidates a long position from 0.5 with leverage 5. For 1,000 XRP, the fee is 5.0825.
func markLiquidates(r *problemRun) {
	r.must(r.exchange.engine.ShiftMark(future, decimal.New(-185, -3)))
	r.price.Store("0.499")
	exchangeHas("0", 0)(r)
}

// hourBegins waits for the next full hour. The node is off for most of that time, which saves simulating it.
func hourBegins(r *problemRun) {
	hour := time.Now().Truncate(time.Hour).Add(time.Hour)
	steps{nodeStops("n1"), timePasses(time.Until(hour) - time.Minute), nodeStarts("n1")}.run(r)
	time.Sleep(time.Until(hour))
}

// fundingIsPaid has long positions pay a rate at a price of 0.501.
func fundingIsPaid(rate string) step {
	return func(r *problemRun) {
		due := exchange.FundingRate{Time: exchange.MicrosOf(time.Now().Truncate(time.Second)), Rate: decimal.RequireFromString(rate)}
		_, err := r.exchange.engine.Fund("hedgehog", future, sim.Funding{FundingRate: due}, decimal.New(501, -3))
		r.must(err)
	}
}

func userTradesElsewhere(r *problemRun) {
	r.must(r.exchange.server.TradeByHand("hedgehog", "CAAUSDT.P", decimal.New(1000, 0)))
}

func noAlert(words string) step {
	return func(r *problemRun) {
		if r.received(words) {
			r.t.Errorf("false alert %q", words)
		}
	}
}

func fillIsListed(by strategy.ForcedBy) step {
	return func(r *problemRun) {
		p := r.awaitPerpetual("end", func(p *api.Position) bool { return p.End != 0 })
		if !slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Forced == by }) {
			r.t.Errorf("orders %+v, want one by %s", p.Orders, by)
		}
	}
}

func portfolioSignal(position string) step {
	return func(r *problemRun) {
		userSends("POST /baskets/core/signals", `{"symbol":"XRP","position":"`+position+`","time":"`+time.Now().Format(time.RFC3339)+`"}`)(r)
	}
}

func portfolioGoesLong(r *problemRun) {
	steps{timePasses(5 * time.Second), portfolioSignal("long"), exchangeHas("1000", 1), timePasses(5 * time.Second)}.run(r)
}

// restoreLoses takes steps, and then recovers the cluster from a copy of its data from before them.
func restoreLoses(lost ...step) step {
	return func(r *problemRun) {
		older := r.t.TempDir()
		steps{timePasses(5 * time.Second), nodeStops("n1")}.run(r)
		r.must(os.CopyFS(older, os.DirFS(r.dirs["n1"])))
		steps{nodeStarts("n1"), timePasses(20 * time.Second), steps(lost).run, nodeStops("n1")}.run(r)
		_, err := node.Recover(r.t.Context(), older, "n1")
		r.must(err)
		r.dirs["n1"] = older
		r.start("n1")
	}
}
