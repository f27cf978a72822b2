package history

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"hedgehog/data/dump"
	"hedgehog/exchange"
)

// Archive is the URL of the exchange's archive of public dumps.
const Archive = "https://data.binance.vision"

// ArchiveURL returns the URL of an archive, or "" if there is no such archive.
func ArchiveURL(a exchange.Archive) string {
	return map[exchange.Archive]string{exchange.BinanceArchive: Archive, exchange.OKXArchive: ArchiveOfOKX}[a]
}

// DownloadConfig configures a Downloader. Start from DefaultDownload.
type DownloadConfig struct {
	Symbol string
	Kind   dump.Kind
	// Minutes is the length of the candles if Kind is dump.Klines: one of
	// exchange.CandleMinutes.
	Minutes int
	// From (inclusive) and To (exclusive) bound the period. Dumps cover whole days in UTC,
	// so the first and the last day are imported completely. A To in the future is replaced
	// by the current time.
	From, To exchange.Micros

	// Archive decides the names and days of the dumps. At OKX, days are those of Hong Kong, and Kind must be dump.Trades.
	Archive exchange.Archive
	// BaseURL is the URL to which the archive's paths (data/spot/…, data/futures/um/…) are appended.
	BaseURL string
	// UserAgent is sent with every request.
	UserAgent string
	// Dir is the directory for downloaded dumps and partial downloads. It is created if
	// necessary.
	Dir string
	// Keep keeps the dumps in Dir after they are imported.
	Keep bool

	// Connections is the number of concurrent downloads: 1 or 2.
	Connections int
	// MaxAttempts is the number of consecutive temporary failures of a request after which
	// the download fails.
	MaxAttempts int
	// InitialBackoff is the delay after a failure. Each further delay is 1.5 times as long,
	// up to MaxBackoff. Delays vary randomly by the fraction Jitter, 0 to 1.
	InitialBackoff, MaxBackoff time.Duration
	Jitter                     float64
	// MaxRetryAfter is the longest delay that the server may request. The download fails if
	// it requests a longer one.
	MaxRetryAfter time.Duration
	// StallTimeout is the time without data after which a connection is closed.
	StallTimeout time.Duration
	// MaxFileSize is the maximum size of a dump in bytes.
	MaxFileSize int64
	// ArchiveDelay is how long the archive may take to publish a dump. Missing trades that
	// are more recent are requested from the exchange.
	ArchiveDelay time.Duration

	// Now returns the current time; nil: time.Now.
	Now func() time.Time
	// Transport is used for requests to the archive; nil: a new transport.
	Transport http.RoundTripper
}

// DefaultDownload returns a configuration for trades from the exchange's archive. Symbol,
// From, To and Dir must be set.
func DefaultDownload() DownloadConfig {
	return DownloadConfig{
		Archive:        exchange.BinanceArchive,
		BaseURL:        Archive,
		UserAgent:      "hedgehog",
		Connections:    2,
		MaxAttempts:    8,
		InitialBackoff: time.Second,
		MaxBackoff:     time.Minute,
		Jitter:         0.5,
		MaxRetryAfter:  10 * time.Minute,
		StallTimeout:   time.Minute,
		MaxFileSize:    16 << 30,
		ArchiveDelay:   3 * 24 * time.Hour,
		Now:            time.Now,
	}
}

// Validate returns an error that names the first invalid field of those that users can set.
func (c DownloadConfig) Validate() error {
	if err := c.series().validate(); err != nil {
		return err
	}
	switch err := CheckBaseURL(c.BaseURL); {
	case err != nil:
		return fmt.Errorf("config field BaseURL %w", err)
	case ArchiveURL(c.Archive) == "":
		return fmt.Errorf("config field Archive %q: want a known archive", c.Archive)
	case c.From.Time().Before(ArchiveStart):
		return fmt.Errorf("config field From %s: the exchange's history begins with %s", c.From.Time().Format(time.DateOnly), ArchiveStart.Format(time.DateOnly))
	case c.To <= c.From:
		return fmt.Errorf("config field To %s: want a time after From %s", c.To.Time().Format(time.RFC3339), c.From.Time().Format(time.RFC3339))
	case !c.Archive.HasPerpetuals() && exchange.IsPerpetual(c.Symbol):
		return errors.New("OKX's perpetuals cannot be downloaded from its archive: use --node with a node on paper-okx")
	case c.Dir == "":
		return errors.New("config field Dir: want a directory")
	}
	return nil
}

// CheckBaseURL returns an error unless a URL can be that of an archive. The error begins with the URL.
func CheckBaseURL(baseURL string) error {
	address, err := url.Parse(baseURL)
	if err != nil || address.Host == "" || address.User != nil || address.RawQuery != "" || address.Scheme != "http" && address.Scheme != "https" {
		return fmt.Errorf("%q: want an address like %s", exchange.RedactURL(baseURL), Archive)
	}
	return nil
}

// ForBasket returns the configuration for many symbols of which a basket chooses. Daily candles begin 30 days earlier,
// for the first choice.
func (c DownloadConfig) ForBasket() DownloadConfig {
	if c.Minutes == 24*60 {
		c.From -= 30 * exchange.Day
	}
	c.From, c.To = WholeMonths(c.From, c.To, c.Now())
	return c
}

// WholeMonths returns a period grown to whole past months, since a month is one dump instead of thirty.
func WholeMonths(from, to exchange.Micros, now time.Time) (exchange.Micros, exchange.Micros) {
	first, last := from.Time(), (to - 1).Time()
	from = max(exchange.MicrosOf(midnight(first).AddDate(0, 0, 1-first.Day())), exchange.MicrosOf(ArchiveStart))
	if end := midnight(last).AddDate(0, 0, 1-last.Day()).AddDate(0, 1, 0); end.Before(now) {
		to = exchange.MicrosOf(end)
	}
	return from, to
}

func (c DownloadConfig) series() series { return series{c.Symbol, c.Kind, c.Minutes} }

// Sink imports downloaded dumps.
type Sink interface {
	HoleFinder
	// Imported reports whether the dump with this name and SHA-256 was imported completely.
	Imported(ctx context.Context, name string, sum [sha256.Size]byte) (bool, error)
	// Import imports the dump at path with Importer.Run. The dump's checksum file is beside
	// it. A *StoreError or ErrContradiction ends the download.
	Import(ctx context.Context, path string) error
}

// StoreSink is the Sink that imports into a store.
type StoreSink struct {
	ImportStore
	HoleFinder
	Notes []string // about the rows that were left out
}

// Import implements Sink.
func (s *StoreSink) Import(ctx context.Context, path string) error {
	config := DefaultImport(path)
	config.AllowUnusable = true
	importer, err := NewImporter(config, s.ImportStore)
	if err != nil {
		return err
	}
	err = importer.Run(ctx)
	for _, r := range importer.Results() {
		for _, note := range r.LeftOut.Notes() {
			s.Notes = append(s.Notes, filepath.Base(path)+": "+note)
		}
	}
	return err
}

// Downloader imports the history of a symbol from the exchange's archive. It requests the
// latest trades, which are not in the archive yet, from the exchange itself. For a
// perpetual it reads only Binance's futures archive, and also imports the funding rates.
type Downloader struct {
	cfg     DownloadConfig
	archive *archiveClient
	sink    Sink
	recent  *Filler // nil unless Kind is dump.Trades and the symbol is spot
	state   downloadState
	notes   []string
}

// NewDownloader returns a Downloader, or an error if cfg is invalid. Trades that are not in
// the archive yet are read from trades and written to store. Both may be nil unless
// cfg.Kind is dump.Trades.
func NewDownloader(cfg DownloadConfig, sink Sink, trades exchange.TradeHistory, store TradeStore) (*Downloader, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.To = min(cfg.To, exchange.MicrosOf(cfg.Now()))
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("download: %w", err)
	}
	d := &Downloader{cfg: cfg, sink: sink}
	d.archive = newArchive(cfg, d.state.setWaiting)
	if cfg.Kind == dump.Trades && !exchange.IsPerpetual(cfg.Symbol) {
		fill := DefaultFill(cfg.Symbol)
		fill.To, fill.BeyondStored, fill.Keep = cfg.To, true, true
		var err error
		if d.recent, err = NewFiller(fill, trades, store); err != nil {
			return nil, fmt.Errorf("download: %w", err)
		}
	}
	return d, nil
}

// Run downloads and imports the configured period. If it is canceled or fails, another Run
// continues from there. If data is missing in the archive or at the exchange, Run imports
// everything else and returns an *IncompleteError.
func (d *Downloader) Run(ctx context.Context) error {
	defer d.archive.client.CloseIdleConnections()
	if err := os.MkdirAll(d.cfg.Dir, 0o700); err != nil {
		return fmt.Errorf("download: %w", err)
	}
	plan := d.cfg.series().plan(d.cfg.From.Time(), d.cfg.To.Time(), d.cfg.Now())
	if d.cfg.Archive == exchange.OKXArchive {
		plan = planOKX(d.cfg.Symbol, d.cfg.From.Time(), d.cfg.To.Time(), d.cfg.Now())
	} else if exchange.IsPerpetual(d.cfg.Symbol) {
		plan = append(planFunding(d.cfg.Symbol, d.cfg.From.Time(), d.cfg.To.Time()), plan...)
	}
	d.state.begin()
	if err := d.downloadFiles(ctx, plan); err != nil {
		return err
	}
	hadHoles, err := d.fillHoles(ctx)
	if err != nil {
		return err
	}
	absent, incomplete := d.state.result()
	end := d.cfg.From
	if len(plan) > 0 {
		end = exchange.MicrosOf(plan[len(plan)-1].to)
	}
	if d.recent != nil {
		absent, end = d.splitRecent(absent, end)
		if end < d.cfg.To {
			d.recent.cfg.From = max(end, d.cfg.From)
			if err := d.recent.Run(ctx); err != nil && !errors.As(err, &incomplete.Unavailable) {
				return fmt.Errorf("download: latest trades from the exchange: %w", err)
			}
		}
	}
	if hadHoles {
		if err := d.noteHoles(ctx); err != nil {
			return err
		}
	}
	for _, f := range absent {
		if f.rates && d.cfg.Now().Sub(f.to) < monthlyDelay {
			d.notes = append(d.notes, fmt.Sprintf("the archive has no funding rates for %s yet, so backtests assume them: download again after %s",
				f.from.Format("January 2006"), f.to.Add(monthlyDelay).Format(time.DateOnly)))
		} else if !f.optional {
			incomplete.Absent = append(incomplete.Absent, f.name)
		}
	}
	if incomplete.empty() {
		return nil
	}
	return incomplete
}

// Notes returns remarks on gaps, and on funding rates that are not published yet. Call it after Run.
func (d *Downloader) Notes() []string { return d.notes }

// splitRecent removes from the end of absent the dumps that the archive may not have
// published yet. It returns the remaining ones and the time from which trades must be
// requested from the exchange.
func (d *Downloader) splitRecent(absent []archiveFile, end exchange.Micros) ([]archiveFile, exchange.Micros) {
	recent := d.cfg.Now().Add(-d.cfg.ArchiveDelay)
	for n := len(absent); n > 0; n-- {
		last := absent[n-1]
		if exchange.MicrosOf(last.to) != end || last.to.Before(recent) {
			break
		}
		absent, end = absent[:n-1], exchange.MicrosOf(last.from)
	}
	return absent, end
}

// downloadFiles downloads the planned dumps and imports them in the order in which they
// arrive. Each connection waits until its dump can be imported, so the number of dumps that
// wait on disk is limited.
func (d *Downloader) downloadFiles(ctx context.Context, plan []archiveFile) error {
	d.state.addFiles(plan)
	complete := make(chan archiveFile)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer close(complete)
		fetching, ctx := errgroup.WithContext(ctx)
		fetching.SetLimit(d.cfg.Connections)
		for _, f := range plan {
			fetching.Go(func() error { return d.downloadFile(ctx, f, complete) })
		}
		return fetching.Wait()
	})
	group.Go(func() error {
		for f := range complete {
			if err := d.importFile(ctx, f); err != nil {
				return err
			}
		}
		return nil
	})
	return group.Wait()
}

// downloadFile downloads a dump and sends it to complete if it must be imported. If the
// archive does not have the dump of a month, downloadFile downloads those of its days.
func (d *Downloader) downloadFile(ctx context.Context, f archiveFile, complete chan<- archiveFile) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	got, err := d.fetchFile(ctx, f)
	var damaged *ChecksumError
	switch {
	case errors.Is(err, errNotFound) && len(f.days) > 0:
		d.state.splitMonth(f)
		for _, day := range f.days {
			if err := d.downloadFile(ctx, day, complete); err != nil {
				return err
			}
		}
		return nil
	case errors.Is(err, errNotFound):
		d.state.addAbsent(f)
		return nil
	case errors.As(err, &damaged):
		d.state.addDamaged(f)
		return nil
	case err != nil:
		return err
	case !got: // the run that has imported it may have ended before it deleted it
		return d.finish(f)
	}
	select {
	case complete <- f:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// fetchFile downloads a dump unless it was imported or is in Dir already. got reports
// whether it must be imported.
func (d *Downloader) fetchFile(ctx context.Context, f archiveFile) (got bool, err error) {
	t := transfer{
		onStart: func(at, total int64) { d.state.started(f, at, total) },
		onData:  func(n int64) { d.state.received(f, n) },
	}
	if d.cfg.Archive == exchange.OKXArchive {
		return d.fetchOKX(ctx, f, t)
	}
	sum, err := d.archive.checksum(ctx, f)
	if err != nil {
		return false, err
	}
	imported, err := d.sink.Imported(ctx, f.name, sum)
	if err != nil || imported && !d.cfg.Keep {
		return false, err
	}
	fetched, err := d.archive.fetch(ctx, f, sum, d.path(f), t)
	if fetched {
		d.state.addFetched()
	}
	return !imported, err
}

// importFile imports a dump. If the dump is invalid, importFile records that and keeps the
// file. It returns an error only if the store fails or has different trades. A day that differs from
// its month counts as invalid.
func (d *Downloader) importFile(ctx context.Context, f archiveFile) error {
	d.state.setImporting(f)
	path := d.path(f)
	err := d.sink.Import(ctx, path)
	if err != nil {
		if _, failed := errors.AsType[*StoreError](err); failed || errors.Is(err, ErrContradiction) && !f.fills || ctx.Err() != nil {
			return fmt.Errorf("downloaded %s: %w", f.name, err)
		}
		d.state.addRejected(f, err)
		return nil
	}
	return d.finish(f)
}

// finish counts an imported dump, and deletes it unless dumps are kept.
func (d *Downloader) finish(f archiveFile) error {
	d.state.addDone(f)
	switch path := d.path(f); {
	case d.cfg.Keep:
		return nil
	case d.cfg.Archive == exchange.OKXArchive: // importedBefore needs the checksum
		return removeFiles(path)
	default:
		return removeFiles(path, path+".CHECKSUM")
	}
}

func (d *Downloader) path(f archiveFile) string { return filepath.Join(d.cfg.Dir, f.name) }
