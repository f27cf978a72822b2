package sim_test

import (
	"context"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// withPast returns an Engine whose symbols have a past, and have then traded for d of virtual time.
func withPast(t *testing.T, d time.Duration, symbols ...string) *sim.Engine {
	t.Helper()
	config, walk := walkConfig(t, symbols...), sim.DefaultWalk(symbols)
	config.Now, walk.Past = time.Now, true
	e := mustOpen(t, config)
	w, err := sim.NewWalk(walk, e)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	_ = w.Run(ctx) // ends with the timeout
	return e
}

func latestKlines(t *testing.T, e *sim.Engine, symbol string, i sim.Interval, n int) []sim.Kline {
	t.Helper()
	klines, err := e.Klines(symbol, sim.KlineQuery{Interval: i, Limit: n})
	if err != nil || len(klines) != n {
		t.Fatalf("%d klines of %d µs, %v, want %d", len(klines), i, err, n)
	}
	return klines
}

func TestPastLeadsToTheLivePrice(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds with the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(5*time.Hour + 30*time.Second)
		e := withPast(t, 2*time.Minute, symbol)
		for i, n := range map[sim.Interval]int{sim.Second: 200, sim.Minute: 100, sim.Hour: 30, sim.Day: 1000, sim.Week: 5, sim.Month: 3} {
			klines := latestKlines(t, e, symbol, i, n)
			for at, k := range klines[1:] {
				before := klines[at]
				if k.StartTime != before.End || k.Volume.Sign() <= 0 || k.Open.Sub(before.Close).Abs().GreaterThan(k.Open.Mul(dec("0.01"))) {
					t.Fatalf("%+v follows %+v", k, before)
				}
			}
		}
		// Today has the past and the live trades.
		today, minutes := latestKlines(t, e, symbol, sim.Day, 1)[0], latestKlines(t, e, symbol, sim.Minute, 5*60+3)
		sum := minutes[0]
		for _, k := range minutes[1:] {
			sum.High, sum.Low, sum.Close = decimal.Max(sum.High, k.High), decimal.Min(sum.Low, k.Low), k.Close
			sum.Volume, sum.Trades = sum.Volume.Add(k.Volume), sum.Trades+k.Trades
		}
		for i, amount := range sum.Amounts() {
			if !amount.Equal(*today.Amounts()[i]) || sum.Trades != today.Trades {
				t.Fatalf("the minutes add up to %+v, the day is %+v", sum.Candle, today.Candle)
			}
		}
		if newest, err := e.Trades(symbol, 0, 1); err != nil || !today.Close.Equal(newest[0].Price.Decimal()) {
			t.Errorf("today closes at %s, the newest trade is %+v, %v", today.Close, newest, err)
		}
	})
}

func TestPastIsThatOfEveryMarketWithTheSeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Hour)
		early := latestKlines(t, withPast(t, 0, symbol), symbol, sim.Day, 4)[:3] // there is no trade yet
		time.Sleep(time.Hour)
		if late := latestKlines(t, withPast(t, time.Second, symbol), symbol, sim.Day, 4)[:3]; !reflect.DeepEqual(early, late) {
			t.Errorf("%+v, and after a restart %+v", early, late)
		}
		paper, err := mustMarket(t, 1).Candles(t.Context(), symbol, 1440, 4)
		if err != nil || !paper[0].Volume.Equal(early[0].Volume) || !paper[0].High.Equal(early[0].High) {
			t.Errorf("paper trading has %+v, %v, want %+v", paper, err, early[0])
		}
	})
}

func TestMostActiveSymbolChangesOverDays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		symbols := []string{"AUSDT", "BUSDT", "CUSDT", "DUSDT", "EUSDT", "FUSDT", "GUSDT", "HUSDT"}
		e := withPast(t, 0, symbols...)
		var best [30]sim.Kline
		for _, name := range symbols {
			for day, k := range latestKlines(t, e, name, sim.Day, len(best)) {
				if k.Volume.GreaterThan(best[day].Volume) {
					best[day] = k
				}
			}
		}
		leaders := make(map[string]bool)
		for _, k := range best {
			leaders[k.Symbol] = true
		}
		if len(leaders) < 2 {
			t.Errorf("the most active symbols of 30 days: %v", leaders)
		}
	})
}
