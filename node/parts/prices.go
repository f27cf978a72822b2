package parts

import (
	"hedgehog/data/streamer"
)

// Quote returns the latest price of a symbol that this node streams or trades.
func (r *Runner) Quote(symbol string) streamer.Quote { return r.view(symbol).quote() }

func (v *view) quote() streamer.Quote {
	q := v.price.Quote()
	q.StreamOff = v.streamer.Load() == nil
	q.Missed = q.Missed && !q.StreamOff // a stream that is switched off misses nothing
	return q
}

// watched returns the symbols that need prices.
func (r *Runner) watched() (all []streamer.Watched) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for symbol, v := range r.views {
		g := r.groups[symbol]
		if traded := g != nil && g.part(partOrders) != nil; traded || v.streamer.Load() != nil {
			all = append(all, streamer.Watched{Symbol: symbol, Price: &v.price, Traded: traded})
		}
	}
	return all
}
