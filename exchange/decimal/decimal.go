// Package decimal has the type of amounts: exact decimal numbers of any size.
//
// It is github.com/shopspring/decimal with a shortcut. That library allocates twice for each result, which would be a third
// of the time of a search. Here a coefficient of up to 37 digits is a part of the value, so arithmetic with real amounts does
// not allocate. Everything else is passed to the library: larger numbers, parsing, and rare operations. Each function has
// the result of the library's function with the same name, including the exponent. The tests compare them.
package decimal

import (
	"math"
	"math/big"
	"math/bits"
	"slices"

	library "github.com/shopspring/decimal"
)

// Decimal is coefficient × 10^exponent. It is immutable, and the zero value is 0. Compare with Equal or Cmp: 1.0 and 1.00
// are not the same for ==.
type Decimal struct {
	n   int128 // the coefficient; only its sign if big is set
	exp int32
	big *big.Int // the coefficient, if it has more than maxBits bits
}

// Zero is 0.
var Zero Decimal

// New returns value × 10^exp.
func New(value int64, exp int32) Decimal { return Decimal{n: int128Of(value), exp: exp} }

// NewFromInt returns an integer as a decimal.
func NewFromInt(value int64) Decimal { return New(value, 0) }

// NewFromBigInt returns value × 10^exp. It does not keep value.
func NewFromBigInt(value *big.Int, exp int32) Decimal {
	if value.BitLen() > maxBits {
		return Decimal{n: int128Of(int64(value.Sign())), exp: exp, big: new(big.Int).Set(value)}
	}
	return Decimal{n: int128OfBig(value), exp: exp}
}

// NewFromFloat returns the shortest decimal of which value is the nearest float. It panics if value is not finite.
func NewFromFloat(value float64) Decimal { return fromLibrary(library.NewFromFloat(value)) }

func fromLibrary(d library.Decimal) Decimal {
	if d.NumDigits() <= 18 {
		return New(d.CoefficientInt64(), d.Exponent())
	}
	return NewFromBigInt(d.Coefficient(), d.Exponent())
}

func (d Decimal) library() library.Decimal {
	if n, ok := d.n.int64(); ok && d.big == nil {
		return library.New(n, d.exp)
	}
	return library.NewFromBigInt(d.Coefficient(), d.exp)
}

// Exponent returns the exponent: -2 for 1.50.
func (d Decimal) Exponent() int32 { return d.exp }

// Coefficient returns a copy of the coefficient: 150 for 1.50.
func (d Decimal) Coefficient() *big.Int {
	if d.big != nil {
		return new(big.Int).Set(d.big)
	}
	return d.n.big()
}

// NumDigits returns the number of digits of the coefficient.
func (d Decimal) NumDigits() int {
	if n, ok := d.n.abs().uint64(); ok && d.big == nil {
		return digits(n)
	}
	return d.library().NumDigits()
}

// IsInteger reports whether d has no fraction.
func (d Decimal) IsInteger() bool {
	if _, rest, _, ok := d.cut(0); ok {
		return rest == 0
	}
	return d.library().IsInteger()
}

// IntPart returns d without its fraction. The result is undefined if it does not fit.
func (d Decimal) IntPart() int64 {
	if whole, _, _, ok := d.cut(0); ok {
		if n, ok := whole.int64(); ok {
			return n
		}
	}
	return d.library().IntPart()
}

// BigInt returns d without its fraction.
func (d Decimal) BigInt() *big.Int { return d.library().BigInt() }

// Scaled returns d × 10^places. ok is false if that has a fraction or does not fit. The library has no such function.
func (d Decimal) Scaled(places int32) (n int64, ok bool) {
	if d.exp == -places && d.big == nil {
		return d.n.int64()
	}
	if whole, rest, _, ok := d.cut(places); ok {
		n, fits := whole.int64()
		return n, fits && rest == 0
	}
	shifted := d.library().Shift(places)
	if !shifted.IsInteger() {
		return 0, false
	}
	whole := shifted.BigInt()
	return whole.Int64(), whole.IsInt64()
}

// InexactFloat64 returns the float that is nearest to d.
func (d Decimal) InexactFloat64() float64 {
	if n, ok := d.n.int64(); ok && d.big == nil && n >= -1<<53 && n <= 1<<53 && d.exp <= 0 && d.exp >= -22 {
		return float64(n) / math.Pow10(int(-d.exp)) // both are exact, so the quotient is rounded once
	}
	if n := d.n.abs(); d.big == nil && d.exp <= 0 && d.exp >= -maxPower {
		divisor := powers[-d.exp]
		if shift := 63 + bits.Len64(divisor) - n.bitLen(); shift >= 0 { // for a quotient of 63 or 64 bits
			quotient, rest := n.shiftLeft(uint(shift)).quoRem(divisor)
			return math.Ldexp(float64(d.Sign())*float64(quotient.low|min(rest, 1)), -shift) // the last bit breaks a tie
		}
	}
	return d.library().InexactFloat64()
}

// RoughFloat64 is like InexactFloat64 and faster, but the last bits may be wrong. The exponent must be from -300 to 300. The
// library has no such function.
func (d Decimal) RoughFloat64() float64 {
	if d.big != nil {
		return d.InexactFloat64()
	}
	n := d.n.abs()
	return float64(d.Sign()) * (float64(float64(n.high)*(1<<64)) + float64(n.low)) / math.Pow10(int(-d.exp))
}

// Sign returns -1, 0 or 1.
func (d Decimal) Sign() int { return d.n.sign() }

// IsZero reports whether d is 0.
func (d Decimal) IsZero() bool { return d.n.high|d.n.low == 0 }

// IsPositive reports whether d is above 0.
func (d Decimal) IsPositive() bool { return int64(d.n.high) >= 0 && d.n.high|d.n.low != 0 }

// IsNegative reports whether d is below 0.
func (d Decimal) IsNegative() bool { return d.n.negative() }

// Cmp returns -1 if d is less than e, 0 if they are equal, and 1 if d is greater.
func (d Decimal) Cmp(e Decimal) int {
	if aligned(d, e) {
		return d.n.sub(e.n).sign()
	}
	if exp := min(d.exp, e.exp); short(d, e) {
		return d.shortAt(exp).sub(e.shortAt(exp)).sign()
	}
	return d.cmp(e)
}

func (d Decimal) cmp(e Decimal) int {
	if d.IsZero() || e.IsZero() {
		return d.Sign() - e.Sign()
	}
	if a, b, ok := align(d, e); ok {
		return a.sub(b).sign()
	}
	return d.library().Cmp(e.library())
}

// Equal reports whether d = e.
func (d Decimal) Equal(e Decimal) bool { return d == e || d.Cmp(e) == 0 }

// LessThan reports whether d < e.
func (d Decimal) LessThan(e Decimal) bool { return d.Cmp(e) < 0 }

// LessThanOrEqual reports whether d ≤ e.
func (d Decimal) LessThanOrEqual(e Decimal) bool { return d.Cmp(e) <= 0 }

// GreaterThan reports whether d > e.
func (d Decimal) GreaterThan(e Decimal) bool { return d.Cmp(e) > 0 }

// GreaterThanOrEqual reports whether d ≥ e.
func (d Decimal) GreaterThanOrEqual(e Decimal) bool { return d.Cmp(e) >= 0 }

// Min returns the lower of two numbers, or a if they are equal.
func Min(a, b Decimal) Decimal {
	if b.Cmp(a) < 0 {
		return b
	}
	return a
}

// Max returns the higher of two numbers, or a if they are equal.
func Max(a, b Decimal) Decimal {
	if b.Cmp(a) > 0 {
		return b
	}
	return a
}

// Lowest is Min for one or more numbers.
func Lowest(all ...Decimal) Decimal { return slices.MinFunc(all, Decimal.Cmp) }

// Highest is Max for one or more numbers.
func Highest(all ...Decimal) Decimal { return slices.MaxFunc(all, Decimal.Cmp) }
