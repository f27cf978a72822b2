package paper_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/paper"
)

// skewedMarket has a clock that was measured while responses took a second, and requests no time.
type skewedMarket struct{ *market }

func (skewedMarket) Clock() exchange.ClockEstimate {
	sent := time.Now().Add(-time.Second)
	return exchange.EstimateClock(exchange.ClockSample{Sent: sent, Server: sent, Received: time.Now()})
}

func marketSale() exchange.OrderRequest {
	return exchange.OrderRequest{Symbol: exchangetest.Symbol().Name, Side: exchange.Sell, Type: exchange.Market, Quantity: decimal.New(100, 0)}
}

func TestFillIsNotOlderThanTheTradeOfItsPrice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMarket(t)
		c := mustOpen(t, paper.DefaultConfig(), skewedMarket{m})
		start(t, m, c).trade(t, "0.5", "1")
		if sale := mustPlace(t, c, marketSale()); !sale.UpdateTime.Time().Equal(time.Now()) {
			t.Errorf("the sale has the time %v, and the trade before it %v", sale.UpdateTime.Time(), time.Now())
		}
	})
}

// unmeasuredMarket has not been able to measure its clock.
type unmeasuredMarket struct{ *market }

func (unmeasuredMarket) Clock() exchange.ClockEstimate { return exchange.ClockEstimate{} }
func (unmeasuredMarket) Ping(context.Context) error    { return exchange.ErrUnavailable }

func TestNoOrderIsPlacedByTheLocalClock(t *testing.T) {
	m := newMarket(t)
	m.trade(t, "0.5", "1")
	c := mustOpen(t, paper.DefaultConfig(), unmeasuredMarket{m})
	if _, err := c.PlaceOrder(t.Context(), marketSale()); !errors.Is(err, exchange.ErrUnavailable) {
		t.Errorf("got %v, want the error of the market's clock", err)
	}
}
