package exchange_test

import (
	"math/bits"
	"slices"
	"testing"

	"hedgehog/exchange"
)

func TestIDSetsAgreeWithBitSets(t *testing.T) {
	const size = 7
	set := func(mask uint) (s exchange.IDSet) {
		for mask != 0 {
			first := bits.TrailingZeros(mask)
			end := first + bits.TrailingZeros(^(mask >> first))
			s, mask = append(s, exchange.IDRun{First: int64(first), End: int64(end)}), mask>>end<<end
		}
		return s
	}
	for a := range uint(1 << size) {
		x := set(a)
		for b := range uint(1 << size) {
			y := set(b)
			if !slices.Equal(x.With(y...), set(a|b)) || !slices.Equal(x.Without(y), set(a&^b)) || !slices.Equal(x.Intersect(y), set(a&b)) {
				t.Fatalf("%v and %v: union %v, difference %v, intersection %v", x, y, x.With(y...), x.Without(y), x.Intersect(y))
			}
		}
		for id := range int64(size) {
			n := int64(bits.OnesCount(a >> id))
			if x.Contains(id) != (a>>id&1 == 1) || !slices.Equal(x.Last(n), set(a>>id<<id)) {
				t.Fatalf("%v: contains %d: %t; last %d: %v", x, id, x.Contains(id), n, x.Last(n))
			}
		}
	}
}
