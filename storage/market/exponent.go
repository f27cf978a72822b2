package market

import (
	"encoding/binary"

	"hedgehog/exchange"
)

// exponents are the decimal places of the integers that a block has for its prices and its quantities. With
// exchange.UnitPlaces, the integers are the bits of the Units. That is also the last resort for amounts that are too
// different to share an exponent.
//
// A block whose amounts are all plain does not store them. Other blocks begin with a 0, which is never a divisor, and
// then have a byte for each exponent.
type exponents struct{ price, quantity int32 }

// scaleDown replaces prices and quantities by integers, and returns the beginning of their block.
func scaleDown(prices, quantities []*exchange.Units) []byte {
	return binary.AppendUvarint(binary.AppendUvarint([]byte{0}, toIntegers(prices)), toIntegers(quantities))
}

// toIntegers replaces amounts by integers, and returns their exponent.
func toIntegers(amounts []*exchange.Units) uint64 {
	var places int32
	var highest exchange.Units
	for _, u := range amounts {
		places, highest = max(places, u.Places()), highest.Max(*u)
	}
	if _, fits := highest.Shift(places); !fits {
		return exchange.UnitPlaces
	}
	for _, u := range amounts {
		n, _ := u.Shift(places)
		*u = exchange.Units(n)
	}
	return uint64(places)
}

// exponents reads the exponents at the beginning of a block, if it has them.
func (r *columnReader) exponents() (e exponents, stored bool) {
	if len(r.data) == 0 || r.data[0] != 0 {
		return e, false
	}
	r.data = r.data[1:]
	price, quantity := r.uvarint(), r.uvarint()
	r.failed = r.failed || max(price, quantity) > exchange.MaxPlaces
	return exponents{int32(price), int32(quantity)}, !r.failed
}

// scaleUp replaces an integer of a block by its amount.
func (r *columnReader) scaleUp(u *exchange.Units, places int32) {
	n, ok := int64(*u), false
	if places == exchange.UnitPlaces {
		n, places = u.Split()
	}
	*u, ok = exchange.NewUnits(uint64(n), places)
	r.failed = r.failed || !ok
}
