package exchange

import (
	"cmp"
	"slices"

	"hedgehog/exchange/decimal"
)

// EndedAmong returns the result of Client.EndedOrders from the exchange's lists of a symbol's orders and fills. Either list can be behind
// or begin too late, so an order is left out unless it is final and its fills add up to what it has executed.
func EndedAmong(wanted, listed []Order, fills []Fill) (ended []OrderUpdate) {
	clientIDs := make(map[int64]string, len(wanted))
	for _, o := range wanted {
		clientIDs[o.ID] = o.ClientID
	}
	byOrder := FillsByOrder(fills)
	for _, o := range listed {
		clientID, isWanted := clientIDs[o.ID]
		if !isWanted || clientID != o.ClientID || !o.Status.Done() {
			continue
		}
		executed := decimal.Zero
		for _, f := range byOrder[o.ID] {
			executed = executed.Add(f.Quantity)
		}
		if executed.Equal(o.ExecutedQuantity) {
			ended = append(ended, OrderUpdate{Order: o, Fills: byOrder[o.ID]})
			delete(clientIDs, o.ID)
		}
	}
	slices.SortFunc(ended, func(a, b OrderUpdate) int {
		return cmp.Or(cmp.Compare(a.UpdateTime, b.UpdateTime), CompareOrderIDs(a.Order, b.Order))
	})
	return ended
}

// FillsByOrder returns the fills of a symbol by the id of their order, in the same order.
func FillsByOrder(fills []Fill) map[int64][]Fill {
	byOrder := make(map[int64][]Fill)
	for _, f := range fills {
		byOrder[f.OrderID] = append(byOrder[f.OrderID], f)
	}
	return byOrder
}

// CompareOrderIDs compares two orders by their ids.
func CompareOrderIDs(a, b Order) int { return cmp.Compare(a.ID, b.ID) }
