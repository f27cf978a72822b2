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
	"hedgehog/node/api"
	"hedgehog/node/process/worker"
)

// keptSearches is the number of searches that a node keeps.
const keptSearches = 5

// ErrNoSearch is returned when no search has the given id.
var ErrNoSearch = errors.New("no such optimization")

// errStopped is the cause with which searches end when the node stops.
var errStopped = errors.New("the node stops")

// Searches runs searches for settings in workers, and keeps the latest ones in memory. Its methods are safe for
// concurrent use.
type Searches struct {
	pool    *worker.Pool
	now     func() exchange.Micros
	log     *slog.Logger
	running sync.WaitGroup

	mu      sync.Mutex // guards the fields below and the states of all searches
	all     []*search  // newest first
	last    exchange.Micros
	stopped bool
}

type search struct {
	state  api.Search
	cancel context.CancelCauseFunc
	ended  chan struct{} // closed when its worker has ended
}

// NewSearches returns Searches without any. Run must be called, since it ends them.
func NewSearches(pool *worker.Pool, now func() exchange.Micros, log *slog.Logger) *Searches {
	return &Searches{pool: pool, now: now, log: log}
}

// Run waits until ctx ends, and then ends the searches.
func (s *Searches) Run(ctx context.Context) error {
	<-ctx.Done()
	s.mu.Lock()
	s.stopped = true
	for _, one := range s.all {
		one.cancel(errStopped)
	}
	s.mu.Unlock()
	s.running.Wait()
	return context.Cause(ctx)
}

// Start starts a search. It returns a *worker.BusyError if the node has no capacity. If the script or the settings are
// invalid, the search fails.
func (s *Searches) Start(t SearchTask) (api.Search, error) {
	ctx, cancel := context.WithCancelCause(context.Background())
	w, err := searchJob.Start(ctx, s.pool, t.part().Settings.Strategy, t)
	if err != nil {
		cancel(nil)
		return api.Search{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		cancel(errStopped)
		_, err := w.Wait(nil)
		return api.Search{}, err
	}
	s.last = max(s.last+1, s.now()) // ids are made from the time, which must be unique
	added := &search{cancel: cancel, ended: make(chan struct{}), state: api.Search{
		ID: strconv.FormatInt(int64(s.last), 36), Symbol: t.part().Symbol.Name, CreatedUS: s.last, State: api.BacktestRunning,
	}}
	s.all = slices.Insert(s.all[:min(len(s.all), keptSearches-1)], 0, added) // the others have ended
	s.running.Go(func() { s.follow(added, w) })
	return added.state, nil
}

// follow updates the state of a search until its worker has ended.
func (s *Searches) follow(one *search, w *worker.Worker[searchProgress, api.SearchResult]) {
	defer close(one.ended)
	defer one.cancel(nil)
	state := &one.state
	result, err := w.Wait(func(p searchProgress) {
		s.mu.Lock()
		defer s.mu.Unlock()
		state.Done, state.Trials = p.Done, p.Trials
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		state.State, state.Error = api.BacktestFailed, err.Error()
	} else {
		state.State, state.Result, state.Done, state.Trials = api.BacktestDone, &result, len(result.Trials), len(result.Trials)
	}
	s.log.Info("search ended", "search", state.ID, "symbol", state.Symbol, "trials", state.Done, "error", state.Error)
}

// List returns the searches without their results, newest first.
func (s *Searches) List() []api.Search {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make([]api.Search, len(s.all))
	for i, one := range s.all {
		all[i] = one.state
		all[i].Result = nil
	}
	return all
}

// Get returns a search with its result, or ErrNoSearch.
func (s *Searches) Get(id string) (api.Search, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i, err := s.indexLocked(id)
	if err != nil {
		return api.Search{}, err
	}
	return s.all[i].state, nil
}

// Delete deletes a search, or returns ErrNoSearch. It kills its worker and waits for that.
func (s *Searches) Delete(id string) error {
	s.mu.Lock()
	i, err := s.indexLocked(id)
	if err != nil {
		s.mu.Unlock()
		return err
	}
	one := s.all[i]
	s.all = slices.Delete(s.all, i, i+1)
	s.mu.Unlock()
	one.cancel(errDeleted)
	<-one.ended
	return nil
}

func (s *Searches) indexLocked(id string) (int, error) {
	i := slices.IndexFunc(s.all, func(one *search) bool { return one.state.ID == id })
	if i < 0 {
		return i, fmt.Errorf("%w: %.50q", ErrNoSearch, id)
	}
	return i, nil
}
