package okxserver_test

import (
	"context"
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
	runScript(t, "testdata/okx-api.mjs", npmtest.Install(t, "okx-api", "3.2.3", "dist/cjs/index.js"))
}

// runScript lets a script use a library with an exchange whose price stays at 100.
func runScript(t *testing.T, script, library string) {
	f := open(t, func(front *okxserver.Config, back *sim.Config) { front.LimitFactor, back.Now = 2, time.Now })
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
