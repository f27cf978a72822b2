package streamer

import (
	"context"
	"fmt"
	"time"

	"hedgehog/exchange"
)

// idsCheckInterval is the least trade time between two checks for a reset, for an
// exchange that sends old ids with new times.
const idsCheckInterval = 10 * exchange.Second

// The exchange's answers may lag behind its stream. To confirm an id, it is asked
// up to confirmTries times, confirmPause apart.
const (
	confirmTries = 4
	confirmPause = 307 * time.Millisecond // a prime, so that it does not coincide with other timers
)

// idsReset reports whether the exchange has reset its trade ids, so that t is new
// although higher ids are known. If so, it prepares the Streamer for the new ids.
func (s *Streamer) idsReset(ctx context.Context, t *exchange.TradeEvent) (bool, error) {
	highest := max(s.last, s.lastBeforeConnect)
	if t.ID > s.lastBeforeConnect && t.TradeTime <= max(s.lastTime, s.idsCheckedUntil) {
		return false, nil // a repeat
	}
	newest, ok, err := s.confirmID(ctx, highest)
	if err != nil {
		return false, err
	}
	s.lastBeforeConnect = -1
	if ok {
		s.idsCheckedUntil = t.TradeTime + idsCheckInterval
		return false, nil
	}
	s.log.Warn("the exchange has reset its trade ids, continuing with the new ones",
		"trade_id", t.ID, "newest_id", newest, "highest_id_before", highest)
	s.last = -1
	if s.config.OnIDReset == nil {
		return true, nil
	}
	return true, s.config.OnIDReset(ctx, newest)
}

// confirmID reports whether the exchange has a trade with this id or a higher one.
// It also returns the id of the exchange's newest trade, -1 if there is none.
func (s *Streamer) confirmID(ctx context.Context, id int64) (newest int64, ok bool, err error) {
	for try := range confirmTries {
		if try > 0 {
			select {
			case <-time.After(confirmPause):
			case <-ctx.Done():
				return 0, false, context.Cause(ctx)
			}
		}
		if newest, err = s.newestID(ctx); err != nil || newest >= id {
			return newest, err == nil, err
		}
	}
	return newest, false, nil
}

// newestID returns the id of the exchange's newest trade, -1 if there is none.
func (s *Streamer) newestID(ctx context.Context) (int64, error) {
	trades, err := s.exchange.TradesFrom(ctx, s.config.Symbol, 0, 1)
	if err != nil {
		return 0, fmt.Errorf("newest trade of %s: %w", s.config.Symbol, err)
	}
	if len(trades) == 0 {
		return -1, nil
	}
	return trades[len(trades)-1].ID, nil
}
