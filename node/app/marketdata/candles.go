package marketdata

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/trading/symbols"
)

const (
	// candlesAge is how long an answer of the exchange is used again, also if it is an error.
	candlesAge = 15 * time.Second
	// candlesTimeout is how long a caller waits for the exchange.
	candlesTimeout = 20 * time.Second
	// maxCandleAnswers is the number of answers that are kept.
	maxCandleAnswers = 32
)

// ExchangeCandles returns the newest candles that the exchange has, oldest first. The last one is not closed.
func (mk *Market) ExchangeCandles(ctx context.Context, q api.ExchangeCandlesQuery) ([]exchange.Candle, error) {
	if err := checkCandles(ctx, mk.symbols, q.Symbol, q.Minutes); err != nil {
		return nil, err
	}
	return mk.candles.get(ctx, q)
}

// checkCandles returns an error if there cannot be candles of a symbol with that length.
func checkCandles(ctx context.Context, listed *symbols.Registry, symbol string, minutes int) error {
	if !slices.Contains(exchange.CandleMinutes[:], minutes) {
		return service.Invalid("minutes %d: want one of %v", minutes, exchange.CandleMinutes)
	}
	return CheckSymbol(ctx, listed, symbol)
}

// candleCache requests candles from the exchange for users. Trading needs the request limit more, so it sends one
// request at a time, a few in a second, with low priority.
type candleCache struct {
	source exchange.CandleSource
	now    func() time.Time
	pace   *rate.Limiter

	turn    *semaphore.Weighted // held while a caller uses answers or source
	answers map[api.ExchangeCandlesQuery]candleAnswer
}

type candleAnswer struct {
	candles []exchange.Candle
	err     error
	at      time.Time
}

func newCandleCache(source exchange.CandleSource, now func() time.Time) *candleCache {
	return &candleCache{
		source: source, now: now, pace: rate.NewLimiter(4, 20),
		turn: semaphore.NewWeighted(1), answers: make(map[api.ExchangeCandlesQuery]candleAnswer),
	}
}

// get returns candles without gaps, which the caller must not change. Its errors wrap ErrExchange.
func (c *candleCache) get(caller context.Context, q api.ExchangeCandlesQuery) ([]exchange.Candle, error) {
	ctx, cancel := context.WithTimeout(exchange.WithLowPriority(caller), candlesTimeout)
	defer cancel()
	failed := func(err error) error {
		return &service.Error{Kind: service.ErrExchange, Text: fmt.Sprintf("the exchange has not sent the candles of %s: %v", q.Symbol, err)}
	}
	if c.turn.Acquire(ctx, 1) != nil {
		return nil, failed(context.Cause(ctx))
	}
	defer c.turn.Release(1)
	maps.DeleteFunc(c.answers, func(_ api.ExchangeCandlesQuery, a candleAnswer) bool { return c.now().Sub(a.at) >= candlesAge })
	a, known := c.answers[q]
	if !known {
		if a.candles, a.err = c.request(ctx, q); a.err != nil {
			a.err = failed(a.err)
		}
		if a.at = c.now(); caller.Err() == nil && len(c.answers) < maxCandleAnswers {
			c.answers[q] = a
		}
	}
	return a.candles, a.err
}

func (c *candleCache) request(ctx context.Context, q api.ExchangeCandlesQuery) ([]exchange.Candle, error) {
	source := pacedSource{c.source, c.pace}
	if q.BeforeUS == 0 {
		return exchange.LatestCandles(ctx, source, q.Symbol, q.Minutes, q.Limit)
	}
	page, err := source.CandlesBefore(ctx, q.Symbol, q.Minutes, q.BeforeUS)
	return append([]exchange.Candle{}, exchange.MergeCandles(page, q.Minutes, q.Limit)...), err
}

// pacedSource waits for a limiter before each request.
type pacedSource struct {
	source exchange.CandleSource
	pace   *rate.Limiter
}

func (p pacedSource) Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	if err := p.pace.Wait(ctx); err != nil {
		return nil, err
	}
	return p.source.Candles(ctx, symbol, minutes, limit)
}

func (p pacedSource) CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error) {
	if err := p.pace.Wait(ctx); err != nil {
		return nil, err
	}
	return p.source.CandlesBefore(ctx, symbol, minutes, before)
}
