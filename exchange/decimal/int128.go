package decimal

import (
	"encoding/binary"
	"math/big"
	"math/bits"
)

// int128 is a signed integer in two's complement.
type int128 struct{ high, low uint64 }

// maxBits is the most that the absolute value of a coefficient has. Sums and differences of two cannot overflow.
const maxBits = 126

// powers has the powers of ten that fit into 64 bits.
var powers = [maxPower + 1]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19}

const maxPower = 19

// digits returns the number of decimal digits of n.
func digits(n uint64) int {
	least := max(bits.Len64(n)*3/10, 1) // a bit is a little more than 0.3 digits
	if n >= powers[least] {
		return least + 1
	}
	return least
}

func int128Of(n int64) int128 { return int128{uint64(n >> 63), uint64(n)} }

// int128OfBig converts an integer of at most maxBits bits.
func int128OfBig(n *big.Int) int128 {
	var b [16]byte
	n.FillBytes(b[:])
	return int128{binary.BigEndian.Uint64(b[:8]), binary.BigEndian.Uint64(b[8:])}.negIf(n.Sign() < 0)
}

func (a int128) big() *big.Int {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:8], a.abs().high)
	binary.BigEndian.PutUint64(b[8:], a.abs().low)
	n := new(big.Int).SetBytes(b[:])
	if a.negative() {
		n.Neg(n)
	}
	return n
}

func (a int128) int64() (n int64, fits bool) { return int64(a.low), a == int128Of(int64(a.low)) }

func (a int128) uint64() (n uint64, fits bool) { return a.low, a.high == 0 }

// fits reports whether a can be a coefficient.
func (a int128) fits() bool { return a.abs().high>>(maxBits-64) == 0 }

// small is a faster and stricter fits.
func (a int128) small() bool { return (a.high+1<<60)>>61 == 0 }

func (a int128) negative() bool { return int64(a.high) < 0 }

func (a int128) sign() int {
	if a.high|a.low == 0 {
		return 0
	}
	return int(int64(a.high)>>63) | 1
}

func (a int128) add(b int128) int128 {
	low, carry := bits.Add64(a.low, b.low, 0)
	high, _ := bits.Add64(a.high, b.high, carry)
	return int128{high, low}
}

func (a int128) sub(b int128) int128 {
	low, borrow := bits.Sub64(a.low, b.low, 0)
	high, _ := bits.Sub64(a.high, b.high, borrow)
	return int128{high, low}
}

func (a int128) neg() int128 { return int128{}.sub(a) }

func (a int128) negIf(condition bool) int128 {
	if condition {
		return a.neg()
	}
	return a
}

func (a int128) abs() int128 { return a.negIf(a.negative()) }

// bitLen returns the number of bits of a, which must not be negative.
func (a int128) bitLen() int {
	if a.high == 0 {
		return bits.Len64(a.low)
	}
	return 64 + bits.Len64(a.high)
}

func (a int128) shiftLeft(n uint) int128 {
	if n >= 64 {
		return int128{high: a.low << (n - 64)}
	}
	return int128{a.high<<n | a.low>>(64-n), a.low << n}
}

func product(a, b uint64) int128 {
	high, low := bits.Mul64(a, b)
	return int128{high, low}
}

// mul returns a × b. ok is false if that cannot be a coefficient.
func (a int128) mul(b int128) (_ int128, ok bool) {
	negative := a.negative() != b.negative()
	if a, b = a.abs(), b.abs(); b.high != 0 {
		a, b = b, a
	}
	carry, low := bits.Mul64(a.low, b.low)
	overflow, high := bits.Mul64(a.high, b.low)
	high, carry = bits.Add64(high, carry, 0)
	return int128{high, low}.negIf(negative), b.high|overflow|carry|high>>(maxBits-64) == 0
}

// scale returns a × 10^places for places of 0 or more. ok is false if that cannot be a coefficient.
func (a int128) scale(places int64) (scaled int128, ok bool) {
	if a.high == 0 && uint64(places) < maxPower { // the usual case, whose product has at most 124 bits
		return product(a.low, powers[places]), true
	}
	for ok = true; ok && places > 0 && a != (int128{}); places -= maxPower {
		a, ok = a.mul(int128{low: powers[min(places, maxPower)]})
	}
	return a, ok
}

// quoRem returns a / divisor, rounded towards 0, and the absolute value of the remainder.
func (a int128) quoRem(divisor uint64) (quotient int128, rest uint64) {
	n := a.abs()
	if n.high >= divisor {
		quotient.high, n.high = n.high/divisor, n.high%divisor
	}
	quotient.low, rest = bits.Div64(n.high, n.low, divisor)
	return quotient.negIf(a.negative()), rest
}
