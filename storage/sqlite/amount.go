package sqlite

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// AmountText returns the stored form of an amount, which is that of decimal.String. It has
// a faster path for amounts that fit into units.
func AmountText(d decimal.Decimal) string {
	if u, ok := exchange.UnitsOf(d); ok {
		return u.String()
	}
	return d.String()
}
