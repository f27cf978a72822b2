package integration_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// A released position is written off in the books, but its coins stay in the account.
func TestWriteOffIsNoTransfer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t)
		transfers := func() map[string]string {
			t.Helper()
			differences, err := c.node.Reconcile(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			amounts := make(map[string]string)
			for _, d := range differences {
				if d.Asset != "" {
					amounts[d.Asset] = d.Amount.String()
				}
			}
			return amounts
		}
		c.order(exchange.Buy, "XRPUSDT", 1000)
		transfers() // records the balances
		if _, err := c.node.ClosePosition(t.Context(), api.PositionRequest{Symbol: "XRPUSDT", Book: "manual", Release: true}); err != nil {
			t.Fatal(err)
		}
		c.trade(15, 0.5e8)
		if open, err := c.node.Overview(t.Context()); err != nil || !open.Assets[0].Invested.IsZero() {
			t.Fatalf("assets %+v, error %v; want nothing invested", open.Assets, err)
		}
		if got := transfers(); len(got) > 0 {
			t.Errorf("transfers %v, want none", got)
		}
	})
}
