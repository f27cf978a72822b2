package exchange

import (
	"bytes"
	"fmt"
	"math/big"
	"strconv"

	"hedgehog/exchange/decimal"
)

// UnitPlaces is the number of decimal places of plain Units. Most symbols need no more.
const UnitPlaces = 8

// Units is an exact number of 0 or more in 64 bits. It is the type of the prices and quantities of trades, because it is
// much faster than a decimal. Use decimals for orders, balances and profits.
//
// A number below 92 billion with up to UnitPlaces decimal places is plain: an integer in which 1 is 10^-8. Any other has
// an exponent of its own, up to MaxPlaces decimal places and up to 17 digits without its zeros at either end. Each number
// has one form, so == and comparisons with 0 always work. Other operators work only for plain Units: use Less, Min, Max
// and Within, and a Scale to calculate.
type Units uint64

// UnitsOf converts d to units. ok is false if it does not fit.
func UnitsOf(d decimal.Decimal) (u Units, ok bool) {
	if d.Sign() < 0 {
		return 0, false
	}
	if n, ok := d.Scaled(UnitPlaces); ok {
		return Units(n), true
	}
	if n, ok := d.Scaled(-d.Exponent()); ok {
		return NewUnits(uint64(n), -d.Exponent())
	}
	n, places, ten := d.Coefficient(), -d.Exponent(), big.NewInt(10)
	for rest := new(big.Int); !n.IsUint64(); places-- {
		if n.QuoRem(n, ten, rest); rest.Sign() != 0 {
			return 0, false
		}
	}
	return NewUnits(n.Uint64(), places)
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
	return 0, fmt.Errorf("%q: want at most %d digits and %d decimal places", text, wideDigits, MaxPlaces)
}

// MustParseUnits is like ParseUnits but panics on an error. It is meant for constants.
func MustParseUnits(text string) Units {
	u, err := ParseUnits(text)
	if err != nil {
		panic(err)
	}
	return u
}

// Decimal returns u as a decimal. That of plain Units has UnitPlaces decimal places.
func (u Units) Decimal() decimal.Decimal {
	if u < wide {
		return decimal.New(int64(u), -UnitPlaces)
	}
	return decimalWide(u)
}

func decimalWide(u Units) decimal.Decimal {
	n, places := u.Split()
	if places < 0 {
		return decimal.New(n, 0).Mul(decimal.New(int64(powers[-places]), 0))
	}
	return decimal.New(n, -places)
}

// Float returns u as a float. It is the nearest one if u is less than about 90 million.
func (u Units) Float() float64 {
	if u < wide {
		return float64(int64(u)) / 1e8
	}
	return floatWide(u)
}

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

// AppendFixed appends u to b with UnitPlaces decimal places, as Binance writes amounts, or with more if it has more.
func (u Units) AppendFixed(b []byte) []byte {
	const one = 100_000_000 // 10^UnitPlaces
	if u >= wide {
		return append(b, u.Decimal().StringFixed(max(u.Places(), UnitPlaces))...)
	}
	n := uint64(u)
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

// Volume is a sum of quantities. It can have too many digits for Units. The zero value is 0.
type Volume struct {
	units  Units           // plain; without beyond
	beyond decimal.Decimal // what would not fit into units
}

// Add adds a quantity. It rarely allocates for plain ones.
func (v *Volume) Add(quantity Units) {
	if quantity >= wide-v.units {
		v.addBeyond(quantity)
		return
	}
	v.units += quantity
}

func (v *Volume) addBeyond(quantity Units) {
	v.beyond, v.units = v.Decimal().Add(quantity.Decimal()), 0
}

// Decimal returns the sum.
func (v *Volume) Decimal() decimal.Decimal { return v.beyond.Add(v.units.Decimal()) }

// Float returns the float that is nearest to the sum.
func (v *Volume) Float() float64 {
	if v.beyond.IsZero() && v.units < 1<<53 {
		return v.units.Float() // both are exact, so the quotient is rounded once
	}
	return v.Decimal().InexactFloat64()
}

// VolumeOf returns d as a Volume.
func VolumeOf(d decimal.Decimal) Volume { return Volume{beyond: d} }

// IsZero reports whether nothing was added.
func (v *Volume) IsZero() bool { return v.units == 0 && v.beyond.IsZero() }
