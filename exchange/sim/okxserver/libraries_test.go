package okxserver_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"os/exec"
	"testing"
	"time"

	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/npmtest"
	"hedgehog/exchange/sim/okxserver"
)

func TestCCXTWorksUnchanged(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/ccxt.mjs", npmtest.CCXT(t))
}

func TestOKXAPIWorksUnchanged(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/okx-api.mjs", okxAPI(t))
}

func okxAPI(t *testing.T) string { return npmtest.Install(t, "okx-api", "3.2.3", "dist/cjs/index.js") }

func TestCCXTTradesFuturesUnchanged(t *testing.T) {
	t.Parallel()
	runFuturesScript(t, "testdata/futures-ccxt.mjs", npmtest.CCXT(t))
}

func TestOKXAPITradesFuturesUnchanged(t *testing.T) {
	t.Parallel()
	runFuturesScript(t, "testdata/futures-okx-api.mjs", okxAPI(t))
}

// runFuturesScript checks in the journal that a script opens half a coin of each perpetual with a stop, moves that, and closes.
func runFuturesScript(t *testing.T, script, library string) {
	journal := make(map[string]string)
	runScript(t, script, library, withPerpetuals, func(_ *okxserver.Config, c *sim.Config) {
		c.OnJournalEntry = func(e sim.JournalEntry) {
			journal[e.Symbol] += fmt.Sprintf("%s %s %s %s; ", e.Event, e.Side, e.Quantity, e.StopPrice)
		}
	})
	const want = "order BUY 0.5 0; fill BUY 0.5 0; order SELL 0.5 90; order SELL 0.5 95; cancel SELL 0.5 90; " +
		"order SELL 0.5 0; fill SELL 0.5 0; cancel SELL 0.5 95; "
	for _, symbol := range []string{"BTCUSDT.P", perpetual} {
		if journal[symbol] != want {
			t.Errorf("journal of %s:\n%s\nwant\n%s", symbol, journal[symbol], want)
		}
	}
}

// runScript lets a script use a library with an exchange whose price stays at 100.
func runScript(t *testing.T, script, library string, changes ...func(*okxserver.Config, *sim.Config)) {
	f := open(t, append(changes, func(front *okxserver.Config, back *sim.Config) {
		front.LimitFactor = 2
		back.Now = time.Now
	})...)
	web := httptest.NewServer(f.handler)
	defer web.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if output, err := exec.CommandContext(ctx, "node", script, web.URL, library).CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, output)
		}
	}()
	for ticks := time.Tick(20 * time.Millisecond); ; {
		select {
		case <-ticks:
			f.trade("100")
		case <-ended:
			return
		}
	}
}
