package trading

import (
	"context"
	"math"

	"hedgehog/strategy/trader"
)

// endedB596399 returns a function that reports whether an order belongs to a position of release b596399 that has
// ended, or to one from before the first that is stored. A book takes over the others: that release has sent orders
// before it stored them.
func (bs *Books) endedB596399(ctx context.Context, b trader.Live, symbol string) (func(clientID string) bool, error) {
	ended, first := make(map[int64]bool), int64(math.MaxInt64)
	for p, err := range bs.node.DB.Replicated.SelectPositions(ctx, symbol, b.Settings().Book, 0) {
		if err != nil {
			return nil, err
		}
		if len(p.Orders) == 0 || !trader.IsB596399(p.Orders[0].ClientID, b.Settings().Book) {
			continue
		}
		id := trader.PositionB596399(p.Orders[0].ClientID)
		ended[id], first = p.End != 0, min(first, id)
	}
	return func(clientID string) bool {
		id := trader.PositionB596399(clientID)
		return id != 0 && (ended[id] || id < first)
	}, nil
}
