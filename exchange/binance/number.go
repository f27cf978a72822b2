package binance

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// microsOf converts the timestamp in the named field. It returns an error for a negative
// one.
func microsOf(field string, n int64) (exchange.Micros, error) {
	if n < 0 {
		return 0, fmt.Errorf("%s %d: want 0 or more", field, n)
	}
	return exchange.MicrosOfTimestamp(n), nil
}

// amount is a decimal that the exchange encodes as a JSON string.
type amount struct{ decimal.Decimal }

// UnmarshalJSON parses a string or a number. An amount without a field remains 0.
func (a *amount) UnmarshalJSON(text []byte) error {
	if len(text) >= 2 && text[0] == '"' && text[len(text)-1] == '"' {
		text = text[1 : len(text)-1]
	}
	d, err := exchange.ParseAmount(text)
	if err != nil {
		return fmt.Errorf("%.50q: %w", text, err)
	}
	a.Decimal = d
	return nil
}
