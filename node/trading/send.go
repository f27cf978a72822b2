package trading

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy/trader"
)

// errEnding is the reason why an order that was committed is not sent.
var errEnding = errors.New("the trader is stopping")

// send places an order. Orders take their places in the rate limits in the order of the plan, and then run side by
// side. If Run ends meanwhile, it waits for the response.
func (t *Trader) send(a trader.Action) {
	o := a.Order
	if t.ending {
		t.book.SendFailed(t.options.Now(), o.ClientID, errEnding)
		return
	}
	t.host.Decided(t.tradeID)
	keys := []OrderKey{{o.ClientID, o.Deadline}, {a.Stop.ClientID, o.Deadline}}
	if a.Stop.Symbol == "" {
		keys = keys[:1]
	}
	t.options.Unsent.remove(keys...)
	join, done := t.sent.Next()
	answered := t.awaitAnswer(&o)
	t.call(func(context.Context) func() {
		defer done()
		ctx, cancel := withGracePeriod(t.sending, t.options.StopTimeout)
		defer cancel()
		updates, err := trader.Place(join(ctx), t.exchange, &a, nil)
		if err != nil && !trader.LeavesOutcomeOpen(err) {
			t.options.Unsent.add(t.options.Now(), keys...)
		}
		return func() {
			answered()
			if err != nil {
				t.sendFailed(&o, err)
				return
			}
			for i := range updates {
				u := &updates[i]
				t.logger.Info("order placed", "order_id", u.ID, "client_order_id", u.ClientID, "side", u.Side, "price", u.Price, "stop_price", u.StopPrice, "quantity", u.OriginalQuantity)
				t.book.Update(t.options.Now(), u)
			}
		}
	})
}

// awaitAnswer makes an order unknown if its response is overdue, so that the book looks for it and continues with its other coins.
// The request goes on: a late refusal ends the doubt, which otherwise lasts a minute. Run's goroutine must call answered.
func (t *Trader) awaitAnswer(o *exchange.OrderRequest) (answered func()) {
	waiting := true
	timer := time.AfterFunc(o.Deadline.Time().Sub(t.options.Now().Time())+t.options.OverdueAfter, func() {
		t.post(func() {
			if waiting {
				t.logger.Warn("no response to an order yet, querying it", "client_order_id", o.ClientID)
				t.book.SendFailed(t.options.Now(), o.ClientID, exchange.ErrUnknownOutcome)
			}
		})
	})
	return func() {
		waiting = false
		timer.Stop()
	}
}

// sendFailed passes the error of an order to the book.
func (t *Trader) sendFailed(o *exchange.OrderRequest, err error) {
	level := slog.LevelWarn
	if errors.Is(err, exchange.ErrNotFlat) || errors.Is(err, exchange.ErrMissedDeadline) { // normal; the book reports it if it lasts
		level = slog.LevelInfo
	}
	t.logger.Log(t.ctx, level, "order not placed", "client_order_id", o.ClientID, "side", o.Side, "price", o.Price, "quantity", o.Quantity, "error", err)
	t.book.SendFailed(t.options.Now(), o.ClientID, err)
	if o.ReduceOnly {
		t.wantBills()
	}
}

// cancel cancels an order. If Run ends meanwhile, it waits for the response, so that the exchange does
// not get the request when the symbol has another owner.
func (t *Trader) cancel(ref exchange.OrderRef) {
	if t.ending {
		return
	}
	t.call(func(ctx context.Context) func() {
		ctx, cancel := withGracePeriod(ctx, t.options.StopTimeout)
		defer cancel()
		o, err := t.exchange.CancelOrder(ctx, ref)
		return t.orderOutcome(o, err, t.book.CancelFailed, ref.ClientID)
	})
}

// withGracePeriod returns a context that ends d after ctx has ended.
func withGracePeriod(ctx context.Context, d time.Duration) (context.Context, func()) {
	longer, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		timer := time.NewTimer(d)
		defer timer.Stop()
		select {
		case <-timer.C:
			cancel(context.Cause(ctx))
		case <-longer.Done():
		}
	})
	return longer, func() {
		stop()
		cancel(nil)
	}
}
