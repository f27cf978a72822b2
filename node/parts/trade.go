package parts

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/shopspring/decimal"

	"hedgehog/cluster/lease"
	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/trading"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/trader"
)

const (
	// traderQueue is the number of events that may wait for a trader. It is small, because a
	// trader with a long queue acts on old prices.
	traderQueue = 128
	// clockMargin is the assumed error of our estimate of the exchange's clock.
	clockMargin = 500 * time.Millisecond
	// leasePause is how long a trader that has lost its lease waits before it checks for a new
	// one. It is not a divisor of any other timeout, so that the two never coincide.
	leasePause = 103 * time.Millisecond
	// reconcileEvery is how often a trader lists its open orders although the check has found no difference. That is for
	// what the check does not see: late orders that have filled, the stops of others, and a new fee.
	reconcileEvery = 2 * time.Minute
	// recoverOrders is the number of latest orders and fills that are read after a recovery, the
	// most that the exchange returns at once.
	recoverOrders = 1000
	// revisionPause is the pause between two looks for a step of this node in its database.
	revisionPause = 3 * time.Millisecond
)

// tradePart returns a part that trades a book under an epoch while the lease covers it. Each run
// has a new trader, which continues from the latest step in the replicated log.
func (r *Runner) tradePart(symbol, book string, epoch uint64) *part {
	return r.tradePartOf(symbol, book, epoch, r.trade)
}

// tradePartOf is tradePart with the function that runs a trader. restarted reports whether an
// earlier trader has run in the same epoch, also in another part.
func (r *Runner) tradePartOf(symbol, book string, epoch uint64, trade func(ctx context.Context, symbol, book string, epoch uint64, restarted bool) error) *part {
	hold := func(ctx context.Context) error {
		held, done := r.member.Guard().Hold(ctx, symbol, epoch)
		defer done()
		if held.Err() != nil {
			return context.Cause(held)
		}
		before, _ := r.view(symbol).tradedIn.Swap(book, epoch)
		err := trade(held, symbol, book, epoch, before == epoch)
		if errors.Is(err, lease.ErrLost) {
			r.log.Info("trading stopped with the lease", "symbol", symbol, "book", book, "reason", err)
		}
		if errors.Is(err, trading.ErrFinished) {
			return r.turnOff(ctx, symbol, book)
		}
		if errors.Is(err, strategy.ErrFault) {
			return r.stopFaulty(ctx, symbol, book, err)
		}
		if errors.Is(err, trading.ErrStrategyChanged) {
			return nil
		}
		return err
	}
	// A lost lease is not reported to the supervisor, which would count it as a failure. Usually
	// the part is about to be stopped.
	run := func(ctx context.Context) error {
		for {
			err := hold(ctx)
			if err != nil && !errors.Is(err, lease.ErrLost) {
				return err
			}
			if err := exchange.Sleep(ctx, leasePause); err != nil {
				return err
			}
		}
	}
	return &part{name: tradePartName(book), epoch: epoch, run: run, release: func() {}}
}

// tradePartName returns the name of the part that trades a book.
func tradePartName(book string) string { return partTrade + " " + book }

// isTradePart reports whether a part of that name trades a book.
func isTradePart(name string) bool { return strings.HasPrefix(name, partTrade+" ") }

// trade runs a trader until ctx ends, as soon as the book needs one.
func (r *Runner) trade(ctx context.Context, symbol, book string, epoch uint64, restarted bool) error {
	if err := r.awaitNeeded(ctx, symbol, book); err != nil {
		return err
	}
	began := r.exchangeTime()
	if err := r.awaitRecovery(ctx, symbol, book); err != nil {
		return err
	}
	sub := r.bus.Subscribe(bus.Options{Name: tradePartName(book) + " " + symbol, Capacity: traderQueue},
		bus.TradeEvents(symbol), bus.Orders(symbol), bus.Settings(symbol), bus.Conditions(symbol, book), bus.Rules(symbol))
	defer sub.Close()
	config, closeStrategy, err := r.bookConfig(ctx, symbol, book, epoch, restarted)
	if err != nil {
		return err
	}
	defer closeStrategy()
	config.OnClose = func(u *exchange.OrderUpdate) { r.storeClosed(ctx, u) }
	b := trader.New(config)
	if b.Recovered() {
		if err := r.recoverBook(ctx, b, began); err != nil {
			return err
		}
	}
	t := trading.New(b, trading.Options{
		Now: func() exchange.Micros { return exchange.MicrosOf(r.client.Clock().Exchange(r.config.Now())) },
		OpenOrders: func(ctx context.Context) ([]exchange.Order, exchange.Micros, error) {
			return r.openOrdersOf(ctx, symbol)
		},
		Balance: func(ctx context.Context) (free, missing decimal.Decimal, err error) {
			return r.balanceOf(ctx, config.Market.Symbol.BaseAsset)
		},
		Fee: func(ctx context.Context) decimal.Decimal { return r.storedFee(ctx, symbol, config.Market.Fee) },
		Rules: func(ctx context.Context) (exchange.Symbol, error) {
			r.symbols.Reread(ctx)
			return r.symbols.Rules(symbol)
		},
		ReconcileEvery: reconcileEvery,
		ReconcileAfter: r.reconcileAfter(config.Prefix),
		Source:         exchange.Live,
		StopTimeout:    r.config.RecvWindow + clockMargin,
		OnOrder:        r.decided(symbol),
		OnRefused:      r.metrics.ObserveRefusal,
		Publish: func(ctx context.Context, changed []*strategy.Position) error {
			for _, p := range changed {
				if err := r.bus.Publish(ctx, bus.Positions(symbol), p); err != nil {
					return err
				}
			}
			return nil
		},
	}, meteredClient{r.client, r}, stepLog{r, epoch}, sub, r.log)
	r.log.Info("trader started", "symbol", symbol, "book", book, "positions", len(config.Positions))
	v := r.view(symbol)
	v.traders.Store(book, t)
	defer v.traders.Delete(book)
	return t.Run(ctx)
}

// reconcileAfter returns when the trader of the book with a prefix lists its orders again. Books that start together get
// slightly different times, because the simulation needs an order.
func (r *Runner) reconcileAfter(prefix string) time.Duration {
	if r.config.LateChanges == 0 {
		return 0
	}
	return r.config.LateChanges + time.Duration(crc32.ChecksumIEEE([]byte(prefix)))%time.Millisecond
}

// CancelUnprotectedBuys has all traders with a stop-loss stop buying, and waits until their buy orders have ended or ctx
// has.
func (r *Runner) CancelUnprotectedBuys(ctx context.Context) {
	var leaving sync.WaitGroup
	for _, symbol := range r.traded() {
		for _, t := range r.view(symbol).running() {
			leaving.Go(func() {
				if err := t.Leave(ctx); err != nil {
					r.log.Warn("buy orders may stay open while no node trades", "symbol", symbol, "book", t.Status().Book, "error", err)
				}
			})
		}
	}
	leaving.Wait()
}

// balanceOf returns the free balance of an asset, and how much less the account has in all than the books hold.
func (r *Runner) balanceOf(ctx context.Context, asset string) (free, missing decimal.Decimal, err error) {
	account, err := r.client.Account(ctx)
	if err != nil {
		return free, missing, err
	}
	held, err := r.db.Holdings(ctx)
	if err != nil {
		return free, missing, err
	}
	missing = held[asset]
	for _, b := range account.Balances {
		if b.Asset == asset {
			free, missing = b.Free, missing.Sub(b.Free).Sub(b.Locked)
		}
	}
	return free, missing, nil
}

// awaitRecovery waits until a book can be traded after the cluster was recovered from old state.
func (r *Runner) awaitRecovery(ctx context.Context, symbol, book string) error {
	state, _, err := r.db.Replicated.Book(ctx, symbol, book)
	if err != nil {
		return err
	}
	if _, generation := r.member.Cluster(); !trader.Recovered(state, generation) {
		return nil
	}
	r.log.Info("waiting before trading, because the cluster was recovered", "symbol", symbol, "book", book, "for", r.config.RecoverAfter)
	v := r.view(symbol)
	v.recovering.Add(1)
	defer v.recovering.Add(-1)
	return exchange.Sleep(ctx, r.config.RecoverAfter)
}

// errFormerClusterTrades is returned while nodes that do not belong to the recovered cluster still trade its books.
var errFormerClusterTrades = errors.New("the former cluster still trades: stop all its nodes; this cluster trades about a minute later")

// recoverBook completes a book after the cluster was recovered from old state. It returns errFormerClusterTrades if the
// exchange has an order of the former cluster that is newer than began, when this node began to wait.
func (r *Runner) recoverBook(ctx context.Context, b *trader.Book, began exchange.Micros) error {
	symbol := b.Market().Symbol.Name
	orders, err := r.client.AllOrders(ctx, symbol, 0, recoverOrders)
	if err != nil {
		return err
	}
	fills, err := r.client.RecentFills(ctx, symbol, recoverOrders)
	if err != nil {
		return err
	}
	recent := make([]exchange.OrderUpdate, len(orders))
	for i, o := range orders {
		if o.Time > began && b.SentBeforeRecovery(o.ClientID) {
			return errFormerClusterTrades
		}
		recent[i].Order = o
		for _, f := range fills {
			if f.OrderID == o.ID {
				recent[i].Fills = append(recent[i].Fills, f)
			}
		}
	}
	ended, err := r.endedB596399(ctx, b, symbol)
	if err != nil {
		return err
	}
	b.Recover(r.exchangeTime(), slices.DeleteFunc(recent, func(u exchange.OrderUpdate) bool { return ended(u.ClientID) }))
	return nil
}

// marketTimeout is how long Market waits for the exchange, or for the rate limit.
const marketTimeout = time.Second

// Market returns what a strategy has to know of a symbol to check its settings. The price and the
// fee are 0 if the exchange does not respond: valid settings must not be refused then.
func (r *Runner) Market(ctx context.Context, symbol string) (strategy.Market, error) {
	rules, err := r.symbols.Rules(symbol)
	if err != nil {
		return strategy.Market{}, err
	}
	m := strategy.Market{Symbol: rules}
	ctx, cancel := context.WithTimeout(ctx, marketTimeout)
	defer cancel()
	if !r.config.MayTrade {
		m.Fee = defaultFee
	} else if account, _, err := r.account.get(ctx, symbol); err == nil {
		m.Fee = r.fee(ctx, symbol, &account)
	}
	if candles, err := r.client.Candles(ctx, symbol, 1, 1); err == nil && len(candles) > 0 {
		m.Price = candles[0].Close
	}
	return m, nil
}

// Account returns the exchange account with balances that may be some seconds old.
func (r *Runner) Account(ctx context.Context) (exchange.Account, error) {
	ctx, cancel := context.WithTimeout(ctx, marketTimeout)
	defer cancel()
	account, _, err := r.freshAccount.get(ctx, "")
	return account, err
}

// defaultFee is the commission for a node without an account.
var defaultFee = decimal.New(1, -3)

// bookConfig returns the configuration of a book with its latest state. The caller must call
// closeStrategy when the book is not used any more.
func (r *Runner) bookConfig(ctx context.Context, symbol, book string, epoch uint64, restarted bool) (c trader.Config, closeStrategy func(), err error) {
	if c.Market.Symbol, err = r.symbols.LastRules(ctx, symbol); err != nil {
		return c, nil, err
	}
	account, _, err := r.account.get(ctx, symbol)
	if err != nil {
		return c, nil, err
	}
	if !account.CanTrade {
		return c, nil, fmt.Errorf("the account may not trade: %w", exchange.ErrUnauthorized)
	}
	c.Market.Fee = r.fee(ctx, symbol, &account)
	if c.Settings, c.Conditions, err = r.bookSettings(ctx, symbol, book); err != nil {
		return c, nil, err
	}
	if c.State, c.Positions, err = r.readBook(ctx, symbol, book, epoch, restarted); err != nil {
		return c, nil, err
	}
	if rules := &c.Market.Symbol; rules.QuoteAsset == "" {
		completeDelisted(rules, c.State.Totals.Asset)
	}
	c.State.Epoch, c.SendTimeout = int64(epoch), exchange.Micros(r.config.SendTimeout.Microseconds())
	cluster, generation := r.member.Cluster()
	c.Prefix = trader.Prefix(cluster, generation, symbol, book)
	c.Definition, closeStrategy, err = script.Find(ctx, r.db.Replicated, c.Settings.Strategy, r.logOf(symbol, book))
	return c, closeStrategy, err
}

// completeDelisted gives rules to a symbol that was delisted before this node saw it, so that its books can be stopped.
func completeDelisted(rules *exchange.Symbol, quote string) {
	rules.BaseAsset, rules.QuoteAsset = strings.TrimSuffix(rules.Name, quote), quote
	rules.Filters.TickSize, rules.Filters.StepSize = exchange.Units(1).Decimal(), exchange.Units(1).Decimal()
}

// readBook reads the state of a book from this node's copy of the replicated state. Steps of
// earlier epochs are in it, because the assignment to this node came after them. Steps of an
// earlier trader in the same epoch may be missing, or even be on their way to the log: they are
// superseded first.
func (r *Runner) readBook(ctx context.Context, symbol, book string, epoch uint64, restarted bool) (strategy.BookState, []*strategy.Position, error) {
	var revision int64
	if restarted {
		open := &replicated.StepChange{Node: r.member.Name(), Open: true,
			Step: strategy.Step{BookState: strategy.BookState{Symbol: symbol, Book: book, Epoch: int64(epoch)}}}
		result, err := r.member.Propose(ctx, replicated.Command{Step: open})
		if err != nil {
			return strategy.BookState{}, nil, err
		}
		revision = result.Revision
	}
	for {
		state, positions, err := r.db.Replicated.Book(ctx, symbol, book)
		if err != nil || state.Revision >= revision {
			return state, positions, err
		}
		if err := exchange.Sleep(ctx, revisionPause); err != nil { // until the step is applied here
			return strategy.BookState{}, nil, err
		}
	}
}

// stepLog writes the steps of this node's books under an epoch. It implements trading.Log.
type stepLog struct {
	*Runner
	epoch uint64
}

// Commit implements trading.Log.
func (l stepLog) Commit(ctx context.Context, s strategy.Step) (refused map[string]string, err error) {
	s.Epoch = int64(l.epoch)
	result, err := l.member.Propose(ctx, replicated.Command{Step: &replicated.StepChange{Node: l.member.Name(), Step: s}})
	return result.Refused, err
}
