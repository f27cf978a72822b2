package marketdata

import (
	"context"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// readingAge is how long forecasts use a reading of the prices.
const readingAge = 499 * time.Millisecond

// LastPrices has the latest reading of all prices, or its failure. So the forecast of a change need not repeat the request of its
// checks, and a burst of changes takes little of the exchange's request limit. Its methods are safe for concurrent use.
type LastPrices struct {
	client exchange.Client

	mu     sync.Mutex // guards what follows
	at     time.Time
	prices map[string]decimal.Decimal // not to be changed
	err    error
}

// Read asks the exchange.
func (l *LastPrices) Read(ctx context.Context) (map[string]decimal.Decimal, error) {
	prices, err := l.client.Prices(ctx)
	if err == nil {
		l.Set(prices, nil)
	}
	return prices, err
}

// Set stores the outcome of a reading, for Recent.
func (l *LastPrices) Set(prices map[string]decimal.Decimal, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.at, l.prices, l.err = time.Now(), prices, err
}

// Recent asks the exchange unless the latest reading is younger than readingAge.
func (l *LastPrices) Recent(ctx context.Context) (map[string]decimal.Decimal, error) {
	l.mu.Lock()
	at, prices, err := l.at, l.prices, l.err
	l.mu.Unlock()
	if time.Since(at) < readingAge {
		return prices, err
	}
	return l.Read(ctx)
}
