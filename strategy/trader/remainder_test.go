package trader_test

import (
	"testing"

	"hedgehog/strategy"
)

// The remainder changes the average price of the position that takes it over, and so the price of its take-profit.
func TestTakeProfitWithARemainderIsPlacedOnce(t *testing.T) {
	d := driveState(t, buyLots(1), strategy.BookState{Remainder: amount("1"), RemainderCost: amount("0.1")})
	settings := d.Settings()
	settings.TakeProfit = amount("0.5")
	d.Configure(d.now, settings, d.Market())
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1")
	d.filled("0-0-b0-1")
	d.want("commit", "send 0-0-s2u-1")
	r := d.orders["0-0-s2u-1"]
	if !r.Quantity.Equal(amount("112.1")) {
		t.Errorf("the take-profit sells %s, want 111.1 and the remainder of 1", r.Quantity)
	}
	d.accepted("0-0-s2u-1")
	d.trade(2, "0.95")
	d.want()
}
