package trading

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
)

// billsEvery is how often the trader of a perpetual reads its bills when nothing suggests a new one. It also reads them
// when it lists its orders. With a divisor of reconcileEvery, it would then read them twice.
const billsEvery = time.Minute + time.Second

// billReader schedules the reads of a perpetual's funding payments and forced fills. No stream announces them.
type billReader struct {
	timer   *time.Timer // nil for a spot symbol
	wanted  atomic.Bool
	doubted atomic.Bool // the check finds a difference that a late bill can explain
	reading bool

	failingSince    exchange.Micros // see Status.UnreadBills
	readingPosition bool
}

// wantBills schedules a read. It is safe for concurrent use.
func (t *Trader) wantBills() {
	t.bills.wanted.Store(true)
	t.signal()
}

// followBills starts a read if one is wanted and none is running.
func (t *Trader) followBills() {
	r := &t.bills
	if r.timer == nil || r.reading {
		return
	}
	requested := t.book.Bills.TakeRequest()
	if !r.wanted.Swap(false) && !requested {
		return
	}
	r.timer.Reset(billsEvery)
	if r.reading = t.book.Bills.Needed(); !r.reading {
		t.noteUnreadBills(0)
		return
	}
	symbol, after, now := t.book.Market().Symbol.Name, t.book.Bills.Cursor(), t.options.Now()
	if !requested { // an exit must not wait for a further request
		if after.Again = t.book.Bills.Awaited(now); r.doubted.Load() {
			after.Again = cmp.Or(after.Again, now)
		}
	}
	t.call(func(ctx context.Context) func() {
		bills, until, err := t.exchange.Bills(ctx, symbol, after)
		if err != nil && ctx.Err() == nil {
			t.logger.Warn("funding and liquidations not read, trying again", "error", err)
		}
		return func() {
			booked := t.bookBills(bills)
			if r.reading = false; booked && err == nil {
				t.book.BillsRead(t.options.Now(), until)
			} else {
				t.book.BillsFailed(t.options.Now())
			}
			if err == nil {
				t.noteUnreadBills(0)
			} else {
				t.noteUnreadBills(cmp.Or(r.failingSince, now))
			}
			lacksFills := !booked || err != nil && !errors.Is(err, exchange.ErrIncomeUnread)
			if lacksFills || t.book.Bills.Lacking() {
				r.timer.Reset(retryPause)
			}
		}
	})
}

func (t *Trader) noteUnreadBills(since exchange.Micros) {
	if since != t.bills.failingSince {
		t.bills.failingSince = since
		t.publishStatus()
	}
}

// followPosition reads the account's position if the book asks for it and no read is running, and then the bills.
func (t *Trader) followPosition() {
	r := &t.bills
	if r.timer == nil || r.readingPosition || !t.book.Bills.TakePositionRequest() {
		return
	}
	r.readingPosition = true
	symbol, asked := t.book.Market().Symbol.Name, t.options.Now()
	t.call(func(ctx context.Context) func() {
		var positions []exchange.Position
		var err error
		if t.options.SharedPosition {
			positions, err = t.exchange.Positions(ctx)
		}
		if err != nil && ctx.Err() == nil {
			t.logger.Warn("position not read", "error", err)
		}
		return func() {
			r.readingPosition = false
			if err == nil && t.options.SharedPosition {
				p := exchange.PositionIn(positions, symbol)
				t.book.Bills.PositionRead(t.options.Now(), asked, p.Size)
				t.book.Mark(t.options.Now(), asked, p)
			}
			r.wanted.Store(true)
		}
	})
}

// bookBills reports false if a bill has to wait for its position's fills.
func (t *Trader) bookBills(bills []exchange.Bill) bool {
	for i := range bills {
		b := &bills[i]
		if !t.book.AddBill(t.options.Now(), b) {
			t.book.Bills.Postponed(bills[i:])
			return false
		}
		t.logger.Info("bill read", "id", b.ID, "funding", b.Funding, "liquidation", b.Liquidation)
		t.perform()
	}
	return true
}
