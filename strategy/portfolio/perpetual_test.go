package portfolio_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// tradePerpetual carries out a task with leverage 2.
func tradePerpetual(t *strategy.Totals, task strategy.Task, price decimal.Decimal) {
	switch task.Side {
	case exchange.Buy:
		margin := t.Cash.Sub(task.Cash)
		notional := margin.Add(margin)
		if task.Short {
			notional = notional.Neg()
		}
		*t = strategy.Totals{Cash: task.Cash, Invested: margin, Held: notional.Div(price), Offset: margin.Sub(notional)}
	case exchange.Sell:
		*t = strategy.Totals{Cash: t.Cash.Add(t.Held.Mul(price)).Add(t.Offset)}
	}
}

// hedged returns a portfolio that is long 100 A and short 6 B, with 200 in cash.
func hedged(t *testing.T) *basket {
	b := start(t, portfolio.Change{Weights: weights("A.P=0.5 B.P=-0.3")})
	b.wantTasks("A.P buys for 500, B.P shorts for 300")
	b.work("A.P", "B.P")
	b.wantRecord(1, "A.P=100 B.P=-6", "")
	return b
}

func TestRefusalSaysThatShortWeightsCount(t *testing.T) {
	b := hedged(t)
	b.wait(exchange.Second)
	b.send(0, "A.P=-0.7 B.P=0.7")
	if got := b.records[1].Reason; !strings.Contains(got, "absolute weights would add up to 140 %") || strings.Contains(got, "one signal") {
		t.Errorf("refused with %q", got)
	}
}

func TestLowerWeightWarnsThatAStoppedPerpetualClosesWhole(t *testing.T) {
	b := hedged(t)
	b.Stop()
	b.SetStatus("A.P", strategy.Shutdown, b.books)
	b.SetStatus("B.P", strategy.Shutdown, b.books)
	b.wait(exchange.Second)
	b.send(0, "A.P=0.5 B.P=-0.1")
	b.wantTasks("B.P sells to 0")
	b.wantRecord(2, "", "B.P closes entirely, and reopens only after 'hedgehog basket start'")
}

func TestOnlyAChangedWeightReopensAPosition(t *testing.T) {
	b := hedged(t)
	b.prices["A.P"], b.prices["B.P"] = d("8"), d("50") // a loss of 200 and a gain of 300
	b.wait(exchange.Second)
	b.send(0, "A.P=-0.4 B.P=-0.3")
	b.wantTasks("A.P sells to 0")
	b.work("A.P")
	b.wantTasks("A.P shorts for 440")
	b.work("A.P")
	b.wantRecord(2, "A.P=-210", "")
	b.send(0, "B.P=-0.1")
	b.work("B.P")
	b.wantTasks("B.P shorts for 110")
	b.wantFates("start:done done accepted")
}

func TestNewBudgetReopensAllPositions(t *testing.T) {
	b := hedged(t)
	b.change(portfolio.Change{}, "500")
	b.work("A.P", "B.P")
	b.wantTasks("A.P buys for 250, B.P shorts for 150")
}

func TestOnlyTheEntryOfAReversalWaitsForPrices(t *testing.T) {
	b := hedged(t)
	b.now += exchange.Minute
	b.send(0, "A.P=-0.5")
	b.wantTasks("A.P sells to 0")
	if !b.NeedsPrices() {
		t.Error("the portfolio requests no prices")
	}
	b.work("A.P")
	b.wantTasks("")
	b.wait(exchange.Second)
	b.wantTasks("A.P shorts for 500")
}

func TestEntryWaitsForAnOverdueExit(t *testing.T) {
	b := hedged(t)
	b.send(0, "A.P=0 B.P=1")
	b.work("B.P")
	b.wait(3 * exchange.Minute)
	b.wantTasks("A.P sells to 0")
	b.work("A.P")
	b.wantTasks("B.P buys for 1000")
}

func TestSupersededEntryIsClosedAgain(t *testing.T) {
	b := start(t, portfolio.Change{Weights: weights("A.P=-0.5")})
	entry := b.Members["A.P"].Task
	b.send(0, "A.P=0.5")
	b.step("A.P", b.done("A.P", entry))
	b.work("A.P")
	b.wantTasks("A.P sells to 0")
	b.work("A.P")
	b.wantTasks("A.P buys for 500")
}

func TestPartialEntryIsNoted(t *testing.T) {
	b := start(t, portfolio.Change{Weights: weights("A.P=-0.5")})
	entry := b.Members["A.P"].Task
	entry.Cash = d("-100")
	b.step("A.P", b.done("A.P", entry))
	b.wantRecord(1, "A.P=-20", "A.P: the entry used only 100 of 500")
}

func TestShortPositionIsClosed(t *testing.T) {
	for name, cause := range map[string]func(*basket){
		"dropped symbol": func(b *basket) { b.change(portfolio.Change{Symbols: []string{"B.P"}}, "1000") },
		"halt":           func(b *basket) { b.SellAll(strategy.ExitHalt, b.now, b.books); b.advance() },
		"flat":           func(b *basket) { b.send(0, "") },
	} {
		t.Run(name, func(t *testing.T) {
			b := start(t, portfolio.Change{Symbols: []string{"A.P", "B.P"}})
			b.send(0, "A.P=-0.5")
			b.work("A.P")
			cause(b)
			b.wantTasks("A.P sells to 0")
			b.work("A.P")
			b.wantTasks("")
		})
	}
}

func TestShortWeightsCountByTheirSize(t *testing.T) {
	b := hedged(t)
	b.wait(exchange.Hour)
	b.send(0, "A.P=0.8")
	b.send(0, "B.P=-0.6")
	b.send(10*exchange.Minute, "B.P=-0.4")
	b.send(10*exchange.Minute, "A.P=-0.1")
	b.send(10*exchange.Minute, "B.P=-0.2")
	b.wantFates("start:done refused refused refused refused accepted")
}

func TestAlertsOfAReversalWorkInAnyOrder(t *testing.T) {
	alerts := []portfolio.Signal{{ID: "exit", Weights: weights("A.P=0"), Closes: portfolio.Long}, {ID: "entry", Weights: weights("A.P=-0.5")}}
	for range 2 {
		b := hedged(t)
		for _, s := range alerts {
			b.Receive(s, b.now, b.books, b.version)
			b.advance()
		}
		if w := b.Members["A.P"].Weight; !w.Equal(d("-0.5")) {
			t.Errorf("weight %s with the %s first, want -0.5", w, alerts[0].ID)
		}
		slices.Reverse(alerts)
	}
}

func TestInvalidPortfoliosOfPerpetuals(t *testing.T) {
	for _, tt := range []struct {
		change portfolio.Change
		want   string
	}{
		{portfolio.Change{Symbols: []string{"A"}}, "cannot mix"},
		{portfolio.Change{Weights: weights("A=1")}, "cannot mix"}, // the perpetuals are members until they are closed
		{portfolio.Change{Drift: new(d("0.05"))}, "leave out --drift"},
		{portfolio.Change{Every: new("day")}, "leave out --drift"},
		{portfolio.Change{Add: new(d("10"))}, "leave out --drift"},
		{portfolio.Change{Weights: weights("A.P=0.6 B.P=-0.6")}, "absolute weights add up to 120 %"},
		{portfolio.Change{Weights: weights("A.P=-2")}, "at least -1"},
	} {
		if _, err := hedged(t).With(tt.change); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%+v: %v, want %q", tt.change, err, tt.want)
		}
	}
}
