package node

import (
	"context"
	"fmt"
	"time"

	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/exchange/registry"
	"hedgehog/node/imports"
	"hedgehog/node/member"
	"hedgehog/storage"
)

// connection is the client of the exchange.
type connection struct {
	client exchange.Client
	url    string // of the REST API; empty without one
}

// openExchange returns a client of the exchange. It sends an order only if the node has a lease that
// outlasts the order's receive window.
func (n *Node) openExchange(db *storage.DB, m *member.Member) (c connection, err error) {
	config := n.exchange.Config
	c.url = config.RESTURL
	config.Guard = func(_ context.Context, symbol string, timestamp time.Time, window time.Duration) error {
		return m.Guard().Check(symbol, timestamp, window)
	}
	config.Jitter = n.env.Jitter
	config.Now = time.Now
	n.env.Exchange(&config)
	if n.exchange.Paper {
		c.client, err = n.openPaper(config, db, m)
	} else {
		c.client, err = n.exchange.NewClient(config, n.log)
	}
	if err != nil {
		return c, fmt.Errorf("exchange %s: %w", n.config.Exchange, err)
	}
	return c, nil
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

// importsConfig returns the sources of past trades and candles. An exchange at another URL has no archive.
func (n *Node) importsConfig(disk *diskWatch) imports.Config {
	c := imports.Config{
		DataDir: n.config.DataDir, UserAgent: n.exchange.Config.UserAgent, MaxFile: imports.MaxFile,
		Unlimited: n.exchange.Name == registry.Sim, DiskProblem: disk.Problem, Now: n.env.Now,
	}
	if n.config.RESTURL == "" {
		c.Archive = map[string]string{"binance": history.Archive, "okx": history.ArchiveOfOKX}[n.exchange.Archive]
		c.OKX = n.exchange.Archive == "okx"
	}
	return c
}
