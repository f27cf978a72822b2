package cluster

import "time"

// activity is the latest time at which the owner of a symbol was known to act for it.
type activity struct {
	epoch uint64
	at    time.Time
}

// HeardFromLeader notes that another node, which leads, has answered a renewal. If that node
// fails, the next leader knows since when its symbols have been idle.
func (c *Controller) HeardFromLeader(leader string) {
	state, now := c.state(), c.config.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.active) // only the leader hears from the other owners
	for symbol, a := range state.Assignments {
		if a.Node == leader {
			c.active[symbol] = activity{a.Epoch, now}
		}
	}
}

// noteActivity notes the symbols that a node acts for until it gets a grant, and returns
// Grant.Idle. The caller holds mu.
func (c *Controller) noteActivity(r Renewal, g Grant, received time.Time) (idle map[string]time.Duration) {
	for symbol, epoch := range g.Revoked {
		if r.Released[symbol] < epoch {
			c.active[symbol] = activity{epoch, received}
		}
	}
	for symbol, epoch := range g.Covered {
		if last, known := c.active[symbol]; known && last.epoch+1 == epoch {
			if idle == nil {
				idle = make(map[string]time.Duration)
			}
			idle[symbol] = c.config.Now().Sub(last.at)
		}
		c.active[symbol] = activity{epoch, received}
	}
	return idle
}
