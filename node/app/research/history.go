package research

import (
	"context"
	"fmt"
	"io"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/history/copies"
)

// History returns the periods for which this node has trades and candles of a symbol. The exchange need not list it.
func (rs *Research) History(ctx context.Context, query api.HistoryQuery) (api.History, error) {
	if !exchange.ValidSymbolName(query.Symbol) {
		return api.History{}, service.Invalid("symbol %.50q is not a valid symbol", query.Symbol)
	}
	_, unlisted := rs.symbols.Rules(query.Symbol)
	h := api.History{Symbol: query.Symbol, Listed: unlisted == nil, Stored: []api.StoredHistory{}}
	if d, found := rs.imports.Download(query.Symbol); found { // first, so that the periods have all of one that has ended
		h.Download = &d
	}
	ranges, err := rs.db.Market.Extents(ctx, query.Symbol)
	for _, r := range ranges {
		h.Stored = append(h.Stored, api.StoredHistory{
			Kind: r.Kind, Minutes: r.Minutes, Count: r.Count, Missing: r.Missing,
			FromUS: r.FirstTime, ToUS: r.LastTime + exchange.Minutes(r.Minutes),
		})
	}
	if err == nil && rs.inCluster() {
		h.Elsewhere, err = rs.elsewhere(ctx, query.Symbol)
	}
	return h, err
}

// inCluster reports whether there are other members.
func (rs *Research) inCluster() bool { return len(rs.member.State().Members) > 1 }

// elsewhere sums up the trades and candles of a symbol that only other nodes have.
func (rs *Research) elsewhere(ctx context.Context, symbol string) (all []api.StoredHistory, err error) {
	coverage, err := rs.history.Coverage(ctx, api.SymbolQuery{Symbol: symbol})
	own := func(r api.Coverage) bool { return slices.Contains(r.Nodes, rs.member.Name()) }
	for _, r := range coverage.Ranges {
		otherVersion := r.Kind == copies.Candles && slices.ContainsFunc(coverage.Ranges, func(o api.Coverage) bool {
			return own(o) && o.Minutes == r.Minutes && o.FromUS <= r.FromUS && r.ToUS <= o.ToUS
		})
		if r.Kind == copies.Orders || r.Kind == copies.Funding || len(r.Nodes) == 0 || own(r) || otherVersion {
			continue
		}
		i := slices.IndexFunc(all, func(h api.StoredHistory) bool { return h.Minutes == r.Minutes })
		if i < 0 {
			i, all = len(all), append(all, api.StoredHistory{Kind: r.Kind, Minutes: r.Minutes, FromUS: r.FromUS})
		}
		h := &all[i]
		h.Count, h.FromUS, h.ToUS = h.Count+r.Count, min(h.FromUS, r.FromUS), max(h.ToUS, r.ToUS)
	}
	return all, err
}

// StartDownload starts a download of history from the exchange.
func (rs *Research) StartDownload(ctx context.Context, request api.DownloadRequest) (api.Download, error) {
	return rs.imports.Start(ctx, request)
}

// Download returns the latest download of a symbol.
func (rs *Research) Download(_ context.Context, symbol string) (api.Download, error) {
	d, found := rs.imports.Download(symbol)
	if !found {
		return d, &service.Error{Kind: service.ErrNotFound, Text: fmt.Sprintf("node %s has no download of %.50s", rs.member.Name(), symbol)}
	}
	return d, nil
}

// CancelDownload cancels the download of a symbol, and returns when it has ended.
func (rs *Research) CancelDownload(ctx context.Context, symbol string) error {
	if _, err := rs.Download(ctx, symbol); err != nil {
		return err
	}
	return rs.imports.Cancel(ctx, symbol)
}

// ImportFile imports a file of trades or candles. size is its length in bytes, or -1 if that is not known.
func (rs *Research) ImportFile(ctx context.Context, query api.FileQuery, content io.Reader, size int64) (api.ImportedFile, error) {
	return rs.imports.Import(ctx, query, content, size)
}
