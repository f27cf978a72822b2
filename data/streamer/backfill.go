package streamer

import (
	"context"

	"hedgehog/exchange"
)

// backfill fetches and publishes the trades after the last published one, up to id
// to, or up to the newest if to is 0.
func (s *Streamer) backfill(ctx context.Context, to int64) error {
	// Applying MaxBackfill takes a request for the newest id. Most gaps fit into one
	// page, so that request is put off until a full page has come.
	limitLater := to == 0 && s.config.MaxBackfill >= exchange.TradePageSize
	if !limitLater {
		var err error
		if to, err = s.limitBackfill(ctx, to); err != nil {
			return err
		}
	}
	from := s.last + 1
	reading := ctx
	if !exchange.LowPriority(ctx) { // after a reconnect, all symbols ask at once, and reads for orders must not wait behind them
		reading = exchange.WithRegular(ctx)
	}
	for t, err := range exchange.TradeRange(reading, s.exchange, s.config.Symbol, from, to) {
		if err != nil {
			return err
		}
		if t.ID > s.last+1 {
			s.countMissing(s.last+1, t.ID-1)
		}
		if err := s.publish(ctx, t); err != nil {
			return err
		}
		s.stats.backfilled.Add(1)
		if limitLater && t.ID == from+exchange.TradePageSize-1 {
			if to, err = s.limitBackfill(ctx, 0); err != nil {
				return err
			}
			if s.last > t.ID { // the limit has skipped trades
				return s.backfill(ctx, to)
			}
		}
		if limitLater && to != 0 && t.ID >= to {
			break // the stream delivers later trades
		}
	}
	if s.last >= from {
		s.log.Info("trades backfilled", "first_id", from, "last_id", s.last)
	}
	return nil
}

// limitBackfill skips the oldest missed trades if there are more than MaxBackfill.
// It returns the id to fetch up to: to, or that of the newest trade if to is 0.
func (s *Streamer) limitBackfill(ctx context.Context, to int64) (int64, error) {
	if s.config.MaxBackfill == 0 {
		return to, nil
	}
	if to == 0 {
		var err error
		if to, err = s.newestID(ctx); err != nil {
			return 0, err
		}
	}
	if lastSkipped := to - s.config.MaxBackfill; lastSkipped > s.last {
		s.countMissing(s.last+1, lastSkipped)
		s.last = lastSkipped
	}
	return to, nil
}

// countMissing logs and counts the trades from first to last as missing.
func (s *Streamer) countMissing(first, last int64) {
	s.stats.missing.Add(last - first + 1)
	s.log.Warn("trades missing", "first_id", first, "last_id", last)
}
