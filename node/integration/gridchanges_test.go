package integration_test

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

// scaledRun is a node that trades a grid with ten levels from 90 to 110. Prices are those of ladderRun.
type scaledRun struct{ *ladderRun }

const scaledBudget = 600

// withScaledGrids runs a test for a long grid at Binance and a short one at OKX. Both have begun at 99, with five lots.
func withScaledGrids(t *testing.T, test func(scaledRun)) {
	for name, sign := range map[string]float64{"grid-long": 1, "grid-short": -1} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				passFullHour()
				p := problemCase{futures: true, adds: true, okx: sign < 0, history: 3 * time.Minute}
				r := scaledRun{&ladderRun{problemRun: startProblemRun(t, p), sign: sign}}
				r.contracts.profitRounding = decimal.New(5, -8)
				r.hold(99, 3*time.Second)
				const start = `{"symbols":[%q],"store":false,"trading":{"strategy":%q,"budget":"%d","leverage":3,"stop_price":"%.4f",` +
					`"max_losses":"1","params":{"lower":"0.45","upper":"0.55"}}}`
				r.request("POST /symbols/start", fmt.Sprintf(start, future, name, scaledBudget, r.priceOf(86)), http.StatusOK)
				r.awaitLots(5, r.lot(scaledBudget, 3))
				test(r)
			})
		})
	}
}

// lot returns the quantity of a level by the manual's formula.
func (r scaledRun) lot(budget, leverage float64) float64 {
	return math.Floor(0.98*budget/(10*r.priceOf(90)/leverage+0.45)*10) / 10
}

// awaitLots waits until the position has a number of lots, one stop for all of them, and one sale.
func (r scaledRun) awaitLots(lots, lot float64) {
	r.t.Helper()
	r.until(fmt.Sprint("the grid holds ", lots, " lots of ", lot), 2*time.Minute, func() bool {
		d := r.deal()
		return math.Abs(d.size.InexactFloat64()-lots*lot) < 0.01 && len(d.open) == 2 && d.uncovered().IsZero()
	})
}

func (r scaledRun) change(fields string, status int) string {
	r.t.Helper()
	return string(r.request("PATCH /symbols/"+future, `{"trading":{`+fields+`}}`, status))
}

func (r scaledRun) awaitSale(quantity float64) {
	r.t.Helper()
	r.until(fmt.Sprint("a sale of ", quantity, " rests"), time.Minute, func() bool {
		sale, _ := r.deal().resting(exchange.Limit)
		return math.Abs(sale.InexactFloat64()-quantity) < 0.01
	})
}

// reachLastEntry makes 48 round trips with the tenth lot, and buys it again. The next sale is then for the whole position.
func (r scaledRun) reachLastEntry(lot float64) {
	r.t.Helper()
	for range 48 {
		r.move(89.8)
		r.awaitLots(10, lot)
		r.move(92.2)
		r.awaitLots(9, lot)
		time.Sleep(2 * time.Second)
	}
	r.move(89.8)
	r.awaitSale(10 * lot)
}

func TestReopenedGridKeepsItsLotsAndItsGridProfit(t *testing.T) {
	if testing.Short() {
		t.Skip("makes fifty round trips")
	}
	withScaledGrids(t, func(r scaledRun) {
		lot := r.lot(scaledBudget, 3)
		r.reachLastEntry(lot)

		// Whatever keeps the grid from reopening its position leaves only the sale of one lot.
		for _, status := range []string{"shutdown", "stopping"} {
			r.change(`"status":"`+status+`"`, http.StatusOK)
			r.awaitSale(lot)
			time.Sleep(10 * time.Second)
			r.change(`"status":"on"`, http.StatusOK)
			r.awaitSale(10 * lot)
		}

		r.move(92.2)
		r.until("the position is reopened", 2*time.Minute, func() bool { return len(r.deal().entries) == 1 })
		r.awaitLots(8, lot)
		r.stop("n1")
		r.start("n1")
		r.hold(91.8, 30*time.Second)
		r.awaitLots(9, lot)

		// The first five lots were bought at 99, the next three at 89.8, and the last at 91.8.
		var want float64
		for _, paid := range []float64{99, 99, 99, 99, 99, 89.8, 89.8, 89.8, 91.8} {
			want += lot * (r.sign*(r.priceOf(91.8)-r.priceOf(paid)) - r.priceOf(paid)*ladderFee)
		}
		p := orFail(r.nodes["n1"].Profit(r.t.Context(), r.perpetual()))(r.t)[0]
		if math.Abs(p.Grid.Unrealized.InexactFloat64()-want) > 0.001 {
			r.t.Errorf("unrealized %s, want %.4f", p.Grid.Unrealized, want)
		}
		if sum := p.Grid.Profit.Add(p.Grid.Unrealized).Add(p.Funding); !sum.Equal(p.Realized.Add(*p.Unrealized)) {
			r.t.Errorf("the parts add up to %s, want %s and %s", sum, p.Realized, p.Unrealized)
		}
		r.finish()
	})
}

func TestGridShowsTheExchangesAveragePrice(t *testing.T) {
	withScaledGrids(t, func(r scaledRun) {
		lot := r.lot(scaledBudget, 3)
		for _, step := range [][2]float64{{102.2, 4}, {104.2, 3}, {97.8, 6}} {
			r.move(step[0])
			r.awaitLots(step[1], lot)
		}
		got, _ := r.openPositions()[0].FillPrices()
		if want := decimal.NewFromFloat(r.priceOf((99 + 97.8) / 2)).Round(6); !got.Equal(want) {
			r.t.Errorf("average price %s, want %s", got, want)
		}
	})
}

func TestChangeOfAGridSaysWhatItTradesAtOnce(t *testing.T) {
	withScaledGrids(t, func(r scaledRun) {
		lot, larger := r.lot(scaledBudget, 3), r.lot(900, 3)
		forecast := func(fields string) string {
			r.t.Helper()
			length := r.contracts.length()
			answer := r.request("PATCH /dry-run/symbols/"+future, `{"trading":{`+fields+`}}`, http.StatusOK)
			time.Sleep(3 * time.Second)
			if r.contracts.length() != length {
				r.t.Errorf("the dry run of %s has traded", fields)
			}
			return string(answer)
		}
		amount := func(quantity float64) string { return `"` + decimal.NewFromFloat(quantity).Round(1).String() + `"` }
		wantTexts(r.t, forecast(`"budget":"900"`), `"risky":true`, amount(5*(larger-lot)))
		wantTexts(r.t, forecast(`"budget":"300"`), `"risky":true`, amount(5*lot-6*r.lot(300, 3))) // the sixth lot is sold above the price
		wantTexts(r.t, forecast(`"leverage":2`), `"risky":true`, amount(5*lot))
		lower := map[float64]string{1: `"upper":"0.505"`, -1: `"lower":"0.495"`}[r.sign]
		wantTexts(r.t, forecast(`"params":{`+lower+`}`), `"risky":true`)

		r.change(`"leverage":2`, http.StatusOK)
		r.awaitLots(5, r.lot(scaledBudget, 2))
		if got := r.openPositions()[0].Leverage; got != 2 {
			r.t.Errorf("the position has leverage %d, want 2", got)
		}
	})
}

func TestGridCannotLoseItsStopPrice(t *testing.T) {
	withScaledGrids(t, func(r scaledRun) {
		for _, status := range []string{"on", "shutdown", "stopping"} {
			r.change(`"status":"`+status+`"`, http.StatusOK)
			for fields, want := range map[string]string{
				`"stop_price":"0"`: "needs a --stop-price",
				fmt.Sprintf(`"stop_price":"%.4f"`, r.priceOf(91)): "is not beyond the range",
				fmt.Sprintf(`"stop_price":"%.4f"`, r.priceOf(60)): "the margin stop could close",
				`"stop_loss":"0.05"`:                              "without --stop-loss",
				`"params":{"width":"0.05"}`:                       "width has no effect",
			} {
				wantTexts(r.t, r.change(fields, http.StatusBadRequest), want)
			}
		}
		answer := r.change(`"status":"on","stop_price":"2%","params":{"lower":"0","upper":"0","width":"0.05"}`, http.StatusOK)
		wantTexts(r.t, answer, map[float64][]string{
			1:  {`"lower":"0.4702"`, `"upper":"0.5197"`, `"stop_price":"0.4607"`},
			-1: {`"lower":"0.4797"`, `"upper":"0.5302"`, `"stop_price":"0.5403"`},
		}[r.sign]...)
	})
}

func TestGridSilentlyReopenedWhatAUserHadClosed(t *testing.T) {
	withScaledGrids(t, func(r scaledRun) {
		r.change(`"pause":"30s"`, http.StatusOK)
		p := r.openPositions()[0]
		position := fmt.Sprintf(`{"symbol":%q,"book":%q,"number":%d`, future, p.Book, p.Number)
		for field, level := range map[string]float64{"own_stop": 95, "own_target": 103} {
			answer := r.request("POST /positions/exits", fmt.Sprintf(`%s,%q:"%.4f"}`, position, field, r.priceOf(level)), http.StatusConflict)
			wantTexts(r.t, string(answer), "--stop-price", "--take-profit-price")
		}
		r.request("POST /positions/exits", position+`,"own_stop":"0"}`, http.StatusOK)

		wantTexts(r.t, string(r.request("POST /positions/close", position+"}", http.StatusOK)), "opens a new position after its pause")
		r.until("the position is closed", 20*time.Second, func() bool { return r.deal().size.IsZero() })
		r.awaitLots(5, r.lot(scaledBudget, 3))
	})
}

// riskAfter returns the risk and the warnings of a change, without making it.
func (r scaledRun) riskAfter(fields string) (api.GridRisk, string) {
	r.t.Helper()
	var dry api.DryRun
	r.must(json.Unmarshal(r.request("PATCH /dry-run/symbols/"+future, `{"trading":{`+fields+`}}`, http.StatusOK), &dry))
	if len(dry.GridRisks) != 1 {
		r.t.Fatalf("%s: got %+v, want one risk", fields, dry)
	}
	return dry.GridRisks[0], fmt.Sprint(dry.Warnings)
}

// lossOf returns what a quantity loses between two levels, with both fees.
func (r scaledRun) lossOf(quantity, entry, exit float64) float64 {
	return quantity * (r.sign*(r.priceOf(entry)-r.priceOf(exit)) + ladderFee*(r.priceOf(entry)+r.priceOf(exit)))
}

func TestRiskOfAChangedGridLeftOutItsPosition(t *testing.T) {
	withScaledGrids(t, func(r scaledRun) {
		lot, larger, smaller := r.lot(scaledBudget, 3), r.lot(900, 3), r.lot(scaledBudget, 2)
		wantLoss := func(fields string, leverage int, loss float64) string {
			r.t.Helper()
			risk, warnings := r.riskAfter(fields)
			if math.Abs(risk.Loss.InexactFloat64()-loss) > 0.01 || risk.Leverage != leverage || risk.First.Lots != 0 {
				r.t.Errorf("%s: got %+v, want a loss of %.2f at %d×, and no first entry", fields, risk, loss, leverage)
			}
			return warnings
		}
		r.move(91.8)
		r.awaitLots(9, lot)
		time.Sleep(10 * time.Second)
		held := func(exit float64) float64 { return r.lossOf(5*lot, 99, exit) + r.lossOf(4*lot, 91.8, exit) }
		wantLoss(`"budget":"900"`, 3, held(86)+r.lossOf(9*(larger-lot), 91.8, 86)+r.lossOf(larger, 90, 86))
		half := r.lot(300, 3) // ten of these stay, and the rest is sold at once
		average := (5*99 + 4*91.8) / 9
		wantLoss(`"budget":"300"`, 3, r.lossOf(9*lot-10*half, average, 91.8)+r.lossOf(10*half, average, 86))
		warnings := wantLoss(`"leverage":2`, 2, held(91.8)+r.lossOf(9*smaller, 91.8, 86)+r.lossOf(smaller, 90, 86))
		wantTexts(r.t, warnings, "stays closed while a loss limit or a budget limit blocks entries")

		stopAt := func(level float64) string { return fmt.Sprintf(`"leverage":1,"stop_price":"%.4f"`, r.priceOf(level)) }
		for _, status := range []string{"shutdown", "stopping"} {
			r.change(`"status":"`+status+`"`, http.StatusOK)
			time.Sleep(10 * time.Second)
			wantLoss(stopAt(85.6), 3, held(85.6))
			wantTexts(r.t, r.change(stopAt(72), http.StatusBadRequest), "keeps leverage 3")
		}
	})
}

func TestBasketOfPerpetualGridsGotMisleadingAdvice(t *testing.T) {
	withScaledGrids(t, func(r scaledRun) {
		name := r.openPositions()[0].Book
		for _, members := range []string{`"top":3`, fmt.Sprintf(`"symbols":[%q]`, future)} {
			for _, stop := range []string{"", `,"stop_price":"3%"`} {
				body := fmt.Sprintf(`{%s,"trading":{"strategy":%q,"budget":"1000"%s}}`, members, name, stop)
				wantTexts(r.t, string(r.request("POST /baskets/grids/start", body, http.StatusBadRequest)), "cannot be a basket")
			}
		}
	})
}

func TestEndedGridGotUntrueMessages(t *testing.T) {
	withScaledGrids(t, func(r scaledRun) {
		book := r.openPositions()[0].Book
		r.hold(85, 20*time.Second)
		const ended = "it has ended at its stop price: it closes its position, and opens none"
		wantTexts(r.t, string(r.request("GET /why?name="+future, "", http.StatusOK)), ended)
		alertArrives(fmt.Sprintf("WARNING: ended %s: %[1]s, strategy %s: %s", future, book, ended))(r.problemRun)
		wantTexts(r.t, r.change(`"status":"on"`, http.StatusBadRequest), "would end the strategy at once", "a new range")
		removal := fmt.Sprintf(`{"book":%q,"remove_book":true}`, book)
		wantTexts(r.t, string(r.request("PATCH /symbols/"+future, removal, http.StatusConflict)), "its funding is settled")
	})
}
