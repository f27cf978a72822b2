package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"

	"hedgehog/data/dump"
	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

const (
	// maxDownloads is the number of downloads that can run at the same time.
	maxDownloads = 2
	// maxYears is how far back a download can begin.
	maxYears = 20
	// candleInterval and tradeInterval are the pauses between two requests. With them, a download uses a fifth
	// and a quarter of Binance's request limit.
	candleInterval = 100 * time.Millisecond
	tradeInterval  = time.Second
	// maxOutage is how long the exchange may be unavailable before a download of candles fails.
	maxOutage = 5 * time.Minute
	// maxNote is the length at which a note is cut, in bytes.
	maxNote = 500
)

// errCanceled is the cause with which Cancel ends a download.
var errCanceled = errors.New("canceled")

// download is a download that runs or has ended.
type download struct {
	request api.DownloadRequest
	store   *pacedStore
	cancel  context.CancelFunc
	wanted  context.Context // ends with cancel
	ended   chan struct{}   // closed when the state is final

	mu       sync.Mutex
	state    api.Download
	progress func() (share float64, waiting string) // nil: state has it
}

func (d *download) get() api.Download {
	d.mu.Lock()
	defer d.mu.Unlock()
	state := d.state
	state.Written = d.store.written.Load()
	if d.progress != nil && state.State != api.DownloadDone {
		state.Progress, state.Waiting = d.progress()
	}
	return state
}

func (d *download) update(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
}

// Start starts a download. It returns ErrBusy if the symbol has a running one, or too many others have.
func (r *Runner) Start(ctx context.Context, request api.DownloadRequest) (api.Download, error) {
	files, err := r.db.Market.ImportedFiles(ctx, request.Symbol)
	if err != nil {
		return api.Download{}, err
	}
	isFromArchive := len(files) > 0 && history.AreDownloaded(request.Symbol, files)
	if r.config.Simulated && isFromArchive && request.Minutes > 0 {
		request.Archive = true
	}
	if err := r.validate(request); err != nil {
		return api.Download{}, err
	}
	request.ToUS = min(cmp.Or(request.ToUS, r.now()), r.now())
	r.mu.Lock()
	defer r.mu.Unlock()
	var running []string
	for symbol, d := range r.downloads {
		if d.get().State == api.DownloadRunning {
			running = append(running, symbol)
		}
	}
	if slices.Sort(running); len(running) >= maxDownloads || slices.Contains(running, request.Symbol) {
		return api.Download{}, fmt.Errorf("%w: this node is downloading %s: wait, or cancel that", ErrBusy, strings.Join(running, " and "))
	}
	d := &download{request: request, ended: make(chan struct{}), state: api.Download{DownloadRequest: request, State: api.DownloadRunning}}
	d.store = r.newStore()
	d.wanted, d.cancel = context.WithCancel(context.Background())
	r.downloads[request.Symbol] = d
	state := d.get()
	r.started <- d // has room for all that run
	return state, nil
}

func (r *Runner) validate(request api.DownloadRequest) error {
	switch earliest := r.config.Now().AddDate(-maxYears, 0, 0); {
	case !exchange.ValidSymbolName(request.Symbol):
		return fmt.Errorf("%w: symbol %.50q is not a valid symbol", ErrInvalid, request.Symbol)
	case request.Minutes != 0 && !slices.Contains(exchange.CandleMinutes[:], request.Minutes):
		return fmt.Errorf("%w: minutes %d: want one of %v, or none for trades", ErrInvalid, request.Minutes, exchange.CandleMinutes)
	case request.FromUS <= 0 || request.FromUS < exchange.MicrosOf(earliest) || request.FromUS >= r.now():
		return fmt.Errorf("%w: from_us %d: want a time in the last %d years", ErrInvalid, request.FromUS, maxYears)
	case request.ToUS != 0 && request.ToUS <= request.FromUS:
		return fmt.Errorf("%w: to_us %d: want a time after from_us %d", ErrInvalid, request.ToUS, request.FromUS)
	case request.Archive && request.Minutes == 0:
		return fmt.Errorf("%w: archive is for candles: give minutes", ErrInvalid)
	case request.Archive && !r.config.Simulated && !r.config.ArchivedPrices:
		return fmt.Errorf("%w: Binance's archive does not have the prices of this node's exchange: leave out archive", ErrInvalid)
	}
	isArchived := request.Archive || r.isArchivedPerpetual(request.Symbol)
	if _, err := r.symbols.Rules(request.Symbol); err != nil && !isArchived {
		return err
	}
	return r.checkDisk(0)
}

// isArchivedPerpetual reports whether a symbol is a perpetual whose history comes from the archive. A node on a spot market lists
// no perpetuals, but can backtest them.
func (r *Runner) isArchivedPerpetual(symbol string) bool {
	return exchange.IsPerpetual(symbol) && r.config.Traits.Archive.HasPerpetuals()
}

// Download returns the latest download of a symbol.
func (r *Runner) Download(symbol string) (state api.Download, found bool) {
	if d := r.find(symbol); d != nil {
		return d.get(), true
	}
	return state, false
}

// Cancel cancels the download of a symbol, if one runs, and waits until it has ended.
func (r *Runner) Cancel(ctx context.Context, symbol string) error {
	d := r.find(symbol)
	if d == nil {
		return nil
	}
	d.cancel()
	select {
	case <-d.ended:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (r *Runner) find(symbol string) *download {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.downloads[symbol]
}

// run carries out a download and sets its final state.
func (r *Runner) run(ctx context.Context, d *download) {
	defer close(d.ended)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(d.wanted, func() { cancel(errCanceled) })()
	var notes []string
	err := r.whileDiskHasRoom(ctx, func(ctx context.Context) (err error) {
		notes, err = r.fetch(ctx, d)
		return err
	})
	d.update(func() {
		for _, note := range notes {
			if len(note) > maxNote {
				note = strings.ToValidUTF8(note[:maxNote], "") + " …"
			}
			d.state.Notes = append(d.state.Notes, note)
		}
		switch {
		case err == nil:
			d.state.State, d.state.Progress = api.DownloadDone, 1
		case ctx.Err() != nil:
			d.state.State = api.DownloadCanceled
		default:
			d.state.State, d.state.Error = api.DownloadFailed, err.Error()
		}
	})
	state := d.get()
	r.log.Info("download ended", "symbol", state.Symbol, "minutes", state.Minutes, "state", state.State, "rows", state.Written, "error", state.Error)
}

// fetch gets a download's history from the archive if that has it, and otherwise from the exchange's API.
func (r *Runner) fetch(ctx context.Context, d *download) (notes []string, err error) {
	if d.request.Archive {
		d.store.Replacer = NewReplacer(r.db)
		notes, err = r.fetchArchive(ctx, d)
		return append(d.store.Replacer.Notes(), notes...), err
	}
	importedUntil, err := r.db.ImportedUntil(ctx, d.request.Symbol)
	if err != nil {
		return nil, err
	}
	if importedUntil > d.request.FromUS {
		return nil, fmt.Errorf("%s has imported prices, which generated ones must not extend: "+
			"import more, or download while the node is stopped", d.request.Symbol)
	}
	perpetual, trades := exchange.IsPerpetual(d.request.Symbol), d.request.Minutes == 0
	switch {
	case r.isArchivedPerpetual(d.request.Symbol), trades && !perpetual && r.config.Traits.Archive != "":
		return r.fetchArchive(ctx, d)
	case trades:
		notes, err = r.fetchTrades(ctx, d)
	default:
		notes, err = r.fetchCandles(ctx, d)
	}
	if err != nil || !perpetual {
		return notes, err
	}
	// A backtest also needs the last rate before its period, to tell whether the first one in it is missing.
	rates, err := r.exchange.FundingRates(ctx, d.request.Symbol, d.request.FromUS-exchange.Day)
	if err != nil && !errors.Is(err, exchange.ErrNotSupported) {
		return notes, err
	}
	if len(rates) == 0 || rates[0].Time > d.request.FromUS {
		notes = append(notes, "the exchange has no funding rates for the start of the period, so backtests assume them")
	}
	_, err = d.store.PutFundingRates(ctx, d.request.Symbol, slices.DeleteFunc(rates, func(f exchange.FundingRate) bool { return f.Time > d.request.ToUS }))
	return notes, err
}

// interval returns the pause between two requests.
func (r *Runner) interval(usual time.Duration) time.Duration {
	if r.config.Unlimited {
		return 0
	}
	if r.config.Traits.CostlyHistory {
		return 5 * usual
	}
	return usual
}

// fetchCandles gets candles from the exchange's API, the newest first. It leaves the current one to the aggregator.
func (r *Runner) fetchCandles(ctx context.Context, d *download) (notes []string, err error) {
	symbol, minutes := d.request.Symbol, d.request.Minutes
	from, to := exchange.CandleStart(d.request.FromUS, minutes), min(d.request.ToUS, exchange.CandleStart(r.now(), minutes))
	for before := to; before > from; {
		page, err := r.candlesBefore(ctx, d, before)
		switch {
		case err != nil:
			return nil, err
		case len(page) == 0:
			return []string{fmt.Sprintf("the exchange has no candles of %s before %s", symbol, before.Time().Format("2006-01-02 15:04 MST"))}, nil
		case page[len(page)-1].StartTime >= before:
			return nil, fmt.Errorf("asked for candles of %s before %d, the exchange sends one of %d", symbol, before, page[len(page)-1].StartTime)
		}
		before = max(page[0].StartTime, from)
		page = slices.DeleteFunc(page, func(c exchange.Candle) bool { return c.StartTime < from || c.Volume.Sign() == 0 })
		if _, err := d.store.PutCandles(ctx, page); err != nil {
			return nil, err
		}
		d.update(func() { d.state.Progress = float64(to-before) / float64(to-from) })
		if err := exchange.Sleep(ctx, r.interval(candleInterval)); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// candlesBefore requests a page of candles, and repeats that while the exchange is unavailable.
func (r *Runner) candlesBefore(ctx context.Context, d *download, before exchange.Micros) ([]exchange.Candle, error) {
	defer d.update(func() { d.state.Waiting = "" })
	page, err := backoff.Retry(ctx, func() ([]exchange.Candle, error) {
		page, err := r.exchange.CandlesBefore(ctx, d.request.Symbol, d.request.Minutes, before)
		if err != nil && !errors.Is(err, exchange.ErrUnavailable) && !errors.Is(err, exchange.ErrRateLimited) {
			err = backoff.Permanent(err)
		}
		return page, err
	}, backoff.WithMaxElapsedTime(maxOutage), backoff.WithNotify(func(err error, delay time.Duration) {
		d.update(func() { d.state.Waiting = fmt.Sprintf("%v; next attempt in %s", err, delay.Round(time.Second)) })
	}))
	return page, backoff.LastError(err)
}

// fetchTrades gets trades from the exchange's API.
func (r *Runner) fetchTrades(ctx context.Context, d *download) (notes []string, err error) {
	config := history.DefaultFill(d.request.Symbol)
	config.From, config.To, config.BeyondStored, config.Keep = d.request.FromUS, d.request.ToUS, true, true
	config.RequestInterval = r.interval(tradeInterval)
	d.store.AggregateTrades = false // the API has the same trades as the stream
	filler, err := history.NewFiller(config, r.exchange, d.store)
	if err != nil {
		return nil, err
	}
	d.update(func() {
		d.progress = func() (float64, string) {
			p := filler.Progress()
			return filled(p), p.Waiting
		}
	})
	err = filler.Run(ctx)
	if missing, ok := errors.AsType[*history.UnavailableError](err); ok {
		return []string{missing.Error()}, nil
	}
	return nil, err
}

// filled returns the completed part, 0 to 1.
func filled(p history.FillProgress) float64 {
	return min(1, float64(p.Stored+p.Unavailable)/float64(max(p.Missing, 1)))
}

// fetchArchive gets history from the archive, and the latest spot trades from the exchange's API.
func (r *Runner) fetchArchive(ctx context.Context, d *download) (notes []string, err error) {
	config := history.DefaultDownload()
	config.Symbol, config.From, config.To = d.request.Symbol, max(d.request.FromUS, exchange.MicrosOf(history.ArchiveStart)), d.request.ToUS
	config.Archive, config.BaseURL = cmp.Or(r.config.Traits.Archive, config.Archive), r.config.ArchiveURL
	config.UserAgent, config.Now = r.config.UserAgent, r.config.Now
	config.Dir = filepath.Join(r.config.DataDir, "downloads")
	if config.Minutes = d.request.Minutes; config.Minutes > 0 {
		config.Kind = dump.Klines
	} else if r.config.Traits.TradeIDs == exchange.AggregateTrades {
		config.Kind = dump.AggTrades
	}
	sink := &archiveSink{pacedStore: d.store}
	downloader, err := history.NewDownloader(config, sink, r.exchange, d.store)
	if err != nil {
		return nil, err
	}
	d.update(func() {
		d.progress = func() (float64, string) {
			p := downloader.Progress()
			// The trades from the API count as much as one dump.
			return (p.Share*float64(p.Files) + filled(p.Recent)) / float64(p.Files+1), cmp.Or(p.Waiting, p.Recent.Waiting)
		}
	})
	err = downloader.Run(ctx)
	sink.notes = append(sink.notes, downloader.Notes()...)
	if errors.Is(errors.Join(err, context.Cause(ctx)), ErrBusy) {
		_ = os.RemoveAll(config.Dir) // the room is needed more than partial files
	}
	if missing, ok := errors.AsType[*history.IncompleteError](err); ok {
		notes = append(sink.notes, strings.Split(missing.Error(), "\n")...)
		if len(missing.Damaged)+len(missing.Rejected) > 0 {
			return notes, errors.New("some files of the archive are damaged; the others are stored")
		}
		return notes, nil
	}
	return sink.notes, err
}

// archiveSink is the history.Sink that imports files in workers.
type archiveSink struct {
	*pacedStore
	notes []string // about the rows that were left out
}

func (s *archiveSink) Import(ctx context.Context, path string) error {
	result, err := s.runner.importFile(ctx, downloadJob, fileTask{Path: path, Archive: true}, s.pacedStore)
	for _, note := range result.LeftOut.Notes() {
		s.notes = append(s.notes, filepath.Base(path)+": "+note)
	}
	switch {
	case err != nil:
		return &history.StoreError{Err: err}
	case result.Error != "":
		return errors.New(result.Error)
	default:
		return nil
	}
}
