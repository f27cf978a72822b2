package verify_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"hedgehog/exchange"
	"hedgehog/exchange/sim/binanceserver"
)

// lateBills fails a number of times, as the client does while a fill is listed and its order is not.
type lateBills struct {
	exchange.Exchange
	exchange.FundingSource
	exchange.BillSource
	failures int
}

func (x *lateBills) Bills(ctx context.Context, symbol string, from exchange.BillCursor) ([]exchange.Bill, exchange.Micros, error) {
	if x.failures > 0 {
		x.failures--
		return nil, 0, exchange.ErrUnknownOrder
	}
	return x.BillSource.Bills(ctx, symbol, from)
}

func TestOrderOfAFillMayBeUnknownOnlyBriefly(t *testing.T) {
	for failures, different := range map[int]bool{4: false, 1000: true} {
		synctest.Test(t, func(t *testing.T) {
			a := serveBitcoin(t, 250, binanceserver.Faults{}, steady(-1))
			x := a.target.Exchange
			a.target.Exchange = &lateBills{x, x.(exchange.FundingSource), x.(exchange.BillSource), failures}
			report := a.check(t)
			if strings.Contains(report, "DIFFERENT entry, stop and exit") != different {
				t.Errorf("after %d failures, want a difference: %t\n%s", failures, different, report)
			}
		})
	}
}
