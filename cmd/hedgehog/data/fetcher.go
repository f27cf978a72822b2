package data

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/dump"
	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/exchange/registry"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// patience is how long a Fetcher waits for the first answer of an archive or an exchange.
const patience = 5 * time.Second

// Fetcher downloads the candles that a backtest lacks, as "hedgehog data download" does: through the node that runs on the
// command's directory, or else from Binance's archive. The command needs BaseURLFlag.
type Fetcher struct {
	c       *cli.Context
	db      *storage.DB // only read
	node    *api.Client // nil: none runs
	account replicated.Account
	// fromArchive is true if all candles come from the archive. A node with a simulated exchange takes them from there once a
	// symbol of the backtest has or needs real prices.
	fromArchive bool
	listed      []string // the symbols of the node's exchange; nil until they are needed
	checked     bool     // the archive has answered
}

// NewFetcher returns a Fetcher for the command's database. node is nil unless one runs on its directory.
func NewFetcher(c *cli.Context, db *storage.DB, node *api.Client) (*Fetcher, error) {
	state, err := db.Replicated.RiskState(c.Context)
	return &Fetcher{c: c, db: db, node: node, account: state.Account, fromArchive: node == nil}, err
}

// Include adds symbols to those of the backtest, and reports whether that has changed the source of the downloads.
func (f *Fetcher) Include(symbols []string) (changed bool, _ error) {
	if f.fromArchive || f.account.Money != strategy.Simulated {
		return false, nil
	}
	imported, err := f.db.Market.ImportedSymbols(f.c.Context)
	f.fromArchive = slices.ContainsFunc(symbols, func(s string) bool { return slices.Contains(imported, s) })
	return f.fromArchive, err
}

// SeparateImports does for a directory without a running node what a node does when it starts; see storage.DB.SeparateImports.
func (f *Fetcher) SeparateImports() error {
	awaits, err := f.db.AwaitsSeparation(f.c.Context)
	if err != nil || !awaits || f.node != nil || f.db.IsArchive() {
		return err
	}
	db, err := local.OpenDatabase(f.c)
	if err != nil {
		return fmt.Errorf("separate imported from generated prices: %w", err)
	}
	return errors.Join(db.SeparateImports(f.c.Context), db.Close())
}

// Horizon returns how far downloads reach. The archive has the candles of past days, and the funding rates of past months.
func (f *Fetcher) Horizon() load.Horizon {
	now := time.Now().UTC()
	h := load.Horizon{Candles: exchange.MicrosOf(now), Rates: exchange.MicrosOf(now)}
	if f.fromArchive {
		h.Candles, h.Replaces = exchange.CandleStart(h.Candles, 24*60), f.account.Money == strategy.Simulated
	}
	if f.fromArchive || f.hasBinancePrices() {
		h.Rates = exchange.MicrosOf(time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC))
	}
	return h
}

func (f *Fetcher) hasBinancePrices() bool { return registry.HasArchivedPrices(f.account.Exchange) }

// CanExtend reports whether a download would have the same source as the stored history of a symbol. That is never so after an
// import of other files than the archive's.
func (f *Fetcher) CanExtend(symbol string) (bool, error) {
	files, err := f.db.Market.ImportedFiles(f.c.Context, symbol)
	switch {
	case err != nil, !history.AreDownloaded(symbol, files), f.db.IsArchive():
		return false, err
	case !f.fromArchive:
		return true, nil
	case strings.Contains(symbol, "-"): // OKX's archive has no candles
		return false, nil
	case f.account.Exchange != "":
		return f.account.Money == strategy.Simulated || f.hasBinancePrices(), nil
	default:
		stored, err := f.db.Market.Extents(f.c.Context, symbol)
		return len(files) > 0 || len(stored) == 0, err
	}
}

// Source names where the downloads come from.
func (f *Fetcher) Source() string {
	switch {
	case !f.fromArchive:
		return "the node's exchange"
	case f.node == nil && f.c.IsSet("base-url"):
		return exchange.RedactURL(f.c.String("base-url"))
	default:
		return "Binance's archive"
	}
}

// Symbols returns all spot symbols of a quote asset that can be downloaded. Those of the archive include delisted ones.
func (f *Fetcher) Symbols(quote string) ([]string, error) {
	if !f.fromArchive && !f.hasBinancePrices() {
		listed, err := f.listedSymbols()
		return withQuote(slices.Clone(listed), quote), err
	}
	config, err := f.archiveConfig()
	if err != nil {
		return nil, err
	}
	names, err := history.ListSymbols(f.c.Context, config)
	return withQuote(names, quote), err
}

// listedSymbols returns the symbols of the node's exchange.
func (f *Fetcher) listedSymbols() ([]string, error) {
	if f.listed != nil {
		return f.listed, nil
	}
	all, err := f.node.Symbols(f.c.Context, false)
	for _, s := range all {
		f.listed = append(f.listed, s.Symbol)
	}
	return f.listed, err
}

// withSources returns the requests for a node. It takes the symbols that its exchange does not list from the archive, if that has
// the same market.
func (f *Fetcher) withSources(requests []api.DownloadRequest) ([]api.DownloadRequest, error) {
	listed, err := f.listedSymbols()
	if err != nil {
		return nil, err
	}
	isUnlisted := func(r api.DownloadRequest) bool { return !slices.Contains(listed, r.Symbol) }
	if f.account.Money == strategy.Simulated && slices.ContainsFunc(requests, isUnlisted) {
		f.fromArchive = true
	}
	requests = slices.Clone(requests)
	for i, r := range requests {
		requests[i].Archive = f.fromArchive || f.hasBinancePrices() && isUnlisted(r)
	}
	return requests, nil
}

// archiveConfig returns the configuration of downloads from the archive, or an error if that does not answer.
func (f *Fetcher) archiveConfig() (history.DownloadConfig, error) {
	config := history.DefaultDownload()
	config.Kind, config.Dir = dump.Klines, downloadDir(f.c)
	config.BaseURL, config.UserAgent = f.c.String("base-url"), userAgent(f.c)
	if f.checked {
		return config, nil
	}
	err := history.CheckArchive(f.c.Context, config, patience)
	f.checked = err == nil
	return config, err
}

// Fetch carries out downloads of candles, and shows their progress. Candles that the source lacks are no error. With wholeMonths, it
// rounds each period to what takes the fewest dumps.
func (f *Fetcher) Fetch(requests []api.DownloadRequest, wholeMonths bool) (err error) {
	if f.node != nil {
		if requests, err = f.withSources(requests); err != nil {
			return err
		}
	}
	fetch := f.fetchAtNode
	if f.node == nil {
		config, errArchive := f.archiveConfig()
		if errArchive != nil {
			return errArchive
		}
		target, errOpen := openTarget(f.c)
		if errOpen != nil {
			return errOpen
		}
		defer func() { err = errors.Join(err, target.close(f.c)) }()
		fetch = func(r api.DownloadRequest, watch watcher) error {
			config.Symbol, config.Minutes = r.Symbol, r.Minutes
			config.From, config.To = r.FromUS, r.ToUS
			return f.fetchArchive(target, config, watch)
		}
	}
	printNotes(f.c, []string{fmt.Sprintf("downloading the missing candles of %s from %s into %s",
		symbolsIn(requests), f.Source(), local.DirectorySource(f.c))})
	var line atomic.Pointer[func() string]
	line.Store(new(func() string { return "" }))
	began := time.Now()
	defer command.ShowProgress(f.c, func() string { return (*line.Load())() })()
	for i, r := range requests {
		if wholeMonths && (f.node == nil || r.Archive) {
			r.FromUS, r.ToUS = history.WholeMonths(r.FromUS, r.ToUS, began)
		}
		err := fetch(r, func(progress func() (share float64, waiting string)) {
			line.Store(new(func() string {
				share, waiting := progress()
				done := (float64(i) + share) / float64(len(requests))
				return fmt.Sprintf("%s %s %s %s", command.Bar(done), command.FormatProgress(began, done), r.Symbol, waiting)
			}))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// watcher gets the function that reports the progress of a download.
type watcher func(progress func() (share float64, waiting string))

func (f *Fetcher) fetchArchive(target *target, config history.DownloadConfig, watch watcher) error {
	downloader, err := history.NewDownloader(config, target.sink, nil, nil)
	if err != nil {
		return err
	}
	watch(func() (float64, string) {
		p := downloader.Progress()
		return p.Share, p.Waiting
	})
	_, err = withoutAbsent(downloader.Run(f.c.Context))
	return err
}

func (f *Fetcher) fetchAtNode(r api.DownloadRequest, watch watcher) error {
	ctx, cancel := context.WithCancelCause(f.c.Context)
	defer cancel(nil)
	d, err := f.node.StartDownload(ctx, r)
	if err != nil {
		return err
	}
	began := time.Now()
	d, err = followDownload(ctx, f.node, d, func(d api.Download) {
		watch(func() (float64, string) { return d.Progress, d.Waiting })
		if d.Progress == 0 && d.Waiting != "" && time.Since(began) > patience {
			cancel(fmt.Errorf("the node gets no answer: %s", d.Waiting))
		}
	})
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err == nil && d.State != api.DownloadDone:
		return fmt.Errorf("the node's download has ended as %s: %s", d.State, d.Error)
	default:
		return err
	}
}

// symbolsIn names the symbols of sorted requests, or counts them if they are many.
func symbolsIn(requests []api.DownloadRequest) string {
	var symbols []string
	for _, r := range requests {
		symbols = append(symbols, r.Symbol)
	}
	symbols = slices.Compact(symbols)
	if len(symbols) > 5 {
		return human.Count(len(symbols), "symbol")
	}
	return strings.Join(symbols, ", ")
}
