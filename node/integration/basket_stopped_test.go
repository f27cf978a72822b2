package integration_test

import (
	"strings"
	"testing"

	"hedgehog/node/api"
)

// stoppedBasket returns a node on which the basket "top" has been started and stopped.
func stoppedBasket(t *testing.T) *testNode {
	n := startCluster(t, newExchangeWithPast(t, "BTCUSDT", "ETHUSDT"), "n1").any()
	naive := []byte(`{"strategy":"naive","budget":"500","params":{"buy_down_interval":"0.05"}}`)
	if _, err := n.StartBasket(t.Context(), "top", api.BasketChange{Top: new(1), Trading: naive}); err != nil {
		t.Fatal(err)
	}
	n.waitForBasket(t, api.MemberOpen)
	if _, err := n.StopBasket(t.Context(), "top"); err != nil {
		t.Fatal(err)
	}
	return n
}

func TestSettingsDoNotStartAStoppedBasket(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b, err := stoppedBasket(t).ConfigureBasket(t.Context(), "top", api.BasketSettings{Trading: []byte(`{"stop_loss":"0.1"}`)})
		if err != nil || b.Status == api.BasketOn || b.Book.StopLoss.String() != "0.1" {
			t.Errorf("status %q, stop-loss %s, error %v; want a stopped basket with a stop-loss of 0.1", b.Status, b.Book.StopLoss, err)
		}
	})
}

func TestStartWithSettingsWarnsThatTheBasketWasStopped(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := stoppedBasket(t)
		const warning = "warning: top: was stopped, and starts again"
		for _, want := range []bool{true, false} { // the second start finds it running
			b, err := n.StartBasket(t.Context(), "top", api.BasketChange{Trading: []byte(`{"stop_loss":"0.1"}`)})
			effects := strings.Join(b.Effects.Lines(), " ")
			if err != nil || b.Status != api.BasketOn || strings.Contains(effects, warning) != want {
				t.Errorf("status %q, effects %q, error %v; want a running basket, and the warning: %t", b.Status, effects, err, want)
			}
		}
	})
}
