package marketdata

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"hedgehog/data/bus"
	"hedgehog/data/publisher"
	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/history/copies"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
)

// Replays replays the cluster's trades on this node, at most one replay for each symbol.
type Replays struct {
	db      *storage.DB
	history *History
	symbols *symbols.Registry
	bus     *bus.Bus
	log     *slog.Logger

	mu       sync.Mutex
	bySymbol map[string]*publisher.Publisher // guarded by mu
}

// add adds a replay until release is called. It returns replicated.ErrConflict if the symbol has
// one already.
func (r *Replays) add(symbol string, p *publisher.Publisher) (release func(), err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bySymbol[symbol] != nil {
		return nil, fmt.Errorf("%w: %s is being replayed on this node: wait until it ends, or stop it", replicated.ErrConflict, symbol)
	}
	if r.bySymbol == nil {
		r.bySymbol = make(map[string]*publisher.Publisher)
	}
	r.bySymbol[symbol] = p
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.bySymbol, symbol)
	}, nil
}

// Progress returns the progress of all replays, sorted by symbol.
func (r *Replays) Progress() []api.ReplayProgress {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []api.ReplayProgress
	for _, symbol := range slices.Sorted(maps.Keys(r.bySymbol)) {
		all = append(all, progressOf(symbol, r.bySymbol[symbol]))
	}
	return all
}

func progressOf(symbol string, p *publisher.Publisher) api.ReplayProgress {
	now := p.Progress()
	return api.ReplayProgress{Symbol: symbol, Published: now.Published, AtUS: now.At}
}

// fetchTrades fetches the trades of a replay and returns their gaps. It fails if there is nothing to replay.
func (r *Replays) fetchTrades(ctx context.Context, want api.Replay) ([]api.Gap, error) {
	if _, err := r.symbols.Settings(ctx, want.Symbol); err != nil {
		return nil, err
	}
	needs := api.FetchRequest{Kind: copies.Trades, Symbols: []string{want.Symbol}, FromUS: want.FromUS, ToUS: want.ToUS}
	gaps, err := r.history.FetchQuietly(ctx, needs)
	if err != nil {
		return nil, err
	}
	for _, err := range (stored{r.db}).TradesBetween(ctx, want.Symbol, want.FromUS, want.ToUS) {
		return gaps, err // nil for the first trade, which is enough
	}
	return nil, api.WithGaps(&service.Error{Kind: service.ErrNotFound,
		Text: fmt.Sprintf("this node "+phrase.HasNoTrades+" of %s in that period", want.Symbol)}, gaps)
}

// stored implements publisher.Store.
type stored struct{ *storage.DB }

func (s stored) TradesBetween(ctx context.Context, symbol string, from, to exchange.Micros) iter.Seq2[exchange.TradeEvent, error] {
	return s.Market.Trades(ctx, symbol, market.TradeRange{From: from, To: to})
}

// replayReportEvery is the time between two reports of a replay's progress.
const replayReportEvery = 250 * time.Millisecond

// Replay publishes stored trades of this node on its bus, and passes its progress to report until the replay has
// ended, ctx ends or report returns an error. An error before the first report means that nothing was replayed.
func (r *Replays) Replay(request context.Context, want api.Replay, report func(api.ReplayProgress) error) error {
	config := publisher.Config{Symbol: want.Symbol, From: want.FromUS, To: want.ToUS, Speed: want.Speed, Lockstep: want.Lockstep}
	if err := config.Validate(); err != nil {
		return service.Invalid("%v", err)
	}
	gaps, err := r.fetchTrades(request, want)
	if err != nil {
		return err
	}
	p, err := publisher.New(config, stored{r.db}, r.bus)
	if err != nil {
		return err
	}
	release, err := r.add(want.Symbol, p)
	if err != nil {
		return err
	}
	defer release()
	r.log.Info("replay started", "symbol", want.Symbol, "from", want.FromUS, "to", want.ToUS, "speed", want.Speed, "lockstep", want.Lockstep)
	ctx, stop := context.WithCancel(request)
	defer stop()
	progress := func() api.ReplayProgress {
		now := progressOf(want.Symbol, p)
		now.Gaps = gaps
		return now
	}
	var reporting sync.WaitGroup
	reporting.Go(func() {
		defer stop()
		ticker := time.NewTicker(replayReportEvery)
		defer ticker.Stop()
		for report(progress()) == nil {
			select {
			case <-ticker.C:
			case <-ctx.Done():
				return
			}
		}
	})
	defer reporting.Wait()
	defer stop()
	err = p.Run(ctx)
	stop()
	reporting.Wait()
	last := progress()
	switch {
	case err == nil:
		last.Done = true
	case request.Err() != nil:
		last.Error = "cut off: the client has disconnected or the node is stopping"
	default:
		last.Error = err.Error()
	}
	_ = report(last) // the client may be gone
	r.log.Info("replay ended", "symbol", want.Symbol, "trades", last.Published, "error", last.Error)
	return nil
}
