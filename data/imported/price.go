package imported

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

var errPlaces = fmt.Errorf("prices can have at most %d decimal places, and rounding would change this one by a millionth or more: "+
	"multiply all prices in the file by 1,000,000 and divide the volumes by it, which leaves profits as they are", exchange.UnitPlaces)

// RoundPrice rounds a price above 0 to the places that exchange.Units have. It returns an error if that changes it by a
// millionth or more.
func RoundPrice(exact decimal.Decimal) (price decimal.Decimal, changed bool, err error) {
	if exact.Exponent() >= -exchange.UnitPlaces {
		return exact, false, nil
	}
	price = exact.Round(exchange.UnitPlaces)
	change := exact.Sub(price).Abs()
	if !change.Shift(6).LessThan(exact) {
		return decimal.Decimal{}, false, errPlaces
	}
	return price, !change.IsZero(), nil
}
