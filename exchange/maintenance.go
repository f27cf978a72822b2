package exchange

import "hedgehog/exchange/decimal"

// AssumedMaintenanceRate is the maintenance rate of a perpetual without known tiers.
var AssumedMaintenanceRate = decimal.New(2, -2)

// MarginTier is the maintenance rate of a perpetual's positions up to a size. Exchanges limit either the value or the quantity.
type MarginTier struct {
	MaxValue    decimal.Decimal `json:"max_value,omitzero"`    // in the quote asset
	MaxQuantity decimal.Decimal `json:"max_quantity,omitzero"` // in the base asset
	Rate        decimal.Decimal `json:"rate"`                  // above 0 and below 1
}

// MaintenanceRate returns the fraction of its value at or below which a position's equity causes its liquidation. value is that at
// the entry. The last tier also applies to larger positions.
func (s *Symbol) MaintenanceRate(quantity, value decimal.Decimal) decimal.Decimal {
	rate := AssumedMaintenanceRate
	for _, t := range s.Tiers {
		if rate = t.Rate; !value.GreaterThan(t.MaxValue) || !quantity.GreaterThan(t.MaxQuantity) {
			break
		}
	}
	return rate
}
