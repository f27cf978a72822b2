package load_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func TestBacktestFetchesItsPeriodAndItsWarmUp(t *testing.T) {
	// Times are in minutes. The warm-up has 999 candles of five minutes, the open one, and a minute more.
	const period, warmUp = "trades 10000-11000", "candles 4999-11000"
	for name, tt := range map[string]struct {
		strategy, settings   string
		candles, compareLive bool
		want                 []string
	}{
		"no indicators":  {"naive", `{}`, true, false, []string{period}},
		"stored candles": {"trend", `{"params":{"minutes":"5"}}`, true, false, []string{period, warmUp, "trades 9999-10000"}},
		"only trades":    {"trend", `{"params":{"minutes":"5"}}`, false, false, []string{period, warmUp, "trades 4999-10000"}},
		"comparison":     {"trend", `{"params":{"minutes":"5"}}`, true, true, []string{period, warmUp, "trades 4999-10000"}},
	} {
		t.Run(name, func(t *testing.T) {
			db, r := withBooks(t), request("CUSDT")
			r.Strategies[0], r.CompareLive = chosen(tt.strategy, tt.settings), tt.compareLive
			r.From, r.To = exchange.Minutes(10000), exchange.Minutes(11000)
			var got []string
			r.Fetch = func(ctx context.Context, f api.FetchRequest) (_ []api.Gap, err error) {
				got = append(got, fmt.Sprintf("%s %d-%d", f.Kind, f.FromUS/exchange.Minute, f.ToUS/exchange.Minute))
				if one := decimal.New(1, 0); f.Kind == "candles" && tt.candles {
					_, err = db.Market.PutCandles(ctx, []exchange.Candle{
						{Symbol: "CUSDT", Minutes: 1, StartTime: r.From - exchange.Minute, Open: one, High: one, Low: one, Close: one, Volume: one, Trades: 1},
					})
				}
				return nil, err
			}
			s := mustSetUp(t, db, r)
			if err := s.Validate(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := s.FetchWarmUp(t.Context(), db, r.Fetch); err != nil || !slices.Equal(got, tt.want) {
				t.Errorf("fetched %q, %v; want %q", got, err, tt.want)
			}
		})
	}
}
