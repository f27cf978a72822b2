package orders

import (
	"context"
	"fmt"
	"log/slog"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/monitor"
	"hedgehog/node/app/service"
	"hedgehog/node/app/unclaimed"
	"hedgehog/node/member"
	"hedgehog/node/trading"
	"hedgehog/node/trading/check"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/trader"
)

// Paths to which forwardToOwner sends claims.
const (
	adoptPath   = "/api/v1/positions/adopt"
	releasePath = "/api/v1/positions/release"
)

// Claims adopts or releases the coins that a restore has left without a book, and cancels their buy orders during a halt.
type Claims struct {
	mayTrade  bool
	db        *replicated.DB
	member    *member.Member
	symbols   *symbols.Registry
	books     *trading.Books
	risk      *trading.Risk
	client    exchange.Client
	unclaimed *unclaimed.Search // nil: the node has no API key
	check     *check.Checker
	lost      *monitor.LostCoins
	manual    *Manual
	log       *slog.Logger
}

// Adopt moves the coins of a symbol that a restore has left without a book to the book for orders by hand, as a
// position at their cost. It cancels the orders that no book has.
func (cs *Claims) Adopt(ctx context.Context, r api.ClaimRequest) (api.Claim, error) {
	return cs.claim(ctx, r, true)
}

// Release is Adopt, but leaves the coins to the user.
func (cs *Claims) Release(ctx context.Context, r api.ClaimRequest) (api.Claim, error) {
	return cs.claim(ctx, r, false)
}

func (cs *Claims) claim(ctx context.Context, r api.ClaimRequest, adopt bool) (api.Claim, error) {
	if _, err := cs.symbols.Settings(ctx, r.Symbol); err != nil {
		return api.Claim{}, err
	}
	found, err := cs.db.Unclaimed(ctx)
	if err != nil {
		return api.Claim{}, err
	}
	_, generation := cs.member.Cluster()
	coins, ok := found.Of(r.Symbol)
	switch {
	case !ok:
		return api.Claim{}, &service.Error{Kind: service.ErrNotFound, Text: fmt.Sprintf("no restore has left coins of %s without a strategy: 'hedgehog status' shows the symbols that have some", r.Symbol)}
	case found.Generation != generation || found.Final == 0:
		return api.Claim{}, fmt.Errorf("%w: orders of the former cluster can still arrive: try again in a minute", replicated.ErrConflict)
	case cs.unclaimed == nil:
		return api.Claim{}, service.ErrNoAccount
	case adopt && coins.Own.IsPositive():
		return api.Claim{}, fmt.Errorf("%w: the backup lacks how many coins you gave with --own, and their cost: "+
			"run 'hedgehog position release %s', and then start the strategy with --own again", replicated.ErrConflict, r.Symbol)
	case !adopt && coins.Open == 0:
		return cs.claimHere(ctx, coins, false)
	}
	if member.Caller(ctx) == "" { // so that the symbol has an owner
		if err := cs.manual.openManualBook(ctx, r.Symbol); err != nil {
			return api.Claim{}, err
		}
	}
	path := map[bool]string{true: adoptPath, false: releasePath}[adopt]
	return forwardToOwner(ctx, cs.member, r.Symbol, path, r, func(ctx context.Context) (api.Claim, error) {
		return cs.claimHere(ctx, coins, adopt)
	})
}

// claimHere carries out a claim. The coins stay unclaimed until the last step, and each step can be repeated.
func (cs *Claims) claimHere(ctx context.Context, coins replicated.UnclaimedCoins, adopt bool) (api.Claim, error) {
	rules, err := cs.symbols.LastRules(ctx, coins.Symbol)
	if err != nil {
		return api.Claim{}, err
	}
	if adopt || coins.Open > 0 { // then this node has its lease, and no stop-loss is cancelled in vain
		if _, err := cs.books.AwaitTrader(ctx, coins.Symbol, manual.Name); err != nil {
			return api.Claim{}, err
		}
	}
	left, err := cs.unclaimed.Settle(ctx, &rules, coins)
	if err != nil {
		return api.Claim{}, err
	}
	claim := api.Claim{
		Symbol: coins.Symbol, BaseAsset: rules.BaseAsset, QuoteAsset: rules.QuoteAsset,
		Quantity: left.Quantity, Cost: left.Cost, Missing: left.Missing, Canceled: left.Canceled, Own: coins.Own.IsPositive(),
	}
	if adopt {
		if err := cs.adopt(ctx, &claim, coins.Since); err != nil {
			return api.Claim{}, err
		}
		safety, err := cs.db.RiskState(ctx)
		if err != nil {
			return api.Claim{}, err
		}
		claim.Selling = claim.Position != nil && safety.Halt.Level == strategy.HaltSell
	}
	_, generation := cs.member.Cluster()
	_, err = cs.member.Change(ctx, replicated.Command{Unclaimed: &replicated.UnclaimedChange{
		Unclaimed: replicated.Unclaimed{Generation: generation}, Ended: []string{coins.Symbol},
	}})
	return claim, err
}

// adopt opens the position of a claim for coins that were bought at a time, unless an earlier attempt has done so.
func (cs *Claims) adopt(ctx context.Context, claim *api.Claim, bought exchange.Micros) error {
	for p, err := range cs.db.SelectPositions(ctx, claim.Symbol, manual.Name, 0) {
		if err != nil {
			return err
		}
		if trader.IsAdopted(p, bought) {
			*claim = api.Claim{Symbol: claim.Symbol, BaseAsset: claim.BaseAsset, QuoteAsset: claim.QuoteAsset, Quantity: p.Bought, Cost: p.Cost, Position: p}
			return nil
		}
	}
	if claim.Quantity.IsZero() {
		return nil
	}
	t, err := cs.books.AwaitTrader(ctx, claim.Symbol, manual.Name)
	if err != nil {
		return err
	}
	var opened *strategy.Position // may change after an error: Do does not wait when ctx has ended
	quantity, cost := claim.Quantity, claim.Cost
	err = t.Do(ctx, func(b trader.Control, now exchange.Micros) (err error) {
		opened, err = b.Adopt(now, bought, quantity, cost)
		return err
	})
	if err != nil {
		return fmt.Errorf("%w: %w: try again, or keep the coins with 'hedgehog position release %s'", replicated.ErrConflict, err, claim.Symbol)
	}
	claim.Position = opened
	return nil
}
