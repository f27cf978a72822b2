package backtests

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"

	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/node/api"
	"hedgehog/node/process/worker"
)

// Config configures a Runner.
type Config struct {
	// Dir is the directory for results. It is created when the first result is stored.
	Dir string
	// MaxWaiting is the maximum number of backtests in the queue. If it is reached, Add
	// returns a *worker.BusyError.
	MaxWaiting int
	// MaxBacktests is the maximum number of backtests to keep. The oldest finished ones are
	// deleted first.
	MaxBacktests int
	// Now returns the current time.
	Now func() exchange.Micros
}

var (
	// ErrNotFound is returned when no backtest has the given id.
	ErrNotFound = errors.New("no such backtest")
	// ErrNoTrades is returned when the node has no trades for a backtest.
	ErrNoTrades = errors.New("this node " + phrase.HasNoTrades + " of that symbol in that period")
	// ErrNoCandles is returned when the node has no candles for a backtest.
	ErrNoCandles = errors.New("this node has no candles of that symbol in that period")
	// ErrNoReport is returned by Report and Chart when the backtest has none.
	ErrNoReport = errors.New("there is no report")
)

// errDeleted is the cause of a context that was canceled because its backtest was deleted.
var errDeleted = errors.New("deleted")

// Runner runs backtests one at a time. Use New to create it. Run must be called once; the
// other methods are safe for concurrent use.
type Runner struct {
	config Config
	pool   *worker.Pool
	log    *slog.Logger
	wake   chan struct{} // receives a value after a job has been added

	mu   sync.Mutex      // guards the fields below and the fields of all jobs
	jobs []*job          // oldest first
	last exchange.Micros // CreatedUS of the latest job
}

// job is a backtest in any state.
type job struct {
	task    Task
	state   api.BacktestResult
	cancel  context.CancelCauseFunc // nil until the backtest runs
	deleted bool
}

// New returns a Runner with the backtests that are stored in its directory.
func New(c Config, pool *worker.Pool, log *slog.Logger) *Runner {
	r := &Runner{config: c, pool: pool, log: log, wake: make(chan struct{}, 1)}
	for _, stored := range r.load() {
		r.jobs, r.last = append(r.jobs, &job{state: stored}), stored.CreatedUS
	}
	r.trimLocked() // needs no lock: no other goroutine has the Runner yet
	return r
}

// Add queues a backtest. It returns a *worker.BusyError if the queue is full.
func (r *Runner) Add(t Task) (api.Backtest, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	waiting := 0
	for _, j := range r.jobs {
		if j.state.State == api.BacktestWaiting {
			waiting++
		}
	}
	if waiting >= r.config.MaxWaiting {
		return api.Backtest{}, &worker.BusyError{Job: "backtest", Reason: fmt.Sprintf("too many are waiting, and at most %d can wait", r.config.MaxWaiting)}
	}
	r.last = max(r.last+1, r.config.Now()) // ids are made from the time, which must be unique
	p := t.part()
	j := &job{task: t, state: api.BacktestResult{Backtest: api.Backtest{
		ID: strconv.FormatInt(int64(r.last), 36), Name: t.Name, Symbol: p.Symbol.Name, FromUS: t.Setup.From, ToUS: t.Setup.To, CreatedUS: r.last,
		AllowHoles: t.Setup.AllowHoles, Candles: t.Setup.Candles, CompareLive: t.Setup.CompareLive, State: api.BacktestWaiting, Settings: p.Settings,
		Slippage: t.Setup.Slippage, Gaps: t.Setup.Gaps,
	}}}
	if b := t.Setup.Basket; b != nil {
		j.state.Symbols, j.state.Hold = b.Symbols, b.Hold
	}
	if p.Script != nil {
		j.state.Source = p.Script.Source
	}
	r.jobs = append(r.jobs, j)
	r.trimLocked()
	select {
	case r.wake <- struct{}{}:
	default:
	}
	return j.state.Backtest, nil
}

// List returns all backtests, newest first.
func (r *Runner) List() []api.Backtest {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]api.Backtest, 0, len(r.jobs))
	for _, j := range slices.Backward(r.jobs) {
		all = append(all, j.state.Backtest)
	}
	return all
}

// Get returns a backtest with its full result, or ErrNotFound.
func (r *Runner) Get(id string) (api.BacktestResult, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, j, err := r.findLocked(id)
	if err != nil {
		return api.BacktestResult{}, err
	}
	return j.state, nil
}

// findLocked returns the job with the given id and its index, or ErrNotFound. The caller
// must hold mu.
func (r *Runner) findLocked(id string) (index int, j *job, err error) {
	index = slices.IndexFunc(r.jobs, func(j *job) bool { return j.state.ID == id })
	if index < 0 {
		return index, nil, fmt.Errorf("%w: %q", ErrNotFound, id)
	}
	return index, r.jobs[index], nil
}

// Delete deletes a backtest and its files, and cancels it if it has not ended. It returns
// ErrNotFound if there is no backtest with that id.
func (r *Runner) Delete(id string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	index, j, err := r.findLocked(id)
	if err != nil {
		return err
	}
	r.jobs = slices.Delete(r.jobs, index, index+1)
	j.deleted = true
	if j.cancel != nil {
		j.cancel(errDeleted)
	}
	r.remove(id)
	return nil
}

// trimLocked deletes the oldest finished backtests while there are more than
// Config.MaxBacktests. The caller must hold mu.
func (r *Runner) trimLocked() {
	for len(r.jobs) > r.config.MaxBacktests {
		index := slices.IndexFunc(r.jobs, func(j *job) bool { return j.state.EndedUS != 0 })
		if index < 0 {
			return
		}
		r.remove(r.jobs[index].state.ID)
		r.jobs = slices.Delete(r.jobs, index, index+1)
	}
}

// Run runs the queued backtests one at a time until ctx is done, and returns the cause of ctx.
// Backtests that have not finished by then are stored as failed.
func (r *Runner) Run(ctx context.Context) error {
	for {
		for j := r.next(); j != nil; j = r.next() {
			r.run(ctx, j)
		}
		select {
		case <-r.wake:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// next returns the oldest waiting job and marks it as running, or nil if none is waiting.
func (r *Runner) next() *job {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, j := range r.jobs {
		if j.state.State == api.BacktestWaiting {
			j.state.State = api.BacktestRunning
			return j
		}
	}
	return nil
}
