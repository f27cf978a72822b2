package imported

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

var errPlaces = fmt.Errorf("prices can have at most %d decimal places, and rounding would change this one by a millionth or more: "+
	"multiply all prices in the file by 1,000,000 and divide the volumes by it, which leaves profits as they are", exchange.MaxPlaces)

// RoundPrice removes the noise of binary floating-point numbers from a price above 0. It rounds to 8 decimal places or, if that
// changes the price by a millionth or more, to 16. It returns an error if these are too few as well.
func RoundPrice(exact decimal.Decimal) (price decimal.Decimal, changed bool, err error) {
	for _, places := range [...]int32{exchange.UnitPlaces, exchange.MaxPlaces} {
		if exact.Exponent() >= -places {
			return exact, false, nil
		}
		price = exact.Round(places)
		if change := exact.Sub(price).Abs(); change.Shift(6).LessThan(exact) {
			return price, !change.IsZero(), nil
		}
	}
	return decimal.Decimal{}, false, errPlaces
}
