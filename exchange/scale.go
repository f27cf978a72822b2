package exchange

import (
	"math"

	"hedgehog/exchange/decimal"
)

// Scale makes integers of the prices or the quantities of a symbol, for arithmetic. They count its last decimal place. The
// value is the number of places beyond UnitPlaces, so the integers of the zero Scale are plain Units.
type Scale int8

// PriceScale returns the scale of the symbol's tick size.
func (s *Symbol) PriceScale() Scale { return scaleOf(s.Filters.TickSize) }

// QuantityScale returns the scale of the symbol's step size.
func (s *Symbol) QuantityScale() Scale { return scaleOf(s.Filters.StepSize) }

// Fine reports whether the symbol's prices or quantities have more than UnitPlaces decimal places.
func (s *Symbol) Fine() bool { return s.PriceScale() > 0 || s.QuantityScale() > 0 }

func scaleOf(unit decimal.Decimal) Scale {
	if unit.Exponent() >= -UnitPlaces {
		return 0
	}
	u, _ := UnitsOf(unit.RoundCeil(MaxPlaces))
	return Scale(max(u.Places()-UnitPlaces, 0))
}

// Places returns the number of decimal places.
func (s Scale) Places() int32 { return UnitPlaces + int32(s) }

// Max returns the highest integer of the scale. Up to it, all are Units.
func (s Scale) Max() int64 {
	if s == 0 {
		return math.MaxInt64
	}
	return int64(powers[wideDigits])
}

// Units returns the amount of an integer, which it limits to the range from 0 to Max.
func (s Scale) Units(n int64) Units {
	if s == 0 {
		return Units(max(n, 0))
	}
	return s.wideUnits(n)
}

func (s Scale) wideUnits(n int64) Units {
	u, _ := NewUnits(uint64(min(max(n, 0), s.Max())), s.Places())
	return u
}

// Int returns the integer of u, rounded down. Like that of Floor and Ceil, it is from 0 to Max - 1, so that it has a successor.
func (s Scale) Int(u Units) int64 {
	if s == 0 && u < math.MaxInt64 {
		return int64(u)
	}
	return s.wideInt(u)
}

func (s Scale) wideInt(u Units) int64 {
	n, _ := u.Shift(s.Places())
	return min(n, s.Max()-1)
}

// Floor returns the integer of d, rounded down.
func (s Scale) Floor(d decimal.Decimal) int64 { return s.rounded(d.RoundFloor(s.Places())) }

// Ceil returns the integer of d, rounded up.
func (s Scale) Ceil(d decimal.Decimal) int64 { return s.rounded(d.RoundCeil(s.Places())) }

func (s Scale) rounded(d decimal.Decimal) int64 {
	if d.IsNegative() {
		return 0
	}
	if n, ok := d.Scaled(s.Places()); ok {
		return min(n, s.Max()-1)
	}
	return s.Max() - 1
}

// PricePlaces returns to how many decimal places a computed price is rounded. They are UnitPlaces, unless the price is
// below 0.0001, where the last of them would be more than 0.01 % of it. It then keeps eight digits, within MaxPlaces.
func PricePlaces(price decimal.Decimal) int32 {
	if whole := wholeDigits(price); whole <= -4 && !price.IsZero() {
		return min(8-whole, MaxPlaces)
	}
	return UnitPlaces
}

// RoundPrice rounds a computed price to its PricePlaces.
func RoundPrice(price decimal.Decimal) decimal.Decimal { return price.Round(PricePlaces(price)) }

// AveragePrice returns value / quantity, rounded to its PricePlaces. The quantity must not be 0.
func AveragePrice(value, quantity decimal.Decimal) decimal.Decimal {
	price := value.DivRound(quantity, UnitPlaces)
	if price.IsZero() || PricePlaces(price) > UnitPlaces {
		return RoundPrice(value.DivRound(quantity, MaxPlaces))
	}
	return price
}
