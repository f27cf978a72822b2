package check

import (
	"context"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy/audit"
)

// marksEvery is the time between two looks whether readings are overdue. Like lookEvery, it is no divisor of other intervals.
const marksEvery = 1009*time.Millisecond + 11*time.Microsecond

// readMarks passes the account's positions to the node's traders while readings are overdue, until ctx ends. An exit by the mark price then
// needs no other request.
func (c *Checker) readMarks(ctx context.Context) error {
	var asked exchange.Micros
	var idle bool
	for {
		if err := exchange.Sleep(ctx, marksEvery); err != nil {
			return err
		}
		last, now := c.Report(), c.config.ExchangeTime()
		recent := asked <= now && now < asked+audit.Every
		wasIdle := idle // the first reading since then has only just begun
		idle = false
		if recent || now < last.Next+audit.Every {
			continue
		}
		idle = len(c.traders.Watches()) == 0 || c.isIdle(ctx, last)
		if idle || wasIdle {
			continue
		}
		asked = now
		if positions, err := c.client.Positions(ctx); err != nil {
			c.log.Debug("positions not read", "error", err)
		} else {
			c.traders.Mark(asked, positions)
		}
	}
}
