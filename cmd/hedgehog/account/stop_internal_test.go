package account

import (
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestHaltSaysWhatToDoAboutEachOrderThatCanStillBuy(t *testing.T) {
	deadline := exchange.MicrosOf(time.Date(2100, 1, 1, 12, 0, 0, 0, time.UTC))
	for state, want := range map[strategy.OrderState]string{
		strategy.Open:    "order x of XRPETH: cancel it there",
		strategy.Unknown: "The buy order x of XRPETH has no answer, and may still arrive. There is nothing to cancel yet: wait until 12:01:00 UTC.",
		strategy.Pending: "order x of XRPETH is being sent",
	} {
		o := strategy.Order{Order: exchange.Order{Symbol: "XRPETH", ClientID: "x", Side: exchange.Buy}, State: state, SendBy: deadline}
		if err := errStillOpen([]strategy.Order{o}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", state, err, want)
		}
	}
}
