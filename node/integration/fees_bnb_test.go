package integration_test

import (
	"fmt"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// bnbRun is an account that pays its fees in BNB. That coin has the price of XRP.
type bnbRun struct {
	*problemRun
	symbol    string
	usdt, bnb decimal.Decimal // at the start
}

// onBothMarkets runs a test on spot and on futures.
func onBothMarkets(t *testing.T, p problemCase, test func(*bnbRun)) {
	p.history = 3 * time.Minute
	for name, suffix := range map[string]string{"spot": "", "futures": exchange.PerpetualSuffix} {
		p := p // the subtests run in parallel
		p.futures, p.others = suffix != "", []string{"BNBUSDT" + suffix}
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				passFullHour()
				r := &bnbRun{problemRun: startProblemRun(t, p), symbol: "XRPUSDT" + suffix}
				engine := r.exchange.engine
				if !p.futures {
					own := exchange.OrderRequest{Symbol: "BNBUSDT", ClientID: "user", Side: exchange.Buy, Type: exchange.Market}
					own.Quantity = decimal.New(100, 0)
					_, err := engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: own})
					r.must(err)
				}
				engine.PayCommissionsInBNB(true)
				r.usdt, r.bnb = engine.Free("hedgehog", "USDT"), engine.Free("hedgehog", "BNB")
				addHolder(r.problemRun)
				test(r)
			})
		})
	}
}

// roundTrip buys a position for 500 USDT, and sells it in two parts at a price that is 0.04 % higher. That does not cover the fees.
func (r *bnbRun) roundTrip(number int) {
	const trading = `{"strategy":"hold","budget":"500","reinvest":true,"pause":"30s"}`
	position := fmt.Sprintf(`"symbol":%q,"book":"hold","number":%d`, r.symbol, number)
	steps{
		priceMoves("0.5"), userSends("POST /symbols/start", fmt.Sprintf(`{"symbols":[%q],"book":"hold","trading":%s}`, r.symbol, trading)),
		timePasses(70 * time.Second), priceMoves("0.5002"),
		userSends("POST /positions/close", `{`+position+`,"keep":"600"}`), timePasses(5 * time.Second),
		userSends("POST /positions/close", `{`+position+`}`),
		userSends("PATCH /symbols/"+r.symbol, `{"book":"hold","trading":{"status":"stopping"}}`), timePasses(70 * time.Second),
	}.run(r.problemRun)
}

// outcome returns what the exchange has paid since the start, and the value of the BNB that it has taken.
func (r *bnbRun) outcome() (beforeFees, fees decimal.Decimal) {
	engine := r.exchange.engine
	return engine.Free("hedgehog", "USDT").Sub(r.usdt), r.bnb.Sub(engine.Free("hedgehog", "BNB")).Mul(decimal.New(5, -1))
}

// wantNear allows for 1 % of the fees.
func (r *bnbRun) wantNear(what string, got, want decimal.Decimal) {
	r.t.Helper()
	if _, fees := r.outcome(); fees.IsZero() || got.Sub(want).Abs().GreaterThan(fees.Shift(-2)) {
		r.t.Errorf("%s is %s, want %s after fees of %s", what, got, want, fees)
	}
}

func (r *bnbRun) asset() api.AssetOverview {
	overview, err := r.nodes["n1"].Overview(r.t.Context())
	r.must(err)
	return overview.Assets[0]
}

// wantLossLimitAt checks that the daily loss limit counts a loss, and no more.
func (r *bnbRun) wantLossLimitAt(loss decimal.Decimal) {
	r.t.Helper()
	r.wantNear("the loss of the day", r.asset().Day.Neg(), loss)
	for _, percent := range []int64{105, 95} {
		limit := loss.Mul(decimal.New(percent, -2)).Round(4)
		steps{userSends("PUT /limits", fmt.Sprintf(`{"assets":{"USDT":{"daily_loss":"%s"}}}`, limit)), timePasses(time.Minute)}.run(r.problemRun)
		if reached := r.received("CRITICAL: limit USDT"); reached != limit.LessThan(loss) {
			r.t.Errorf("a limit of %s after a loss of %s: reached is %t", limit, loss, reached)
		}
	}
}

func TestFeesInBNBTurnedALossIntoAWin(t *testing.T) {
	onBothMarkets(t, problemCase{}, func(r *bnbRun) {
		ctx, n := r.t.Context(), r.nodes["n1"]
		r.roundTrip(0)
		beforeFees, fees := r.outcome()
		profit := beforeFees.Sub(fees)
		if !beforeFees.IsPositive() || !profit.IsNegative() {
			r.t.Fatalf("%s before fees of %s, want a win that they turn into a loss", beforeFees, fees)
		}

		books, err := n.Profit(ctx, "")
		r.must(err)
		r.wantNear("the realized profit", books[0].Realized, profit)
		r.wantNear("the sum of the fees", *books[0].FeesPaid, fees)
		r.wantNear("the reinvested amount", books[0].PresentBudget.Sub(books[0].Budget), profit)
		if books[0].Counted != 1 || books[0].Won != 0 {
			r.t.Errorf("%d of %d positions have won, want 0 of 1", books[0].Won, books[0].Counted)
		}

		report, err := n.ProfitReport(ctx, api.ReportQuery{})
		r.must(err)
		total := report.Whole.Totals[0]
		r.wantNear("the report's profit", *total.Profit, profit)
		if change := report.Whole.Books[0].PriceChange; change == nil || !change.Equal(decimal.New(4, -4)) {
			r.t.Errorf("the price has changed by %v, want 0.04 %%", change)
		}
		r.wantNear("the report's sum of fees", total.FeesPaid, fees)
		r.wantNear("the report's BNB", total.Fees["BNB"].Mul(decimal.New(5, -1)), fees)

		positions, err := n.Positions(ctx, r.symbol, true)
		r.must(err)
		p, ofSales := positions[0], decimal.Zero
		for i := range p.Orders {
			if o := &p.Orders[i]; !o.Opens() {
				ofSales = ofSales.Add(p.Realized(o))
			}
		}
		r.wantNear("the position's profit", p.Profit(), profit)
		r.wantNear("the profit of its sales", ofSales, profit)

		r.wantNear("the free balance", *r.asset().Free, r.usdt.Add(beforeFees))
		reconcileSays("", false)(r.problemRun)
		r.wantLossLimitAt(profit.Neg())
	})
}
