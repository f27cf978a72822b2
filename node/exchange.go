package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/exchange/paper"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/node/history/imports"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy/trader"
)

// connection is the client of the exchange.
type connection struct {
	client exchange.Client
	url    string // of the REST API; empty without one
	// account returns the node's account there. The exchange sim has no prices until that has succeeded, which it may once.
	account func(context.Context) (replicated.Account, error)
}

// clock returns a function that estimates the time of the exchange's clock. Until that is measured, it returns the local time.
func (c connection) clock(now func() time.Time) func() exchange.Micros {
	return func() exchange.Micros { return exchange.MicrosOf(c.client.Clock().Exchange(now())) }
}

// openExchange returns a client of the exchange. It sends an order only if the node has a lease that
// outlasts the order's receive window, and is not about to lose its symbols for not reaching the exchange.
func (n *Node) openExchange(db *storage.DB, m *member.Member) (c connection, err error) {
	config := n.exchange.Config
	c.url = config.RESTURL
	config.Guard = func(_ context.Context, symbol string, timestamp time.Time, window time.Duration) error {
		if awaitsSuccessor(m) {
			return errAwaitsSuccessor
		}
		return m.Guard().Check(symbol, timestamp, window)
	}
	config.OwnsOrder = func(clientID string) bool {
		id, _ := m.Cluster()
		return trader.HasPrefix(clientID, trader.ClusterPrefix(id))
	}
	config.StoredOrder = db.Market.OrderByClientID
	config.Jitter = n.env.Jitter
	config.Now = time.Now
	n.env.Exchange(&config)
	var market paper.Market
	if n.exchange.Generated {
		var generated *sim.GeneratedMarket
		generated, err = sim.NewGeneratedMarket(withPerpetuals(n.config.SimSymbols), config.Now)
		market = generated
		c.account = func(ctx context.Context) (replicated.Account, error) { return n.openPrices(ctx, db, m, generated) }
	} else {
		c.client, err = n.exchange.NewClient(config, n.log)
		market = c.client
		c.account = func(context.Context) (replicated.Account, error) { return n.account(sim.Prices{}), nil }
	}
	if err == nil && n.exchange.Paper {
		c.client, err = n.openPaper(market, config, db, m)
	}
	if err == nil {
		err = c.client.Traits().Validate()
	}
	if err != nil {
		return c, fmt.Errorf("exchange %s: %w", n.config.Exchange, err)
	}
	return c, nil
}

// withPerpetuals adds a perpetual for each spot symbol in USDT.
func withPerpetuals(symbols []string) []string {
	all := slices.Clone(symbols)
	for _, s := range symbols {
		if name := s + exchange.PerpetualSuffix; strings.HasSuffix(s, "USDT") && exchange.ValidSymbolName(name) {
			all = append(all, name)
		}
	}
	return all
}

// Run waits until ctx ends and closes the client.
func (c connection) Run(ctx context.Context) error {
	<-ctx.Done()
	c.client.Close()
	return nil
}

// shareLimits divides the exchange's rate limits among the nodes of the cluster, until ctx ends.
func (c connection) shareLimits(ctx context.Context, m *member.Member) error {
	for {
		changed := m.Changed()
		c.client.ShareLimits(m.RateLimitSharers())
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// importsConfig returns the sources of past trades and candles.
func (n *Node) importsConfig(traits exchange.MarketTraits) imports.Config {
	archive := cmp.Or(n.config.BaseURL, history.ArchiveURL(traits.Archive), history.Archive)
	return imports.Config{
		DataDir: n.config.DataDir, Traits: traits, ArchiveURL: archive, UserAgent: n.exchange.Config.UserAgent,
		MaxFile: imports.MaxFile, Unlimited: n.exchange.Generated, Now: n.env.Now,
		Simulated: n.exchange.Generated || n.exchange.Simulated, ArchivedPrices: registry.HasArchivedPrices(n.exchange.Name),
		Room: func() int64 { return n.env.RoomForImports(n.config.DataDir) },
	}
}
