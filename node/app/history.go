package app

import (
	"context"
	"fmt"
	"io"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// History returns the periods for which this node has trades and candles of a symbol. The exchange need not list it.
func (app *App) History(ctx context.Context, query api.HistoryQuery) (api.History, error) {
	if !exchange.ValidSymbolName(query.Symbol) {
		return api.History{}, invalid("symbol %.50q is not a symbol's name", query.Symbol)
	}
	_, unlisted := app.symbols.Rules(query.Symbol)
	h := api.History{Symbol: query.Symbol, Listed: unlisted == nil, Stored: []api.StoredHistory{}}
	if d, found := app.imports.Download(query.Symbol); found { // first, so that the periods have all of one that has ended
		h.Download = &d
	}
	ranges, err := app.db.Market.Ranges(ctx, query.Symbol)
	for _, r := range ranges {
		h.Stored = append(h.Stored, api.StoredHistory{
			Kind: r.Kind, Minutes: r.Minutes, Count: r.Count, Missing: r.Missing,
			FromUS: r.FirstTime, ToUS: r.LastTime + exchange.Micros(r.Minutes)*60_000_000,
		})
	}
	return h, err
}

// StartDownload starts a download of history from the exchange.
func (app *App) StartDownload(_ context.Context, request api.DownloadRequest) (api.Download, error) {
	return app.imports.Start(request)
}

// Download returns the latest download of a symbol.
func (app *App) Download(_ context.Context, symbol string) (api.Download, error) {
	d, found := app.imports.Download(symbol)
	if !found {
		return d, &requestError{ErrNotFound, fmt.Sprintf("node %s has no download of %.50s", app.config.Node, symbol)}
	}
	return d, nil
}

// CancelDownload cancels the download of a symbol, and returns when it has ended.
func (app *App) CancelDownload(ctx context.Context, symbol string) error {
	if _, err := app.Download(ctx, symbol); err != nil {
		return err
	}
	return app.imports.Cancel(ctx, symbol)
}

// ImportFile imports a file of trades or candles.
func (app *App) ImportFile(ctx context.Context, query api.FileQuery, content io.Reader) (api.ImportedFile, error) {
	return app.imports.Import(ctx, query, content)
}
