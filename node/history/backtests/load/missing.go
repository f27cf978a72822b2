package load

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/strategy"
	"hedgehog/strategy/basket"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/script"
)

const (
	dailyMinutes = 24 * 60
	// defaultPeriod is what is downloaded for a backtest without a start, as in the workbench.
	defaultPeriod = 365 * exchange.Day
	// portfolioMinutes is the length of the candles that are downloaded for a portfolio.
	portfolioMinutes = 60
)

// Horizon has the times up to which candles and funding rates can be downloaded.
type Horizon struct {
	Candles, Rates exchange.Micros
	// Replaces says that downloads have real prices and the node has generated ones, which therefore count as missing.
	Replaces bool
}

// holes is holesIn for candles, but does not count those that a download would replace.
func (h Horizon) holes(ctx context.Context, db *storage.DB, symbol string, minutes int, p period) ([]period, error) {
	if !h.Replaces {
		return holesIn(ctx, db, symbol, market.KindCandles, minutes, p)
	}
	until, err := db.ImportedUntil(ctx, symbol)
	if err != nil {
		return nil, err
	}
	holes, err := holesIn(ctx, db, symbol, market.KindCandles, minutes, p.within(period{0, until}))
	generated := p.within(period{until, math.MaxInt64})
	if last := len(holes) - 1; last >= 0 && holes[last].to == generated.from {
		holes, generated.from = holes[:last], holes[last].from
	}
	if generated.length() > 0 {
		holes = append(holes, generated)
	}
	return holes, err
}

// available returns the part of a period that can be downloaded. A to of 0 is no limit.
func (h Horizon) available(from, to exchange.Micros) period {
	return periodOf(from, to).within(period{exchange.MicrosOf(history.ArchiveStart), h.Candles})
}

// Missing returns the downloads of candles that the backtest lacks: for its period, for its strategies' warm-up, and for the other
// symbols that they read. Those of a perpetual include its funding rates. Without a start, only symbols without any history lack
// candles.
func (s *Setup) Missing(ctx context.Context, db *storage.DB, h Horizon) ([]api.DownloadRequest, error) {
	whole, err := s.wanted(ctx, db, h)
	if err != nil {
		return nil, err
	}
	plan := downloadPlan{db: db, horizon: h, onlyNew: s.From == 0}
	for i := range s.Parts {
		p := &s.Parts[i]
		// Validating a script takes a process.
		mayLack := s.From > 0 && p.Extensible || p.Source.Missing != nil || p.Script != nil && script.CallsCandles(p.Script.Source)
		if !mayLack {
			continue
		}
		if s.Basket != nil && s.Parts[0].series != nil { // they have the same settings
			p.series = s.Parts[0].series
		} else if err := s.validate(ctx, p); err != nil {
			return nil, &InvalidError{err}
		}
		if err := s.planPart(ctx, &plan, p, whole.within(periodOf(p.From, 0))); err != nil {
			return nil, err
		}
	}
	return plan.merged(), nil
}

// wanted returns the period for which the backtest needs prices. Without a start, that is the time for which any of its symbols has
// some, or else defaultPeriod.
func (s *Setup) wanted(ctx context.Context, db *storage.DB, h Horizon) (period, error) {
	wanted := h.available(s.From, s.To)
	if s.From > 0 {
		return wanted, nil
	}
	stored := period{math.MaxInt64, 0}
	for i := range s.Parts {
		extents, err := db.Market.Extents(ctx, s.Parts[i].Source.Symbol)
		if err != nil {
			return wanted, err
		}
		for _, r := range extents {
			stored = period{min(stored.from, r.FirstTime), max(stored.to, r.LastTime+exchange.Minutes(r.Minutes))}
		}
	}
	if stored.to == 0 {
		stored = period{wanted.to - defaultPeriod, wanted.to}
	}
	return wanted.within(stored), nil
}

func (s *Setup) planPart(ctx context.Context, plan *downloadPlan, p *Part, wanted period) error {
	symbol := p.Source.Symbol
	listed := periodOf(0, 0)
	if s.Ranks() { // the daily candles show when a member was delisted
		_, last, _, err := plan.db.Market.CandlePeriod(ctx, symbol, dailyMinutes)
		if err != nil {
			return err
		}
		listed.to = last + exchange.Day
	}
	wanted = wanted.within(listed)
	if wanted.length() == 0 {
		return nil
	}
	traded, err := tradedTime(ctx, plan.db, symbol, wanted)
	if err != nil {
		return err
	}
	if plan.horizon.Replaces {
		isReal, err := plan.db.HasRealTrades(ctx, symbol)
		if err != nil {
			return err
		}
		if !isReal {
			traded = 0
		}
	}
	if s.Candles || 2*traded < wanted.length() {
		if err := plan.addCandles(ctx, symbol, s.candleMinutes(p), wanted); err != nil {
			return err
		}
	}
	for _, series := range p.series {
		other := series.SymbolBeside(symbol)
		needed := period{wanted.from - exchange.Minutes((strategy.MaxCandles+1)*series.Minutes), wanted.to}
		switch {
		case other != symbol:
		case s.From == 0: // earlier candles would become a part of the period
			continue
		default:
			needed.to = wanted.from
		}
		if err := plan.addCandles(ctx, other, exchange.BaseMinutes(series.Minutes), needed); err != nil {
			return err
		}
	}
	return plan.addRates(ctx, symbol, wanted)
}

// candleMinutes returns the length of the candles for a part's period: the longest that its strategy's candles can be built from
// and that its timers allow, or a minute if it follows each trade. With Options.Candles, longer stored ones do for the latter.
func (s *Setup) candleMinutes(p *Part) int {
	fitting, followsTrades := slices.Clone(exchange.CandleMinutes[:]), true
	for _, series := range p.series {
		fitting = slices.DeleteFunc(fitting, func(minutes int) bool { return series.Minutes%minutes != 0 })
		followsTrades = followsTrades && (series.Symbol != "" || p.Settings.Strategy == dca.Definition.Name) // its RSI only starts a deal
	}
	for _, timer := range []strategy.Duration{p.Settings.MaxAge, p.Settings.BuyTimeout} {
		fitting = slices.DeleteFunc(fitting, func(minutes int) bool {
			return minutes > 1 && timer > 0 && timer.Micros() < exchange.Minutes(minutes)
		})
	}
	switch {
	case s.Candles && slices.Contains(fitting, p.Source.Minutes):
		return p.Source.Minutes
	case s.Weights != nil:
		return portfolioMinutes
	case followsTrades:
		return 1
	default:
		return slices.Max(fitting)
	}
}

// OtherSymbols returns the symbols that the strategies read besides their own. Missing finds them.
func (s *Setup) OtherSymbols() (symbols []string) {
	for i := range s.Parts {
		for _, series := range s.Parts[i].series {
			if series.Symbol != "" && !slices.Contains(symbols, series.Symbol) {
				symbols = append(symbols, series.Symbol)
			}
		}
	}
	return symbols
}

// ShorterMinutes returns the length of the candles that a backtest with a start would download for a part, if it is shorter than
// that of its stored ones, and otherwise 0. The setup must have been started.
func (s *Setup) ShorterMinutes(p *Part) int {
	if minutes := s.candleMinutes(p); s.From == 0 && p.Extensible && minutes < p.Source.Minutes {
		return minutes
	}
	return 0
}

// MostlyStored reports whether a part has prices for at least half of the period that can be downloaded.
func (s *Setup) MostlyStored(ctx context.Context, db *storage.DB, p *Part, h Horizon) (bool, error) {
	if p.Source.Missing != nil {
		return false, nil
	}
	if s.From == 0 {
		return true, nil
	}
	wanted := h.available(p.From, s.To)
	if s.Ranks() {
		wanted.to = min(wanted.to, p.To)
	}
	if p.Source.Minutes == 0 {
		stored, err := tradedTime(ctx, db, p.Source.Symbol, wanted)
		return 2*stored >= wanted.length(), err
	}
	stored, err := candleTime(ctx, db, p.Source.Symbol, p.Source.Minutes, wanted)
	return 2*stored >= wanted.length(), err
}

// MissingDays returns the period for which a basket lacks the daily candles to choose its symbols from, as a request without a
// symbol, or nil. They are missing unless more symbols have them than the basket chooses.
func (r *Request) MissingDays(ctx context.Context, db *storage.DB, h Horizon) (*api.DownloadRequest, error) {
	// Downloading all symbols takes minutes, so a period without an end may stop a few days early.
	const lag = 3 * exchange.Day
	names, err := db.Market.HistorySymbols(ctx)
	if err != nil {
		return nil, err
	}
	wanted := h.available(r.Basket.Day(r.From)-basket.Candles*r.Basket.Length(), r.To)
	var all [][]period
	for _, name := range names {
		if !strings.HasSuffix(name, r.Basket.Quote) {
			continue
		}
		holes, err := h.holes(ctx, db, name, r.Basket.Minutes, wanted)
		if err != nil {
			return nil, err
		}
		all = append(all, holes)
	}
	holes := []period{wanted}
	if len(all) > r.Basket.Top {
		slices.SortFunc(all, func(a, b []period) int { return cmp.Compare(totalLength(a), totalLength(b)) })
		holes = all[r.Basket.Top]
	}
	if totalLength(holes) == 0 || r.To == 0 && holes[0].from >= wanted.to-lag {
		return nil, nil
	}
	return &api.DownloadRequest{Minutes: r.Basket.Minutes, FromUS: holes[0].from, ToUS: holes[len(holes)-1].to}, nil
}

// downloadPlan collects the downloads of a backtest.
type downloadPlan struct {
	db       *storage.DB
	horizon  Horizon
	onlyNew  bool // leave out the symbols that have history
	requests []api.DownloadRequest
}

// leavesOut reports whether nothing of a symbol is to be downloaded.
func (d *downloadPlan) leavesOut(ctx context.Context, symbol string) (bool, error) {
	if !d.onlyNew {
		return false, nil
	}
	stored, err := d.db.Market.Extents(ctx, symbol)
	return len(stored) > 0, err
}

// addCandles adds the candles of a length that a symbol lacks in a period, unless they can be built from what is stored.
func (d *downloadPlan) addCandles(ctx context.Context, symbol string, minutes int, p period) error {
	if left, err := d.leavesOut(ctx, symbol); left || err != nil {
		return err
	}
	p = d.horizon.available(p.from, p.to)
	p.to = min(p.to, exchange.CandleStart(d.horizon.Candles, minutes))
	tolerated := min(exchange.Hour, p.length()/10) // a quiet market lacks a few candles
	var holes []period
	for _, length := range exchange.StoredMinutes {
		if minutes%length != 0 {
			continue
		}
		var err error
		if holes, err = d.horizon.holes(ctx, d.db, symbol, length, p); err != nil {
			return err
		}
		holes = slices.DeleteFunc(holes, func(hole period) bool { return hole.length() <= tolerated })
		if len(holes) == 0 {
			return nil
		}
	}
	for _, hole := range holes { // of the last length, which is minutes
		d.requests = append(d.requests, api.DownloadRequest{Symbol: symbol, Minutes: minutes, FromUS: hole.from, ToUS: hole.to})
	}
	return nil
}

// addRates adds the funding rates that a perpetual lacks in a period. They come with candles, of which daily ones are the fewest.
func (d *downloadPlan) addRates(ctx context.Context, symbol string, p period) error {
	p.to = min(p.to, d.horizon.Rates)
	if !exchange.IsPerpetual(symbol) || p.length() == 0 {
		return nil
	}
	if left, err := d.leavesOut(ctx, symbol); left || err != nil {
		return err
	}
	rates, err := d.db.Market.FundingRates(ctx, symbol, p.from, p.to)
	if err != nil {
		return err
	}
	for _, next := range append(rates, exchange.FundingRate{Time: p.to}) {
		hole := api.DownloadRequest{Symbol: symbol, Minutes: dailyMinutes, FromUS: p.from, ToUS: next.Time}
		planned := slices.ContainsFunc(d.requests, func(r api.DownloadRequest) bool {
			return r.Symbol == symbol && r.FromUS < hole.FromUS+minHole && r.ToUS > hole.ToUS-minHole
		})
		if hole.ToUS-hole.FromUS >= minHole && !planned {
			d.requests = append(d.requests, hole)
		}
		p.from = next.Time
	}
	return nil
}

// merged returns the requests in order, with those joined that touch each other.
func (d *downloadPlan) merged() (all []api.DownloadRequest) {
	slices.SortFunc(d.requests, func(a, b api.DownloadRequest) int {
		return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Minutes, b.Minutes), cmp.Compare(a.FromUS, b.FromUS))
	})
	for _, r := range d.requests {
		if n := len(all); n > 0 && all[n-1].Symbol == r.Symbol && all[n-1].Minutes == r.Minutes && r.FromUS <= all[n-1].ToUS {
			all[n-1].ToUS = max(all[n-1].ToUS, r.ToUS)
			continue
		}
		all = append(all, r)
	}
	return all
}
