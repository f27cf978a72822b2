package okx

import (
	"context"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
)

// In a crash many stops trigger at once, and all nodes together may query only ten algo orders a second. So the client
// asks for none whose end it knows, and reads the others together when its queries are used up.

// maxTriggered is how many of the newest triggered algo orders are read for an older one.
const maxTriggered = 3 * pageSize

// algoByID returns the current state of an algo order.
func (c *Client) algoByID(ctx context.Context, id int64) (algo, error) {
	var err error
	switch _, ended := c.endedAlgo(id); {
	case ended, exchange.LowPriority(ctx):
	case exchange.Regular(ctx): // it waits for its own share of the limit, so traders must not wait for it
		_, err = c.listAlgos(ctx, "", wire.StateEffective, span{limit: maxTriggered, from: id})
	default:
		defer c.triggered.callers.Add(-1)
		if int(c.triggered.callers.Add(1)) > c.limits.left(getAlgo) {
			err = c.readTriggered(ctx, id)
		}
	}
	if a, ended := c.endedAlgo(id); ended {
		return a, nil
	}
	if err != nil && ctx.Err() == nil {
		c.log.Warn("triggered stop orders not read, querying a single one", "order_id", id, "error", err)
	}
	return c.queryAlgo(ctx, "algoId", formatID(id))
}

// triggeredList is the latest reading of the triggered algo orders of all symbols.
type triggeredList struct {
	turn  turn // guards asked
	asked time.Time
	// callers is the number of traders in algoByID. The limit does not count those that are only about to send a query.
	callers atomic.Int32
}

// readTriggered reads the triggered algo orders for endedAlgo, unless a concurrent caller does so meanwhile.
func (c *Client) readTriggered(ctx context.Context, id int64) error {
	arrived, list := time.Now(), &c.triggered
	if err := list.turn.take(ctx); err != nil {
		return err
	}
	defer list.turn.give()
	if _, ended := c.endedAlgo(id); ended || !list.asked.Before(arrived) {
		return nil
	}
	list.asked = time.Now()
	_, err := c.listAlgos(ctx, "", wire.StateEffective, span{limit: maxTriggered, from: c.oldestWaiting(id)})
	return err
}

// oldestWaiting returns the lowest of id and the ids of the algo orders that were last seen waiting. Lists are sorted by
// id, not by the time of the trigger.
func (c *Client) oldestWaiting(id int64) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range c.algos {
		if a.waits() {
			id = min(id, a.id)
		}
	}
	return id
}

// endedAlgo returns an algo order if the client has seen its final state.
func (c *Client) endedAlgo(id int64) (algo, bool) {
	a, ok := c.knownAlgo(id)
	return a, ok && a.ended()
}
