package orders

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

const haltUnclaimedPath = "/api/v1/halt/unclaimed"

const (
	// enforcePause is the time between two looks whether a halt has lost buy orders to cancel.
	enforcePause = 3001 * time.Millisecond
	// lostBuysTimeout is how long one attempt to cancel them may take. It is shorter than "hedgehog halt" waits for an answer.
	lostBuysTimeout = 12 * time.Second
	// lostBuyPause is the time between two attempts to cancel one of them. The symbol's owner may have no lease yet.
	lostBuyPause = 503 * time.Millisecond
)

// EnforceHalt cancels the buy orders that a restore has left without a book whenever trading is halted, until ctx ends.
// No trader does that. Run it on the leader.
func (cs *Claims) EnforceHalt(ctx context.Context) error {
	if _, generation := cs.member.Cluster(); generation <= 1 {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	var done []replicated.UnclaimedCoins // these have no buy orders
	for {
		if err := exchange.Sleep(ctx, enforcePause); err != nil {
			return err
		}
		restored, err := cs.lost.State(ctx)
		if err != nil || slices.EqualFunc(done, restored.Coins, func(a, b replicated.UnclaimedCoins) bool { return a.Symbol == b.Symbol && a.Open == b.Open }) {
			continue
		}
		if safety, err := cs.db.RiskState(ctx); err != nil || safety.Halt.Level == strategy.NotHalted {
			continue
		}
		left, err := cs.HaltUnclaimed(ctx)
		for _, s := range left.Symbols {
			if s.Error != "" {
				err = errors.Join(err, fmt.Errorf("%s: %s", s.Symbol, s.Error))
			}
		}
		if err == nil {
			done = restored.Coins
		} else if ctx.Err() == nil {
			cs.log.Warn("buy orders without a strategy not cancelled, trying again", "error", err)
		}
	}
}

// HaltUnclaimed cancels the buy orders that a restore has left without a book, and returns what is left. Their sell orders
// stay, and protect the coins. Trading must be halted. A node without an API key asks another one.
func (cs *Claims) HaltUnclaimed(ctx context.Context) (left api.Unclaimed, err error) {
	restored, err := cs.lost.State(ctx)
	if err != nil || restored.Current == 0 {
		return left, err
	}
	if member.Caller(ctx) == "" { // that node has looked, and this one can be behind
		safety, err := cs.db.RiskState(ctx)
		if err != nil {
			return left, err
		}
		if safety.Halt.Level == strategy.NotHalted {
			return left, fmt.Errorf("%w: trading is not halted: use 'hedgehog halt'", replicated.ErrConflict)
		}
	}
	if cs.unclaimed == nil {
		reader := cs.risk.AccountReader()
		if reader != "" && !cs.mayTrade && member.Caller(ctx) == "" {
			ctx, cancel := context.WithTimeout(ctx, lostBuysTimeout+time.Second)
			defer cancel()
			return left, cs.member.Post(ctx, reader, haltUnclaimedPath, struct{}{}, &left)
		}
		if len(restored.Coins) > 0 {
			return left, service.ErrNoAccount
		}
		return left, nil
	}
	ctx, cancel := context.WithTimeout(member.WithCaller(ctx, ""), lostBuysTimeout) // the owners are asked by this node
	defer cancel()
	left = api.Unclaimed{Searching: restored.Searching, Symbols: make([]api.UnclaimedSymbol, len(restored.Coins))}
	left.Behind, err = cs.booksBehind(ctx, restored.Current)
	if err != nil {
		return left, err
	}
	if cs.client.Traits().SharedPosition {
		reading, _, err := cs.check.ReadAll(ctx)
		if err != nil {
			return left, err
		}
		for _, p := range reading.LostPositions() {
			left.Positions = append(left.Positions, api.UnclaimedPosition{Symbol: p.Symbol, Size: p.Size})
		}
	}
	var symbols errgroup.Group
	symbols.SetLimit(exchange.MaxParallel)
	for i, coins := range restored.Coins {
		symbols.Go(func() error {
			if err := cs.cancelLostBuys(ctx, coins, &left.Symbols[i]); err != nil {
				left.Symbols[i].Error = err.Error()
			}
			return nil
		})
	}
	return left, symbols.Wait()
}

// booksBehind returns the books that can have orders from before a generation, and have not looked for them yet.
func (cs *Claims) booksBehind(ctx context.Context, generation int64) (names []string, err error) {
	states, err := cs.db.BookStates(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, s := range states {
		if !trader.Recovered(s, generation) {
			continue
		}
		settings, err := cs.db.Settings(ctx, s.Symbol)
		if err != nil {
			return nil, err
		}
		book, exists := settings.Book(s.Book)
		if exists && (book.Status != strategy.Off || s.Totals.Positions > 0) {
			names = append(names, s.Symbol+"/"+s.Book)
		}
	}
	return names, nil
}

// cancelLostBuys cancels the lost buy orders of a symbol. It fills in left as far as it gets.
func (cs *Claims) cancelLostBuys(ctx context.Context, coins replicated.UnclaimedCoins, left *api.UnclaimedSymbol) error {
	left.Symbol, left.Quantity = coins.Symbol, coins.Quantity.Sub(coins.Missing)
	rules, err := cs.symbols.LastRules(ctx, coins.Symbol)
	if left.BaseAsset = rules.BaseAsset; err != nil || coins.Open == 0 {
		return err
	}
	open, quantity, err := cs.unclaimed.Buying(ctx, &rules, coins)
	if err != nil {
		return err
	}
	if left.Open, left.Quantity = open, decimal.Max(decimal.Zero, quantity.Sub(coins.Missing)); len(open) == 0 {
		return nil
	}
	settings, err := cs.db.Settings(ctx, coins.Symbol)
	if err == nil && !slices.ContainsFunc(settings.Books, func(b strategy.Settings) bool { return b.Status != strategy.Off }) {
		err = cs.manual.openManualBook(ctx, coins.Symbol) // so that the symbol has an owner with a lease
	}
	if err != nil {
		return err
	}
	ended, errs := exchange.Parallel(open, func(o exchange.Order) (exchange.Order, error) {
		return cs.endOrder(ctx, exchange.OrderRef{Symbol: coins.Symbol, ClientID: o.ClientID})
	})
	left.Open = []exchange.Order{}
	for i, o := range ended {
		if errs[i] != nil {
			left.Open = append(left.Open, open[i])
			continue
		}
		if o.Status == exchange.Canceled {
			left.Canceled++
		}
		left.Quantity = left.Quantity.Add(o.ExecutedQuantity.Sub(open[i].ExecutedQuantity))
	}
	return cmp.Or(errs...)
}

// endOrder tries to cancel an order until it has ended, and returns its final state.
func (cs *Claims) endOrder(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	for {
		o, err := cs.manual.CancelOrder(ctx, api.CancelRequest{Symbol: ref.Symbol, ClientID: ref.ClientID})
		if err == nil && o.Status.Done() {
			return o, nil
		}
		if o, err := cs.client.Order(ctx, ref); err == nil && o.Status.Done() {
			return o, nil
		}
		if ended := exchange.Sleep(ctx, lostBuyPause); ended != nil {
			return o, cmp.Or(err, ended)
		}
	}
}
