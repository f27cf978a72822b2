package imports

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"hedgehog/data/dump"
	"hedgehog/data/history"
	"hedgehog/data/imported"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/process/worker"
)

// The jobs that read an uploaded file, and one from the archive. Old files of OKX's archive are sorted in memory.
var (
	importJob = worker.Define("import", worker.Limits{
		Parallel: 1, Cores: 1, Memory: 1 << 30, Time: time.Hour, Advice: "divide the file", Prompt: true,
	}, runImport)
	downloadJob = worker.Define("download", worker.Limits{
		Parallel: maxDownloads, Cores: 1, Memory: 2 << 30, Time: 6 * time.Hour, Advice: "stop the node, and download without --node",
	}, runImport)
)

const (
	// maxWorkers is the number of workers of both jobs.
	maxWorkers = 1 + maxDownloads
	// maxSymbols is the number of symbols in a file. Each takes transactions of its own.
	maxSymbols = 1000
	// maxError is the length at which the error of a file is cut, in characters.
	maxError = 2000
)

// fileTask asks a worker to import a file.
type fileTask struct {
	Path  string
	Query api.FileQuery // how to read it
	Now   time.Time
	// Archive says that the file is from the exchange's archive; see history.ImportConfig.AllowUnusable.
	Archive bool
}

// write is a call of a Put method of history.ImportStore. The worker makes it, and the node carries it out, since only one
// process can write to the database. One of the fields after Symbol is set.
type write struct {
	Symbol    string
	Trades    []exchange.Trade
	AggTrades []exchange.AggTrade
	Candles   []exchange.Candle
	Rates     []exchange.FundingRate
	Dump      *history.ImportedDump
}

// outcome is the result of a write. It is an error if it has a Failure.
type outcome struct {
	Written       int64
	Failure       string
	Contradiction bool // the failure is history.ErrContradiction
}

func (o outcome) Error() string { return o.Failure }

func (o outcome) Is(target error) bool { return o.Contradiction && target == history.ErrContradiction }

// importFile has a worker read a file, and stores the rows that it sends. If the file is invalid or exceeds a limit, the
// result has the error. If the store fails, both results have it.
func (r *Runner) importFile(ctx context.Context, job worker.Job[fileTask, struct{}, imported.FileResult], t fileTask, store history.ImportStore) (imported.FileResult, error) {
	if r.reading.Acquire(ctx, 1) != nil {
		return imported.FileResult{}, context.Cause(ctx)
	}
	defer r.reading.Release(1)
	r.files.Add(1)
	defer r.files.Add(-1)
	t.Now = r.config.Now()
	w, err := job.Start(ctx, r.workers, filepath.Base(t.Path), t)
	if err != nil {
		return imported.FileResult{}, err
	}
	var written int64
	var failed error // of the latest write
	result, err := worker.Serve(w, func(call write) (o outcome) {
		if o.Written, failed = call.apply(ctx, store); failed != nil {
			o.Failure, o.Contradiction = failed.Error(), errors.Is(failed, history.ErrContradiction)
		}
		written += o.Written
		return o
	})
	if ctx.Err() != nil { // the worker may have ended by itself, because a write was canceled
		return imported.FileResult{}, context.Cause(ctx)
	}
	if limit, ok := errors.AsType[*worker.Failure](err); ok {
		return imported.FileResult{
			Kind: dump.NameOf(t.Path).Kind.String(), Rows: written, Written: written,
			Error: fmt.Sprintf("%s: %v; try a smaller file with only the columns of trades or candles", t.Path, limit),
		}, nil
	}
	if err != nil {
		return imported.FileResult{}, err
	}
	return result, failed
}

func (w write) apply(ctx context.Context, store history.ImportStore) (written int64, err error) {
	switch {
	case w.Trades != nil:
		return store.PutTrades(ctx, w.Symbol, w.Trades)
	case w.AggTrades != nil:
		return store.PutAggTrades(ctx, w.Symbol, w.AggTrades)
	case w.Rates != nil:
		return store.PutFundingRates(ctx, w.Symbol, w.Rates)
	case w.Dump != nil:
		return 0, store.PutImported(ctx, *w.Dump)
	default:
		return store.PutCandles(ctx, w.Candles)
	}
}

// runImport runs in the worker.
func runImport(ctx context.Context, env worker.Env[struct{}], t fileTask) (result imported.FileResult, err error) {
	// Temporary files are on the disk that the node watches.
	if err := os.Setenv("TMPDIR", filepath.Dir(t.Path)); err != nil {
		return result, err
	}
	config := history.DefaultImport(t.Path)
	config.Batch, config.MaxSymbols, config.Now, config.AllowUnusable = batch, maxSymbols, t.Now, t.Archive
	if config.Options, err = fileOptions(t.Query); err != nil {
		return result, err
	}
	importer, err := history.NewImporter(config, nodeStore{env})
	if err != nil {
		return result, err
	}
	_ = importer.Run(ctx) // the result has the error
	result = importer.Results()[0]
	result.Error = fmt.Sprintf("%.*s", maxError, result.Error)
	return result, nil
}

// nodeStore is the history.ImportStore of a worker. It reads the database itself, and has the node write.
type nodeStore struct{ worker.Env[struct{}] }

func (s nodeStore) Imported(ctx context.Context, name string, sum [sha256.Size]byte) (bool, error) {
	return s.DB.Market.Imported(ctx, name, sum)
}

func (s nodeStore) PutTrades(_ context.Context, symbol string, trades []exchange.Trade) (int64, error) {
	return s.put(write{Symbol: symbol, Trades: trades})
}

func (s nodeStore) PutAggTrades(_ context.Context, symbol string, trades []exchange.AggTrade) (int64, error) {
	return s.put(write{Symbol: symbol, AggTrades: trades})
}

func (s nodeStore) PutCandles(_ context.Context, candles []exchange.Candle) (int64, error) {
	return s.put(write{Candles: candles})
}

func (s nodeStore) PutFundingRates(_ context.Context, symbol string, rates []exchange.FundingRate) (int64, error) {
	return s.put(write{Symbol: symbol, Rates: rates})
}

func (s nodeStore) PutImported(_ context.Context, d history.ImportedDump) error {
	_, err := s.put(write{Dump: &d})
	return err
}

func (s nodeStore) put(w write) (int64, error) {
	var o outcome
	if err := s.Ask(w, &o); err != nil || o.Failure == "" {
		return o.Written, err
	}
	return 0, o
}
