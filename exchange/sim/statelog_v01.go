package sim

import (
	"fmt"

	"hedgehog/exchange"
)

// versionB596399 is the version of the state log of release b596399. Its records have a single limit order where
// today's have changes. The log is replaced by a snapshot when it is opened.
const versionB596399 = 1

// convertB596399 makes a record of that release one of today's. The records before it have been applied.
func (s *state) convertB596399(r *record) error {
	if r.Order != nil {
		r.Order.Type, r.Order.ListID, r.Order.WorkingTime = exchange.Limit, exchange.NoList, r.Order.Time
	}
	execution := map[string]string{kindPlace: ExecutionNew, kindCancel: ExecutionCanceled}[r.Kind]
	switch {
	case r.Kind == kindIDs:
		r.Version = stateVersion
	case execution != "" && r.Order != nil:
		r.Changes, r.Order = []change{{Execution: execution, Order: *r.Order}}, nil
	case r.Kind == kindTrade:
		for i := range r.Fills {
			f := &r.Fills[i]
			m := s.market(f.Symbol)
			if m == nil || m.orders[f.OrderID] == nil {
				return fmt.Errorf("trade record: %s order %d is not known", f.Symbol, f.OrderID)
			}
			filled := change{Execution: ExecutionTrade, Order: m.orders[f.OrderID].Order, Fill: f}
			filled.Order.add(f)
			r.Changes = append(r.Changes, filled)
		}
		r.Fills = nil
	}
	return nil
}
