package exchange

import "hedgehog/exchange/decimal"

// AssumedMaintenanceRate is the maintenance rate of a perpetual without known tiers.
var AssumedMaintenanceRate = decimal.New(2, -2)

// maxMaintenance is the largest part of a position's margin that the exchange may require to keep it open. The margin stop
// closes it at one half, and must come well before the liquidation.
var maxMaintenance = decimal.New(25, -2)

// SafeLeverage returns the highest whole leverage that leaves room for the margin stop at a maintenance rate above 0. It can be 0.
func SafeLeverage(rate decimal.Decimal) decimal.Decimal {
	safe, _ := maxMaintenance.QuoRem(rate, 0)
	return safe
}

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
