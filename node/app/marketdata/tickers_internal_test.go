package marketdata

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// risingExchange has symbols whose prices have risen from 100 to 200. It takes 100 ms for a request.
type risingExchange struct {
	symbols  []replicated.Settings
	requests atomic.Int64
	down     atomic.Bool
}

func (e *risingExchange) request(ctx context.Context) error {
	if e.requests.Add(1); e.down.Load() || !exchange.LowPriority(ctx) {
		return errors.New("down, or high priority")
	}
	return exchange.Sleep(ctx, 100*time.Millisecond)
}

func (e *risingExchange) Prices(ctx context.Context) (map[string]decimal.Decimal, error) {
	prices := make(map[string]decimal.Decimal)
	for _, s := range e.symbols {
		prices[s.Symbol] = decimal.New(200, 0)
	}
	return prices, e.request(ctx)
}

func (e *risingExchange) Candles(ctx context.Context, _ string, _, limit int) (candles []exchange.Candle, _ error) {
	for i := range int64(limit) {
		price := decimal.New(100+i, 0)
		candles = append(candles, exchange.Candle{Open: price, High: price, Low: price, Close: price, Volume: decimal.New(1, 0)})
	}
	return candles, e.request(ctx)
}

func TestTickersOfManySymbolsAreQuickAndNeedFewRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &risingExchange{symbols: []replicated.Settings{{Symbol: "UNUSED"}}}
		for i := range 400 {
			source.symbols = append(source.symbols, replicated.Settings{Symbol: fmt.Sprint("S", 100+i), Streaming: true})
		}
		ts := newTickers(source, func(context.Context) ([]replicated.Settings, error) { return source.symbols, nil }, time.Now, slog.New(slog.DiscardHandler))
		ended := make(chan error)
		go func() { ended <- ts.Run(t.Context()) }()
		t.Cleanup(func() {
			if err := <-ended; !errors.Is(err, context.Canceled) {
				t.Errorf("Run returned %v", err)
			}
		})
		// poll asks every five seconds, and returns the last answer and the number of requests to the exchange.
		poll := func(times int) (tickers []api.Ticker, requests int64) {
			t.Helper()
			before := source.requests.Load()
			for range times {
				began := time.Now()
				var err error
				if tickers, err = ts.List(t.Context()); err != nil || len(tickers) != 400 || time.Since(began) > tickersWait {
					t.Fatalf("%d tickers after %s, %v", len(tickers), time.Since(began), err)
				}
				time.Sleep(5 * time.Second)
			}
			return tickers, source.requests.Load() - before
		}

		if first, requests := poll(1); first[399].Price.String() != "200" || first[0].Day == nil || first[399].Day != nil || requests != 1+maxDayRequests {
			t.Errorf("first: %+v to %+v with %d requests, want all prices and the first days", first[0], first[399], requests)
		}
		all, _ := poll(20)
		if slices.ContainsFunc(all, func(t api.Ticker) bool { return t.Day == nil }) {
			t.Fatal("days are missing after two minutes")
		}
		d := all[399].Day
		if got := fmt.Sprint(d.Open, d.Change, d.High, d.Low, d.Volume, len(d.Sparkline), d.Sparkline[0], d.Sparkline[48]); got != "100 1 200 100 96 49 100 200" {
			t.Errorf("day %s", got)
		}
		if _, requests := poll(60); requests != 60 {
			t.Errorf("%d requests in the next five minutes, want only those for the prices", requests)
		}
		source.down.Store(true)
		if old, _ := poll(15); !old[0].Price.IsZero() || old[0].Day != nil {
			t.Errorf("%+v, want nothing when the exchange has been down for a minute", old[0])
		}
		before := source.requests.Load()
		if time.Sleep(time.Hour); source.requests.Load() != before {
			t.Error("requests although nobody asks")
		}
	})
}
