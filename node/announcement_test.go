package node_test

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
)

// lateAccount is a log that commits the announcement of an account only when due is closed.
type lateAccount struct {
	member.Consensus
	due <-chan struct{}
}

func (l lateAccount) Propose(ctx context.Context, command []byte) (any, error) {
	if c, err := replicated.DecodeCommand(command); err == nil && c.Account != nil {
		select {
		case <-l.due:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	return l.Consensus.Propose(ctx, command)
}

// startUnannounced starts trading XRPUSDT at an exchange. The log gets the account after some seconds of trades.
func startUnannounced(t *testing.T, m *testExchange, exchange string) *testNode {
	t.Helper()
	env, due := environment(t), make(chan struct{})
	defer close(due)
	open := env.OpenConsensus
	env.OpenConsensus = func(c consensus.Config, s consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (member.Consensus, error) {
		opened, err := open(c, s, l, d, log)
		return lateAccount{opened, due}, err
	}
	n := startNodeIn(t, env, func(c *node.Config) {
		at := binance.At(m.url)
		c.Exchange, c.RESTURL, c.StreamURL, c.APIURL = exchange, at.RESTURL, at.StreamURL, at.APIURL
		c.APIKey, c.APISecret = binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret
		c.Wallet = map[string]decimal.Decimal{"USDT": decimal.New(1000, 0)}
	})
	n.mustChange(t, "XRPUSDT", allParts())
	for range 3 {
		m.tradeUntil(t, n, "0.5", "a trade", func(s api.SymbolStatus) bool { return s.LastTradeID > 0 })
		time.Sleep(time.Second)
	}
	return n
}

func TestRealMoneyIsNotSpentBeforeTheLogKnowsTheAccount(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newExchange(t)
		n := startUnannounced(t, m, "binance")
		if open := m.openOrders(t); len(open) > 0 {
			t.Fatalf("orders %+v, though real money is not allowed", open)
		}
		m.tradeUntil(t, n, "0.5", "a refusal", func(s api.SymbolStatus) bool { return strings.Contains(s.TradingError, "real money") })
	})
}

func TestPlayMoneyIsThereIfTheLogLearnsOfItLate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newExchange(t)
		n := startUnannounced(t, m, "paper")
		m.tradeUntil(t, n, "0.5", "a buy order", func(s api.SymbolStatus) bool { return s.OpenPositions == 1 })
		o, err := n.Overview(t.Context())
		if err != nil || len(o.Assets) != 1 {
			t.Fatalf("overview %+v, %v", o, err)
		}
		if a := o.Assets[0]; a.Free == nil || a.Free.Add(a.Buying).String() != "1000" {
			t.Errorf("%v free and %s in orders, want 1000 together", a.Free, a.Buying)
		}
	})
}
