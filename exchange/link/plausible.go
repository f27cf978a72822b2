package link

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hedgehog/exchange"
)

// errImplausible is returned for a time that cannot be real.
var errImplausible = errors.New("implausible time")

// PlausibleTrades removes and logs the trades whose times cannot be real. An error for them would make the other trades
// of a page inaccessible.
func (l *Link) PlausibleTrades(ctx context.Context, trades []exchange.TradeEvent) ([]exchange.TradeEvent, error) {
	plausible := trades[:0]
	for i := range trades {
		switch err := l.checkTrade(ctx, &trades[i]); {
		case errors.Is(err, errImplausible):
			l.log.Warn("implausible trade skipped", "symbol", trades[i].Symbol, "trade_id", trades[i].ID, "error", err)
		case err != nil:
			return nil, err
		default:
			plausible = append(plausible, trades[i])
		}
	}
	return plausible, nil
}

// checkTrade is CheckTime for the times of a trade.
func (l *Link) checkTrade(ctx context.Context, t *exchange.TradeEvent) error {
	if err := l.CheckTime(ctx, max(t.TradeTime, t.EventTime)); err != nil {
		return fmt.Errorf("trade %s %d: %w", t.Symbol, t.ID, err)
	}
	return nil
}

// CheckTime returns an error if t is more than Config.MaxLead ahead of the exchange's
// clock, or if that could not be measured.
func (l *Link) CheckTime(ctx context.Context, t exchange.Micros) error {
	if !l.tooFarAhead(t) {
		return nil
	}
	// Without an estimate of the exchange's clock, the local clock may be wrong instead.
	if _, err := l.Clock.Current(ctx); err != nil {
		return err
	}
	if !l.tooFarAhead(t) {
		return nil
	}
	return fmt.Errorf("%w: %s is more than %s ahead of the exchange's clock", errImplausible, t.Time().Format(time.RFC3339), l.cfg.MaxLead)
}

func (l *Link) tooFarAhead(t exchange.Micros) bool {
	return t > exchange.MicrosOf(l.Clock.Now().Add(l.cfg.MaxLead))
}
