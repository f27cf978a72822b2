package decimal

import "math/bits"

// Add returns d + e, with the lower of their exponents.
func (d Decimal) Add(e Decimal) Decimal {
	if e.n == (int128{}) && e.exp >= d.exp { // many amounts are 0, and this test is inlined
		return d
	}
	return d.plus(e)
}

// Sub returns d - e, with the lower of their exponents.
func (d Decimal) Sub(e Decimal) Decimal {
	if e.n == (int128{}) && e.exp >= d.exp {
		return d
	}
	return d.minus(e)
}

func (d Decimal) plus(e Decimal) Decimal {
	if sum := d.n.add(e.n); aligned(d, e) && sum.small() {
		return Decimal{n: sum, exp: min(d.exp, e.exp)}
	}
	if exp := min(d.exp, e.exp); short(d, e) {
		return Decimal{n: d.shortAt(exp).add(e.shortAt(exp)), exp: exp}
	}
	return d.add(e)
}

func (d Decimal) minus(e Decimal) Decimal {
	if difference := d.n.sub(e.n); aligned(d, e) && difference.small() {
		return Decimal{n: difference, exp: min(d.exp, e.exp)}
	}
	if exp := min(d.exp, e.exp); short(d, e) {
		return Decimal{n: d.shortAt(exp).sub(e.shortAt(exp)), exp: exp}
	}
	return d.sub(e)
}

// add is the general case of plus. Like sub, mul and others it is separate, so that the usual case stays in registers.
func (d Decimal) add(e Decimal) Decimal {
	a, b, ok := align(d, e)
	if sum := a.add(b); ok && sum.fits() {
		return Decimal{n: sum, exp: min(d.exp, e.exp)}
	}
	return fromLibrary(d.library().Add(e.library()))
}

func (d Decimal) sub(e Decimal) Decimal {
	a, b, ok := align(d, e)
	if difference := a.sub(b); ok && difference.fits() {
		return Decimal{n: difference, exp: min(d.exp, e.exp)}
	}
	return fromLibrary(d.library().Sub(e.library()))
}

// aligned reports whether align would change nothing. Unlike that, it is inlined.
func aligned(d, e Decimal) bool {
	return d.big == nil && e.big == nil && (d.exp == e.exp || d.IsZero() && d.exp > e.exp || e.IsZero() && e.exp > d.exp)
}

// short reports whether d and e are not negative, have coefficients of 64 bits, and have at most 124 bits at the lower exponent.
// Most amounts are like that, and need no further check.
func short(d, e Decimal) bool {
	return d.n.high|e.n.high == 0 && d.big == nil && e.big == nil && uint64(int64(d.exp)-int64(e.exp)+maxPower-1) < 2*maxPower-1
}

// shortAt returns the coefficient of one of two short numbers, for the lower of their exponents.
func (d Decimal) shortAt(exp int32) int128 { return product(d.n.low, powers[d.exp-exp]) }

// align returns the coefficients of d and e for the lower of their exponents. ok is false if one does not fit.
func align(d, e Decimal) (a, b int128, ok bool) {
	switch places := int64(d.exp) - int64(e.exp); {
	case d.big != nil || e.big != nil:
		return a, b, false
	case places > 0:
		a, ok = d.n.scale(places)
		return a, e.n, ok
	default:
		b, ok = e.n.scale(-places)
		return d.n, b, ok
	}
}

// Sum returns the sum of the numbers.
func Sum(first Decimal, rest ...Decimal) Decimal {
	for _, d := range rest {
		first = first.Add(d)
	}
	return first
}

// Avg returns the average of the numbers, rounded as by Div.
func Avg(first Decimal, rest ...Decimal) Decimal {
	return Sum(first, rest...).Div(NewFromInt(int64(len(rest)) + 1))
}

// Neg returns -d.
func (d Decimal) Neg() Decimal {
	if d.big != nil {
		return fromLibrary(d.library().Neg())
	}
	return Decimal{n: d.n.neg(), exp: d.exp}
}

// Abs returns the absolute value of d.
func (d Decimal) Abs() Decimal {
	if d.IsNegative() {
		return d.Neg()
	}
	return d
}

// Mul returns d × e, with the sum of their exponents. It panics if that overflows.
func (d Decimal) Mul(e Decimal) Decimal {
	n := product(d.n.low, e.n.low)
	if exp, ok := exponent(int64(d.exp) + int64(e.exp)); ok && d.n.high|e.n.high|n.high>>(maxBits-64) == 0 && d.big == nil && e.big == nil {
		return Decimal{n: n, exp: exp}
	}
	return d.mul(e)
}

func (d Decimal) mul(e Decimal) Decimal {
	if exp, ok := exponent(int64(d.exp) + int64(e.exp)); ok && d.big == nil && e.big == nil {
		if n, ok := d.n.mul(e.n); ok {
			return Decimal{n: n, exp: exp}
		}
	}
	return fromLibrary(d.library().Mul(e.library()))
}

// Shift returns d × 10^places, with the same coefficient. It panics if the exponent overflows.
func (d Decimal) Shift(places int32) Decimal {
	if exp, ok := exponent(int64(d.exp) + int64(places)); ok {
		d.exp = exp
		return d
	}
	return fromLibrary(d.library().Shift(places))
}

// exponent returns n as an exponent. ok is false if it does not fit.
func exponent(n int64) (exp int32, ok bool) { return int32(n), int64(int32(n)) == n }

// divPlaces is the number of decimal places of Div.
const divPlaces = 16

// Div returns d / e, rounded to 16 places. It panics if e is 0.
func (d Decimal) Div(e Decimal) Decimal { return d.DivRound(e, divPlaces) }

// DivRound returns d / e, rounded as by Round. It panics if e is 0.
func (d Decimal) DivRound(e Decimal, places int32) Decimal {
	quotient, rest, divisor, ok := d.divide(e, places)
	if !ok {
		return fromLibrary(d.library().DivRound(e.library(), places))
	}
	if rest >= divisor-rest {
		quotient = quotient.add(int128Of(int64(d.Sign() * e.Sign())))
	}
	return Decimal{n: quotient, exp: -places}
}

// QuoRem returns d / e, rounded towards 0 to a number of places, and the remainder, which has the sign of d. It panics if e
// is 0.
func (d Decimal) QuoRem(e Decimal, places int32) (quotient, remainder Decimal) {
	whole, rest, _, ok := d.divide(e, places)
	if !ok {
		q, r := d.library().QuoRem(e.library(), places)
		return fromLibrary(q), fromLibrary(r)
	}
	return Decimal{n: whole, exp: -places}, Decimal{n: int128{low: rest}.negIf(d.IsNegative()), exp: min(d.exp, e.exp-places)}
}

// Mod returns the remainder of d / e, which has the sign of d. It panics if e is 0.
func (d Decimal) Mod(e Decimal) Decimal {
	if d.exp == e.exp && d.big == nil && e.big == nil && d.n.high|e.n.high == 0 && e.n.low != 0 {
		return Decimal{n: int128{low: d.n.low % e.n.low}, exp: d.exp}
	}
	_, remainder := d.QuoRem(e, 0)
	return remainder
}

// divide returns the coefficient of d / e with a number of places, rounded towards 0. The absolute value of the exact one is
// higher by rest / divisor. ok is false if e is 0 or a number does not fit.
func (d Decimal) divide(e Decimal, places int32) (quotient int128, rest, divisor uint64, ok bool) {
	if e.exp, ok = exponent(int64(e.exp) - int64(places)); !ok || !isUsual(places) {
		return quotient, 0, 0, false
	}
	a, b, ok := align(d, e)
	divisor, fits := b.abs().uint64()
	if !ok || !fits || divisor == 0 {
		return quotient, 0, 0, false
	}
	quotient, rest = a.quoRem(divisor)
	return quotient.negIf(b.negative()), rest, divisor, true
}

// isUsual reports whether a number of places is far from an overflow.
func isUsual(places int32) bool { return places > -1000 && places < 1000 }

// cut returns the coefficient of d with a number of places, rounded towards 0. The absolute value of the exact one is
// higher by rest / unit; if more than maxPower digits are dropped, that is only exact enough for rounding. ok is false if a
// number does not fit.
func (d Decimal) cut(places int32) (whole int128, rest, unit uint64, ok bool) {
	switch dropped := -int64(places) - int64(d.exp); {
	case d.big != nil || dropped > 2*maxPower || !isUsual(places):
		return whole, 0, 0, false
	case dropped > maxPower:
		first, lowest := d.n.quoRem(powers[dropped-maxPower])
		whole, rest = first.quoRem(powers[maxPower])
		return whole, rest | min(lowest, 1), powers[maxPower], true // half of the unit is even, so the last bit cannot reach it
	case dropped > 0:
		whole, rest = d.n.quoRem(powers[dropped])
		return whole, rest, powers[dropped], true
	default:
		whole, ok = d.n.scale(-dropped)
		return whole, 0, 1, ok
	}
}

// rounded returns the result of cut as a decimal, which is one step further from 0 if away is set.
func (d Decimal) rounded(whole int128, places int32, away bool) Decimal {
	if away {
		whole = whole.add(int128Of(int64(d.Sign())))
	}
	return Decimal{n: whole, exp: -places}
}

// Round returns the nearest number with exactly this many decimal places. A half is rounded away from 0.
func (d Decimal) Round(places int32) Decimal {
	if whole, rest, unit, ok := d.cut(places); ok {
		return d.rounded(whole, places, rest >= unit-rest)
	}
	return fromLibrary(d.library().Round(places))
}

// RoundFloor rounds down to exactly this many decimal places.
func (d Decimal) RoundFloor(places int32) Decimal {
	if d.exp == -places {
		return d
	}
	if dropped := uint64(-int64(places) - int64(d.exp)); dropped < maxPower && d.n.high < powers[dropped] && d.big == nil { // not negative
		whole, _ := bits.Div64(d.n.high, d.n.low, powers[dropped])
		return Decimal{n: int128{low: whole}, exp: -places}
	}
	return d.roundFloor(places)
}

func (d Decimal) roundFloor(places int32) Decimal {
	if whole, rest, _, ok := d.cut(places); ok {
		return d.rounded(whole, places, rest > 0 && d.IsNegative())
	}
	return fromLibrary(d.library().RoundFloor(places))
}

// RoundCeil rounds up to exactly this many decimal places.
func (d Decimal) RoundCeil(places int32) Decimal {
	if whole, rest, _, ok := d.cut(places); ok {
		return d.rounded(whole, places, rest > 0 && !d.IsNegative())
	}
	return fromLibrary(d.library().RoundCeil(places))
}

// Truncate rounds towards 0 to at most this many decimal places.
func (d Decimal) Truncate(places int32) Decimal {
	if d.exp >= -places {
		return d
	}
	if whole, _, _, ok := d.cut(places); ok {
		return Decimal{n: whole, exp: -places}
	}
	return fromLibrary(d.library().Truncate(places))
}

// Floor rounds down to an integer.
func (d Decimal) Floor() Decimal { return d.RoundFloor(-max(d.exp, 0)) }

// Ceil rounds up to an integer.
func (d Decimal) Ceil() Decimal { return d.RoundCeil(-max(d.exp, 0)) }
