package account

import (
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestWhatIsLeftIsAFailure(t *testing.T) {
	xrp := Sale{Symbol: "XRPUSDT", Asset: "XRP", Sold: decimal.New(900, 0), Missing: decimal.New(20, 0)}
	if err := errLeft([]Sale{xrp}); err != nil {
		t.Errorf("nothing is left, and the error is %v", err)
	}
	xrp.Left, xrp.Positions, xrp.Reason = decimal.New(165, -1), []string{"XRPUSDT/grid/3"}, "no node runs the symbol"
	if got, want := xrp.String(), "sold 900 XRP; 20 XRP were missing from the account; 16.5 XRP are left in XRPUSDT/grid/3"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	const want = "XRPUSDT: 16.5 XRP are not sold: no node runs the symbol"
	if err := errLeft([]Sale{{Symbol: "BTCUSDT"}, xrp}); err == nil || err.Error() != want {
		t.Errorf("error %v, want %q", err, want)
	}
}

func TestPositionsWithAStopOrderAreClosedLast(t *testing.T) {
	var positions []*api.Position
	for i, state := range []strategy.OrderState{strategy.Open, strategy.Closed, strategy.Pending, strategy.Void} {
		stop := strategy.Order{Order: exchange.Order{Type: exchange.StopLoss}, State: state}
		positions = append(positions, &api.Position{Position: strategy.Position{Number: int64(i), Orders: []strategy.Order{stop}}})
	}
	var got []int64
	for _, p := range stopOrdersLast(positions) {
		got = append(got, p.Number)
	}
	if want := []int64{1, 3, 0, 2}; !slices.Equal(got, want) {
		t.Errorf("the positions are closed in the order %v, want %v", got, want)
	}
}
