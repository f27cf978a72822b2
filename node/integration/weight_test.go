package integration_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/node"
)

const startDCA = `{"symbols":ALL,"trading":{"strategy":"dca","budget":"200","stop_loss":"0.1","params":{"safety_orders":"1"}}}`

// untilNextMinute waits for a second of the next minute. The exchange counts the request weight by minutes.
func untilNextMinute(second time.Duration) {
	time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute + second*time.Second)))
}

func TestTradeStartReadTheOrdersOfEachSymbolTwice(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance-weight", 30, 1).start()
		untilNextMinute(1)
		r.send("POST /symbols/start", startDCA)
		r.untilAll(isBought)
		// A symbol needs its rates (20), its latest orders (20), its rules (2) and three orders. The rest is for the whole account.
		used, most := r.exchange.server.Weight("127.0.0.1"), 30*45+400
		t.Log("weight", used)
		if used > most {
			t.Errorf("a weight of %d until all symbols have bought, want at most %d", used, most)
		}
	})
}

func TestCheckOfTradeStartUsedUpTheNodesShareOfTheWeight(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance-weight", 72, 1)
		r.testNode = startClusterWith(t, r.exchange, func(*node.Config) {}, "n1", "n2", "n3").nodes["n1"]
		untilNextMinute(1)
		unchecked := func(w string) bool {
			return strings.HasPrefix(w, "Not checked: whether the settings fit the special fees")
		}
		if !slices.ContainsFunc(r.send("POST /symbols/start", startDCA), unchecked) {
			t.Error("no warning says that the symbols' own fees were not checked")
		}
		time.Sleep(20 * time.Second)
		if bought, used := r.symbolsWith(isBought), r.exchange.server.Weight("127.0.0.1"); bought != len(r.symbols) {
			t.Errorf("%d of %d symbols have bought, with a weight of %d", bought, len(r.symbols), used)
		}
		untilNextMinute(21)
		if slices.ContainsFunc(r.send("POST /symbols/start", startDCA), unchecked) {
			t.Error("a minute later, the fees are still not checked")
		}
	})
}
