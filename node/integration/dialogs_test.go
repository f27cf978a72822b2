package integration_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/web/browsertest"
)

// steerPrices makes trades at 100 until the test ends. It returns an address at which /SYMBOL/PRICE sets another price.
func steerPrices(t *testing.T, m *testExchange, symbols []string) string {
	t.Helper()
	var prices sync.Map
	for _, symbol := range symbols {
		prices.Store(symbol, "100")
	}
	var trading sync.WaitGroup
	t.Cleanup(trading.Wait)
	trading.Go(func() {
		ticks := time.NewTicker(100 * time.Millisecond)
		defer ticks.Stop()
		for id := int64(1); ; id++ {
			for symbol, price := range prices.Range {
				trade := exchange.TradeEvent{Symbol: fmt.Sprint(symbol), ID: id, Price: exchange.MustParseUnits(fmt.Sprint(price)),
					Quantity: 1000e8, TradeTime: exchange.MicrosOf(m.engine.Now())}
				if err := m.engine.Trade(trade); err != nil {
					t.Error(err)
				}
			}
			select {
			case <-t.Context().Done():
				return
			case <-ticks.C:
			}
		}
	})
	control := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		symbol, price, _ := strings.Cut(r.URL.Path[1:], "/")
		prices.Store(symbol, price)
	}))
	t.Cleanup(control.Close)
	return control.URL
}

func TestADialogDoesWhatItLastShowedOrNothing(t *testing.T) {
	browsertest.Script(t.Context(), t, "../web", "") // skips the test if the page cannot be tested
	var symbols []string
	for _, coin := range strings.Fields("AAA BBB CCC DDD EEE FFF GGG HHH") {
		symbols = append(symbols, coin+"USDT")
	}
	config := sim.DefaultConfig(exchangetest.RealMarket(t, symbols...))
	config.Journal = filepath.Join(t.TempDir(), "journal.jsonl")
	m := serveExchange(t, config)
	control := steerPrices(t, m, symbols)
	n := startNode(t, func(c *node.Config) { c.Exchange = m.url })
	about := orFail(json.Marshal(map[string]string{"node": n.Address(), "control": control, "journal": config.Journal}))(t)
	said, err := browsertest.Script(t.Context(), t, "../web", "subjects.mjs", string(about)).CombinedOutput()
	t.Logf("%s", said)
	if err != nil {
		t.Error(err)
	}
}

func TestAChangeIsRefusedIfWhatItsUserSawHasChanged(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		steps{timePasses(5 * time.Second), userSets("dca", `"status":"on","budget":"500"`), timePasses(10 * time.Second)}.run(r)
		var before api.Versions
		r.must(json.Unmarshal(r.request("GET /versions", "", http.StatusOK), &before))
		held := orFail(r.nodes["n1"].Positions(t.Context(), "", false))(t)[0].Held.String()
		const tighten = `{"book":"dca","trading":{"stop_loss":"0.%d"}}`
		for i, c := range []struct {
			seen   string
			status int
		}{
			{"XRPUSDT/dca=" + before["XRPUSDT/dca"], http.StatusOK},
			{"XRPUSDT/dca=" + before["XRPUSDT/dca"], http.StatusPreconditionFailed},
			{"XRPUSDT/dca=", http.StatusPreconditionFailed},
			{"XRPUSDT/grid=, basket/core=, account/limits=" + before["account/limits"], http.StatusOK},
			{"XRPUSDT/dca/0=" + held + ",*/dca/*=" + held + ",XRPUSDT/grid/*=0", http.StatusOK},
			{"XRPUSDT/dca/1=" + held, http.StatusPreconditionFailed},
			{"XRPUSDT/dca/0=" + held + ",XRPUSDT/*/*=1", http.StatusPreconditionFailed},
			{"XRPUSDT/dca/0=1e999999999", http.StatusBadRequest},
			{"XRPUSDT=1", http.StatusBadRequest},
			{"XRPUSDT/dca", http.StatusBadRequest},
			{"a/b/c/d=1", http.StatusBadRequest},
			{strings.Repeat("a/b=,", 10) + "a/b=", http.StatusBadRequest},
		} {
			stop := 50 - i
			r.sendSeen("PATCH /symbols/XRPUSDT", fmt.Sprintf(tighten, stop), c.seen, c.status)
			book := orFail(r.nodes["n1"].Symbol(t.Context(), "XRPUSDT"))(t).Books[0]
			if changed := book.StopLoss.Shift(2).IntPart() == int64(stop); changed != (c.status == http.StatusOK) {
				t.Errorf("after %q, the stop-loss is %s", c.seen, book.StopLoss)
			}
		}
		r.sendSeen("POST /halt", `{"level":"sell"}`, "XRPUSDT/dca/0=1", http.StatusOK)
	})
}

// sendSeen is request with api.SeenHeader.
func (r *problemRun) sendSeen(route, body, seen string, want int) {
	r.t.Helper()
	r.seen = seen
	defer func() { r.seen = "" }()
	r.request(route, body, want)
}
