package exchange

import (
	"math"
	"math/bits"

	"hedgehog/exchange/decimal"
)

// MaxPlaces is the highest number of decimal places of Units.
const MaxPlaces = 16

// Units that are not plain are wide. They have the highest bit set, then MaxPlaces minus their places in five bits, and
// then their digits without trailing zeros.
const (
	wide       Units = 1 << 63
	digitBits        = 58
	wideDigits       = 17
	minPlaces        = MaxPlaces - 31
)

// powers are the powers of ten that fit into a uint64.
var powers = [...]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19}

// NewUnits returns n / 10^places. ok is false if that does not fit.
func NewUnits(n uint64, places int32) (u Units, ok bool) {
	if n == 0 {
		return 0, true
	}
	for ; places > minPlaces && n%10 == 0; places-- {
		n /= 10
	}
	if plain, exact := timesTen(n, int64(UnitPlaces)-int64(places)); exact {
		return Units(plain), true
	}
	for ; places < minPlaces && n < powers[wideDigits]; places++ {
		n *= 10
	}
	if places > MaxPlaces || n >= powers[wideDigits] {
		return 0, false
	}
	return wide | Units(MaxPlaces-places)<<digitBits | Units(n), true
}

// RoundUnits is like UnitsOf, but rounds d if it has too many digits.
func RoundUnits(d decimal.Decimal) (u Units, ok bool) {
	if u, ok := UnitsOf(d); ok {
		return u, true
	}
	return UnitsOf(d.Round(min(MaxPlaces, wideDigits-wholeDigits(d))))
}

// wholeDigits returns the number of digits before the point. It is negative for zeros after it.
func wholeDigits(d decimal.Decimal) int32 { return int32(d.NumDigits()) + d.Exponent() }

// timesTen returns n × 10^power, rounded down and limited to the range of an int64.
func timesTen(n uint64, power int64) (product int64, exact bool) {
	var high, rest uint64
	switch {
	case power <= -int64(len(powers)):
		n, rest = 0, n
	case power < 0:
		n, rest = n/powers[-power], n%powers[-power]
	case power < int64(len(powers)):
		high, n = bits.Mul64(n, powers[power])
	default:
		high = n
	}
	if high != 0 || n > math.MaxInt64 {
		return math.MaxInt64, false
	}
	return int64(n), rest == 0
}

// Plain reports whether u is an integer number of 10^-8. Only plain Units can be calculated with.
func (u Units) Plain() bool { return u < wide }

// Split returns n and places such that u is n / 10^places.
func (u Units) Split() (n int64, places int32) {
	if u < wide {
		return int64(u), UnitPlaces
	}
	return int64(u & (1<<digitBits - 1)), MaxPlaces - int32(u&^wide>>digitBits)
}

// Places returns the number of decimal places without trailing zeros.
func (u Units) Places() int32 {
	n, places := u.Split()
	for ; places > 0 && n%10 == 0; places-- {
		n /= 10
	}
	return max(places, 0)
}

// Shift returns u × 10^places, rounded down and limited to the range of an int64.
func (u Units) Shift(places int32) (n int64, exact bool) {
	n, own := u.Split()
	return timesTen(uint64(n), int64(places-own))
}

// Less reports whether u is less than v.
func (u Units) Less(v Units) bool {
	if u|v < wide {
		return u < v
	}
	return lessWide(u, v)
}

// Min returns the lower of u and v.
func (u Units) Min(v Units) Units {
	if u|v < wide {
		return min(u, v)
	}
	return minWide(u, v)
}

// Max returns the higher of u and v.
func (u Units) Max(v Units) Units {
	if u|v < wide {
		return max(u, v)
	}
	return maxWide(u, v)
}

// Within reports whether u is from low to high, inclusive.
func (u Units) Within(low, high Units) bool {
	if u|low|high < wide {
		return u >= low && u <= high
	}
	return withinWide(u, low, high)
}

// The functions for wide Units are apart, so that those above are inlined.

func lessWide(u, v Units) bool {
	a, aPlaces := u.Split()
	b, bPlaces := v.Split()
	if aPlaces >= bPlaces {
		a, _ = timesTen(uint64(a), int64(bPlaces-aPlaces)) // rounding down keeps the order, as b is an integer
		return a < b
	}
	a, fits := timesTen(uint64(a), int64(bPlaces-aPlaces))
	return fits && a < b
}

//go:noinline
func withinWide(u, low, high Units) bool { return !lessWide(u, low) && !lessWide(high, u) }

//go:noinline
func minWide(u, v Units) Units {
	if lessWide(v, u) {
		return v
	}
	return u
}

//go:noinline
func maxWide(u, v Units) Units {
	if lessWide(u, v) {
		return v
	}
	return u
}

//go:noinline
func floatWide(u Units) float64 {
	n, places := u.Split()
	if places < 0 {
		return float64(n) * float64(powers[-places])
	}
	return float64(n) / float64(powers[places])
}
