package streamer

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	// pollPause is the time between two rounds. The offset avoids ties with other timers, which keeps the simulation deterministic.
	pollPause = 2*time.Second + 43*time.Microsecond
	// pollTimeout limits a request.
	pollTimeout = 6 * time.Second
	// A round requests the candles of at most maxSingle symbols, or maxFirst new ones.
	maxSingle, maxFirst = 3, 20
	// untradedEvery is the number of rounds between two polls of symbols without a trader.
	untradedEvery = 8
	// lookBack is the number of candles in which the latest trade of a new symbol is sought. They fit into one request.
	lookBack = 300
)

// PriceExchange is the part of the exchange that a Poller uses.
type PriceExchange interface {
	Prices(ctx context.Context) (map[string]decimal.Decimal, error)
	Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error)
}

// Watched is a symbol whose price a Poller keeps current.
type Watched struct {
	Symbol string
	Price  *Price
	Traded bool // it has a trader
}

// Poller requests the prices of the symbols whose streams are quiet or broken. Its cost does not grow with the number of
// symbols or trades: they take turns with requests for candles, which also reveal trades at an unchanged price, and one
// request gets the prices of all others.
type Poller struct {
	exchange PriceExchange
	watched  func() []Watched
	now      func() exchange.Micros
	log      *slog.Logger
}

// NewPoller returns a Poller. watched returns a new slice with the current symbols, and now the time of the exchange's clock.
func NewPoller(ex PriceExchange, watched func() []Watched, now func() exchange.Micros, log *slog.Logger) *Poller {
	return &Poller{exchange: ex, watched: watched, now: now, log: log}
}

// Run polls until ctx ends, and returns the cause.
func (p *Poller) Run(ctx context.Context) error {
	for round := 1; ; round++ {
		if err := exchange.Sleep(ctx, pollPause); err != nil {
			return err
		}
		p.poll(ctx, p.due(round%untradedEvery == 0))
	}
}

// due returns the symbols without a recent price, in the order of their turns.
func (p *Poller) due(untraded bool) []Watched {
	now := p.now()
	due := slices.DeleteFunc(p.watched(), func(w Watched) bool {
		age := now - w.Price.Quote().Time // negative after the clock was corrected
		return !w.Traded && !untraded || -quietAfter < age && age < quietAfter
	})
	tried := make(map[string]exchange.Micros, len(due))
	for _, w := range due {
		w.Price.update(func(s *priceState) { s.dueSince, tried[w.Symbol] = cmp.Or(s.dueSince, now), s.tried })
	}
	slices.SortFunc(due, func(a, b Watched) int {
		return cmp.Or(cmp.Compare(tried[a.Symbol], tried[b.Symbol]), cmp.Compare(a.Symbol, b.Symbol))
	})
	return due
}

func (p *Poller) poll(ctx context.Context, due []Watched) {
	var single, rest []Watched
	for i, w := range due {
		if i < maxSingle || i < maxFirst && w.Traded && w.Price.load().tried == 0 {
			single = append(single, w)
		} else {
			rest = append(rest, w)
		}
	}
	_, errs := exchange.Parallel(single, func(w Watched) (any, error) { return nil, p.pollCandles(ctx, w) })
	for i, err := range errs {
		if err != nil {
			p.log.Debug("price not read", "symbol", single[i].Symbol, "error", err)
			rest = append(rest, single[i])
		}
	}
	if len(rest) > 0 {
		if err := p.pollPrices(ctx, rest); err != nil {
			p.log.Debug("prices not read", "error", err)
		}
	}
}

func (p *Poller) pollCandles(ctx context.Context, w Watched) error {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	asked, lengths, limit := p.now(), []int{1}, 5
	w.Price.update(func(s *priceState) { s.tried = asked })
	if w.Price.Quote().Traded == 0 {
		lengths, limit = []int{1, 1440}, lookBack
	}
	var price exchange.Units
	var latest exchange.Candle
	for _, minutes := range lengths {
		candles, err := p.exchange.Candles(ctx, w.Symbol, minutes, limit)
		if err != nil {
			return err
		}
		for _, c := range candles {
			price, _ = exchange.UnitsOf(c.Close) // the exchange's prices fit
			if c.Volume.Sign() > 0 {
				latest = c
			}
		}
		if latest.StartTime != 0 || len(candles) == 0 {
			break
		}
	}
	now := p.now()
	w.Price.update(func(s *priceState) { s.polled(now, asked, price, latest) })
	return nil
}

func (p *Poller) pollPrices(ctx context.Context, symbols []Watched) error {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	asked := p.now()
	prices, err := p.exchange.Prices(ctx)
	if err != nil {
		return err
	}
	now := p.now()
	for _, w := range symbols {
		price, _ := exchange.UnitsOf(prices[w.Symbol]) // 0 for a symbol that has never had a trade
		w.Price.update(func(s *priceState) { s.polled(now, asked, price, exchange.Candle{}) })
	}
	return nil
}
