package marketdata

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
)

const (
	// tickersWait is how long a caller waits for newer tickers than those that the node has.
	tickersWait = 500 * time.Millisecond
	// pricesAge is how long the prices are used before they are requested again.
	pricesAge = 3 * time.Second
	// dayAge is the same for the candles of a symbol. With many symbols it is dayAgeEach times their number.
	dayAge     = time.Minute
	dayAgeEach = 2 * time.Second
	// maxPricesAge and maxDayAge are the ages from which they are not shown any more.
	maxPricesAge = time.Minute
	maxDayAge    = time.Hour
	// maxDayRequests is the number of symbols whose candles are requested for one caller.
	maxDayRequests = 20
	// dayMinutes is the length of the candles, and dayCandles their number in 24 hours.
	dayMinutes = 15
	dayCandles = 24 * 60 / dayMinutes
)

// tickerSource is the part of exchange.Exchange that tickers are made from.
type tickerSource interface {
	Prices(ctx context.Context) (map[string]decimal.Decimal, error)
	Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error)
}

// Tickers has the prices and the last 24 hours of the cluster's symbols. Trading needs the exchange's request limit more,
// so it requests them only while users ask, a few in a second, with low priority.
type Tickers struct {
	source   tickerSource
	settings func(context.Context) ([]replicated.Settings, error)
	now      func() time.Time
	log      *slog.Logger

	pace      *rate.Limiter
	wanted    chan []string // the symbols of a caller
	refreshed member.Broadcast
	// The latest requests, also those that have failed. Only Run uses them.
	pricesAsked time.Time
	daysAsked   map[string]time.Time

	mu       sync.Mutex // guards what follows
	prices   map[string]decimal.Decimal
	pricesAt time.Time
	days     map[string]day
}

// day is the last 24 hours of a symbol at a time.
type day struct {
	api.TickerDay
	at time.Time
}

func newTickers(source tickerSource, settings func(context.Context) ([]replicated.Settings, error), now func() time.Time, log *slog.Logger) *Tickers {
	return &Tickers{
		source: source, settings: settings, now: now, log: log, pace: rate.NewLimiter(4, maxDayRequests),
		wanted: make(chan []string, 1), daysAsked: make(map[string]time.Time), days: make(map[string]day),
	}
}

// List returns the tickers of the symbols that are active or have a book, sorted by symbol.
func (ts *Tickers) List(ctx context.Context) ([]api.Ticker, error) {
	all, err := ts.settings(ctx)
	if err != nil {
		return nil, err
	}
	var symbols []string
	for _, s := range all {
		if s.Streaming || s.Aggregating || s.Collecting != (replicated.Collecting{}) || len(s.Books) > 0 {
			symbols = append(symbols, s.Symbol)
		}
	}
	refreshed := ts.refreshed.Wait()
	select {
	case ts.wanted <- symbols:
	default: // Run has those of another caller
	}
	select {
	case <-refreshed:
	case <-time.After(tickersWait):
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	tickers := make([]api.Ticker, len(symbols))
	for i, symbol := range symbols {
		tickers[i] = ts.ticker(symbol)
	}
	return tickers, nil
}

// ticker returns what is known of a symbol.
func (ts *Tickers) ticker(symbol string) api.Ticker {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	t := api.Ticker{Symbol: symbol}
	if ts.now().Sub(ts.pricesAt) < maxPricesAge {
		t.Price = ts.prices[symbol]
	}
	if d, known := ts.days[symbol]; known && t.Price.Sign() > 0 && ts.now().Sub(d.at) < maxDayAge {
		d.High, d.Low = decimal.Max(d.High, t.Price), decimal.Min(d.Low, t.Price)
		d.Change = t.Price.Sub(d.Open).DivRound(d.Open, exchange.UnitPlaces)
		d.Sparkline = append(slices.Clip(d.Sparkline), t.Price.InexactFloat64())
		t.Day = &d.TickerDay
	}
	return t
}

// Run requests what callers of List need, until ctx ends.
func (ts *Tickers) Run(ctx context.Context) error {
	for {
		select {
		case symbols := <-ts.wanted:
			limited, cancel := context.WithTimeout(exchange.WithLowPriority(ctx), candlesTimeout)
			ts.refreshPrices(limited)
			ts.refreshDays(limited, symbols)
			cancel()
			ts.refreshed.Notify()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (ts *Tickers) refreshPrices(ctx context.Context) {
	if ts.now().Sub(ts.pricesAsked) < pricesAge {
		return
	}
	ts.pricesAsked = ts.now()
	prices, err := ts.source.Prices(ctx)
	if err != nil {
		ts.log.Debug("prices for tickers not read", "error", err)
		return
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.prices, ts.pricesAt = prices, ts.now()
}

// refreshDays requests the candles of the symbols whose turn it is.
func (ts *Tickers) refreshDays(ctx context.Context, symbols []string) {
	age := min(max(dayAge, time.Duration(len(symbols))*dayAgeEach), maxDayAge/2)
	due := slices.DeleteFunc(slices.Clone(symbols), func(s string) bool { return ts.now().Sub(ts.daysAsked[s]) < age })
	slices.SortStableFunc(due, func(a, b string) int { return ts.daysAsked[a].Compare(ts.daysAsked[b]) })
	var reading sync.WaitGroup
	defer reading.Wait()
	for _, symbol := range due[:min(len(due), maxDayRequests)] {
		if ts.pace.Wait(ctx) != nil {
			return
		}
		ts.daysAsked[symbol] = ts.now()
		reading.Go(func() { ts.refreshDay(ctx, symbol) })
	}
}

func (ts *Tickers) refreshDay(ctx context.Context, symbol string) {
	candles, err := ts.source.Candles(ctx, symbol, dayMinutes, dayCandles)
	if err != nil || len(candles) == 0 || candles[0].Open.Sign() <= 0 {
		ts.log.Debug("candles for a ticker not read", "symbol", symbol, "error", err)
		return
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.days[symbol] = day{TickerDay: dayOf(candles), at: ts.now()}
}

// dayOf sums up candles, of which there is at least one. It leaves out the change and the last price of the sparkline.
func dayOf(candles []exchange.Candle) api.TickerDay {
	d := api.TickerDay{Open: candles[0].Open, High: candles[0].High, Low: candles[0].Low}
	for i := range candles {
		c := &candles[i]
		d.High, d.Low, d.Volume = decimal.Max(d.High, c.High), decimal.Min(d.Low, c.Low), d.Volume.Add(c.Volume)
		if i%2 == 0 {
			d.Sparkline = append(d.Sparkline, c.Open.InexactFloat64())
		}
	}
	return d
}
