package marketdata

import (
	"context"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/history/copies"
	"hedgehog/node/history/imports"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/market"
)

// maxGaps is the maximum number of gaps that a fetch reports one by one.
const maxGaps = 100

// History brings the cluster's history to this node, for readers of its database.
type History struct {
	copier *copies.Copier
	db     *market.DB
}

// Fetch copies the requested history that this node lacks, and returns what is still missing. Other processes can then
// read it too. copied gets the number of rows of each write; it may be nil.
func (h *History) Fetch(ctx context.Context, r api.FetchRequest, copied func(rows int64)) (gaps []api.Gap, err error) {
	if err := checkFetch(r); err != nil {
		return nil, err
	}
	if len(r.Symbols) == 0 {
		r.Symbols = []string{""}
	}
	for _, symbol := range symbols.Distinct(r.Symbols) {
		more, err := h.copier.Fetch(ctx, copies.Want{Kind: r.Kind, Symbol: symbol, Minutes: r.Minutes, From: r.FromUS, To: r.ToUS, Copied: copied})
		if err != nil {
			return nil, err
		}
		gaps = append(gaps, more...)
		if exchange.IsPerpetual(symbol) && (r.Kind == copies.Trades || r.Kind == copies.Candles) { // a backtest needs the rates too
			rates := copies.Want{Kind: copies.Funding, Symbol: symbol, From: max(r.FromUS-exchange.Day, 0), Wait: service.QueryTimeout}
			if _, err := h.copier.Fetch(ctx, rates); err != nil {
				return nil, err
			}
		}
	}
	_ = h.db.Flush(ctx, "") // collectors report the error
	return api.ReportedGaps(gaps, maxGaps), nil
}

// FetchQuietly is Fetch without progress.
func (h *History) FetchQuietly(ctx context.Context, r api.FetchRequest) ([]api.Gap, error) {
	return h.Fetch(ctx, r, nil)
}

func checkFetch(r api.FetchRequest) error {
	for _, symbol := range r.Symbols {
		if !exchange.ValidSymbolName(symbol) {
			return service.Invalid("symbol %.50q: want a name such as XRPUSDT", symbol)
		}
	}
	switch {
	case !slices.Contains([]string{copies.Trades, copies.Candles, copies.Orders}, r.Kind):
		return service.Invalid("kind %.50q: want trades, candles or orders", r.Kind)
	case r.Minutes != 0 && (r.Kind != copies.Candles || !slices.Contains(exchange.CandleMinutes[:], r.Minutes)):
		return service.Invalid("minutes %d: want one of %v, with the kind candles", r.Minutes, exchange.CandleMinutes)
	case r.FromUS < 0 || r.ToUS != 0 && r.ToUS <= r.FromUS:
		return service.Invalid("from_us %d and to_us %d: want a start from 0 on, and a later end or none", r.FromUS, r.ToUS)
	}
	return nil
}

// Coverage returns which nodes have which history.
func (h *History) Coverage(ctx context.Context, q api.SymbolQuery) (api.ClusterCoverage, error) {
	if q.Symbol != "" && !exchange.ValidSymbolName(q.Symbol) {
		return api.ClusterCoverage{}, service.Invalid("symbol %.50q: want a name such as XRPUSDT", q.Symbol)
	}
	ranges, silent, err := h.copier.Coverage(ctx, q.Symbol)
	return api.ClusterCoverage{Ranges: append([]api.Coverage{}, ranges...), Silent: silent}, err
}

// Ranges returns the history that this node has stored, with its imports and downloads.
func (h *History) Ranges(ctx context.Context, q api.SymbolQuery) ([]api.StoredRange, error) {
	if q.Symbol == "" {
		_ = h.db.Flush(ctx, "") // collectors report the error
	} else if !exchange.ValidSymbolName(q.Symbol) {
		return nil, service.Invalid("symbol %.50q: want a name such as XRPUSDT", q.Symbol)
	}
	return imports.Store{DB: h.db}.StoredRanges(ctx, q.Symbol, func(string, float64) {})
}
