package trading

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// Books runs the books of a node. Its methods are safe for concurrent use.
type Books struct {
	Account  *AccountCache
	Fees     *Fees
	Settings *SettingsFeed
	Unsent   Unsent
	Requests *Requests
	Steps    *StepQueue

	node        *Node
	group       *groupCommit
	promptReads *rate.Limiter // see promptPerMinute
	idQueries   *rate.Limiter // see queriesPerMinute
	firstPrices firstPrices
	claims      orderClaims

	mu    sync.Mutex       // guards views
	views map[string]*view // by symbol
}

// view has the running traders of a symbol, and what outlasts them.
type view struct {
	traders  sync.Map // *Trader by book
	tradedIn sync.Map // epoch of the latest trader by book
	answered sync.Map // Answered of the latest trader that has ended, by book
	left     sync.Map // *Status of the latest trader that has ended, by book
	refused  sync.Map // Status by book; see Books.refuse
	log      scriptLog
	starting sync.Map                  // its keys are the books with orders whose traders are being created
	checked  atomic.Pointer[orderList] // see verifier.checkOpen; may be nil
	// recovering is the number of books that wait because the cluster was recovered.
	recovering atomic.Int32
	// verifiedIn is the latest generation in which the log was known to have the symbol's latest orders; see verifier.
	verifiedIn atomic.Int64
	// sent has the client order ids that this node has passed to the log, until the symbol is verified.
	sent sync.Map
}

// NewBooks returns Books without traders. Settings.Run and Fees.Refresh have to run while books are traded,
// and Requests must be closed afterwards.
func NewBooks(n *Node) *Books {
	fees := newFees(n)
	return &Books{Account: newAccountCache(n, fees), Fees: fees, Settings: newSettingsFeed(n), node: n, views: make(map[string]*view),
		Steps:       NewStepQueue(exchange.Micros(n.SlowStep.Microseconds())),
		Requests:    NewRequests(),
		firstPrices: firstPrices{wanted: make(chan struct{}, 1)},
		group:       &groupCommit{propose: n.Member.Propose, stagger: n.StaggerStep},
		promptReads: perMinute(promptPerMinute), idQueries: perMinute(queriesPerMinute)}
}

func perMinute(n int) *rate.Limiter {
	return rate.NewLimiter(rate.Every(time.Minute/time.Duration(n)), n)
}

// SymbolStatus is the state of a symbol's books on a node.
type SymbolStatus struct {
	Traders []Status      // that run or must not, sorted by book
	Log     []api.LogLine // the latest lines that scripts have printed, oldest first
	// Recovering says that a book waits because the cluster was recovered.
	Recovering bool
}

// Status returns the state of a symbol's books.
func (bs *Books) Status(symbol string) SymbolStatus {
	v := bs.view(symbol)
	s := SymbolStatus{Log: v.log.latest(), Recovering: v.recovering.Load() > 0}
	for _, t := range v.running() {
		s.Traders = append(s.Traders, t.Status())
	}
	for _, status := range v.refused.Range {
		s.Traders = append(s.Traders, status.(Status))
	}
	slices.SortFunc(s.Traders, func(a, b Status) int { return strings.Compare(a.Book, b.Book) })
	return s
}

// HoldsBack reports whether a quote of a symbol waits until a book knows its orders. It would value coins that may be sold.
func (bs *Books) HoldsBack(symbol string, q streamer.Quote) bool {
	v := bs.view(symbol)
	for range v.starting.Range {
		return v.recovering.Load() == 0
	}
	return slices.ContainsFunc(v.running(), func(t *Trader) bool {
		if t.catchUp.unlogged.Load() {
			return !t.catchUp.waited.Load()
		}
		return !t.canBeValued(q) && slices.ContainsFunc(t.Status().Positions, hasLiveOrder)
	})
}

// ErrNoTrader is returned if no trader of a book runs on this node.
var ErrNoTrader = errors.New("the strategy is not running on this node: check 'hedgehog status'")

// traderPause is the time between two looks for a trader that is starting.
const traderPause = 23 * time.Millisecond

// Trader returns the trader of a book, or ErrNoTrader.
func (bs *Books) Trader(symbol, book string) (*Trader, error) {
	if t, ok := bs.view(symbol).traders.Load(book); ok {
		return t.(*Trader), nil
	}
	return nil, fmt.Errorf("%.40q of %s: %w", book, symbol, ErrNoTrader)
}

// AwaitTrader is Trader, but waits for a trader that has not started yet, until ctx ends or another node owns the symbol.
func (bs *Books) AwaitTrader(ctx context.Context, symbol, book string) (*Trader, error) {
	for {
		t, err := bs.Trader(symbol, book)
		if err == nil {
			return t, nil
		}
		owner := bs.node.Member.State().Assignments[symbol].Node
		if owner != "" && owner != bs.node.Member.Name() || exchange.Sleep(ctx, traderPause) != nil {
			return nil, err
		}
	}
}

// TraderOf returns the trader that has placed an order, or ErrNoTrader.
func (bs *Books) TraderOf(symbol, clientID string) (*Trader, error) {
	cluster, _ := bs.node.Member.Cluster()
	id, err := trader.ParseOrderID(clientID)
	for _, t := range bs.view(symbol).running() {
		book := t.Status().Book
		if err == nil && trader.SameBook(id.Prefix, trader.Prefix(cluster, 0, symbol, book)) || trader.IsB596399(clientID, book) {
			return t, nil
		}
	}
	return nil, ErrNoTrader
}

// Reconnected calls Trader.Reconnected for all books of a symbol. It does not block.
func (bs *Books) Reconnected(symbol string) {
	for _, t := range bs.view(symbol).running() {
		t.Reconnected()
	}
}

// Reachable calls Trader.Reachable for all books. It does not block.
func (bs *Books) Reachable() {
	for _, symbol := range bs.symbols() {
		for _, t := range bs.view(symbol).running() {
			t.Reachable()
		}
	}
}

// symbols returns the symbols that have a view. They are sorted, because the simulation needs an order.
func (bs *Books) symbols() []string {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	return slices.Sorted(maps.Keys(bs.views))
}

// Leave calls Trader.Leave for all books, and waits until they are done or ctx has ended.
func (bs *Books) Leave(ctx context.Context, last bool) {
	var leaving sync.WaitGroup
	for _, symbol := range bs.symbols() {
		for _, t := range bs.view(symbol).running() {
			leaving.Go(func() {
				if err := t.Leave(ctx, last); err != nil && last {
					bs.node.Log.Warn("buy orders may stay open, or stop orders be missing, while no node trades",
						"symbol", symbol, "book", t.Status().Book, "error", err)
				}
			})
		}
	}
	leaving.Wait()
}

// LatestPosition returns a position as this node's latest trader of its book knows it, or nil. That trader may have ended long ago.
// The result must not be changed.
func (bs *Books) LatestPosition(symbol, book string, number int64) *strategy.Position {
	var positions []*strategy.Position
	if t, err := bs.Trader(symbol, book); err == nil {
		positions = t.Status().Positions
	} else if status, ok := bs.view(symbol).left.Load(book); ok {
		positions = status.(*Status).Positions
	}
	if i := slices.IndexFunc(positions, func(p *strategy.Position) bool { return p.Number == number }); i >= 0 {
		return positions[i]
	}
	return nil
}

func (bs *Books) view(symbol string) *view {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	v := bs.views[symbol]
	if v == nil {
		v = new(view)
		bs.views[symbol] = v
	}
	return v
}

// add lists the trader of a book until remove is called. The last answer of the trader before it stays evidence for as long
// as any answer, since a new trader needs seconds for its first.
func (v *view) add(book string, t *Trader) (remove func()) {
	if at, ok := v.answered.Load(book); ok {
		t.prices.answered.Store(at.(int64))
	}
	v.traders.Store(book, t)
	v.starting.Delete(book)
	return func() {
		v.answered.Store(book, t.prices.answered.Load())
		v.left.Store(book, t.status.Load())
		v.traders.Delete(book)
	}
}

// running returns the running traders, sorted by book.
func (v *view) running() []*Trader {
	var all []*Trader
	v.traders.Range(func(_, t any) bool {
		all = append(all, t.(*Trader))
		return true
	})
	slices.SortFunc(all, func(a, b *Trader) int { return strings.Compare(a.Status().Book, b.Status().Book) })
	return all
}
