package copies

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
)

const (
	// ratesPerRead are about a megabyte.
	ratesPerRead = 20_000
	// rateDelay is how late an exchange can publish a rate.
	rateDelay = 10 * exchange.Minute
	// rateLookback is the time before the first collected trade whose rates are recorded. They tell a backtest the interval.
	rateLookback = 8 * exchange.Hour
	// maxRateAge is the age of the oldest rate that is requested.
	maxRateAge = 90 * exchange.Day
	// rateRequests is the number of background requests in a minute. With it, three nodes stay below Binance's 500 in five minutes.
	rateRequests = 30
)

// funding is the kind of the perpetuals' funding rates. A symbol's owner gets them from the exchange, and every node gets all of
// them. A stored rate is never replaced, since a user may have imported it. There are no gaps: a backtest counts the missing rates.
type funding struct {
	*comparer
	source exchange.FundingSource
	// These are guarded by mu.
	copied   map[source]market.Digest   // what a node had when its rates were last copied in the background
	recorded map[string]exchange.Micros // when the exchange last answered, by symbol
	minute   exchange.Micros            // in which requests were counted
	requests int
}

func newFunding(c *Copier, client exchange.FundingSource) *funding {
	return &funding{
		comparer: newComparer(c, Funding, 0), source: client,
		copied: make(map[source]market.Digest), recorded: make(map[string]exchange.Micros),
	}
}

func (k *funding) holding(ctx context.Context, w Want) (market.Digest, error) {
	p := periodOf(w, 0)
	return k.c.db.Market.FundingDigest(ctx, p.Symbol, p.From, p.To)
}

func (k *funding) read(ctx context.Context, p period) (rates []exchange.FundingRate, _ error) {
	if !exchange.ValidSymbolName(p.Symbol) {
		return nil, fmt.Errorf("invalid symbol %.60q", p.Symbol)
	}
	rates, err := k.c.db.Market.FundingRates(ctx, p.Symbol, p.From, p.To)
	return rates[:min(len(rates), ratesPerRead)], err
}

func (k *funding) fetch(ctx context.Context, s *survey[market.Digest]) ([]api.Gap, error) {
	pruned, err := k.c.db.Market.PrunedBefore(ctx, s.Symbol, market.KindFunding, 0)
	if err != nil || k.c.config.Room() <= 0 {
		return nil, err
	}
	p := periodOf(s.Want, 0)
	if s.Background || s.SkipPruned {
		p.From = max(p.From, exchange.Micros(pruned))
	}
	limited, cancel := s.copying(ctx)
	defer cancel()
	for _, node := range slices.Sorted(maps.Keys(s.peers)) {
		from, theirs := source{node, s.Symbol}, s.peers[node]
		k.mu.Lock()
		known := s.Background && k.copied[from] == theirs
		k.mu.Unlock()
		if known || theirs.Rows == 0 || theirs == s.mine {
			continue
		}
		if err = errors.Join(err, k.copyFrom(limited, node, p)); err == nil && s.Background {
			k.mu.Lock()
			k.copied[from] = theirs
			k.mu.Unlock()
		}
	}
	if !s.PeersOnly {
		err = errors.Join(err, k.record(limited, s, exchange.Micros(pruned)))
	}
	if _, failed := errors.AsType[sourceError](err); failed || err != nil && limited.Err() != nil {
		k.c.log.Debug("funding rates not fetched", "symbol", s.Symbol, "error", err)
		return nil, nil
	}
	return nil, err
}

// copyFrom copies a node's rates of a period.
func (k *funding) copyFrom(ctx context.Context, node string, p period) error {
	for p.From < p.To {
		var rates []exchange.FundingRate
		if err := k.c.read(ctx, node, Funding, p, &rates); err != nil {
			return sourceError(fmt.Sprintf("node %s did not send them: %v", node, err))
		}
		if err := k.store(ctx, p, rates); err != nil || len(rates) < ratesPerRead {
			return err
		}
		p.From = rates[len(rates)-1].Time + 1
	}
	return nil
}

// record asks the exchange for the rates of a streamed symbol after the last stored one, if there can be new ones.
func (k *funding) record(ctx context.Context, s *survey[market.Digest], pruned exchange.Micros) error {
	now := k.now()
	a, assigned := k.c.cluster.State().Assignments[s.Symbol]
	// Rates are for full hours, so there are two requests an hour: at its start, and for late rates.
	k.mu.Lock()
	last := k.recorded[s.Symbol]
	k.mu.Unlock()
	due := now/exchange.Hour != last/exchange.Hour || (now-rateDelay)/exchange.Hour != (last-rateDelay)/exchange.Hour
	if !due || !assigned || s.Background && a.Node != k.c.cluster.Name() {
		return nil
	}
	if set, err := k.c.db.Replicated.Settings(ctx, s.Symbol); errors.Is(err, replicated.ErrUnknownSymbol) || err == nil && !set.Streaming {
		return nil
	}
	stored, err := k.holding(ctx, Want{Symbol: s.Symbol})
	if err != nil || stored.Last >= now-now%exchange.Hour || s.Background && !k.mayRequest(now) {
		return err
	}
	trades, err := k.c.db.Market.Inventory(ctx, s.Symbol)
	if err != nil {
		return err
	}
	// Imported prices can be from another exchange, so only collected ones get rates.
	since := now
	if len(trades.Collected) > 0 {
		since = min(since, trades.Collected[0].From)
	}
	p := periodOf(Want{Symbol: s.Symbol, From: max(stored.Last+1, since-rateLookback, now-maxRateAge, pruned)}, 0)
	rates, err := k.source.FundingRates(ctx, s.Symbol, p.From)
	if err != nil && !errors.Is(err, exchange.ErrNotSupported) && !errors.Is(err, exchange.ErrUnknownSymbol) {
		return sourceError(fmt.Sprintf("the exchange did not send them: %v", err))
	}
	if err := k.store(ctx, p, rates); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.recorded[s.Symbol] = now
	return nil
}

// mayRequest counts a request, and reports whether it is within rateRequests.
func (k *funding) mayRequest(now exchange.Micros) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if minute := now / exchange.Minute; minute != k.minute {
		k.minute, k.requests = minute, 0
	}
	k.requests++
	return k.requests <= rateRequests
}

// store validates the rates that were sent for a period, and stores the new ones.
func (k *funding) store(ctx context.Context, p period, rates []exchange.FundingRate) error {
	for _, r := range rates {
		if r.Time < max(p.From, 1) || r.Time >= p.To || exchange.CheckAmount("rate", r.Rate.Abs()) != nil || r.Rate.Abs().GreaterThan(decimal.New(1, -1)) {
			return sourceError(fmt.Sprintf("the rate at %d is invalid", r.Time))
		}
		p.From = r.Time + 1
	}
	return k.c.db.Market.AddFundingRates(ctx, p.Symbol, rates)
}

func (k *funding) coverage(_ context.Context, s *survey[market.Digest]) ([]api.Coverage, error) {
	digests := maps.Clone(s.peers)
	digests[k.c.cluster.Name()] = s.mine
	return k.cover(market.RowSet{Symbol: s.Symbol}, digests), nil
}
