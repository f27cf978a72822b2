package reports

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/node/process/worker"
)

const shorterPeriod = "choose a shorter period"

// Comparisons have their own workers, so that the live figures never wait for a backtest.
var (
	resultsJob = worker.Define("report",
		worker.Limits{Parallel: 3, Cores: 1, Memory: 1 << 30, Time: time.Minute, Advice: shorterPeriod, Prompt: true}, runTask)
	comparisonJob = worker.Define("comparison",
		worker.Limits{Parallel: 2, Cores: 1, Memory: 1 << 30, Time: 2 * time.Minute, Advice: shorterPeriod}, runTask)
)

// maxCachedCandles is the number of the exchange's candles that Workers keeps. They take 16 MB.
const maxCachedCandles = 250_000

// Workers runs Results in worker processes, and gets them the market data that they ask for. It is safe for concurrent use.
type Workers struct {
	pool   *worker.Pool
	source exchange.CandleSource
	fetch  load.Fetch

	mu     sync.Mutex
	pages  map[candlePage][]exchange.UnitCandle
	cached int // number of their candles
}

// NewWorkers returns Workers with an empty cache.
func NewWorkers(pool *worker.Pool, source exchange.CandleSource, fetch load.Fetch) *Workers {
	return &Workers{pool: pool, source: source, fetch: fetch, pages: make(map[candlePage][]exchange.UnitCandle)}
}

// question is what a worker asks its node for: the cluster's history if Fetch is set, or else candles.
type question struct {
	Fetch *api.FetchRequest
	Page  candlePage
}

type candlePage struct {
	Symbol  string
	Minutes int
	Before  exchange.Micros
}

type answer struct {
	Candles []exchange.UnitCandle
	Error   string
}

// Run returns the api.Results of a task.
func (w *Workers) Run(ctx context.Context, t Task) (api.Results, error) {
	job := resultsJob
	if t.Compare {
		job = comparisonJob
	}
	started, err := job.Start(ctx, w.pool, t.Query.Book, t)
	if err != nil {
		return api.Results{}, err
	}
	return worker.Serve(started, func(q question) (a answer) {
		var err error
		if q.Fetch != nil {
			_, err = w.fetch(ctx, *q.Fetch) // candles stand in for trades with gaps
		} else {
			a.Candles, err = w.page(ctx, q.Page, t.Now)
		}
		if !t.Compare { // without a warm-up, only the last price before the period is needed
			first, _ := slices.BinarySearchFunc(a.Candles, exchange.CandleStart(t.Query.FromUS, q.Page.Minutes), startsAt)
			a.Candles = a.Candles[max(first-1, 0):]
		}
		if err != nil {
			a.Error = err.Error()
		}
		return a
	})
}

func (w *Workers) page(ctx context.Context, p candlePage, now exchange.Micros) ([]exchange.UnitCandle, error) {
	w.mu.Lock()
	page, known := w.pages[p]
	w.mu.Unlock()
	if known {
		return page, nil
	}
	ctx, cancel := context.WithTimeout(exchange.WithLowPriority(ctx), exchangeTimeout)
	defer cancel()
	candles, err := w.source.CandlesBefore(ctx, p.Symbol, p.Minutes, p.Before)
	if err != nil && !errors.Is(err, exchange.ErrUnknownSymbol) { // a delisted symbol has none
		return nil, fmt.Errorf("the exchange has not sent the candles of %s: %w", p.Symbol, err)
	}
	page = make([]exchange.UnitCandle, len(candles))
	for i := range candles {
		page[i] = candles[i].InUnits()
	}
	if p.Before < now-exchange.Minute { // all are closed, even if the clocks differ
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.cached > maxCachedCandles {
			clear(w.pages)
			w.cached = 0
		}
		w.pages[p], w.cached = page, w.cached+len(page)+1
	}
	return page, nil
}

func runTask(ctx context.Context, env worker.Env[struct{}], t Task) (api.Results, error) {
	if !t.Compare { // a worker's heap would otherwise grow to five times the positions of the period
		debug.SetGCPercent(20)
	}
	node := &parent{ask: env.Ask}
	return Results(ctx, env.DB, node, node.fetch, t)
}

// maxRequests is the number of pages of candles that one worker may ask for.
const maxRequests = 600

var errTooManyCandles = errors.New("too many candles are not stored: " + shorterPeriod + ", or get them with 'hedgehog data download'")

// parent is the node as its worker sees it.
type parent struct {
	ask func(question, answer any) error

	mu       sync.Mutex
	requests int
	failed   error // after one failure, the exchange is not asked again
}

func (p *parent) call(q question) (a answer, err error) {
	err = p.ask(q, &a)
	if err == nil && a.Error != "" {
		err = errors.New(a.Error)
	}
	return a, err
}

func (p *parent) fetch(_ context.Context, r api.FetchRequest) ([]api.Gap, error) {
	_, err := p.call(question{Fetch: &r})
	return nil, err
}

// CandlesBefore implements PastCandles.
func (p *parent) CandlesBefore(_ context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests++
	if p.failed == nil && p.requests > maxRequests {
		p.failed = errTooManyCandles
	}
	if p.failed != nil {
		return nil, p.failed
	}
	var a answer
	a, p.failed = p.call(question{Page: candlePage{symbol, minutes, before}})
	return inDecimals(a.Candles, symbol, minutes), p.failed
}
