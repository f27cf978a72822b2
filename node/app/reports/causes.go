package reports

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/storage/auditlog"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// events has what users have done to live trading.
type events struct {
	halts   []replicated.Halt // and resumptions, newest first
	changes []settingChange   // oldest first
}

type settingChange struct {
	time    exchange.Micros
	symbols []string // empty for a whole basket
	auditlog.Field
}

func (c *settingChange) affects(symbol string) bool {
	return len(c.symbols) == 0 || slices.Contains(c.symbols, symbol)
}

func (c *settingChange) setting() string { return strings.TrimPrefix(c.Name, "params.") }

// altersBacktest reports whether the backtest has the new value from its start. It ignores stops, and replays weights and own coins.
func (c *settingChange) altersBacktest() bool {
	return !slices.Contains([]string{"status", "reason", "stopped_now", "selling", "exits_off", "own"}, c.Name) &&
		!strings.HasPrefix(c.Name, "weights.")
}

func named(name string) func(*settingChange) bool {
	return func(c *settingChange) bool { return c.Name == name }
}

// readEvents returns the halts, together with the given changes.
func readEvents(ctx context.Context, db *replicated.DB, changes []settingChange) (*events, error) {
	present, _, err := db.Halt(ctx) // the audit log lacks a halt that no user has asked for
	if err != nil {
		return nil, err
	}
	e := &events{changes: changes}
	if present.Level != strategy.NotHalted {
		e.halts = append(e.halts, present)
	}
	for row, err := range db.AuditLog(ctx, []auditlog.Kind{auditlog.Safety}, 0, 0) {
		switch {
		case err != nil:
			return nil, err
		case row.Action == "halt":
			e.halts = append(e.halts, replicated.Halt{Level: strategy.HaltBuying, Time: row.Time})
		case row.Action == "resume":
			e.halts = append(e.halts, replicated.Halt{Level: strategy.NotHalted, Time: row.Time})
		}
	}
	return e, nil
}

// readChanges returns the changes of a book's settings after a time, oldest first.
func readChanges(ctx context.Context, db *replicated.DB, book string, since exchange.Micros) (changes []settingChange, _ error) {
	for row, err := range db.AuditLog(ctx, []auditlog.Kind{auditlog.Settings}, since+1, 0) {
		if err != nil {
			return nil, err
		}
		for _, c := range row.Changes {
			if c.Name != book || strings.HasPrefix(row.Action, "strategy ") { // a new version of a script changes no book
				continue
			}
			for _, f := range c.Fields {
				changes = append(changes, settingChange{row.Time, c.Symbols, f})
			}
		}
	}
	slices.Reverse(changes)
	return changes, nil
}

func (e *events) halted(at exchange.Micros) bool {
	i := slices.IndexFunc(e.halts, func(h replicated.Halt) bool { return h.Time <= at })
	return i >= 0 && e.halts[i].Level != strategy.NotHalted
}

// next returns the first matching change for a symbol after a time, or nil.
func (e *events) next(symbol string, at exchange.Micros, matches func(*settingChange) bool) *settingChange {
	for i := range e.changes {
		c := &e.changes[i]
		if c.time > at && matches(c) && c.affects(symbol) {
			return c
		}
	}
	return nil
}

// joinedLater reports whether a basket's lists kept a symbol out at a time, and were changed afterwards.
func (e *events) joinedLater(symbol string, at exchange.Micros) bool {
	if c := e.next(symbol, at, named("without")); c != nil && slices.Contains(strings.Fields(c.Old), symbol) {
		return true
	}
	c := e.next(symbol, at, named("symbols"))
	complete := c != nil && c.Old != "" && !strings.HasSuffix(c.Old, "…") // the audit log shortens a long list
	return complete && !slices.Contains(strings.Fields(c.Old), symbol)
}

// explain returns why the other side lacks an entry: the cause of an api.UnmatchedPosition, and its reason.
func (r *repetition) explain(e *entry, live []ledger, events *events) (cause, reason string) {
	other, side, at := live, "live trading", max(e.Since, r.from)
	if e.live {
		other, side = r.ledgers, "the backtest"
	}
	i := slices.IndexFunc(r.result.Results, func(one backtest.Result) bool { return one.Symbol == e.Symbol })
	switch {
	case e.live && e.Own != nil && !e.Renewed:
		return "own", "it began with your own coins, which the backtest lacks"
	case e.live && !r.isMember(e.Symbol, at):
		return "member", "the present settings do not choose " + e.Symbol
	case e.live && (i < 0 || r.result.Results[i].To < at):
		return "data", "the prices of the backtest end before it"
	case !e.live && !r.isPortfolio() && events.joinedLater(e.Symbol, at):
		return "member", e.Symbol + " was added to the basket later"
	case !e.live && events.halted(at):
		return "halt", "trading was halted"
	case !e.live && r.wasStopped(e.Symbol, at, events):
		return "stopped", "the " + r.out.Kind + " was not running"
	}
	if end := r.endOf(e.Symbol); e.live && end != "" && !r.tradesAfter(e.Symbol, at) {
		return "stopped", "in the backtest, which has the present settings, " + end
	}
	if p := r.pausedBy(e, other); p != nil {
		return "pause", side + " was in its pause after an exit" + r.consequence(p)
	}
	if cause, reason = r.obstacle(e, at, other, side); cause != "" {
		return cause, reason
	}
	if c := events.next(e.Symbol, at, (*settingChange).altersBacktest); c != nil {
		return "settings", fmt.Sprintf("the setting %s was changed later, at %s", c.setting(), r.formatTime(c.time))
	}
	return "unknown", "no reason is known"
}

// endOf returns how a stop price or a take-profit price has ended the backtest of a symbol, or "".
func (r *repetition) endOf(symbol string) string {
	for i := range r.result.Results {
		one := &r.result.Results[i]
		for _, w := range one.Warnings {
			if one.Symbol == symbol && w.Kind == backtest.WarnEnded {
				return w.Message
			}
		}
	}
	return ""
}

// tradesAfter reports whether the backtest has a fill in a symbol after a time.
func (r *repetition) tradesAfter(symbol string, at exchange.Micros) bool {
	return slices.ContainsFunc(r.ledgers, func(l ledger) bool {
		return l.symbol == symbol && slices.ContainsFunc(l.bookings, func(b strategy.Booking) bool { return b.Time > at })
	})
}

// isMember reports whether the backtest may trade a symbol at a time.
func (r *repetition) isMember(symbol string, at exchange.Micros) bool {
	if !r.run.Ranks() {
		return slices.Contains(r.symbols(), symbol)
	}
	changes := r.run.Basket.Changes(symbol)
	return sort.Search(len(changes), func(i int) bool { return changes[i] > at })%2 == 1
}

func (r *repetition) wasStopped(symbol string, at exchange.Micros, events *events) bool {
	if c := events.next(symbol, at, named("status")); c != nil {
		return c.Old != string(strategy.On)
	}
	if r.Basket != nil {
		return !r.Basket.On()
	}
	return slices.ContainsFunc(r.books, func(b *book) bool { return b.Symbol == symbol && !b.running })
}

// obstacle looks for the cause in the positions of the other side. It returns empty strings if they show none.
func (r *repetition) obstacle(e *entry, at exchange.Micros, other []ledger, side string) (cause, reason string) {
	var taken []string // symbols with a slot
	var slotNote string
	tolerance, decided := maxDelay, at
	if minutes := r.candleMinutes(e.Symbol); minutes > 0 {
		tolerance, decided = tolerance+exchange.Minutes(minutes), exchange.CandleStart(at, minutes)
	}
	for _, l := range other {
		for _, p := range l.positions {
			if p.Start > at+tolerance || p.End != 0 && p.End < at-tolerance {
				continue
			}
			open, refusal := p.End == 0 || p.End > at, refusalOf(p)
			switch {
			case l.symbol != e.Symbol:
				// When symbols compete at the same close, the winner's order can be a moment later.
				if open && refusal == nil && p.Start <= at+maxDelay {
					taken, slotNote = append(taken, l.symbol), cmp.Or(slotNote, r.consequence(p))
				}
			case refusal != nil && refusal.Kind == strategy.RefusedHalted:
				return "halt", "trading was halted"
			case refusal != nil && refusal.Kind != strategy.RefusedBasketFull:
				return "limit", "a limit refused the order in " + side + ": " + refusal.Error()
			case refusal != nil, p.Lot != e.Lot, p.Start > at+maxDelay:
			case p.Since != 0 && p.Since <= at && (open || p.End >= decided):
				cause, reason = "holding", side+" still held an earlier position"+r.consequence(p)
			case open && (p.Since == 0 || p.Since > at+tolerance):
				cause, reason = "unfilled", "the order in "+side+" was not filled then"
			}
		}
	}
	if taken = slices.Compact(taken); cause == "" && r.run.Basket != nil && len(taken) >= r.run.Basket.Hold {
		return "slot", "in " + side + ", all slots were taken by " + abridge(taken) + slotNote
	}
	return cause, reason
}

// pausedBy returns the position of the other side whose exit had paused purchases when an entry was ordered, or nil.
func (r *repetition) pausedBy(e *entry, other []ledger) *strategy.Position {
	tested := slices.IndexFunc(r.result.Results, func(one backtest.Result) bool { return one.Symbol == e.Symbol })
	own := slices.IndexFunc(other, func(l ledger) bool { return l.symbol == e.Symbol })
	if tested < 0 || own < 0 {
		return nil
	}
	settings := &r.result.Results[tested].Settings
	pause, ordered := settings.Pause.Micros(), e.Start
	if pause == 0 {
		return nil
	}
	if minutes := r.candleMinutes(e.Symbol); minutes > 0 { // a backtest on candles ends a pause only at an open
		ordered = exchange.CandleStart(ordered, minutes)
	}
	for _, p := range slices.Backward(other[own].positions) {
		pauses := p.Exit != "" || settings.PauseGiven && p.Deal != nil
		if pauses && p.End <= e.Start && ordered < p.End+pause {
			return p
		}
	}
	return nil
}

// consequence returns the end of a reason that names a position: a remark if only one side has that position too, or "".
func (r *repetition) consequence(p *strategy.Position) string {
	if r.unmatched[p] {
		return " (follows from another difference)"
	}
	return ""
}

// refusalOf returns why a position has bought nothing, or nil if no order of it was refused.
func refusalOf(p *strategy.Position) *strategy.Refusal {
	if i := slices.IndexFunc(p.Orders, func(o strategy.Order) bool { return o.Refused != nil }); i >= 0 && p.Since == 0 {
		return p.Orders[i].Refused
	}
	return nil
}

func (p *period) formatTime(t exchange.Micros) string {
	return t.Time().In(p.zone).Format("2006-01-02 15:04")
}
