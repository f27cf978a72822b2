package unclaimed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy/trader"
)

const (
	// lookPause is the time between two looks whether this node has to search.
	lookPause = 1300 * time.Millisecond
	// watchPause is the time between two readings of the account while there are unclaimed coins, and after a failure.
	watchPause = 19 * time.Second
)

// Cluster is the membership of a node. It is implemented by *member.Member.
type Cluster interface {
	Cluster() (id string, generation int64)
	Changed() <-chan struct{}
	Change(context.Context, replicated.Command) (replicated.Result, error)
}

// Config configures a Search.
type Config struct {
	// Symbols returns the rules of all symbols of the exchange, sorted by name.
	Symbols func() ([]exchange.Symbol, error)
	// Reads reports whether this node reads the account for the cluster.
	Reads func() bool
	// RecoverAfter is how long after a restore orders of the former cluster can arrive.
	RecoverAfter time.Duration
	Now          func() time.Time
	// ExchangeTime returns the estimated time of the exchange's clock.
	ExchangeTime func() exchange.Micros
}

// Search finds unclaimed coins. Its methods are safe for concurrent use, but Run is called once.
type Search struct {
	config  Config
	db      *storage.DB
	client  exchange.Client
	cluster Cluster
	log     *slog.Logger

	last map[string]reading // by symbol, of the latest round that is in the log; belongs to Run
}

// reading is what the account has shown of a symbol.
type reading struct {
	balance  string // of the base asset
	orders   string // the open orders of earlier generations, with what they have executed
	searched bool   // the past orders were searched, then or when the account showed the same
	lacking  bool   // the account did not have the unclaimed coins
}

// New returns a Search that does nothing until Run.
func New(c Config, db *storage.DB, client exchange.Client, cluster Cluster, log *slog.Logger) *Search {
	return &Search{config: c, db: db, client: client, cluster: cluster, log: log}
}

// Run searches and watches in each generation after the first, while this node reads the account, until ctx ends.
func (s *Search) Run(ctx context.Context) error {
	for searched := int64(1); ; {
		changed := s.cluster.Changed()
		if _, generation := s.cluster.Cluster(); generation > searched {
			if err := s.search(ctx, generation); err != nil {
				return err
			}
			searched = generation
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// search returns nil when nothing is left to do in a generation, or when it has ended.
func (s *Search) search(ctx context.Context, generation int64) error {
	s.last = nil
	final := s.config.Now().Add(s.config.RecoverAfter)
	for {
		stored, err := s.stored(ctx)
		if err == nil && (stored.Generation != generation || stored.Final != 0 && len(stored.Coins) == 0) {
			return nil
		}
		pause, now := lookPause, s.config.Now()
		if err == nil && s.config.Reads() && (s.last == nil || !now.Before(final)) {
			if err = s.round(exchange.WithHistory(ctx), stored, !now.Before(final)); !now.Before(final) {
				pause = watchPause
			}
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, errNoSymbols) {
			s.log.Warn("search for unclaimed coins failed, trying again", "error", err)
			pause = watchPause
		}
		if err := exchange.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// errNoSymbols is returned before the node has read the exchange info.
var errNoSymbols = errors.New("the symbols are not known yet")

// stored returns the stored result as one of this generation: coins that were not claimed before the restore still count.
func (s *Search) stored(ctx context.Context) (replicated.Unclaimed, error) {
	u, err := s.db.Replicated.Unclaimed(ctx)
	if _, generation := s.cluster.Cluster(); u.Generation != generation {
		if u.Final != 0 {
			u.Oldest = u.Generation
		}
		u.Generation, u.Final = generation, 0
	}
	return u, err
}

// round reads the account, searches the symbols that need it, and stores the result. final reports whether all orders of
// the former cluster have arrived.
func (s *Search) round(ctx context.Context, stored replicated.Unclaimed, final bool) error {
	symbols, err := s.config.Symbols()
	if err != nil {
		return fmt.Errorf("%w: %w", errNoSymbols, err)
	}
	change := replicated.UnclaimedChange{Unclaimed: stored}
	if change.Coins = nil; final {
		change.Final = cmp.Or(stored.Final, s.config.ExchangeTime())
	}
	symbols = slices.DeleteFunc(slices.Clone(symbols), func(rules exchange.Symbol) bool { return rules.Perpetual() })
	var account *account
	if len(symbols) > 0 { // a futures account has no coins, and its low request limit would delay the end of the search
		if account, err = s.readAccount(ctx); err != nil {
			return err
		}
	}
	type result struct {
		reading
		change replicated.UnclaimedChange
	}
	results, errs := exchange.Parallel(symbols, func(rules exchange.Symbol) (r result, err error) {
		r.change.Final = change.Final
		r.reading, err = s.addSymbol(ctx, &r.change, &stored, &rules, account)
		return r, err
	})
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	readings := make(map[string]reading)
	for i, r := range results {
		readings[symbols[i].Name] = r.reading
		change.Coins, change.Ended = append(change.Coins, r.change.Coins...), append(change.Ended, r.change.Ended...)
		change.Books = append(change.Books, r.change.Books...)
	}
	if stored.Final == 0 || len(change.Coins)+len(change.Ended) > 0 {
		if _, err := s.cluster.Change(ctx, replicated.Command{Unclaimed: &change}); err != nil {
			return err
		}
	}
	s.last = readings
	return nil
}

// addSymbol adds to the change what is new about a symbol.
func (s *Search) addSymbol(ctx context.Context, change *replicated.UnclaimedChange, stored *replicated.Unclaimed, rules *exchange.Symbol, a *account) (reading, error) {
	coins, listed := stored.Of(rules.Name)
	if !listed {
		coins.Oldest = stored.Oldest
	}
	balance, last := a.balances[rules.BaseAsset], s.last[rules.Name]
	now, first := reading{balance: balance.String(), searched: true}, coins.FirstID
	for _, o := range a.open[rules.Name] {
		if _, ok := s.former(&o, coins.Oldest); ok {
			now.orders += fmt.Sprintln(o.ID, o.ExecutedQuantity)
			first = min(cmp.Or(first, o.ID), o.ID)
		}
	}
	same := last.searched && last.orders == now.orders
	// A balance below the holdings can hide coins too: the books may not have recovered their sales yet.
	differs := balance.Sign() > 0 && rules.FloorQuantity(balance.Sub(a.held[rules.BaseAsset]).Abs()).Sign() > 0
	spare := balance.Sub(a.held[rules.BaseAsset])
	if change.Final == 0 {
		spare = balance.Sub(a.confirmed[rules.BaseAsset])
	}
	switch {
	case stored.Final != 0 && !listed:
		return reading{}, nil
	case stored.Final != 0 && same:
		if m := missing(coins.Quantity, spare); !m.Equal(coins.Missing) {
			coins.Missing = m
			change.Coins = append(change.Coins, coins)
		}
	case !listed && (!differs && now.orders == "" || same && last.balance == now.balance):
		now.searched = same && last.balance == now.balance
		return now, nil
	default:
		l, err := s.find(ctx, rules, coins.Oldest, first)
		if err != nil {
			return now, err
		}
		l.Own = decimal.Max(l.Own, coins.Own) // once a book has recovered, its orders no longer show that
		if !l.matters(rules) {
			if listed {
				change.Ended = append(change.Ended, rules.Name)
			}
			return now, nil
		}
		l.Since = cmp.Or(coins.Since, l.Since) // it identifies the position that adopts the coins
		l.Missing = missing(l.Quantity, spare)
		if coins = l.UnclaimedCoins; change.Final != 0 {
			change.Books = append(change.Books, l.books...)
		}
		change.Coins = append(change.Coins, coins)
	}
	// One reading is not enough: the log may lack a sale of a book.
	now.lacking = coins.Open == 0 && coins.Own.IsZero() && !isSellable(rules, balance.Sub(a.confirmed[rules.BaseAsset]), &coins)
	if now.lacking && last.lacking {
		change.Ended = append(change.Ended, rules.Name)
	}
	return now, nil
}

// missing returns the part of a quantity that is not among the spare coins of the account.
func missing(quantity, spare decimal.Decimal) decimal.Decimal {
	return quantity.Sub(decimal.Min(quantity, decimal.Max(decimal.Zero, spare)))
}

// account is a reading of the account and the books. Amounts are by asset.
type account struct {
	balances  map[string]decimal.Decimal
	held      map[string]decimal.Decimal  // by all books
	confirmed map[string]decimal.Decimal  // by the books that have taken a step since the restore
	open      map[string][]exchange.Order // by symbol
}

func (s *Search) readAccount(ctx context.Context) (*account, error) {
	a := &account{confirmed: make(map[string]decimal.Decimal), open: make(map[string][]exchange.Order)}
	// Before the balances, so that an order that is filled meanwhile is in one of them.
	open, err := s.client.OpenOrders(ctx, "")
	if err != nil {
		return nil, fmt.Errorf("read the open orders: %w", err)
	}
	for _, o := range open {
		a.open[o.Symbol] = append(a.open[o.Symbol], o)
	}
	if a.balances, err = s.balances(ctx); err != nil {
		return nil, err
	}
	if a.held, err = s.db.Holdings(ctx); err != nil {
		return nil, err
	}
	states, err := s.db.Replicated.BookStates(ctx, "")
	if err != nil {
		return nil, err
	}
	_, generation := s.cluster.Cluster()
	for _, state := range states {
		if trader.Recovered(state, generation) || state.Totals.Held.IsZero() || exchange.IsPerpetual(state.Symbol) {
			continue
		}
		rules, _, err := s.db.Market.Rules(ctx, state.Symbol)
		if err != nil {
			return nil, err
		}
		a.confirmed[rules.BaseAsset] = a.confirmed[rules.BaseAsset].Add(state.Totals.Held)
	}
	return a, nil
}

// balances returns what the account has of each asset, free or locked.
func (s *Search) balances(ctx context.Context) (map[string]decimal.Decimal, error) {
	account, err := s.client.Account(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the account: %w", err)
	}
	balances := make(map[string]decimal.Decimal)
	for _, b := range account.Balances {
		balances[b.Asset] = b.Free.Add(b.Locked)
	}
	return balances, nil
}

// Buying returns the lost buy orders of a symbol that are open now, and the quantity that all lost orders have left.
func (s *Search) Buying(ctx context.Context, rules *exchange.Symbol, coins replicated.UnclaimedCoins) ([]exchange.Order, decimal.Decimal, error) {
	l, err := s.find(ctx, rules, coins.Oldest, coins.FirstID)
	return slices.DeleteFunc(l.open, func(o exchange.Order) bool { return o.Side != exchange.Buy }), l.Quantity, err
}

// Settled is what lost orders have left once none of them is open.
type Settled struct {
	Quantity, Cost decimal.Decimal // of the coins that the account has beside those of the books
	Missing        decimal.Decimal // was bought, and is not on the account
	Canceled       int             // number of orders
}

// Settle cancels the lost orders of a symbol that are open, and returns what all have left. If any are open, only the
// owner of the symbol can do that.
func (s *Search) Settle(ctx context.Context, rules *exchange.Symbol, coins replicated.UnclaimedCoins) (r Settled, err error) {
	if coins.Open > 0 {
		l, err := s.find(ctx, rules, coins.Oldest, coins.FirstID)
		if err != nil {
			return r, err
		}
		_, errs := exchange.Parallel(l.open, func(o exchange.Order) (exchange.Order, error) {
			return s.client.CancelOrder(ctx, exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID})
		})
		for i, err := range errs {
			if err != nil && !errors.Is(err, exchange.ErrUnknownOrder) { // it has ended, as with the other order of an OCO
				return r, fmt.Errorf("cancel order %s: %w", l.open[i].ClientID, err)
			}
			r.Canceled++
		}
		if l, err = s.find(ctx, rules, coins.Oldest, coins.FirstID); err != nil {
			return r, err
		}
		if coins = l.UnclaimedCoins; coins.Open > 0 {
			return r, fmt.Errorf("%w: %d orders of %s are still open: try again", replicated.ErrConflict, coins.Open, coins.Symbol)
		}
	}
	balances, err := s.balances(ctx)
	if err != nil {
		return r, err
	}
	held, err := s.db.Holdings(ctx)
	if err != nil {
		return r, err
	}
	r.Missing = missing(coins.Quantity, balances[rules.BaseAsset].Sub(held[rules.BaseAsset]))
	if r.Quantity, r.Cost = coins.Quantity.Sub(r.Missing), coins.Cost; r.Missing.Sign() > 0 {
		r.Cost = coins.Cost.Mul(r.Quantity).DivRound(coins.Quantity, exchange.UnitPlaces)
	}
	return r, nil
}
