package integration_test

import (
	"strings"
	"testing"

	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
)

// awaitPrices returns the account of a node once it has an id and a kind of prices.
func awaitPrices(t *testing.T, n *testNode, want exchange.PriceKind) (a api.Account) {
	t.Helper()
	waitFor(t, "an account with "+string(want)+" prices", func() (api.Account, bool) {
		var err error
		a, err = n.Account(t.Context())
		return a, err == nil && a.Prices == want && a.ID != "" && (want == exchange.Classic) != strings.Contains(a.ID, string(want))
	})
	return a
}

func TestJoiningNodeAdoptsTheClustersPrices(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		for first, want := range map[exchange.PriceKind]exchange.PriceKind{"": exchange.Lively, exchange.Classic: exchange.Classic} {
			secret, err := peer.NewSecret()
			if err != nil {
				t.Fatal(err)
			}
			n1 := startNodeIn(t, environment(t), func(c *node.Config) { c.Secret, c.SimPrices = secret, first })
			n2 := startNodeIn(t, environment(t), func(c *node.Config) { c.Name, c.Secret, c.Join = "n2", secret, []string{n1.node.Gossip()} })
			if a, b := awaitPrices(t, n1, want), awaitPrices(t, n2, want); a.ID != b.ID {
				t.Errorf("accounts %q and %q", a.ID, b.ID)
			}
		}
	})
}

func TestClusterKeepsItsPrices(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		dir := t.TempDir()
		run := func(kind exchange.PriceKind, newAccount bool, want exchange.PriceKind) (id string) {
			t.Helper()
			n := startNodeIn(t, environment(t), func(c *node.Config) {
				c.DataDir = dir
				c.SimPrices, c.NewAccount = kind, newAccount
			})
			id = awaitPrices(t, n, want).ID
			if err := n.stop(); err != nil {
				t.Fatal(err)
			}
			return id
		}
		// This is the account that releases up to 0.4 store and announce.
		if id := run(exchange.Classic, false, exchange.Classic); id != "seed 1" {
			t.Errorf("classic prices have the account %q, want seed 1", id)
		}
		run("", false, exchange.Classic)
		run(exchange.Realistic, true, exchange.Realistic)
		run("", true, exchange.Realistic)
	})
}
