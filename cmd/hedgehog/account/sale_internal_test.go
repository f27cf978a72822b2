package account

import (
	"testing"

	"hedgehog/exchange/decimal"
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
