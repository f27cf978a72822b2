package e2e_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// The stops and the other orders are far from the price, so none of them fills.
func TestReleasedPositionsKeepTheirStopsThroughAnUpgrade(t *testing.T) {
	if *releasedProgram == "" {
		t.Skip("make upgrade-check runs it, with the program of a release")
	}
	const deal = " --budget 400 --set safety_orders=1 --set deviation=12% --set profit_target=15% --stop-loss 16%"
	for _, market := range []struct {
		name, protocol  string
		listed, symbols []string // as the simulated exchange and as the nodes name them
		commands        []string // open a position in each symbol
		orders          int      // that then rest at the exchange
	}{
		{
			name:    "Binance spot",
			listed:  []string{"BTCUSDT", "ETHUSDT", "LTCUSDT"},
			symbols: []string{"BTCUSDT", "ETHUSDT", "LTCUSDT"},
			commands: []string{
				"basket start deals --strategy dca --symbols BTCUSDT,ETHUSDT --hold 2" + deal,
				"portfolio start chart --budget 400 --symbols LTCUSDT --stop-loss 16%",
				"signal chart LTCUSDT long",
			},
			orders: 7,
		},
		{
			name:     "OKX futures",
			protocol: "okx-futures+",
			listed:   []string{"BTCUSDT.P", "ETHUSDT.P", "LTCUSDT.P", "XRPUSDT"}, // the verifier needs a spot symbol
			symbols:  []string{"BTC-USDT.P", "ETH-USDT.P", "LTC-USDT.P"},
			commands: []string{
				"trade start BTC-USDT.P --strategy dca --leverage 2" + deal,
				"trade start ETH-USDT.P --strategy dca-short --leverage 2" + deal,
				"portfolio start chart --budget 400 --symbols LTC-USDT.P --leverage 2 --stop-loss 16%",
				"signal chart LTC-USDT.P short",
			},
			orders: 5,
		},
	} {
		t.Run(market.name, func(t *testing.T) {
			c := newCluster(t, market.symbols, append(zigzag(t, market.listed...), "--okx-limit-factor", "10"))
			c.exchange = market.protocol + c.exchange
			c.placeNode = func(m *member) {
				m.bind, m.http = commandtest.NodeAddress(t), commandtest.NodeAddress(t)
				m.at = runs(*releasedProgram)
			}
			c.startCluster("n1", "n2", "n3")
			stopWatching := c.watchReplicas()
			defer stopWatching()
			for _, line := range market.commands {
				c.ask(c.any(), strings.Fields(line)...)
			}
			c.command(append([]string{"collect", "start"}, c.symbols...)...)
			eventually(t, "the stops", c.allSymbolsHaveStops)
			c.awaitNewTrades(time.Now()) // an entry's stop can still move to the price of its fill
			eventually(t, "all orders", func() bool { return len(c.restingOrders()) == market.orders })
			c.upgradeWithoutTrades()

			c.command("halt", "--sell", "--yes")
			eventually(t, "the end of all positions and orders", func() bool {
				open := slices.ContainsFunc(c.positions(true), func(p *api.Position) bool { return p.End == 0 })
				return !open && len(c.restingOrders()) == 0
			})
			c.ask(c.any(), "reconcile")
		})
	}
}

// allSymbolsHaveStops reports whether the journal has an open stop order for each symbol.
func (c *cluster) allSymbolsHaveStops() bool {
	stops := make(map[string]string) // symbols by client order id
	for _, e := range c.entries() {
		switch {
		case e.Status.Done():
			delete(stops, e.ClientOrderID)
		case e.Event == sim.JournalOrder && e.Type.HasStopPrice():
			stops[e.ClientOrderID] = e.Symbol
		}
	}
	symbols := slices.Compact(slices.Sorted(maps.Values(stops)))
	return len(symbols) == len(c.symbols)
}

// upgradeWithoutTrades upgrades node by node. It checks that no stop order changes, that nothing is bought or sold, and that the same
// orders rest afterwards.
func (c *cluster) upgradeWithoutTrades() {
	c.t.Helper()
	before, want := c.entries(), c.restingOrders()
	c.followUpgrade("n1", environment{}, ownVersion, func(*member) {})
	c.awaitNewVersion()
	upgraded := time.Now()
	c.awaitTrading(c.symbols...)
	c.awaitNewTrades(upgraded)

	for _, e := range c.entries()[len(before):] {
		if e.Event == sim.JournalFill || e.Type.HasStopPrice() {
			c.t.Errorf("during the upgrade: %+v", e)
		}
	}
	if got := c.restingOrders(); !slices.Equal(got, want) {
		c.t.Errorf("after the upgrade, the orders are %q, want %q", got, want)
	}
}
