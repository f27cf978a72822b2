package integration_test

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

// refusalScenarios are ways in which the exchange refuses or forgets something.
var refusalScenarios = map[string]futuresScenario{
	"price band": {critical: []string{"CRITICAL: not sold"}, steps: steps{
		strategyGoesLong, exchangeFails(func(f *binanceserver.Faults) { f.OutsidePriceBand = true }), userCloses,
		timePasses(6 * time.Second), whySays("counterparty's best price"), noFaults, exchangeHas("0", 0), fillsAre(2),
	}},
	"cooling-off period": {steps: steps{
		routeBecomes(routeCoolingOff), userStarts(false, stopAt046),
		refusalAdvises("so wait until it ends"), whySays("so wait until it ends"),
		routeBecomes(routeOpen), timePasses(70 * time.Second), exchangeHas("1000", 1),
	}},
	"long ban of the demo account": {critical: []string{"CRITICAL"}, steps: steps{
		strategyGoesLong, exchangeFails(func(f *binanceserver.Faults) { f.ReadsBannedUntil = time.Now().Add(time.Hour) }),
		timePasses(3 * time.Minute), userCloses, exchangeHas("0", 0), positionEnds("halt 0.4995"),
	}},
	"forgotten stop fills while no node runs": {steps: steps{
		strategyGoesLong, nodeStops("n1"), priceMoves("0.46"), exchangeHas("0", 0),
		exchangeFails(func(f *binanceserver.Faults) { f.StopsForgotten = true }), nodeStarts("n1"),
		positionEnds("stop_loss -40.48"), timePasses(time.Minute), ordersAreListedOnce,
	}},
}

// refusalAdvises waits for the alert about a refused order, and checks its advice.
func refusalAdvises(advice string) step {
	const refused = "WARNING: order refused"
	return func(r *problemRun) {
		alertArrives(refused)(r)
		advises := func(line string) bool { return strings.HasPrefix(line, refused) && strings.Contains(line, advice) }
		if !slices.ContainsFunc(r.inbox, advises) {
			r.t.Errorf("alerts %q, want the advice %q", r.inbox, advice)
		}
	}
}

func TestFuturesRefusal(t *testing.T) {
	for name, s := range refusalScenarios {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{futures: true, history: 3 * time.Minute})
				s.steps.run(r)
				r.wantCriticalOnly(append(s.critical, "CRITICAL: halted")...)
			})
		})
	}
}

func fillsAre(n int) step {
	return func(r *problemRun) {
		if fills := r.contracts.of(sim.JournalFill); len(fills) != n {
			r.t.Errorf("the exchange has the fills %+v, want %d", fills, n)
		}
	}
}

func ordersAreListedOnce(r *problemRun) {
	var orders []map[string]any
	r.must(json.Unmarshal(r.request("GET /orders?symbol="+future, "", http.StatusOK), &orders))
	if want := len(r.contracts.of(sim.JournalOrder)); len(orders) != want {
		r.t.Errorf("the node lists %v, want %d orders", orders, want)
	}
}

// rulesChange changes the perpetual's rules, and waits until the node has read them.
func rulesChange(change func(*exchange.Symbol)) step {
	return func(r *problemRun) {
		rules, err := r.exchange.engine.Symbol(future)
		r.must(err)
		change(&rules)
		r.must(r.exchange.engine.SetSymbol(rules))
		time.Sleep(5*time.Minute + time.Second)
	}
}

// withAndWithoutPaper runs a test with an account at the futures exchange, and with paper trading on its prices.
func withAndWithoutPaper(t *testing.T, test func(*problemRun)) {
	for name, c := range map[string]problemCase{"account": {}, "paper": {configure: atFutures("paper-binance-futures")}} {
		t.Run(name, func(t *testing.T) {
			c.futures, c.history = true, 3*time.Minute
			inVirtualTime(t, func(t *testing.T) {
				passFullHour()
				test(startProblemRun(t, c))
			})
		})
	}
}

func TestAnnouncedDelistingWarnsAndBlocksEntries(t *testing.T) {
	withAndWithoutPaper(t, func(r *problemRun) {
		steps{
			strategyGoesLong, rulesChange(func(s *exchange.Symbol) { s.Delisting = exchange.MicrosOf(time.Now().Add(48 * time.Hour)) }),
			alertArrives("WARNING: delisting XRPUSDT.P"), priceMoves("0.46"), positionEnds("stop_loss -40.48"),
			alertArrives("Solved: delisting XRPUSDT.P"), priceMoves("0.5"), timePasses(time.Minute), whySays("cannot buy: .*delists"),
			positionEnds("stop_loss -40.48"),
		}.run(r)
		warns := func(request, body string) {
			if answer := string(r.request(request, body, http.StatusOK)); !strings.Contains(answer, "so no new position opens") {
				r.t.Errorf("%s answers %s, want a warning", request, answer)
			}
		}
		warns("POST /symbols/start", `{"symbols":["XRPUSDT.P"],"book":"own"}`)
		steps{userSends("PATCH /symbols/"+future, `{"book":"own","trading":{"status":"stopping"}}`), timePasses(2 * time.Minute)}.run(r)
		userSends("PATCH /symbols/"+future, `{"book":"own","remove_book":true}`)(r)
		warns("POST /baskets/core/start", `{"symbols":["XRPUSDT.P"],"trading":{"budget":"100"}}`)
	})
}

func TestPositionClosesAfterItsStepSizeHasGrown(t *testing.T) {
	for want, exit := range map[string]step{"halt 0.4995": userCloses, "stop_loss -40.48": priceMoves("0.46")} {
		t.Run(want, func(t *testing.T) {
			withAndWithoutPaper(t, func(r *problemRun) {
				coarser := rulesChange(func(s *exchange.Symbol) { s.Filters.StepSize = decimal.New(300, 0) })
				steps{strategyGoesLong, coarser, exit, positionEnds(want), exchangeHas("0", 0)}.run(r)
				r.wantCriticalOnly("CRITICAL: halted")
			})
		})
	}
}

func TestOnlyAnAccountKnowsBinancesMaintenanceMargin(t *testing.T) {
	withAndWithoutPaper(t, func(r *problemRun) {
		steps{exchangeFails(func(f *binanceserver.Faults) { f.MaintenanceRate = decimal.New(5, -2) }), nodeStops("n1"), nodeStarts("n1")}.run(r)
		steps{timePasses(31 * time.Second), strategyGoesLong}.run(r)
		want := "0 [{1000000000 0 0.05}]"
		if strings.HasSuffix(r.t.Name(), "paper") {
			want = "0.02 []"
		}
		p := r.awaitPerpetual("be open", func(p *api.Position) bool { return !p.LiquidationPrice.IsZero() })
		r.stop("n1")
		stored, _, err := storagetest.Open(r.t, filepath.Join(r.dirs["n1"], "hedgehog.db")).Market.Rules(r.t.Context(), future)
		r.must(err)
		r.wantFigures("assumed rate and stored tiers", want, p.AssumedMaintenance, stored.Tiers)
	})
}

// The position has a margin of 100. At 0.42, 20 of it are left, which is 4.8 % of its value.
func TestPaperPositionIsLiquidatedAtOKXsMaintenanceMargin(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{perpetuals: true, history: 3 * time.Minute})
		for _, rules := range r.exchange.engine.Info().Symbols {
			rules.Tiers = []exchange.MarginTier{{Rate: decimal.New(5, -2)}}
			r.must(r.exchange.engine.SetSymbol(rules))
		}
		steps{nodeStops("n1"), nodeStarts("n1"), timePasses(31 * time.Second), strategyGoesLong, priceMoves("0.42")}.run(r)
		positionEnds("liquidation -100.25")(r)
		for leverage, warns := range map[string]bool{"5": false, "6": true} {
			refilled := `{"budget":"200.5","leverage":` + leverage + `}`
			answer := string(r.request("PATCH /symbols/"+r.perpetual(), `{"book":"own","trading":`+refilled+`}`, http.StatusOK))
			if strings.Contains(answer, "lower --leverage to 5") != warns {
				t.Errorf("leverage %s answers %s, want a warning: %t", leverage, answer, warns)
			}
		}
	})
}
