package exchangetest

import (
	"context"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange/verify"
)

// hasNoDifference runs the checks of package verify. As on a real exchange, there are trades all
// the time.
func hasNoDifference(ctx context.Context, t *testing.T, f Fixture) {
	for range 30 {
		f.Trade("0.5", "1000")
	}
	trading, stop := context.WithCancel(ctx)
	var trades sync.WaitGroup
	trades.Go(func() {
		for ticker := time.NewTicker(5 * time.Millisecond); trading.Err() == nil; <-ticker.C {
			f.Trade("0.5", "1000")
		}
	})
	defer trades.Wait()
	defer stop()

	target := f.Verify
	target.Exchange, target.Symbol, target.Orders, target.AnyBalance = f.Exchange, f.Symbol.Name, true, f.AnyBalance
	err := verify.Run(ctx, target, func(r verify.Result) {
		if r.Unanswered {
			t.Errorf("%s: %s", r.Check, r.Skipped)
		}
		for _, d := range r.Differences {
			t.Errorf("%s: want %s, got %s\n%s\n%s", r.Check, d.Want, d.Got, d.Request, d.Response)
		}
	})
	if err != nil {
		t.Error(err)
	}
}
