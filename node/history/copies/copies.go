package copies

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage"
)

// The kinds of history.
const (
	Trades  = "trades"
	Candles = "candles"
	Orders  = "orders" // with their fills
	Funding = "funding"
)

// DefaultCopies is the default number of nodes that store each collected trade.
const DefaultCopies = 2

// Config configures a Copier.
type Config struct {
	// Copies is the number of nodes that should store each collected trade.
	Copies int
	// KeepTrades is the age at which this node deletes trades; 0: never.
	KeepTrades time.Duration
	// Room returns the number of bytes that may be written before the disk's reserve is reached.
	Room func() int64
	// Fills asks the exchange for the fills of an order.
	Fills func(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error)
	// FollowOpen updates a symbol's open orders that no stream reports, as after a restore. It may be nil.
	FollowOpen func(ctx context.Context, symbol string) error
	// Importing reports whether a file is being imported. Its trades may not be marked as imported yet.
	Importing func() bool
	Now       func() time.Time
}

// Cluster is the part of a member.Member that a Copier uses.
type Cluster interface {
	Name() string
	Members() []member.Node
	State() *cluster.State
	Changed() <-chan struct{}
	Query(ctx context.Context, node, path string, body, answer any) error
}

// Copier fetches history for its node, and serves it to the others. It is safe for concurrent use.
type Copier struct {
	config  Config
	db      *storage.DB
	cluster Cluster
	log     *slog.Logger
	kinds   map[string]anyKind
	orders  orders
	candles candles
	wake    chan struct{}
}

// Exchange has the history that no node has.
type Exchange interface {
	exchange.TradeHistory
	exchange.FundingSource
}

// New returns a Copier.
func New(config Config, db *storage.DB, members Cluster, client Exchange, log *slog.Logger) *Copier {
	c := &Copier{config: config, db: db, cluster: members, log: log, kinds: make(map[string]anyKind), wake: make(chan struct{}, 1)}
	c.orders, c.candles = newOrders(c), newCandles(c)
	register(c, Orders, c.orders)
	register(c, Candles, c.candles)
	register(c, Funding, newFunding(c, client))
	register(c, Trades, newTrades(c, client))
	return c
}

// Want selects the history that a reader needs.
type Want struct {
	Kind    string          `json:"kind"`
	Symbol  string          `json:"symbol,omitempty"`  // empty: all
	Minutes int             `json:"minutes,omitempty"` // length of the candles; 0: all
	From    exchange.Micros `json:"from,omitempty"`    // inclusive; 0: no bound
	To      exchange.Micros `json:"to,omitempty"`      // exclusive; 0: no bound
	Last    int             `json:"last,omitempty"`    // only this number of the newest rows; 0: all
	// Background is set if no reader has asked. Then what nodes have buffered can wait for the next round.
	Background bool `json:"background,omitempty"`
	// PeersOnly forbids requests to the exchange.
	PeersOnly bool `json:"-"`
	// SkipPruned leaves out what this node has pruned. It is for fetches that no user has asked for.
	SkipPruned bool `json:"-"`
	// Wait limits the time for copying. What is left after it is a gap. 0: no limit.
	Wait time.Duration `json:"-"`
	// Copied is called with the number of rows after each write; may be nil.
	Copied func(rows int64) `json:"-"`
}

func (w Want) validate() error {
	if w.Symbol != "" && !exchange.ValidSymbolName(w.Symbol) {
		return fmt.Errorf("invalid symbol %.60q", w.Symbol)
	}
	if w.Minutes < 0 || w.Last < 0 {
		return fmt.Errorf("minutes %d, last %d: want 0 or more", w.Minutes, w.Last)
	}
	return nil
}

// Fetch stores the wanted history in this node's database, and returns what is still missing. A node or an exchange
// that fails causes a gap, not an error.
func (c *Copier) Fetch(ctx context.Context, w Want) ([]api.Gap, error) {
	k, ok := c.kinds[w.Kind]
	if !ok {
		return nil, fmt.Errorf("unknown kind of history %.60q", w.Kind)
	}
	gaps, err := k.fetchAll(ctx, w)
	if err != nil {
		return nil, fmt.Errorf("fetch %s: %w", w.Kind, err)
	}
	return gaps, nil
}

// Coverage returns which nodes have which ranges of a symbol, or of all symbols if it is empty. silent are the members
// that have not answered, sorted. It copies nothing.
func (c *Copier) Coverage(ctx context.Context, symbol string) (ranges []api.Coverage, silent []string, err error) {
	for _, name := range slices.Sorted(maps.Keys(c.kinds)) {
		more, nodes, err := c.kinds[name].coverAll(ctx, Want{Kind: name, Symbol: symbol})
		if err != nil {
			return nil, nil, fmt.Errorf("coverage of %s: %w", name, err)
		}
		ranges, silent = append(ranges, more...), append(silent, nodes...)
	}
	slices.Sort(silent)
	return ranges, slices.Compact(silent), nil
}
