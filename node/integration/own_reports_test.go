package integration_test

import (
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func wantAbout(t *testing.T, name string, got decimal.Decimal, want float64) {
	t.Helper()
	if math.Abs(got.InexactFloat64()-want) > 0.02 {
		t.Errorf("%s is %s, want %.2f", name, got, want)
	}
}

// profitByFills returns what own coins with a cost have made by the exchange's fills, with the rest at a price.
func (r *tightRun) profitByFills(coin string, quantity, cost, price float64) float64 {
	cash := -cost
	for _, f := range r.fills(coin) {
		if fee := f.Commission.InexactFloat64(); f.Side == exchange.Buy {
			cash, quantity = cash-valueOfFill(f), quantity+f.Quantity.InexactFloat64()-fee
		} else {
			cash, quantity = cash+valueOfFill(f)-fee, quantity-f.Quantity.InexactFloat64()
		}
	}
	return cash + quantity*price
}

func TestReportsAndComparisonsRepeatTheHandoverOfOwnCoins(t *testing.T) {
	for name, c := range map[string]struct {
		trading string
		budget  float64
		prices  string // no step passes two lines, whose fills can come in any order
	}{"dca": {ownDeal, 3000, "103 94 101 103"}, "grid": {ownGrid, 1100, "103 101 99 101 103"}} {
		t.Run(name, func(t *testing.T) {
			withOwnCoins(t, 5000, func(r *tightRun) {
				t := r.t
				r.handOver("2@110", c.trading)
				for _, price := range strings.Fields(c.prices) {
					r.hold("SOL", price, 60)
				}
				profit, held := r.profitByFills("SOL", 2, 220, 103), -20+(c.budget-20)*0.03

				row := orFail(r.first().ProfitReport(t.Context(), api.ReportQuery{}))(t).Whole.Books[0]
				wantAbout(t, "the profit", *row.Profit, profit)
				wantAbout(t, "buy and hold", *row.BuyAndHold, held)
				wantAbout(t, "the price change in percent", row.PriceChange.Shift(2), 3)

				results, causes := compared(t, r.first(), api.ResultsQuery{Book: name})
				wantAbout(t, "the live profit", results.Live.Profit, profit)
				wantAbout(t, "the backtest's profit", results.Backtest.Profit, profit)
				wantTexts(t, strings.Join(results.Notes, " "), "had a profit of -20.00 USDT before you handed them over")
				if len(causes) > 0 || results.Difference.Matched == 0 {
					t.Errorf("the difference is %+v, want only shared positions", results.Difference)
				}

				request := api.BacktestRequest{Symbol: "SOLUSDT", Book: name, CompareLive: true}
				live := orFail(r.first().Preview(t.Context(), request))(t).Live
				if d := live.Comparison; d.Live != nil || d.Backtest != nil || d.Same == 0 {
					t.Errorf("after %d decisions, live trading has %+v and the backtest %+v", d.Same, d.Live, d.Backtest)
				}
				wantAbout(t, "the live profit of the chart", *live.Profit, profit)

				request = api.BacktestRequest{Symbol: "SOLUSDT", Book: name, Own: coinsOf("2@110")}
				wantAbout(t, "the profit of a backtest", orFail(r.first().Preview(t.Context(), request))(t).Result.Profit, profit)

				notes := orFail(r.first().Export(t.Context(), api.ExportQuery{Kind: "fills", Format: "koinly"}, io.Discard))(t)
				wantTexts(t, strings.Join(notes.Warnings, " "), "no purchase for the SOL that you have handed over")
			})
		})
	}
}

func TestTheEarlierLossOfOwnCoinsIsNoDrawdown(t *testing.T) {
	withOwnCoins(t, 5000, func(r *tightRun) {
		t := r.t
		r.send("POST /baskets/core/start", `{"weights":{"SOL":"0.5","ETH":"0.5"},"trading":{"budget":"1400"},`+
			`"own":{"SOL":{"quantity":"5","price":"180"},"ETH":{"quantity":"5"}}}`)
		r.hold("SOL", "100", 120)
		r.hold("SOL", "90", 120)
		results, causes := compared(t, r.first(), api.ResultsQuery{Book: "core"})
		for side, f := range map[string]*api.TradingFigures{"live": results.Live, "backtest": results.Backtest} {
			wantAbout(t, side+" profit", f.Profit, -450)
			wantAbout(t, side+" drawdown in percent", f.MaxDrawdownShare.Shift(2), 5)
			wantAbout(t, side+" drawdown", f.MaxDrawdown, 50)
		}
		wantAbout(t, "buy and hold", *results.BuyAndHold, -450)
		if len(causes) > 0 {
			t.Errorf("positions differ because of %q", causes)
		}
	})
}

func TestAComparisonSaysThatItLacksALaterHandover(t *testing.T) {
	withOwnCoins(t, 5000, func(r *tightRun) {
		t := r.t
		r.trade("SOL", "dca", `"budget":"3000"`)
		r.hold("SOL", "100", 30)
		r.send("PATCH /symbols/SOLUSDT", `{"book":"dca","trading":{"status":"shutdown"}}`)
		r.hold("SOL", "103", 120)
		from := exchange.MicrosOf(time.Now())
		r.handOver("2@110", ownDeal)
		r.hold("SOL", "104", 120)

		results := orFail(r.first().CompareResults(t.Context(), api.ResultsQuery{Book: "dca"}))(t)
		wantTexts(t, strings.Join(results.Warnings, " "), "the backtest lacks the own coins that SOLUSDT got at")
		if !slices.ContainsFunc(results.Difference.Unmatched, func(p api.UnmatchedPosition) bool { return p.Cause == "own" }) {
			t.Errorf("only one side has %+v, want the own coins among them", results.Difference.Unmatched)
		}
		_, err := r.first().Preview(t.Context(), api.BacktestRequest{Symbol: "SOLUSDT", Book: "dca", CompareLive: true})
		if err == nil || !strings.Contains(err.Error(), "a backtest gets them only at its start") {
			t.Errorf("the comparison of decisions ends with %v", err)
		}
		results, causes := compared(t, r.first(), api.ResultsQuery{Book: "dca", FromUS: from})
		if len(causes) > 0 || results.Difference.Matched != 1 {
			t.Errorf("from the handover on, the difference is %+v", results.Difference)
		}
	})
}

func TestThePreviewOfAStopCountsFromTheCostOfOwnCoins(t *testing.T) {
	withOwnCoins(t, 0, func(r *tightRun) {
		t := r.t
		preview := func(coins, trading string) (api.StopPreview, error) {
			request := api.StopPreviewRequest{Symbol: "SOLUSDT", Own: coinsOf(coins), Trading: []byte("{" + trading + "}")}
			return r.first().PreviewStop(t.Context(), request)
		}
		manual := orFail(preview("2@105", `"strategy":"manual","stop_loss":"10%"`))(t)
		wantAbout(t, "the invested amount", manual.Invested, 210)
		if loss := manual.Loss.InexactFloat64(); math.Abs(loss-(210-2*94.5*0.999)) > 0.1 {
			t.Errorf("the loss is %.2f, want that of a sale at 94.5", loss)
		}
		purchases := orFail(preview("6@150", ownDeal))(t).Purchases
		if len(purchases) != 3 || !purchases[0].Own {
			t.Fatalf("the purchases are %+v, want the own coins and two safety orders", purchases)
		}
		for i, want := range []struct{ price, amount float64 }{{150, 900}, {95, 700}, {90, 1400}} {
			wantAbout(t, "a price", purchases[i].Price, want.price)
			wantAbout(t, "an amount", purchases[i].Amount.Round(0), want.amount)
		}
		if _, err := preview("2@120", `"strategy":"manual","stop_loss":"10%"`); err == nil || !strings.Contains(err.Error(), "at once") {
			t.Errorf("a stop above the price gives %v", err)
		}
	})
}

// Otherwise, a comparison would have the coins before their weights, and sell them for the drift.
func TestAPortfolioGetsItsWeightsWithItsOwnCoins(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startWithOwnCoins(t, setup{nodes: 1, distance: tightDistance}, 5000)
		r.send("POST /baskets/core/start", `{"weights":{"SOL":"0.5"},"trading":{"budget":"1000"},"own":{"SOL":{"quantity":"5"}}}`)
		started := orFail(r.first().Signals(t.Context(), "core", 1))(t)[0].Received
		if adopted := orFail(r.first().Positions(t.Context(), "SOLUSDT", false))(t)[0].Start; adopted != started {
			t.Errorf("the coins came at %d, and the weights at %d", adopted, started)
		}
	})
}
