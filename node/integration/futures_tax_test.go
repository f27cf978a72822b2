package integration_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

func TestTaxExportOfEachYearAddsUpToTheWalletsChange(t *testing.T) {
	closesAllBut := func(keep string) step {
		return func(r *problemRun) {
			p := r.awaitPerpetual("be protected", isProtected)
			request := api.PositionRequest{Symbol: p.Symbol, Book: p.Book, Number: p.Number, Keep: decimal.RequireFromString(keep)}
			orFail(r.nodes["n1"].ClosePosition(r.t.Context(), request))(r.t)
			exchangeHas(keep, 1)(r)
		}
	}
	story := steps{
		strategyGoesLong, hourBegins, fundingIsPaid("0.001"), timePasses(time.Minute),
		priceMoves("0.52"), timePasses(5 * time.Second), closesAllBut("700"),
		hourBegins, fundingIsPaid("-0.002"), timePasses(time.Minute), // the new year, which begins with the usual funding
		priceMoves("0.49"), timePasses(5 * time.Second), closesAllBut("400"), priceMoves("0.501"), timePasses(5 * time.Second),
		markLiquidates, timePasses(2 * time.Minute),
	}
	for name, okx := range map[string]bool{"binance": false, "okx": true} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				newYear := time.Date(time.Now().UTC().Year()+1, 1, 1, 0, 0, 0, 0, time.UTC)
				time.Sleep(time.Until(newYear) - 66*time.Minute)
				r := startProblemRun(t, problemCase{futures: true, okx: okx, history: 3 * time.Minute})
				story.run(r)
				end := exchange.MicrosOf(newYear)
				before, after := r.checkTaxExport(0, end), r.checkTaxExport(end, 0)
				// 300 XRP gain 0.02 each. The fees are 0.25 and 0.078, and the funding is 0.501.
				r.wantFigures("the old year", "5.171", before)
				r.wantFigures("both years", r.exchange.engine.Free("hedgehog", "USDT").Sub(futuresWallet).String(), before.Add(after))
				r.wantFigures("liquidations", "1", len(r.contracts.of(sim.JournalLiquidation)))
				r.wantFigures("funding payments", "3", len(r.contracts.of(sim.JournalFunding)))
			})
		})
	}
}

func taxExportIsTheJournals(r *problemRun) {
	time.Sleep(2 * time.Second) // until the latest fills are stored
	r.checkTaxExport(0, 0)
}

// taxColumns are the indexes of columns in a tax export.
type taxColumns struct{ date, in, out, id int }

var flowColumns = map[string]taxColumns{"koinly": {0, 3, 1, 11}, "cointracking": {10, 1, 3, 9}}

// exportedFlows returns the rows of a tax export in the form of contracts.cashFlows, and their sum in USDT.
func exportedFlows(rows [][]string, at taxColumns) (flows []string, sum decimal.Decimal) {
	for _, row := range rows {
		amount := decimal.RequireFromString(cmp.Or(row[at.in], "-"+row[at.out]))
		asset, kind := row[at.in+1]+row[at.out+1], row[at.id][strings.LastIndex(row[at.id], "-")+1:]
		flows = append(flows, fmt.Sprintf("%s %s %s %s", row[at.date], kind, amount, asset))
		if asset == "USDT" {
			sum = sum.Add(amount)
		}
	}
	slices.Sort(flows)
	return flows, sum
}

// checkTaxExport compares each cash flow of a period with the journal, in both formats. It returns their sum in USDT.
func (r *problemRun) checkTaxExport(from, to exchange.Micros) (sum decimal.Decimal) {
	r.t.Helper()
	want := r.contracts.cashFlows(from, to)
	for format, at := range flowColumns {
		rows, warnings := exportRows(r.t, r.nodes["n1"], api.ExportQuery{Kind: "fills", Format: format, FromUS: from, ToUS: to})
		var got []string
		got, sum = exportedFlows(rows, at)
		if !slices.EqualFunc(got, want, r.contracts.sameFlow) {
			r.t.Errorf("%s has %q with the warnings %q, want %q", format, got, warnings, want)
		}
		isByUser := func(e sim.JournalEntry) bool { return !strings.Contains(unescaped(e.ClientOrderID), "-0-") }
		hasOwn := slices.ContainsFunc(r.contracts.of(sim.JournalFill), isByUser)
		if strings.Contains(warnings, "OWN TRADE") != hasOwn || !hasOwn && strings.Contains(warnings, "exchange's own export") {
			r.t.Errorf("%s has the warnings %q; the user has traded: %t", format, warnings, hasOwn)
		}
	}
	return sum
}

// sameFlow reports whether two of the cashFlows are equal, but for c.profitRounding.
func (c *contracts) sameFlow(a, b string) bool {
	const kind, amount = 2, 3
	x, y := strings.Fields(a), strings.Fields(b)
	off := decimal.RequireFromString(x[amount]).Sub(decimal.RequireFromString(y[amount])).Abs()
	if x[kind] == "profit" && !off.GreaterThan(c.profitRounding) {
		x[amount] = y[amount]
	}
	return slices.Equal(x, y)
}

// cashFlows returns the changes of the wallet during a period, sorted. to is 0 for no end.
func (c *contracts) cashFlows(from, to exchange.Micros) (flows []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fills := make(map[string][]exchange.Fill)
	for _, e := range c.entries {
		add := func(kind string, amount decimal.Decimal, asset string) {
			inPeriod := e.Time >= from && (to == 0 || e.Time < to)
			if inPeriod && !amount.IsZero() {
				flows = append(flows, fmt.Sprintf("%s %s %s %s", e.Time.Time().UTC().Format(time.DateTime), kind, amount, asset))
			}
		}
		add("funding", e.Funding, "USDT")
		if slices.Contains([]sim.JournalEvent{sim.JournalFill, sim.JournalLiquidation, sim.JournalADL, sim.JournalSettlement}, e.Event) {
			fills[e.Symbol] = append(fills[e.Symbol], exchange.Fill{Side: e.Side, Price: e.Price, Quantity: e.Quantity})
			profits := sim.Realized(fills[e.Symbol])
			add("profit", profits[len(profits)-1].Round(exchange.UnitPlaces), "USDT") // an average price can have more places
			add("fee", e.Commission.Neg(), e.CommissionAsset)
		}
	}
	slices.Sort(flows)
	return flows
}
