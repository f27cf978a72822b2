package alerts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

const (
	// A service gets tradeBurst messages about trades without delay, and then one in tradePause. That leaves most of
	// Telegram's 20 messages a minute in a group to alerts and answers.
	tradeBurst = 3
	tradePause = time.Minute
	// ntfy.sh accepts 250 messages a day from one address. At this pace, trades leave about 100 of them to alerts.
	ntfyBurst = 10
	ntfyPause = 10 * time.Minute
	// reorderTime is how long after a trade an earlier one can still be committed, by another node or after a failover.
	reorderTime = time.Minute
	// maxTradeAge is how old a trade can be to be reported. It bounds what is read after an outage.
	maxTradeAge = exchange.Day
	// maxCursorLag is how far the committed cursor may fall behind while there is nothing to send.
	maxCursorLag = 10 * exchange.Minute
	// maxSent bounds Cursor.Sent, and maxSentOfAll those of all services. Further trades wait until Cursor.Time passes them.
	maxSent      = 400
	maxSentOfAll = 2000
)

// Cursor records which trades a service has received. Trades are not committed in the order of their times, so a time alone
// would skip some.
type Cursor struct {
	// Time is the exchange's time up to which all trades have been processed.
	Time exchange.Micros `json:"time"`
	// Sent has the ids of the later ones that were sent.
	Sent []string `json:"sent,omitempty"`
}

// feed reports trades to one service. It keeps no queue, and rereads the stored positions until delivery succeeds.
type feed struct {
	*Alerts
	state   *sharedState
	service *service
	pace    *rate.Limiter

	cursor    Cursor          // zero until it is loaded
	committed exchange.Micros // the Time of the committed cursor
	unsaved   bool            // the cursor has to be committed
	// newest is the time of the newest trade that was stored at newestRead. It becomes the cursor's Time after reorderTime.
	newest     exchange.Micros
	newestRead time.Time
	// awaited has the ids of the entries and stops that were open or undecided at the last read. Each has the time of its fill, which is
	// long past if the symbol's node has learned of it late.
	awaited map[string]bool
}

// run reports trades until ctx ends.
func (f *feed) run(ctx context.Context) {
	f.pace = f.newPace()
	for failed := false; ctx.Err() == nil; _ = exchange.Sleep(ctx, watchEvery) { // it fails when ctx ends
		err := f.check(ctx, time.Now())
		if err != nil && !failed && ctx.Err() == nil {
			f.log.Warn("trades not reported, trying again", "service", f.service.name, "error", err)
		}
		failed = err != nil
	}
}

// newPace returns the limiter of the service's messages. All topics at ntfy.sh share its limit.
func (f *feed) newPace() *rate.Limiter {
	if !f.service.limited {
		return rate.NewLimiter(rate.Every(tradePause), tradeBurst)
	}
	topics := len(slices.DeleteFunc(slices.Clone(f.services), func(s *service) bool { return !s.limited }))
	return rate.NewLimiter(rate.Every(time.Duration(topics)*ntfyPause), max(ntfyBurst/topics, 1))
}

// check sends a message about the new trades if one is due, and commits the cursor.
func (f *feed) check(ctx context.Context, now time.Time) error {
	if f.cursor.Time == 0 {
		state, err := f.state.load(ctx)
		if err != nil {
			return err
		}
		f.telegram.chats.restore(state.Chats)
		f.cursor = state.Trades[f.service.name]
		if f.committed = f.cursor.Time; f.committed == 0 { // a new service gets no history
			f.cursor.Time, f.unsaved = f.cluster.ExchangeTime(), true
		}
	} else if f.unsaved {
		if err := f.confirmLeadership(ctx); err != nil { // a commit without a quorum would hold up the alerts' commits
			return err
		}
	}
	if !f.unsaved && f.pace.TokensAt(now) >= 1 && !f.config.isQuiet(now, "") {
		if err := f.report(ctx, now); err != nil {
			return err
		}
	}
	if !f.unsaved {
		return nil
	}
	_, err := f.state.change(ctx, func(s *State) {
		cursors := map[string]Cursor{f.service.name: f.cursor}
		for _, other := range f.services { // drops those that are no longer configured
			if c, exists := s.Trades[other.name]; exists && other.name != f.service.name {
				cursors[other.name] = c
			}
		}
		s.Trades = cursors
	})
	if err == nil {
		f.committed, f.unsaved = f.cursor.Time, false
	}
	return err
}

// report sends the trades after the cursor, and moves it.
func (f *feed) report(ctx context.Context, now time.Time) error {
	clock := f.cluster.ExchangeTime()
	f.cursor.Time = min(max(f.cursor.Time, clock-maxTradeAge), clock) // the clock may have been set back
	trades, awaited, err := f.read(ctx, clock)
	if err != nil {
		return err
	}
	until, moves := f.cursor.Time, now.Sub(f.newestRead) >= reorderTime
	if moves {
		until = max(until, min(f.newest, clock))
	}
	due, next := f.cursor.advance(until, slices.DeleteFunc(slices.Clone(trades), func(t trade) bool { return !f.config.selectsTrade(t) }),
		min(maxSent, maxSentOfAll/len(f.services)))
	if len(due) > 0 {
		if err := f.send(ctx, due); err != nil {
			return err
		}
		f.pace.Allow()
	}
	f.unsaved = len(due) > 0 || until > f.cursor.Time && until-f.committed >= maxCursorLag
	f.cursor, f.awaited = next, awaited
	if moves && len(trades) > 0 {
		f.newest, f.newestRead = trades[len(trades)-1].time, now
	}
	return nil
}

// read returns the trades after the cursor's time, oldest first, and the ids of those that may follow.
func (f *feed) read(ctx context.Context, clock exchange.Micros) (trades []trade, awaited map[string]bool, _ error) {
	awaited = make(map[string]bool)
	entries := f.config.names(kindEntry)
	for p, err := range f.cluster.PositionsSince(ctx, f.cursor.Time+1) {
		if err != nil {
			return nil, nil, fmt.Errorf("read positions: %w", err)
		}
		for i := range p.Orders {
			o := &p.Orders[i]
			if wanted := entries && o.Opens() || o.Type.HasStopPrice(); !wanted {
				continue
			}
			switch id := tradeID(o.ClientID); {
			case o.State != strategy.Closed:
				awaited[id] = true
			case o.ExecutedQuantity.IsZero(), o.UpdateTime <= f.cursor.Time && !f.awaited[id]:
			case o.Opens():
				trades = append(trades, entryOf(p, o))
			case isFilledStop(o) && p.Bought.IsPositive() && (p.End == 0 || outlives(p, o)):
				if t := partialStopOf(p, o, clock); t.undecided && !slices.Contains(f.cursor.Sent, id) {
					awaited[id] = true
				} else {
					trades = append(trades, t)
				}
			}
		}
		if p.Finished() {
			trades = append(trades, exitOf(p))
		}
	}
	slices.SortStableFunc(trades, func(a, b trade) int { return cmp.Compare(a.time, b.time) })
	return trades, awaited, nil
}

// advance returns the trades to send, and the cursor after that, which has the time until and at most limit ids. A quarter of
// these is kept for stop-losses.
func (c Cursor) advance(until exchange.Micros, trades []trade, limit int) (due []trade, next Cursor) {
	next.Time = until
	sent := make(map[string]bool, len(c.Sent))
	for _, id := range c.Sent {
		sent[id] = true
	}
	for _, t := range trades {
		if sent[t.id] && t.time > until {
			next.Sent = append(next.Sent, t.id)
		}
	}
	for _, t := range trades {
		switch {
		case sent[t.id]:
		case t.time <= until:
			due = append(due, t)
		case len(next.Sent) < limit*3/4, len(next.Sent) < limit && t.kind == kindStopLoss:
			due, next.Sent = append(due, t), append(next.Sent, t.id)
		}
	}
	return due, next
}

// send sends one message about the trades, and tries for an hour.
func (f *feed) send(ctx context.Context, trades []trade) error {
	assets := make(map[string]string)
	for _, t := range trades {
		assets[t.symbol] = ""
	}
	for symbol := range assets {
		assets[symbol] = f.cluster.QuoteAsset(ctx, symbol)
	}
	text := f.headed(ctx, fit(tradeLines(trades, assets)))
	return retry(ctx, sendFor, func() error {
		if err := f.confirmLeadership(ctx); err != nil { // the next leader would send them again
			return err
		}
		return f.service.sendOnce(ctx, text)
	}, func(err error) {
		f.log.Warn("message about trades not sent, trying again", "service", f.service.name, "error", err)
	})
}

func (f *feed) confirmLeadership(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err := f.cluster.Load(ctx)
	return err
}
