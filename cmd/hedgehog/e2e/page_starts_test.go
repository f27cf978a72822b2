package e2e_test

import (
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/node/web/browsertest"
)

// TestOwnCoinsAndSignalsStartFromThePage hands coins over in a browser, and sends the alerts that a dialog shows.
func TestOwnCoinsAndSignalsStartFromThePage(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about half a minute")
	}
	browsertest.Script(t.Context(), t, pageSources, "") // skips the test if the page cannot be tested
	c := openRandomMarket(t, []string{"BTCUSDT", "ETHUSDT"}, "--balance", "USDT=100000", "--balance", "ETH=2")
	c.placeNode = func(m *member) {
		m.bind = commandtest.NodeAddress(t)
		m.at.env = []string{"HEDGEHOG_SIGNAL_HTTP=127.0.0.1:0"}
	}
	c.startCluster("n1", "n2", "n3")
	c.runScript("starts.mjs", map[string]any{})
}
