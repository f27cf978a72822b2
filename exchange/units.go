package exchange

import (
	"bytes"
	"fmt"
	"math"
	"strconv"

	"hedgehog/exchange/decimal"
)

// UnitPlaces is the number of decimal places of Units, the same as the exchange uses for
// prices, quantities and balances.
const UnitPlaces = 8

// Units is a fixed-point number with UnitPlaces decimal places: 1 is 10^-8. It is the type
// of the prices and quantities of trades, because it is much faster than a decimal. Use
// decimals for orders, balances and profits.
type Units int64

// UnitsOf converts d to units. ok is false if d has more than UnitPlaces decimal places
// or is out of range, which ends at about 92 billion.
func UnitsOf(d decimal.Decimal) (u Units, ok bool) {
	n, ok := d.Scaled(UnitPlaces)
	return Units(n), ok
}

// maxInt64Digits is the number of decimal digits that always fit into an int64.
const maxInt64Digits = 18

// shift returns n × 10^places, where n has the given number of digits. ok is false if the
// result is not an integer or could have more than maxInt64Digits digits.
func shift(n int64, digits int, places int64) (shifted int64, ok bool) {
	if digits > maxInt64Digits || places < -maxInt64Digits || int64(digits)+places > maxInt64Digits {
		return 0, false
	}
	for ; places > 0; places-- {
		n *= 10
	}
	for ; places < 0; places++ {
		if n%10 != 0 {
			return 0, false
		}
		n /= 10
	}
	return n, true
}

// ParseUnits parses a plain decimal number as ParseAmount does. It returns an error if
// the number is negative or does not fit into Units.
func ParseUnits[T string | []byte](text T) (Units, error) {
	n, digits, places, ok := parsePlain(text)
	if !ok || text[0] == '-' {
		return 0, fmt.Errorf("%q: want a decimal number of 0 or more", text)
	}
	if n, ok := shift(n, digits, int64(UnitPlaces-places)); ok {
		return Units(n), nil
	}
	if d, err := decimal.NewFromString(string(text)); err == nil {
		if u, ok := UnitsOf(d); ok {
			return u, nil
		}
	}
	return 0, fmt.Errorf("%q: want less than 92 billion and at most %d decimal places", text, UnitPlaces)
}

// MustParseUnits is like ParseUnits but panics on an error. It is meant for constants.
func MustParseUnits(text string) Units {
	u, err := ParseUnits(text)
	if err != nil {
		panic(err)
	}
	return u
}

// Decimal returns u as a decimal with UnitPlaces decimal places.
func (u Units) Decimal() decimal.Decimal { return decimal.New(int64(u), -UnitPlaces) }

// Float returns u as a float. It is the nearest one if u is less than about 90 million.
func (u Units) Float() float64 { return float64(u) / 1e8 }

// String formats u as a plain decimal number without trailing zeros.
func (u Units) String() string {
	var buffer [24]byte
	return string(u.appendShort(buffer[:0]))
}

// MarshalText implements encoding.TextMarshaler with the result of String.
func (u Units) MarshalText() ([]byte, error) { return u.appendShort(nil), nil }

// UnmarshalText implements encoding.TextUnmarshaler with ParseUnits.
func (u *Units) UnmarshalText(text []byte) (err error) {
	*u, err = ParseUnits(text)
	return err
}

// Scan implements sql.Scanner for text that ParseUnits accepts.
func (u *Units) Scan(value any) (err error) {
	text, ok := value.(string)
	if !ok {
		return fmt.Errorf("%v (%T): want text", value, value)
	}
	*u, err = ParseUnits(text)
	return err
}

// AppendFixed appends u to b with exactly UnitPlaces decimal places, as the exchange writes
// amounts.
func (u Units) AppendFixed(b []byte) []byte {
	const one = 100_000_000 // 10^UnitPlaces
	n := uint64(u)
	if u < 0 {
		b = append(b, '-')
		n = -n
	}
	b = strconv.AppendUint(b, n/one, 10)
	point := len(b)
	b = strconv.AppendUint(b, one+n%one, 10) // the leading 1 keeps the zeros of the fraction
	b[point] = '.'
	return b
}

// appendShort appends the result of String to b.
func (u Units) appendShort(b []byte) []byte {
	return bytes.TrimSuffix(bytes.TrimRight(u.AppendFixed(b), "0"), []byte{'.'})
}

// Volume is a sum of quantities. It can be too large for Units: some coins trade trillions a day. The zero value is 0.
type Volume struct {
	units  Units           // without beyond
	beyond decimal.Decimal // what would not fit into units
}

// Add adds a quantity, which must not be negative. It rarely allocates.
func (v *Volume) Add(quantity Units) {
	if v.units > math.MaxInt64-quantity {
		v.beyond, v.units = v.Decimal(), 0
	}
	v.units += quantity
}

// Decimal returns the sum.
func (v Volume) Decimal() decimal.Decimal { return v.beyond.Add(v.units.Decimal()) }

// Float returns the float that is nearest to the sum.
func (v Volume) Float() float64 {
	if v.beyond.IsZero() && v.units < 1<<53 {
		return v.units.Float() // both are exact, so the quotient is rounded once
	}
	return v.Decimal().InexactFloat64()
}

// VolumeOf returns d as a Volume.
func VolumeOf(d decimal.Decimal) Volume { return Volume{beyond: d} }

// IsZero reports whether nothing was added.
func (v Volume) IsZero() bool { return v.units == 0 && v.beyond.IsZero() }
