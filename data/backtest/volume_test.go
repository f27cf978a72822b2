package backtest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// thinHour is an hourly candle that opens and closes at 100.
type thinHour struct{ low, volume string }

// thinConfig returns the configuration of a script with partial fills, which opens one position.
func thinConfig(t *testing.T, source string, exits strategy.Exits) backtest.Config {
	t.Helper()
	c := newFairCase(t, localScript(t, "thin", "timeframe = \"1h\"\nwarmup = 1\n"+source)).Config
	exits.Pause = strategy.Duration(24 * time.Hour)
	c.PartialFills, c.Settings.Exits = true, exits
	return c
}

// wantThinFills runs a backtest, and checks its fills with their hours.
func wantThinFills(t *testing.T, c backtest.Config, hours []thinHour, want string) {
	t.Helper()
	var trades []exchange.Trade
	for i, h := range hours {
		trades = backtest.AppendCandle(trades, int64(len(trades)+1), &exchange.Candle{StartTime: walkEpoch + exchange.Minutes(60*i), Minutes: 60,
			Open: d("100"), High: d("100"), Low: d(h.low), Close: d("100"), Volume: d(h.volume)})
	}
	var fills []string
	for _, f := range mustRun(t, c, backtest.Memory(trades)).fills {
		fills = append(fills, fmt.Sprintf("%d %s %s at %s", (f.Time-walkEpoch)/exchange.Hour, f.Side, f.Quantity, f.Price))
	}
	if got := strings.Join(fills, ", "); got != want {
		t.Errorf("fills %s, want %s", got, want)
	}
}

func TestPartialFillsShareAQuarterOfThePreviousCandle(t *testing.T) {
	c := thinConfig(t, "def decide(m):\n    return buy(quantity = 10)", strategy.Exits{StopLoss: d("0.05")})
	// In hour 2, the stop gets what the purchase has left of 32/4. Hour 3 has only 3 in all.
	wantThinFills(t, c, []thinHour{{"100", "16"}, {"100", "32"}, {"90", "400"}, {"100", "3"}, {"100", "400"}, {"100", "400"}},
		"1 BUY 4 at 100, 2 BUY 6 at 100, 2 SELL 2 at 95, 3 SELL 3 at 100, 4 SELL 0.75 at 100, 5 SELL 4.25 at 100")
}

func TestACandleWithoutVolumeAllowsNoPartialFill(t *testing.T) {
	c := thinConfig(t, alwaysBuy, strategy.Exits{})
	c.Symbol.Filters.StepSize = d("0.00000001")
	wantThinFills(t, c, []thinHour{{"100", "400"}, {"99", "0.00000001"}, {"100", "400"}, {"100", "400"}}, "3 BUY 10 at 100")
}

func TestAPerpetualBelowTheMinimumQuantityIsClosed(t *testing.T) {
	c := thinConfig(t, alwaysBuy, strategy.Exits{MaxAge: strategy.Duration(time.Hour)})
	c.Symbol = mustSymbol(t, "LTCUSDT.P")
	c.Symbol.Filters.MinQuantity = d("1")
	wantThinFills(t, c, []thinHour{{"100", "2"}, {"100", "400"}, {"100", "400"}}, "1 BUY 0.5 at 100, 2 SELL 0.5 at 100")
}

// The position pays 10 for funding, and its rest has a margin of 5.
func TestFundingDoesNotLiquidateTheRestOfAPosition(t *testing.T) {
	c := thinConfig(t, alwaysBuy, strategy.Exits{MaxAge: strategy.Duration(2 * time.Hour)})
	c.Symbol, c.Settings.Leverage = mustSymbol(t, "LTCUSDT.P"), 10
	c.Funding = []exchange.FundingRate{{Time: walkEpoch + 2*exchange.Hour, Rate: d("0.001")}}
	wantThinFills(t, c, []thinHour{{"100", "400"}, {"100", "400"}, {"100", "398"}, {"100", "400"}, {"100", "400"}},
		"1 BUY 100 at 100, 3 SELL 99.5 at 100, 4 SELL 0.5 at 100")
}
