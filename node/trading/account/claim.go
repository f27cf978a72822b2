package account

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
)

// Claim announces a node's account to the cluster, so that all nodes trade with the same one. It decides
// whether the node may own symbols.
type Claim struct {
	find     func(context.Context) (replicated.Account, error)
	account  *replicated.Account // from find, without the id that the watcher finds out
	replace  bool
	watcher  *Watcher // nil: the node has no API key
	member   *member.Member
	log      *slog.Logger
	canTrade atomic.Bool
	stored   atomic.Pointer[replicated.Account]

	announced chan struct{}
	first     sync.Once // closes announced
}

// NewClaim returns a Claim for the account that find returns, whose id the watcher finds out. Run calls find until it
// succeeds. The watcher is nil for a node without an API key, which has play money or only market data.
// With replace, the cluster moves to the account if it has another one.
func NewClaim(find func(context.Context) (replicated.Account, error), replace bool, w *Watcher, m *member.Member, log *slog.Logger) *Claim {
	return &Claim{find: find, replace: replace, watcher: w, member: m, log: log, announced: make(chan struct{})}
}

// Announced returns a channel that is closed when the cluster has accepted the account.
func (c *Claim) Announced() <-chan struct{} { return c.announced }

// Problem returns why the node cannot trade with the cluster's account, or "" if it can or Watcher.Problem has the reason.
func (c *Claim) Problem() string {
	if c.canTrade.Load() || c.watcher != nil && c.watcher.Problem() != "" {
		return ""
	}
	select {
	case <-c.announced:
		if c.watcher == nil {
			return "it has no API key"
		}
		return "its API key has not been checked yet"
	default:
		return "it is starting"
	}
}

// StateChanged takes the account from the replicated state.
func (c *Claim) StateChanged(a replicated.Account) { c.stored.Store(&a) }

// Run announces the account when its key was accepted, and again when something changes, until ctx ends.
// It stops the node if the cluster has another account.
func (c *Claim) Run(ctx context.Context) error {
	for {
		changed := c.member.Changed()
		var checked <-chan struct{}
		if c.watcher != nil {
			checked = c.watcher.Changed()
		}
		if err := c.announce(ctx); err != nil {
			if errors.Is(err, replicated.ErrConflict) {
				c.setCanTrade(false)
				c.member.StopWith(fmt.Errorf("%w: use another --data-dir for this account, or start the node with the cluster's exchange and key. To move the whole cluster to this account, use --new-account, which deletes its positions and profits and starts with trading off", err))
			}
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			c.log.Warn("account not announced to the cluster, trying again", "error", err)
			if err := exchange.Sleep(ctx, claimPause); err != nil {
				return err
			}
			continue
		}
		if err := c.await(ctx, changed, checked); err != nil {
			return err
		}
	}
}

// claimPause is the pause after a failure.
const claimPause = time.Second

// await returns when the key was checked with another result, or the cluster has another account.
func (c *Claim) await(ctx context.Context, changed, checked <-chan struct{}) error {
	before := c.stored.Load()
	for {
		select {
		case <-checked:
			return nil
		case <-changed:
			changed = c.member.Changed()
			if now := c.stored.Load(); before == nil || now.Exchange != before.Exchange || now.ID != before.ID {
				return nil
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// announce proposes the account to the cluster, and sets whether the node can trade.
func (c *Claim) announce(ctx context.Context) error {
	if c.account == nil {
		a, err := c.find(ctx)
		if err != nil {
			return err
		}
		c.account = &a
	}
	a, canTrade, replaced := *c.account, true, c.replace
	if c.watcher != nil {
		known, ok := c.watcher.Account()
		a.ID, canTrade = known.ID, ok && c.watcher.MayTrade()
	}
	result, err := c.member.Propose(ctx, replicated.Command{Account: &replicated.AccountChange{Account: a, Replace: c.replace}})
	if err != nil {
		return err
	}
	// A node that still replays the log would not know of the symbols that it gets.
	if err := c.member.AwaitApplied(ctx, result.Index); err != nil {
		return err
	}
	c.first.Do(func() { close(c.announced) })
	if c.watcher == nil || a.ID != "" {
		c.replace = false // another node may move the cluster on
	}
	stored := c.stored.Load()
	switch {
	case stored == nil:
	case c.watcher == nil && a.Wallet == nil && stored.ID != "":
		canTrade = false // the cluster trades, and this node has no key
	case !replaced && stored.Wallet != nil && !maps.EqualFunc(a.Wallet, stored.Wallet, decimal.Decimal.Equal):
		c.log.Warn("the cluster has a wallet already, so --wallet has no effect; to begin again with another one, see --new-account")
	}
	c.setCanTrade(canTrade)
	return nil
}

func (c *Claim) setCanTrade(can bool) {
	if c.canTrade.Swap(can) != can {
		c.member.Wake()
	}
}
