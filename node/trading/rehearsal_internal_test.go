package trading

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy/trader"
)

// slowStage takes a second for an order.
type slowStage struct{ *stage }

func (slowStage) PlaceOrder(context.Context, exchange.OrderRequest) (exchange.OrderUpdate, error) {
	time.Sleep(time.Second)
	return exchange.OrderUpdate{}, nil
}

func TestCancelledRehearsalClosesWithAnOrderInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		s := new(stage)
		options := Options{Now: func() exchange.Micros { return 0 }, OverdueAfter: time.Minute, Requests: NewRequests()}
		r := Rehearsal{&Trader{ctx: ctx, options: options, host: s, exchange: slowStage{s}, rehearsing: true}, s}
		r.trader.send(trader.Action{})
		r.Close() // synctest fails the test if this blocks
	})
}
