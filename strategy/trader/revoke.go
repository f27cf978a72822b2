package trader

import (
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// Revoke cancels the buy orders that the cluster's rules do not allow any more, given the reasons by client order id. It
// returns the ids of those that were not being cancelled yet.
//
// Their lots pause as after a refusal. A grid that replaced its first order before the last one has ended would never give
// up its place in a basket.
func (b *Book) Revoke(now exchange.Micros, reasons map[string]*strategy.Refusal) (canceled []string) {
	b.in.Time = now
	for _, p := range b.positions.open {
		var reason *strategy.Refusal
		for i := range p.Orders {
			if o := &p.Orders[i]; reasons[o.ClientID] != nil && o.Side == exchange.Buy && o.Live() && !o.Canceling && !o.Status.Done() {
				b.cancel(o)
				reason, canceled = reasons[o.ClientID], append(canceled, o.ClientID)
			}
		}
		if problem := b.problem; reason != nil {
			b.fail(lotSide{p.Lot, exchange.Buy}, reason)
			if risk.Kind(reason) == risk.BasketFull {
				b.problem = problem // the book waits for a place
			}
		}
	}
	b.finish(now)
	return canceled
}
