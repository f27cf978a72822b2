package trader

import (
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/strategy"
)

func TestShortcutsOfSortByLotKeepTheOrderWithinALot(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 10_000 {
		got := make([]strategy.TargetOrder, random.IntN(8))
		for i := range got {
			got[i] = strategy.TargetOrder{Lot: random.IntN(6), Leg: i}
		}
		want := slices.Clone(got)
		slices.SortStableFunc(want, func(a, b strategy.TargetOrder) int { return a.Lot - b.Lot })
		sortByLot(got)
		if !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}
