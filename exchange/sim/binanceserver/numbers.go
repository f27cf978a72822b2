package binanceserver

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// places is the number of decimal places of amounts in answers.
const places = exchange.UnitPlaces

// fixed is an amount that is encoded as the exchange does it, as a string with 8 decimal places. If
// the amount has more places, they are kept.
type fixed struct{ decimal.Decimal }

// MarshalJSON implements json.Marshaler.
func (f fixed) MarshalJSON() ([]byte, error) {
	b := make([]byte, 0, 32)
	b = append(b, '"')
	b = appendFixed(b, f.Decimal)
	return append(b, '"'), nil
}

// appendFixed appends d with 8 decimal places, or more if it has more. It does not allocate for
// amounts of up to 18 digits, which includes all amounts of the real exchange.
func appendFixed(b []byte, d decimal.Decimal) []byte {
	if u, ok := exchange.UnitsOf(d); ok {
		return u.AppendFixed(b)
	}
	if rounded := d.Truncate(places); rounded.Equal(d) {
		return append(b, rounded.StringFixed(places)...)
	}
	return append(b, d.String()...)
}
