package reports

import (
	"fmt"
	"iter"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/market"
)

func TestFillThatTwoAccountsHaveIsExportedOnce(t *testing.T) {
	fills := func(name string, times ...exchange.Micros) iter.Seq2[accountFill, error] {
		return func(yield func(accountFill, error) bool) {
			for _, at := range times {
				if !yield(accountFill{OrderFill: &market.OrderFill{Fill: exchange.Fill{Time: at}, ClientID: name}}, nil) {
					return
				}
			}
		}
	}
	got := ""
	for f, err := range mergeFills(fills("a", 2, 3, 4, 7, 8), fills("b", 1, 3, 4, 5, 6)) {
		if err != nil {
			t.Fatal(err)
		}
		got += fmt.Sprintf("%s%d ", f.ClientID, f.Time)
	}
	if want := "b1 a2 a3 a4 b5 b6 a7 a8 "; got != want {
		t.Errorf("merged %q, want %q", got, want)
	}
}
