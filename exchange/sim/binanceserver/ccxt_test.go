package binanceserver_test

import (
	"context"
	"os/exec"
	"testing"
	"time"

	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/npmtest"
)

func TestCCXTWorksUnchanged(t *testing.T) {
	library := npmtest.CCXT(t)
	f := open(t, options{engine: func(c *sim.Config) {
		c.Now = time.Now
		for i := range c.Info.Symbols {
			exchangetest.WidenBand(&c.Info.Symbols[i])
		}
	}})
	prices := sim.DefaultWalk([]string{"XRPETH"})
	prices.PerSecond = 50
	walk, err := sim.NewWalk(prices, f.engine)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	ended := make(chan error, 1)
	go func() { ended <- walk.Run(ctx) }()
	defer func() {
		cancel()
		<-ended
	}()
	if output, err := exec.CommandContext(ctx, "node", "testdata/ccxt.mjs", "http://"+f.address, library).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}
