package load

import (
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Handover is the coins that a user has given a book at one time.
type Handover struct {
	Time exchange.Micros
	strategy.OwnCoins
}

// Handovers returns those with which the positions of a book have begun, oldest first. The positions are sorted by number or start.
func Handovers(positions []*strategy.Position) (all []Handover) {
	for _, p := range positions {
		if p.Own == nil || p.Renewed {
			continue
		}
		if last := len(all) - 1; last >= 0 && all[last].Time == p.Start { // another level of a grid
			all[last].Quantity = all[last].Quantity.Add(p.Own.Quantity)
		} else {
			all = append(all, Handover{p.Start, strategy.OwnCoins{Coins: p.Own.Coins, MarketPrice: p.Own.MarketPrice}})
		}
	}
	return all
}
