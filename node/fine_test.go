package node_test

import (
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// olderGossip shows all members as nodes of an older release, until they are upgraded.
type olderGossip struct {
	member.Gossip
	version  strategy.ClusterVersion
	upgraded *atomic.Bool
}

func (g olderGossip) Members() []gossip.Member {
	members := slices.Clone(g.Gossip.Members())
	for i := range members {
		if !g.upgraded.Load() {
			members[i].Meta.Commands = int(g.version)
		}
	}
	return members
}

func TestSymbolsWithMoreThanEightPlacesWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	const fine = "BABYDOGE-USDT"
	var upgraded atomic.Bool
	env := node.DefaultEnvironment()
	open := env.OpenGossip
	env.OpenGossip = func(c gossip.Config, log *slog.Logger) (member.Gossip, error) {
		g, err := open(c, log)
		return olderGossip{g, strategy.V03, &upgraded}, err
	}
	web := serveOKX(t, okxserver.DefaultConfig(), sim.DefaultConfig(simulatedInfo(t, "XRPUSDT", "BABYDOGEUSDT")))
	n := startNodeIn(t, env, func(c *node.Config) { c.Exchange = "okx+" + web.URL })
	stream := api.Change{Streaming: new(true)}
	for _, spelling := range []string{fine, "babydoge/usdt", "babydogeusdt"} {
		if _, err := n.Change(t.Context(), spelling, stream); statusOf(t, err) != 409 || !strings.Contains(err.Error(), "nodes of release 0.4 cannot trade") {
			t.Errorf("%s: error %v, want status 409 and the reason", spelling, err)
		}
	}
	if all, err := n.Symbols(t.Context(), false); err != nil || len(all) != 1 {
		t.Errorf("symbols %+v, %v; want only XRP-USDT", all, err)
	}

	upgraded.Store(true)
	n.mustChange(t, "XRP-USDT", stream) // any change has the leader look at the members again
	waitFor(t, "the symbol to start", func() (api.Settings, bool) {
		s, err := n.Change(t.Context(), fine, stream)
		return s, err == nil
	})
}
