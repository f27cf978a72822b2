package history

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"hedgehog/data/dump"
	"hedgehog/data/imported"
	"hedgehog/exchange"
)

// ErrContradiction is returned when a dump contains a trade that is stored with other
// values.
var ErrContradiction = errors.New("the dump differs from stored data")

// ImportStore stores imported data. Each Put method is one transaction. It stores what is
// not stored yet and returns the number of new rows. If it returns ErrContradiction, only
// the import of the current dump fails; other errors end the whole import.
type ImportStore interface {
	PutTrades(ctx context.Context, symbol string, trades []exchange.Trade) (int64, error)
	PutAggTrades(ctx context.Context, symbol string, trades []exchange.AggTrade) (int64, error)
	PutCandles(ctx context.Context, candles []exchange.Candle) (int64, error)
	PutFundingRates(ctx context.Context, symbol string, rates []exchange.FundingRate) (int64, error)
	// Imported reports whether the dump with this name and SHA-256 was imported completely.
	// It must be safe to call while Put methods run.
	Imported(ctx context.Context, name string, sum [sha256.Size]byte) (bool, error)
	// PutImported records a dump. If that is recorded already, it adds the ids.
	PutImported(ctx context.Context, d ImportedDump) error
}

// ImportedDump is a dump that was imported completely, or trades of one that are stored.
type ImportedDump struct {
	dump.Name
	File      string            // name of the file without its directory
	Sum       [sha256.Size]byte // of the file
	FirstTime exchange.Micros   // time of the first row; 0: the dump has none
	// IDs are those of the stored trades, in order. If there are any, File is not the name of a file.
	IDs []exchange.IDRun
}

// ImportConfig configures an Importer. Start from DefaultImport.
type ImportConfig struct {
	// Files are the paths of the files, in any form that package dump reads.
	Files []string
	// Options decide what the files leave open.
	Options dump.Options
	// Jobs is the number of files that are read concurrently, 1 to 64. Only one file at a
	// time is stored.
	Jobs int
	// Batch is the largest number of rows in a transaction; 0: the number that is fastest.
	Batch int
	// MaxSymbols is the number of symbols after which a file fails; 0: as many as package dump reads.
	MaxSymbols int
	// AllowUnusable accepts a file whose rows are all left out, as the exchange's archive has for some days.
	AllowUnusable bool
	// Now is the current time. Rows of the future are an error of their file.
	Now time.Time
}

// clockTolerance is how far the exchange's clock can be ahead of ImportConfig.Now.
const clockTolerance = time.Minute

// DefaultImport returns a configuration that imports the files.
func DefaultImport(files ...string) ImportConfig {
	return ImportConfig{Files: files, Jobs: 2, Now: time.Now()}
}

// Validate returns an error that names the first invalid field.
func (c ImportConfig) Validate() error {
	switch {
	case len(c.Files) == 0:
		return errors.New("config field Files: no dumps to import")
	case c.Jobs < 1 || c.Jobs > 64:
		return fmt.Errorf("config field Jobs %d: want 1 to 64", c.Jobs)
	}
	return nil
}

// ImportProgress is the progress of an Importer.
type ImportProgress struct {
	Files, Done int     // number of all files, and of those that are finished
	File        string  // file that is being stored; empty: none
	Share       float64 // completed part of all files' bytes, 0 to 1
	Rows        int64   // number of rows read that are stored, including rows that were stored before
}

// Importer imports files of trades and candles. It reads several files concurrently, but
// stores them one after the other in order, so that the rows of a symbol are close to each
// other in the database.
type Importer struct {
	cfg   ImportConfig
	store ImportStore

	mu       sync.Mutex
	progress ImportProgress
	done     int64 // bytes of finished files
	results  []imported.FileResult
}

// NewImporter returns an Importer, or an error if cfg is invalid.
func NewImporter(cfg ImportConfig, store ImportStore) (*Importer, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("import: %w", err)
	}
	return &Importer{cfg: cfg, store: store, progress: ImportProgress{Files: len(cfg.Files)}}, nil
}

// Progress returns the current progress. It is safe to call while Run is running.
func (m *Importer) Progress() ImportProgress {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.progress
}

// Results returns the results of the files that Run has finished, in the order in which
// they were stored. It is safe to call while Run is running.
func (m *Importer) Results() []imported.FileResult {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.results)
}

// Run imports the files. If a file is invalid, Run stores the rows before the error,
// continues with the other files, and returns the errors of all files at the end. If the
// store fails, Run ends immediately. After an error or a cancellation, another Run skips
// the files that were imported completely and stores no row twice.
func (m *Importer) Run(ctx context.Context) error {
	files, bytes := m.files()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		reading := new(errgroup.Group)
		reading.SetLimit(m.cfg.Jobs)
		for _, f := range files {
			reading.Go(func() error {
				f.read(ctx, m.store)
				return nil
			})
		}
		return reading.Wait()
	})
	var failed []error
	group.Go(func() error {
		for _, f := range files {
			err := m.processFile(ctx, f, bytes)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if storeFailed := (*StoreError)(nil); errors.As(err, &storeFailed) {
				return err
			}
			if err != nil {
				failed = append(failed, err)
			}
		}
		return nil
	})
	err := group.Wait()
	return errors.Join(append(failed, err)...)
}

// files returns the files in the order in which they are stored, and their total size. The
// order is that of symbol, kind, length and name, which contains the date.
func (m *Importer) files() (files []*importFile, bytes int64) {
	for _, path := range m.cfg.Files {
		f := &importFile{path: path, opts: m.cfg.Options, batch: cmp.Or(m.cfg.Batch, rowsPerChunk), allowUnusable: m.cfg.AllowUnusable, named: dump.NameOf(path), stopped: make(chan struct{}), chunks: make(chan chunk, 1)}
		f.latest = exchange.MicrosOf(m.cfg.Now.Add(clockTolerance))
		if stat, err := os.Stat(path); err == nil {
			f.size = stat.Size()
		}
		bytes += f.size
		files = append(files, f)
	}
	slices.SortStableFunc(files, func(a, b *importFile) int {
		return cmp.Or(cmp.Compare(a.named.Symbol, b.named.Symbol), cmp.Compare(a.named.Kind, b.named.Kind),
			cmp.Compare(a.named.Minutes, b.named.Minutes), cmp.Compare(filepath.Base(a.path), filepath.Base(b.path)))
	})
	return files, max(bytes, 1) // avoids a division by zero in Share
}

// processFile stores the rows of a file and records the result.
func (m *Importer) processFile(ctx context.Context, f *importFile, bytes int64) error {
	defer f.stop()
	result := imported.FileResult{File: f.path, Symbol: f.named.Symbol, Kind: f.named.Kind.String(), Minutes: f.named.Minutes}
	m.update(func() { m.progress.File = f.path })
	err := m.storeFile(ctx, f, &result, func(rows int64, share float64) {
		m.progress.Rows += rows
		m.progress.Share = (float64(m.done) + share*float64(f.size)) / float64(bytes)
	})
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	result.Skipped = err == nil && f.skipped
	if err != nil {
		result.Error = err.Error()
	}
	m.update(func() {
		m.results = append(m.results, result)
		m.progress.Done++
		m.done += f.size
		m.progress.File, m.progress.Share = "", float64(m.done)/float64(bytes)
	})
	return err
}

// storeFile stores the rows of a file and then records the file as imported. It calls
// stored after each transaction, with m.mu held.
func (m *Importer) storeFile(ctx context.Context, f *importFile, result *imported.FileResult, stored func(rows int64, share float64)) error {
	first, symbols := make(map[dump.Name]exchange.Micros), make(map[string]bool)
	for c := range f.chunks {
		result.Empty += c.empty
		for _, p := range c.parts {
			if _, known := first[p.name]; !known {
				if symbols[p.name.Symbol] = true; m.cfg.MaxSymbols > 0 && len(symbols) > m.cfg.MaxSymbols {
					return fmt.Errorf("%s: the file has more than %d symbols: split it, or choose one with --symbol", f.path, m.cfg.MaxSymbols)
				}
				first[p.name] = p.time(0)
				addContent(result, p.name)
			}
			read := p.rows()
			n, err := p.store(ctx, m.store)
			if err == nil {
				err = f.recordIDs(ctx, m.store, p)
			}
			if errors.Is(err, ErrContradiction) && len(p.trades) > 0 && p.trades[0].ID <= 1 {
				return fmt.Errorf("import %s: %w: its ids begin at %d, as those of stored trades do. Files whose ids restart, such as Bybit's daily ones, "+
					"cannot be stored together: give them to hedgehog backtest or optimize with --file", f.path, ErrContradiction, p.trades[0].ID)
			}
			if err != nil {
				return f.wrapStoreError(err)
			}
			result.Rows += p.rows()
			result.Written += n
			result.LeftOut.ReusedID += read - p.rows()
			m.update(func() { stored(p.rows(), c.share) })
		}
	}
	f.leftOut.ReusedID += result.LeftOut.ReusedID
	result.LeftOut, result.Rounded = f.leftOut, f.rounded
	result.Assumption = f.assumed
	if f.zone != nil {
		result.Zone = f.zone.String()
	}
	if f.err != nil || f.skipped || f.name.Kind == dump.Funding { // funding files are small, and always read again
		return f.err
	}
	return f.record(ctx, m.store, first)
}

func addContent(r *imported.FileResult, name dump.Name) {
	if r.Contents == nil {
		r.Symbol, r.Kind, r.Minutes = name.Symbol, name.Kind.String(), name.Minutes
	}
	r.Contents = append(r.Contents, name.String())
}

func (m *Importer) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}
