package load_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func TestFilesLoseOnlyRepeatedTrades(t *testing.T) {
	// day returns a file with the trades of a day that have the ids from first to last, one a minute.
	day := func(n, first, last int) string {
		var trades []exchange.Trade
		for id := first; id <= last; id++ {
			at := epoch + exchange.Micros(n)*exchange.Day + exchange.Minutes(id)
			trades = append(trades, exchange.Trade{ID: int64(id), Time: at, Price: 1e8, Quantity: 1e8})
		}
		return mustWrite(t, trades, 0)
	}
	other := mustWrite(t, []exchange.Trade{
		{ID: 1, Time: epoch + 2*exchange.Minute, Price: 1e8, Quantity: 1e8}, {ID: 2, Time: epoch + exchange.Hour, Price: 1e8, Quantity: 1e8},
	}, 0)
	for name, c := range map[string]struct {
		files []string
		holes bool
		want  string // ids, and the error
	}{
		"ids begin anew":       {[]string{day(2, 1, 1), day(0, 1, 2), day(1, 1, 3)}, false, "[1 2 3 4 5 6] <nil>"},
		"and files overlap":    {[]string{day(0, 1, 3), day(1, 1, 2), day(0, 2, 2), day(1, 2, 3), day(1, 1, 2)}, false, "[1 2 3 4 5 6] <nil>"},
		"ids continue":         {[]string{day(1, 4, 5), day(0, 1, 2)}, false, "[1 2 4 5] <nil>"},
		"a day is missing":     {[]string{day(0, 1, 2), day(2, 1, 2)}, false, "add the days between them"},
		"and holes are passed": {[]string{day(0, 1, 2), day(2, 1, 2)}, true, "[1 2 4 5] <nil>"},
		"other trades":         {[]string{day(0, 1, 3), other}, false, "its trade 2 is not in that"},
	} {
		r := since(0, withoutCandles[0], c.files...)
		r.AllowHoles = c.holes
		var ids []int64
		var failed error
		for trades, err := range mustStart(t, nil, r).Tasks[0].Trades {
			for _, trade := range trades {
				ids = append(ids, trade.ID)
			}
			failed = err
		}
		if got := fmt.Sprint(ids, " ", failed); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// scaled returns a file of trades at prices of about cent × 5000.
func scaled(t *testing.T, cent exchange.Units) string {
	t.Helper()
	trades := walk(7, 400)
	for i := range trades {
		trades[i].Price = trades[i].Price / 1e6 * cent
	}
	return mustWrite(t, trades, 0)
}

func TestSmallFeesAddUpToTheirRate(t *testing.T) {
	b := mustStart(t, nil, since(0, chosen("naive", `{"budget":"100"}`), scaled(t, 1e11)))
	var bought, fees decimal.Decimal
	b.Tasks[0].Config.Fill = func(f exchange.Fill) error {
		if f.Side == exchange.Buy {
			bought, fees = bought.Add(f.Quantity), fees.Add(f.Commission)
		}
		return nil
	}
	mustRun(t, b)
	if want := bought.Mul(exchange.DefaultFee).Truncate(exchange.UnitPlaces); want.IsZero() || !fees.Equal(want) {
		t.Errorf("fees of %s for %s, want %s", fees, bought, want)
	}
}

// The tick was 0.00000001 at any price.
func TestAssumedTickChangesNothingAtLowPrices(t *testing.T) {
	run := func(places int32) backtest.Result {
		trades := walk(7, 400)
		for i := range trades {
			trades[i].Price, _ = exchange.UnitsOf(trades[i].Price.Decimal().Shift(-places))
		}
		r, _ := mustRun(t, mustStart(t, nil, since(0, chosen("naive", `{"budget":"100"}`), mustWrite(t, trades, 0))))
		return r
	}
	want := run(0)
	for _, places := range []int32{6, 10} {
		got := run(places)
		if got.Fills == 0 || got.Fills != want.Fills || !got.Profit.Round(4).Equal(want.Profit.Round(4)) || got.WarningText() != "" {
			t.Errorf("at a price of %s: %d fills, profit %s, warning %q; want %d and %s",
				got.FirstPrice, got.Fills, got.Profit, got.WarningText(), want.Fills, want.Profit)
		}
	}
}

// The price moves between a bid and an ask, one tick apart.
func TestAGridEarnedBetweenTwoTicks(t *testing.T) {
	for bid, tick := range map[exchange.Units]exchange.Units{100: 1, 1_000_000: 10_000, 50e8: 1e8} {
		trades := walk(7, 400)
		for i := range trades {
			trades[i].Price = bid + tick*exchange.Units(i%2)
		}
		for _, kind := range []int{0, 1} { // trades, and candles of a minute
			file := mustWrite(t, trades, kind)
			b := mustStart(t, nil, since(0, chosen("naive", `{"params":{"profit_target":"0.05"}}`), file))
			if got := b.Parts[0].Symbol.Filters.TickSize; !got.Equal(tick.Decimal()) {
				t.Errorf("at %s, the tick is %s, want %s", bid, got, tick)
			}
			narrow := mustStart(t, nil, since(0, chosen("grid", `{"params":{"width":"0.01","levels":"5"}}`), file))
			if all, err := narrow.Run(t.Context()); err == nil && all.Profit.Sign() > 0 {
				t.Errorf("at %s, a grid has earned %s", bid, all.Profit)
			}
		}
	}
}

func TestTheTickOfACoinThatFallsLate(t *testing.T) {
	trades := walk(7, 20_000)
	for i := range trades {
		trades[i].Price = 120_010_000 + 10_000*exchange.Units(i%2)
	}
	trades[len(trades)-1].Price = 1_010_000
	b := mustStart(t, nil, since(0, chosen("dca", `{}`), mustWrite(t, trades, 0)))
	if got := b.Parts[0].Symbol.Filters.TickSize.String(); got != "0.0001" {
		t.Errorf("the tick is %s, want 0.0001", got)
	}
}

func TestTheFirstPricesDecideIfTheirTickIsVeryFine(t *testing.T) {
	for first, want := range map[exchange.Units]string{1_000_010_000: "0.00000001", 999_990_000: "0.0001"} {
		trades := walk(7, 400)
		for i := range trades {
			trades[i].Price = first + 10_000*exchange.Units(i%2)
		}
		trades[len(trades)-1].Price = 1_010_000
		b := mustStart(t, nil, since(0, chosen("dca", `{}`), mustWrite(t, trades, 0)))
		if got := b.Parts[0].Symbol.Filters.TickSize.String(); got != want {
			t.Errorf("from %s, the tick is %s, want %s", first, got, want)
		}
	}
}

func TestTheTickIsTheFinestOfThePeriod(t *testing.T) {
	for name, c := range map[string]struct {
		stays int // trades at one price
		last  exchange.Units
		want  string
	}{
		"it becomes finer":         {1, 1_010_000, "0.0001"},
		"it cannot matter":         {1, 1_000_001, "0.00000001"},
		"too few moves to show it": {200, 1_000_000, "0.00000001"},
	} {
		trades := walk(7, 400)
		for i := range trades {
			trades[i].Price = 1_000_000 * exchange.Units(1+i/c.stays%2)
		}
		trades[len(trades)-1].Price = c.last
		b := mustStart(t, nil, since(0, chosen("dca", `{}`), mustWrite(t, trades, 0)))
		if got := b.Parts[0].Symbol.Filters.TickSize.String(); got != c.want {
			t.Errorf("%s: the tick is %s, want %s", name, got, c.want)
		}
	}
}

func TestResultWarnsIfTheAssumedTickOrStepMatters(t *testing.T) {
	for cent, want := range map[exchange.Units][]string{1: nil, 1e6: nil, 1e11: {"step"}} {
		r, _ := mustRun(t, mustStart(t, nil, since(0, chosen("naive", `{"budget":"100"}`), scaled(t, cent))))
		got := slices.DeleteFunc([]string{"tick", "step"}, func(rule string) bool {
			return !strings.Contains(r.WarningText(), "the assumed "+rule)
		})
		if !slices.Equal(got, want) {
			t.Errorf("at a price of %s: warning %q, want one of %v", r.FirstPrice, r.WarningText(), want)
		}
	}
}
