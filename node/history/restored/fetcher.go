package restored

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

const (
	// Margin is how long before a gap the fetch begins. It allows for clocks, and for orders that a node had not stored yet.
	Margin = exchange.Day
	// lookPause is the time between two looks whether this node has to fetch.
	lookPause = 1700 * time.Millisecond
	// retryPause is the time after a failure.
	retryPause = 23 * time.Second
	// followPause is the time between two readings of open orders that no stream reports.
	followPause = 11 * time.Minute
	// ordersPerWrite keeps transactions short, since the steps of traders wait for the same database.
	ordersPerWrite = 100
)

// Cluster is the membership of a node. It is implemented by *member.Member.
type Cluster interface {
	Cluster() (id string, generation int64)
	State() *cluster.State
	Change(context.Context, replicated.Command) (replicated.Result, error)
}

// Config configures a Fetcher.
type Config struct {
	// Symbols returns the rules of all symbols of the exchange.
	Symbols func() ([]exchange.Symbol, error)
	// Reads reports whether this node reads the account for the cluster.
	Reads func() bool
	// Streamed reports whether the node stores the updates of a symbol's orders anyway.
	Streamed func(symbol string) bool
	// RecoverAfter is how long after a restore orders of the former cluster can arrive.
	RecoverAfter time.Duration
	// ExchangeTime returns the estimated time of the exchange's clock.
	ExchangeTime func() exchange.Micros
}

// Fetcher fetches the orders that a restore has not brought back. Follow is safe for concurrent use, and Run is called once.
type Fetcher struct {
	config  Config
	db      *storage.DB
	client  exchange.Client
	cluster Cluster
	log     *slog.Logger

	// These belong to Run.
	fetched  map[string]exchange.Micros // when each symbol's orders were last asked for
	finished map[string]bool            // the symbols that need no further request
	delisted map[string]bool
}

// New returns a Fetcher that does nothing until Run.
func New(c Config, db *storage.DB, client exchange.Client, cluster Cluster, log *slog.Logger) *Fetcher {
	return &Fetcher{
		config: c, db: db, client: client, cluster: cluster, log: log,
		fetched: make(map[string]exchange.Micros), finished: make(map[string]bool), delisted: make(map[string]bool),
	}
}

// Run fetches while this node reads the account, until ctx ends.
func (f *Fetcher) Run(ctx context.Context) error {
	quiet := time.Now().Add(f.config.RecoverAfter)
	for {
		pause, err := f.round(exchange.WithHistory(ctx), !time.Now().Before(quiet))
		if err != nil && ctx.Err() == nil {
			f.log.Warn("orders since the backup not fetched, trying again", "error", err)
			pause = retryPause
		}
		if err := exchange.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// round does what is due, and returns the time until the next round. last reports whether all orders of the former cluster have arrived.
func (f *Fetcher) round(ctx context.Context, last bool) (time.Duration, error) {
	missing, err := f.db.Replicated.MissingOrders(ctx)
	if err != nil {
		return 0, err
	}
	state, err := f.db.Replicated.RiskState(ctx)
	if err != nil {
		return 0, err
	}
	isDue := func(g replicated.OrderGap) bool { return !g.Final && g.Account == state.Account.Switch.Time }
	due := slices.DeleteFunc(slices.Clone(missing.Gaps), func(g replicated.OrderGap) bool { return !isDue(g) })
	if len(due) == 0 {
		if !last { // a node that joins may not have the state yet
			return lookPause, nil
		}
		return followPause, f.followAll(ctx, missing.Symbols)
	}
	listed, err := f.config.Symbols()
	if isReady := err == nil && f.config.Reads(); !isReady {
		return lookPause, nil
	}
	stored, err := f.db.Market.OrderedSymbols(ctx)
	if err != nil {
		return 0, err
	}
	used := slices.Concat(stored, missing.Symbols, slices.Collect(maps.Keys(f.cluster.State().Assignments)))
	slices.Sort(used)
	if err := f.fetchUsed(exchange.WithLowPriority(ctx), slices.Compact(used), listed, due, last); err != nil || !last {
		return lookPause, err
	}
	if err := f.fetchOthers(ctx, listed, missing.Backup-Margin); err != nil {
		return 0, err
	}
	left, err := f.unlisted(ctx, due)
	if err != nil {
		return 0, err
	}
	missing.Symbols, err = f.db.Market.OrderedSymbols(ctx)
	if err != nil {
		return 0, err
	}
	missing.Gaps = append(slices.DeleteFunc(missing.Gaps, isDue), left...)
	// The orders must survive a loss of power before the cluster relies on them.
	if err := f.db.File.Sync(ctx); err != nil {
		return 0, err
	}
	if _, err := f.cluster.Change(ctx, replicated.Command{MissingOrders: &missing}); err != nil {
		return 0, err
	}
	f.log.Info("orders since the backup fetched", "gaps", len(left))
	return lookPause, nil
}

// fetchUsed stores the orders of the symbols that the cluster has used. An error of one symbol does not stop the others.
func (f *Fetcher) fetchUsed(ctx context.Context, used []string, listed []exchange.Symbol, due []replicated.OrderGap, last bool) error {
	var errs []error
	for _, symbol := range used {
		since, again := f.fetched[symbol]
		if f.finished[symbol] || again && !last {
			continue
		}
		now := f.config.ExchangeTime()
		if again {
			since -= exchange.Minute // lists can lag
		} else {
			since = now
			for _, g := range due {
				if g.Symbol == "" || g.Symbol == symbol {
					since = min(since, g.From-Margin)
				}
			}
		}
		err := exchange.ErrUnknownSymbol
		if slices.ContainsFunc(listed, func(s exchange.Symbol) bool { return s.Name == symbol }) {
			err = f.fetch(ctx, symbol, since)
		}
		f.delisted[symbol] = errors.Is(err, exchange.ErrUnknownSymbol)
		if err != nil && !f.delisted[symbol] {
			errs = append(errs, err)
			continue
		}
		f.fetched[symbol], f.finished[symbol] = now, last
	}
	return errors.Join(errs...)
}

func (f *Fetcher) fetch(ctx context.Context, symbol string, since exchange.Micros) error {
	orders, err := f.client.OrdersSince(ctx, symbol, max(since, 0))
	if err != nil {
		return err
	}
	if err := f.store(ctx, orders); err != nil {
		return err
	}
	return f.updateOpen(ctx, symbol)
}

// fetchOthers stores the orders of the symbols that the cluster has first traded after the backup.
func (f *Fetcher) fetchOthers(ctx context.Context, listed []exchange.Symbol, since exchange.Micros) error {
	id, _ := f.cluster.Cluster()
	ofCluster := func(u exchange.OrderUpdate) bool { return trader.HasPrefix(u.ClientID, trader.ClusterPrefix(id)) }
	for _, rules := range listed {
		if f.finished[rules.Name] || rules.Status != exchange.StatusTrading {
			continue
		}
		orders, err := f.client.OrdersSince(ctx, rules.Name, max(since, 0))
		if err != nil && !errors.Is(err, exchange.ErrUnknownSymbol) {
			return err
		}
		if slices.ContainsFunc(orders, ofCluster) {
			if err := errors.Join(f.db.Market.PutRules(ctx, []exchange.Symbol{rules}), f.store(ctx, orders)); err != nil {
				return err
			}
		}
		f.finished[rules.Name] = true
	}
	return nil
}

func (f *Fetcher) store(ctx context.Context, orders []exchange.OrderUpdate) error {
	for part := range slices.Chunk(orders, ordersPerWrite) {
		var batch market.Batch
		for i := range part {
			batch.Orders = append(batch.Orders, &part[i])
		}
		if _, err := f.db.Market.Write(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// unlisted returns the parts of gaps that the exchange could not fill.
func (f *Fetcher) unlisted(ctx context.Context, due []replicated.OrderGap) (left []replicated.OrderGap, _ error) {
	var oldest exchange.Micros
	if kept := f.client.Traits().OrdersKept; kept > 0 {
		oldest = exchange.MicrosOf(f.config.ExchangeTime().Time().Add(-kept))
	}
	for _, g := range due {
		g.Final = true
		if g.From < oldest {
			old := g
			old.To = min(g.To, oldest)
			left = append(left, old)
		}
		g.From = max(g.From, oldest)
		for _, symbol := range slices.Sorted(maps.Keys(f.delisted)) {
			inGap := g.From < g.To && (g.Symbol == "" || g.Symbol == symbol)
			if !f.delisted[symbol] || !inGap {
				continue
			}
			traded, err := f.mayHaveTraded(ctx, symbol, g)
			if err != nil {
				return nil, err
			}
			if traded {
				own := g
				own.Symbol = symbol
				left = append(left, own)
			}
		}
	}
	return left, nil
}

// mayHaveTraded reports whether a symbol has a strategy that is not off, or a position during a gap.
func (f *Fetcher) mayHaveTraded(ctx context.Context, symbol string, g replicated.OrderGap) (bool, error) {
	settings, err := f.db.Replicated.Settings(ctx, symbol)
	if err != nil && !errors.Is(err, replicated.ErrUnknownSymbol) {
		return false, err
	}
	for _, b := range settings.Books {
		if b.Status != strategy.Off {
			return true, nil
		}
	}
	for p, err := range f.db.Replicated.SelectPositions(ctx, symbol, "", g.From) {
		if err != nil || p.Start <= g.To {
			return err == nil, err
		}
	}
	return false, nil
}

// Follow updates the stored open orders of a symbol that a restore has brought back, unless the node does so anyway. The order of a
// lost strategy can fill at any later time.
func (f *Fetcher) Follow(ctx context.Context, symbol string) error {
	missing, err := f.db.Replicated.MissingOrders(ctx)
	if err != nil || !slices.Contains(missing.Symbols, symbol) || f.config.Streamed(symbol) {
		return err
	}
	if err := f.updateOpen(ctx, symbol); !errors.Is(err, exchange.ErrUnknownSymbol) {
		return err
	}
	return nil
}

func (f *Fetcher) followAll(ctx context.Context, symbols []string) error {
	var errs []error
	for _, symbol := range symbols {
		errs = append(errs, f.Follow(ctx, symbol))
	}
	return errors.Join(errs...)
}

// updateOpen stores what has become of a symbol's orders that are stored as open. They can be older than any gap.
func (f *Fetcher) updateOpen(ctx context.Context, symbol string) error {
	stored, err := f.db.Market.Orders(ctx, market.OrderFilter{Symbol: symbol, OpenOnly: true})
	if err != nil || len(stored) == 0 {
		return err
	}
	open, err := f.client.OpenOrders(ctx, symbol)
	if err != nil {
		return err
	}
	for _, old := range stored {
		u := exchange.OrderUpdate{Order: old}
		if i := slices.IndexFunc(open, func(o exchange.Order) bool { return o.ID == old.ID }); i >= 0 {
			u.Order = open[i]
		} else {
			u.Order, err = f.ended(ctx, old)
		}
		if err != nil {
			return err
		}
		if u.ExecutedQuantity.GreaterThan(old.ExecutedQuantity) {
			u.Fills, err = f.client.Fills(ctx, symbol, u.ID)
			if err != nil {
				return err
			}
		}
		if !u.Supersedes(&old) {
			continue
		}
		if err := f.store(ctx, []exchange.OrderUpdate{u}); err != nil {
			return err
		}
	}
	return nil
}

// ended returns the state of an order that is no longer open.
func (f *Fetcher) ended(ctx context.Context, old exchange.Order) (exchange.Order, error) {
	o, err := f.client.Order(ctx, exchange.OrderRef{Symbol: old.Symbol, ID: old.ID, Type: old.Type})
	if errors.Is(err, exchange.ErrUnknownOrder) { // exchanges soon forget a cancelled order
		old.Status = exchange.Canceled // only for the history: traders decide on their own evidence
		return old, nil
	}
	if err != nil {
		return o, fmt.Errorf("end of an open order: %w", err)
	}
	return o, nil
}
