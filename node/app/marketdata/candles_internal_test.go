package marketdata

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
)

// minutesExchange has one-minute candles from the epoch on. Its earlier pages lack every tenth.
type minutesExchange struct {
	candles, requests int
	err               error
}

func (e *minutesExchange) page(ctx context.Context, end, limit int, gaps bool) (page []exchange.Candle, err error) {
	if e.requests++; !exchange.LowPriority(ctx) {
		return nil, errors.New("high priority")
	}
	for i := max(end-limit, 0); i < end; i++ {
		if !gaps || i%10 != 5 {
			page = append(page, exchange.Candle{Minutes: 1, StartTime: exchange.Micros(i) * 60e6})
		}
	}
	return page, e.err
}

func (e *minutesExchange) Candles(ctx context.Context, _ string, _, limit int) ([]exchange.Candle, error) {
	return e.page(ctx, e.candles, limit, false)
}

func (e *minutesExchange) CandlesBefore(ctx context.Context, _ string, _ int, before exchange.Micros) ([]exchange.Candle, error) {
	return e.page(ctx, int(before/60e6), 300, true)
}

func TestCandlesOfSeveralPagesHaveNoGaps(t *testing.T) {
	for _, c := range []struct{ has, limit, want, requests int }{{5000, 1440, 1440, 3}, {1200, 2000, 1200, 3}, {40, 1440, 40, 1}, {0, 10, 0, 1}} {
		source := &minutesExchange{candles: c.has}
		candles, err := newCandleCache(source, time.Now).get(t.Context(), api.ExchangeCandlesQuery{Minutes: 1, Limit: c.limit})
		if err != nil || len(candles) != c.want || source.requests != c.requests {
			t.Fatalf("%+v: %d candles with %d requests, %v", c, len(candles), source.requests, err)
		}
		for i, candle := range candles {
			if want := exchange.Micros(c.has-c.want+i) * 60e6; candle.StartTime != want {
				t.Fatalf("%+v: candle %d starts at %d, want %d", c, i, candle.StartTime, want)
			}
		}
	}
}

func TestUsersCannotFloodTheExchangeWithRequestsForCandles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &minutesExchange{candles: 500, err: exchange.ErrUnavailable}
		cache := newCandleCache(source, time.Now)
		get := func(limit int) error {
			_, err := cache.get(t.Context(), api.ExchangeCandlesQuery{Minutes: 1, Limit: limit})
			return err
		}
		first := get(1)
		second := get(1)
		if !errors.Is(first, service.ErrExchange) || !errors.Is(second, service.ErrExchange) || source.requests != 1 {
			t.Errorf("errors %v and %v with %d requests, want one request", first, second, source.requests)
		}
		source.err = nil
		time.Sleep(candlesAge)
		if err := errors.Join(get(1), get(1)); err != nil || source.requests != 2 {
			t.Errorf("later: %v with %d requests, want two", err, source.requests)
		}
		began := time.Now()
		for limit := range 100 {
			_ = get(2 + limit)
		}
		if took := time.Since(began); took < 20*time.Second || len(cache.answers) > maxCandleAnswers {
			t.Errorf("100 requests in %s, %d answers kept", took, len(cache.answers))
		}
	})
}

func TestRates(t *testing.T) {
	var listed []exchange.Symbol
	prices := make(map[string]decimal.Decimal)
	for _, s := range [][3]string{
		{"BTC", "USDT", "50000"}, {"EUR", "USDT", "1.25"}, {"BNB", "USDT", "500"}, {"BNB", "BTC", "0.02"}, {"BTC", "EUR", "40001"},
		{"NEW", "USDT", "0"}, {"A", "B", "2"}, {"OLD", "USDT", "7"},
	} {
		listed = append(listed, exchange.Symbol{Name: s[0] + s[1], BaseAsset: s[0], QuoteAsset: s[1], Status: exchange.StatusTrading})
		prices[s[0]+s[1]] = decimal.RequireFromString(s[2])
	}
	listed[len(listed)-1].Status = "BREAK"
	m := newMarkets(append(listed, exchange.Symbol{Name: "BTCUSDT.P", BaseAsset: "BTC", QuoteAsset: "USDT", Status: exchange.StatusTrading}))
	for _, c := range []struct{ asset, currency, want string }{
		{"USDT", "USDT", "1"}, {"BTC", "EUR", "40001"}, {"USDT", "BTC", "0.00002"}, {"BNB", "EUR", "400"},
		{"NEW", "USDT", "none"}, {"A", "USDT", "none"}, {"OLD", "USDT", "none"},
	} {
		got := "none"
		if rate, known := m.rate(c.asset, c.currency, func(symbol string) decimal.Decimal { return prices[symbol] }); known {
			got = rate.String()
		}
		if got != c.want {
			t.Errorf("%s in %s: %s, want %s", c.asset, c.currency, got, c.want)
		}
	}
}
