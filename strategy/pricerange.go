package strategy

import (
	"fmt"

	"hedgehog/exchange/decimal"
)

// Range has the prices at which a strategy trades. The zero value has all prices.
type Range struct {
	Lower, Upper decimal.Decimal
	// Floor and Ceiling are one level outside the range. A price beyond them is worth a notice.
	Floor, Ceiling decimal.Decimal
	// Rises reports whether the range follows a price above it.
	Rises bool
}

// RangeFunc returns the range of a strategy that has a Plan.Memory.
type RangeFunc func(memory any) Range

// String returns the range for a message, such as "90 to 110".
func (r Range) String() string { return fmt.Sprintf("%s to %s", r.Lower, r.Upper) }

// IsAbove reports whether the whole range is above a price.
func (r Range) IsAbove(price decimal.Decimal) bool {
	return r.Upper.IsPositive() && price.LessThan(r.Lower)
}

// IsBelow reports whether the whole range is below a price, and stays there.
func (r Range) IsBelow(price decimal.Decimal) bool {
	staysPut := r.Upper.IsPositive() && !r.Rises
	return staysPut && price.GreaterThan(r.Upper)
}

// Left returns a notice if a price is more than one level outside the range, and otherwise "".
func (r Range) Left(price decimal.Decimal) string {
	const text = "the price is %s the range of %s, so the grid waits until the price returns, or until you set a new range with lower and upper"
	switch {
	case r.Upper.IsZero():
		return ""
	case price.LessThan(r.Floor):
		return fmt.Sprintf(text, "below", r)
	case price.GreaterThan(r.Ceiling):
		return fmt.Sprintf(text, "above", r)
	default:
		return ""
	}
}
