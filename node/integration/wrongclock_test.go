package integration_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/api"
)

func TestRestoreRaisesNoAlarmOnAMachineWithAWrongClock(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.buy(`"quantity":"1","price":"90"`)
		r.backUp()
		r.call("POST /halt", `{"level":"cancel"}`, nil)
		time.Sleep(time.Second)
		r.behind = 5 * time.Minute
		r.restore()
		for second := range 90 {
			var overview api.Overview
			r.call("GET /overview", "", &overview)
			for _, i := range overview.Issues {
				if i.Kind == "orders differ" {
					t.Fatalf("after %d seconds: %s", second, i.Text)
				}
			}
			time.Sleep(time.Second)
		}
	})
}

func TestTargetIsShownByTheExchangesClock(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.stop()
		r.behind = -5 * time.Minute
		time.Sleep(-r.behind) // so that the exchange's clock does not go back
		r.start()
		r.call("PATCH /symbols/LTCUSDT", `{"book":"manual","trading":{"strategy":"manual","take_profit_table":"0s=20%,1m=5%"}}`, nil)
		r.buy(`"spend":"100"`)
		var open []api.Position
		if r.call("GET /positions", "", &open); len(open) != 1 || open[0].TargetPrice.LessThan(decimal.New(120, 0)) {
			t.Errorf("positions %+v, want one with a target 20 %% above 100", open)
		}
	})
}

func TestClockThatStopsGeneratedPricesIsNamed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var offset atomic.Int64
		env, dir := environment(t), t.TempDir()
		env.Exchange = func(c *exchange.Config) {
			c.Now = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		}
		env.Now = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		generated := func(c *node.Config) { c.Exchange, c.DataDir = "sim", dir }
		n := startNodeIn(t, env, generated)
		n.mustChange(t, "XRPUSDT", collectTrades())
		time.Sleep(5 * time.Second)
		offset.Store(int64(-time.Hour))
		time.Sleep(2 * time.Second)
		wantTexts(t, n.problems(t, "clock"), "was set back")

		offset.Store(0)
		corrected := exchange.MicrosOf(time.Now())
		time.Sleep(5 * time.Second)
		if text := n.problems(t, "clock"); text != "" {
			t.Errorf("after the correction: %s", text)
		}
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		const tradeEvery = exchange.Second / 5
		if last := readStoredTrades(t, dir).last; last <= int64(corrected/tradeEvery) {
			t.Errorf("the last trade, %d, is from before the correction", last)
		}

		offset.Store(int64(-time.Minute))
		n = startNodeIn(t, env, generated)
		waitFor(t, "an error that names the clock", func() (api.Status, bool) {
			s, _ := n.Status(t.Context())
			return s, strings.Contains(fmt.Sprint(s.Symbols), "ahead of this machine's clock")
		})
	})
}
