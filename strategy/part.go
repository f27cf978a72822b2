package strategy

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Part is a user's latest request to sell a part of a position at the market price.
type Part struct {
	// The quantity that stays, in the base asset.
	Keep decimal.Decimal `json:"keep"`
	// The quantity that this part and the earlier ones add up to. Missing once the sale is over.
	Due decimal.Decimal `json:"due,omitzero"`
}

// IsZero reports whether no part was requested.
func (p Part) IsZero() bool { return p.Keep.IsZero() }

// Reduced reports whether a user has sold a part of the position, or is doing so. It then buys nothing more.
func (p *Position) Reduced() bool { return !p.Part.IsZero() }

// SellsPart reports whether the sale of a user's part is not over yet.
func (p *Position) SellsPart() bool { return !p.Part.Due.IsZero() }

// HasDueSale reports whether the strategy or a user has decided on a market sale that is not done.
func (p *Position) HasDueSale() bool { return len(p.DueSales) > 0 || p.SellsPart() }

// SoldInParts returns the quantity that a user's parts have taken from Held.
func (p *Position) SoldInParts() (sold decimal.Decimal) {
	for i := range p.Orders {
		if o := &p.Orders[i]; o.Role() == RolePart {
			quantity, _ := o.Booked()
			sold = sold.Add(quantity)
		}
	}
	return sold
}

// DuePart returns how much of Held a user's part has yet to sell. Other sales since the request make it smaller, but purchases do not
// make it larger.
func (p *Position) DuePart() decimal.Decimal {
	if !p.SellsPart() {
		return decimal.Zero
	}
	return decimal.Max(decimal.Zero, decimal.Min(p.Part.Due.Sub(p.SoldInParts()), p.Held.Sub(p.Part.Keep)))
}

// CheckPart returns an error if the exchange would not sell what the position holds beyond keep, or the rest at its stop.
func (p *Position) CheckPart(keep decimal.Decimal, e *Exits, rules *exchange.Symbol, price decimal.Decimal) error {
	part, lowest := rules.FloorQuantity(p.Held.Sub(keep)), price
	for _, stop := range [...]decimal.Decimal{p.StopLoss(e), p.HighestStop(e)} {
		if stop.Sign() > 0 {
			lowest = decimal.Min(lowest, p.RoundStop(rules, stop))
		}
	}
	switch rest := p.Held.Sub(part); {
	case part.LessThan(rules.Filters.MinQuantity) || !rules.Sellable(part, price):
		return fmt.Errorf("%s %s are below the minimum order: sell more", p.Held.Sub(keep), rules.BaseAsset)
	case !rules.Sellable(rest, lowest):
		return fmt.Errorf("the rest, %s %s, would be below the minimum order at a price of %s: sell less, or everything",
			rest, rules.BaseAsset, lowest)
	default:
		return nil
	}
}
