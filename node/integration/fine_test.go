package integration_test

import (
	"testing"

	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
)

func TestSymbolWithMoreThanEightPlacesStartsInEverySpelling(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const fine = "BABYDOGE-USDT"
		address := serveOKX(t, okxserver.DefaultConfig(), sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "BABYDOGEUSDT")))
		n := startNode(t, func(c *node.Config) { c.Exchange = "okx+" + address })
		for _, spelling := range []string{fine, "babydoge/usdt", "babydogeusdt"} {
			if s, err := n.Change(t.Context(), spelling, api.Change{Streaming: new(true)}); err != nil || s.Symbol != fine {
				t.Errorf("%s: settings %+v, %v; want those of %s", spelling, s, err, fine)
			}
		}
	})
}
