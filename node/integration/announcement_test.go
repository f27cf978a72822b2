package integration_test

import (
	"strings"
	"testing"
	"time"

	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// startUnannounced starts trading XRPUSDT at an exchange. The account is committed only after three seconds of trades.
func startUnannounced(t *testing.T, m *testExchange, exchange string) *testNode {
	t.Helper()
	log, env := withBlockingConsensus(t, func(c replicated.Command) bool { return c.Account != nil })
	defer close(log.release)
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
		m.tradeUntil(t, n, "0.5", "a refusal", func(s api.SymbolStatus) bool { return strings.Contains(s.TradingError(), "real money") })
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
