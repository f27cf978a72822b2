package exchange

import (
	"cmp"
	"slices"
)

// JoinFills returns the result of Client.OrdersSince for lists of orders and of fills, which can reach further back. The fills must be
// sorted by trade id. Those that are newer than the listed state of their order are left out.
func JoinFills(orders []Order, fills []Fill, since Micros) []OrderUpdate {
	byOrder := FillsByOrder(fills)
	var updates []OrderUpdate
	for _, o := range orders {
		if o.Time < since {
			continue
		}
		u, left := OrderUpdate{Order: o}, o.ExecutedQuantity
		for _, f := range byOrder[o.ID] {
			if !left.IsPositive() {
				break
			}
			u.Fills = append(u.Fills, f)
			left = left.Sub(f.Quantity)
		}
		updates = append(updates, u)
	}
	slices.SortFunc(updates, func(a, b OrderUpdate) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.ID, b.ID)) })
	return updates
}
