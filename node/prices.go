package node

import (
	"cmp"
	"context"
	"errors"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
)

// openPrices opens the market of the exchange sim with the cluster's prices, and returns the node's account. The id of that
// account names the prices. So they are replicated and backed up, and a node with other prices stops instead of trading,
// whatever its release is.
func (n *Node) openPrices(ctx context.Context, db *storage.DB, m *member.Member, market *sim.GeneratedMarket) (replicated.Account, error) {
	stored, err := n.clusterAccount(ctx, db, m)
	if err != nil {
		return replicated.Account{}, err
	}
	prices := n.pricesFor(stored)
	market.Open(prices)
	return n.account(prices), nil
}

// clusterAccount returns the account of the cluster. One that has none yet gets that of this node.
func (n *Node) clusterAccount(ctx context.Context, db *storage.DB, m *member.Member) (replicated.Account, error) {
	own := replicated.Command{Account: &replicated.AccountChange{Account: n.account(n.pricesFor(replicated.Account{}))}}
	if n.config.NewAccount { // another node may have replaced the account already, so this one has to catch up
		blank := *own.Account
		blank.ID = "" // fits all prices
		if _, err := m.Change(ctx, replicated.Command{Account: &blank}); err != nil && !errors.Is(err, replicated.ErrConflict) {
			return replicated.Account{}, err
		}
	}
	for {
		changed := m.Changed()
		state, err := db.Replicated.RiskState(ctx)
		if err != nil || state.Account.Exchange != "" {
			return state.Account, err
		}
		if _, err := m.Propose(ctx, own); err != nil && !errors.Is(err, replicated.ErrConflict) {
			return replicated.Account{}, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return replicated.Account{}, context.Cause(ctx)
		}
	}
}

// pricesFor returns the prices of the cluster's account, unless it has none or the node is configured for others.
func (n *Node) pricesFor(a replicated.Account) sim.Prices {
	kept, err := sim.ParsePrices(a.ID)
	if a.Exchange == n.exchange.Name && err == nil && cmp.Or(n.config.SimPrices, kept.Kind) == kept.Kind {
		kept.Seed = n.config.SimSeed
		return kept
	}
	since := exchange.CandleStart(exchange.MicrosOf(n.env.Now()), 1) // the id has no seconds
	return sim.Prices{Kind: cmp.Or(n.config.SimPrices, exchange.Lively), Seed: n.config.SimSeed, Since: since}
}
