package imports

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/node/process/worker"
	"hedgehog/storage"
)

var (
	// ErrInvalid is returned for requests that are invalid.
	ErrInvalid = errors.New(phrase.InvalidRequest)
	// ErrBusy is returned for requests that the node has no room for at the moment.
	ErrBusy = errors.New(phrase.NotPossibleNow)
)

// diskInterval is the time between two looks at the disk while others write to it, such as a download or a worker.
const diskInterval = 100 * time.Millisecond

// Config configures a Runner.
type Config struct {
	DataDir string // of the node; files are kept below it until they are imported
	// Traits are those of the exchange.
	Traits exchange.MarketTraits
	// ArchiveURL is the URL of Traits.Archive, or of Binance's archive if the exchange has none.
	ArchiveURL string
	UserAgent  string // for the archive
	// Unlimited reports whether the exchange has no request limits.
	Unlimited bool
	// Simulated and ArchivedPrices report whether the exchange has the prices of no real market, or those of Binance's archive.
	Simulated, ArchivedPrices bool
	// MaxFile is the size of the largest file that Import takes, in bytes.
	MaxFile int64
	// Room returns the number of bytes that may still be written to DataDir. It is called often.
	Room func() int64
	Now  func() time.Time
}

// Exchange has past trades and candles; see exchange.Exchange.
type Exchange interface {
	exchange.TradeHistory
	exchange.FundingSource
	CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error)
}

// Symbols knows the symbols of the exchange.
type Symbols interface {
	// Rules returns exchange.ErrUnknownSymbol if the exchange does not list the symbol.
	Rules(symbol string) (exchange.Symbol, error)
}

// Runner downloads and imports history. Its methods are safe for concurrent use.
type Runner struct {
	config   Config
	db       *storage.DB
	workers  *worker.Pool
	exchange Exchange
	symbols  Symbols
	log      *slog.Logger

	started   chan *download      // for Run
	importing sync.Mutex          // held while a file is uploaded and imported
	reading   *semaphore.Weighted // each worker holds 1 of maxWorkers
	files     atomic.Int32        // number of files that are being imported

	mu        sync.Mutex
	downloads map[string]*download // the latest of each symbol
}

// New returns a Runner, and removes an upload that a crash has left. Downloads begin when Run is called.
func New(c Config, db *storage.DB, workers *worker.Pool, x Exchange, symbols Symbols, log *slog.Logger) *Runner {
	r := &Runner{
		config: c, db: db, workers: workers, exchange: x, symbols: symbols, log: log,
		started: make(chan *download, maxDownloads), reading: semaphore.NewWeighted(maxWorkers), downloads: make(map[string]*download),
	}
	_ = os.RemoveAll(r.uploadDir()) // Import tries again
	return r
}

// Run runs downloads until ctx ends.
func (r *Runner) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		select {
		case d := <-r.started:
			running.Go(func() { r.run(ctx, d) })
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Pause waits until no file is being stored, and holds up the next ones until resume is called.
func (r *Runner) Pause(ctx context.Context) (resume func(), err error) {
	if r.reading.Acquire(ctx, maxWorkers) != nil {
		return nil, context.Cause(ctx)
	}
	return func() { r.reading.Release(maxWorkers) }, nil
}

// Importing reports whether a file is being imported.
func (r *Runner) Importing() bool { return r.files.Load() > 0 }

func (r *Runner) uploadDir() string { return filepath.Join(r.config.DataDir, "upload") }

func (r *Runner) now() exchange.Micros { return exchange.MicrosOf(r.config.Now()) }

// checkDisk returns ErrBusy unless the disk has room for more than a number of bytes.
func (r *Runner) checkDisk(size int64) error {
	switch room := r.config.Room(); {
	case room <= 0:
		return fmt.Errorf("%w: the disk of %s is nearly full, and the rest is reserved for trading: free up space", ErrBusy, r.config.DataDir)
	case room <= size:
		return fmt.Errorf("%w: the file has %d MB, and the disk of %s has %d MB to spare: free up space, or compress the file", ErrBusy, size>>20, r.config.DataDir, room>>20)
	default:
		return nil
	}
}

// whileDiskHasRoom calls do with a context for requests of history, which ends when the disk is nearly full.
func (r *Runner) whileDiskHasRoom(ctx context.Context, do func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(exchange.WithHistory(ctx))
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() {
		for exchange.Sleep(ctx, diskInterval) == nil {
			if err := r.checkDisk(0); err != nil {
				cancel(err)
			}
		}
	})
	err := do(ctx)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
