package imports

import (
	"context"
	"math"

	"hedgehog/data/dump"
	"hedgehog/data/imported"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/market"
)

// isGap reports whether a hole in a symbol's history is more than the ids that a perpetual skips.
func isGap(symbol string, h market.Hole) bool {
	return h.FirstID == 0 || !imported.SkippedIDs(symbol, h.Missing, h.Before-h.After)
}

// Holes implements history.HoleFinder.
func (s Store) Holes(ctx context.Context, name dump.Name, visit func(from, to exchange.Micros)) error {
	length := exchange.Minutes(name.Minutes)
	r, err := s.Range(ctx, name.Symbol, storedKind(name.Kind), name.Minutes, func(h market.Hole) bool {
		if isGap(name.Symbol, h) {
			visit(h.After+length, h.Before)
		}
		return false
	})
	switch {
	case err != nil:
	case r.Count == 0:
		visit(0, math.MaxInt64)
	default:
		visit(0, r.FirstTime)
		visit(r.LastTime+length, math.MaxInt64)
	}
	return err
}

// StoredRanges describes the stored history of a symbol, or of all symbols if it is empty. Before it reads one, it calls begin
// with its name and the fraction that is done.
func (s Store) StoredRanges(ctx context.Context, symbol string, begin func(symbol string, done float64)) (all []api.StoredRange, err error) {
	symbols := []string{symbol}
	if symbol == "" {
		if symbols, err = s.HistorySymbols(ctx); err != nil {
			return nil, err
		}
	}
	all = []api.StoredRange{}
	for i, symbol := range symbols {
		begin(symbol, float64(i)/float64(len(symbols)))
		if all, err = s.appendRanges(ctx, all, symbol); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (s Store) appendRanges(ctx context.Context, all []api.StoredRange, symbol string) ([]api.StoredRange, error) {
	ranges, err := s.Ranges(ctx, symbol)
	if err != nil {
		return nil, err
	}
	for _, r := range ranges {
		if exchange.IsPerpetual(symbol) && r.LastID > 0 && r.HoleCount > 0 { // skipped ids must not take the place of gaps in the list
			if r, err = s.Range(ctx, symbol, r.Kind, 0, func(h market.Hole) bool { return isGap(symbol, h) }); err != nil {
				return nil, err
			}
		}
		holes := make([]api.Hole, len(r.Holes))
		for i, h := range r.Holes {
			holes[i] = api.Hole(h)
		}
		all = append(all, api.StoredRange{Symbol: r.Symbol, Kind: r.Kind, Minutes: r.Minutes, Count: r.Count, FirstID: r.FirstID, LastID: r.LastID,
			FirstTime: r.FirstTime, LastTime: r.LastTime, Missing: r.Missing, HoleCount: r.HoleCount, Holes: holes})
	}
	return all, nil
}
