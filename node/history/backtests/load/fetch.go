package load

import (
	"context"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/history/copies"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/strategy"
)

// Fetch brings the cluster's history into the database, and returns what is still missing.
type Fetch func(context.Context, api.FetchRequest) ([]api.Gap, error)

// fetchPeriod fetches the trades or candles of the request's period. A basket chooses among all symbols by their candles.
func (s *Setup) fetchPeriod(ctx context.Context, r *Request) error {
	if r.Fetch == nil {
		return nil
	}
	period := api.FetchRequest{Kind: copies.Trades, Symbols: r.Symbols, FromUS: r.From, ToUS: r.To}
	if r.Candles {
		period.Kind = copies.Candles
	}
	if err := s.fetch(ctx, r.Fetch, period); err != nil || r.Basket == nil {
		return err
	}
	return s.fetch(ctx, r.Fetch, api.FetchRequest{Kind: copies.Candles, Minutes: r.Basket.Minutes, ToUS: r.To})
}

// FetchWarmUp fetches what the strategies need besides the period's trades: the history before them, and the candles of
// other symbols. Call Validate first, which finds out what that is.
func (s *Setup) FetchWarmUp(ctx context.Context, db *storage.DB, fetch Fetch) error {
	for i := range s.Parts {
		p := &s.Parts[i]
		longest := map[string]int{p.Source.Symbol: 0} // timeframe by symbol
		for _, series := range p.series {
			symbol := series.SymbolBeside(p.Source.Symbol)
			longest[symbol] = max(longest[symbol], series.Minutes)
		}
		for _, symbol := range slices.Sorted(maps.Keys(longest)) {
			if longest[symbol] == 0 {
				continue
			}
			candles := api.FetchRequest{Kind: copies.Candles, Symbols: []string{symbol}, FromUS: s.warmUpStart(longest[symbol]), ToUS: s.To}
			if err := s.fetch(ctx, fetch, candles); err != nil {
				return err
			}
		}
		if err := s.fetchEarlierTrades(ctx, db, fetch, p.Source, longest[p.Source.Symbol]); err != nil {
			return err
		}
	}
	return nil
}

// warmUpStart returns the earliest time that the indicators of a timeframe can depend on.
func (s *Setup) warmUpStart(minutes int) exchange.Micros {
	return max(s.From-exchange.Minutes((strategy.MaxCandles+1)*minutes+1), 0)
}

// fetchEarlierTrades fetches the trades before the period, for a timeframe or for 0. Stored candles replace all but those
// of the last minute, except in a comparison with live trading, which replays the trades.
func (s *Setup) fetchEarlierTrades(ctx context.Context, db *storage.DB, fetch Fetch, source Source, minutes int) error {
	if s.From == 0 || source.Minutes > 0 || minutes == 0 && !s.CompareLive {
		return nil
	}
	from := s.warmUpStart(minutes)
	newest, err := db.Market.Candles(ctx, source.Symbol, 1, market.CandleRange{From: from, To: s.From, Limit: 1})
	if err != nil {
		return err
	}
	if len(newest) > 0 && !s.CompareLive {
		from = newest[0].StartTime
	}
	return s.fetch(ctx, fetch, api.FetchRequest{Kind: copies.Trades, Symbols: []string{source.Symbol}, FromUS: from, ToUS: s.From})
}

// fetch adds the gaps of a request to s.Gaps.
func (s *Setup) fetch(ctx context.Context, fetch Fetch, r api.FetchRequest) error {
	gaps, err := fetch(ctx, r)
	for _, g := range gaps {
		if !slices.ContainsFunc(s.Gaps, func(known api.Gap) bool { return known.Text == g.Text }) {
			s.Gaps = append(s.Gaps, g)
		}
	}
	return err
}

// GapNotes returns sentences about s.Gaps, for the reader of the result.
func (s *Setup) GapNotes() (notes []string) {
	for _, text := range api.GapTexts(s.Gaps) {
		notes = append(notes, "Incomplete history: "+text+".")
	}
	return notes
}
