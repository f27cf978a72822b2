package integration_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// binanceScenarios are about what OKX does not have.
var binanceScenarios = []string{
	// A stop that precedes its entry.
	"all orders are late",
	"all stops are refused",
	"entry fills unseen, and is denied for minutes",
	"stop of a lost entry closes the user's contracts while no node runs",
	"user buys after a lost entry while no node runs",
	"user buys more than a lost entry unseen by the stream",
	// A list of income apart from the fills.
	"liquidation while the income is refused",
	// Features and faults of Binance's server.
	"denied stop",
	"fees in BNB",
	"late hourly funding during a reversal",
	"listen key expires",
	"mark price passes the stop while orders cannot be listed",
	"mark price passes the stop while the balance cannot be read",
}

// Each scenario states its positions, profits and alerts, so both exchanges must give the same ones.
func TestScenarioOfBinanceEndsTheSameAtOKX(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a node for each scenario")
	}
	all := maps.Clone(futuresScenarios)
	maps.Copy(all, figuresScenarios)
	for name, s := range all {
		if !slices.Contains(binanceScenarios, name) {
			t.Run(name, func(t *testing.T) { s.play(t, problemCase{okx: true}) })
		}
	}
}

func TestFiguresAndExportsOfFuturesEqualTheJournal(t *testing.T) {
	// With its profits, the portfolio has 119.239 for the second entry and 141.528 for the third.
	story := futuresScenario{critical: []string{liquidated}, steps: steps{
		portfolioStarts, portfolioGoesLong, hourBegins, fundingIsPaid("0.001"), timePasses(2 * time.Minute),
		priceMoves("0.52"), timePasses(5 * time.Second), portfolioSignal("short"), timePasses(10 * time.Second), exchangeHas("-1143.6", 1),
		priceMoves("0.5"), timePasses(5 * time.Second), portfolioSignal("long"), exchangeHas("1411.7", 1),
		markLiquidates, timePasses(2 * time.Minute), exchangeHas("0", 0),
		profitIsTheWallets, figuresAreTheJournals, taxExportIsTheJournals,
	}}
	t.Run("binance", func(t *testing.T) { story.play(t, problemCase{}) })
	t.Run("okx", func(t *testing.T) { story.play(t, problemCase{okx: true}) })
}

func feesAndFundingAreTheJournals(r *problemRun) {
	var fees, funding, bookedFees, bookedFunding decimal.Decimal
	for _, e := range slices.Concat(r.contracts.of(sim.JournalFill), r.contracts.of(sim.JournalLiquidation)) {
		fees = fees.Add(e.Commission)
	}
	for _, e := range r.contracts.of(sim.JournalFunding) {
		funding = funding.Add(e.Funding)
	}
	for _, p := range orFail(r.nodes["n1"].Positions(r.t.Context(), r.perpetual(), true))(r.t) {
		bookedFees = bookedFees.Add(p.FeesPaid)
		bookedFunding = bookedFunding.Add(p.Funding)
	}
	r.wantFigures("fees and funding", fmt.Sprint(fees, funding), bookedFees, bookedFunding)
}

// figuresAreTheJournals checks the fees, the funding and the exported fills.
func figuresAreTheJournals(r *problemRun) {
	feesAndFundingAreTheJournals(r)
	var want, got []string
	for _, e := range slices.Concat(r.contracts.of(sim.JournalFill), r.contracts.of(sim.JournalLiquidation)) {
		want = append(want, fmt.Sprintf("%s %s %s %s", e.Side, e.Price, e.Quantity, e.Commission))
	}
	rows, _ := exportRows(r.t, r.nodes["n1"], api.ExportQuery{Kind: "fills", Format: "csv", Symbol: r.perpetual()})
	number := decimal.RequireFromString
	for _, row := range rows {
		got = append(got, fmt.Sprintf("%s %s %s %s", row[3], number(row[4]), number(row[5]), number(row[6])))
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("exported fills %q, want %q", got, want)
	}
}
