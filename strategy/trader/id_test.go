package trader_test

import (
	"fmt"
	"strconv"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy/trader"
)

func TestOrderIDsCountInBase36(t *testing.T) {
	for n := range 1500 {
		id := trader.OrderID{Prefix: "p", Number: int64(n), Lot: n, Side: exchange.Buy, Leg: n, Attempt: n}
		if want := fmt.Sprintf("p-%s-%[1]s-b%[1]s-%[1]s", strconv.FormatInt(int64(n), 36)); id.String() != want {
			t.Fatalf("got %s, want %s", id, want)
		}
	}
}
