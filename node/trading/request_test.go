package trading_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/trader"
)

// The exchange gets the order only after it has cancelled the stop-loss, which holds the coins.
func TestSellOrderThatWaitsForAStopLossToBeCancelledHasAnOutcome(t *testing.T) {
	for _, tt := range []struct{ name, refused, price string }{
		{name: "placed"},
		{name: "refused", refused: "too many orders"},
		{name: "stop-loss filled first", price: "0.3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := start(t, func(f *fixture) { f.definition, f.client.delay = &manual.Definition, 100*time.Millisecond })
				s := strategy.DefaultSettings("naive")
				s.Status, s.StopLoss = strategy.On, decimal.New(1, -1)
				if err := f.bus.Publish(t.Context(), bus.Settings("XRPUSDT"), &s); err != nil {
					t.Fatal(err)
				}
				f.trade("0.4")
				f.request(strategy.Request{Side: exchange.Buy, Quantity: decimal.New(100, 0)})
				time.Sleep(time.Second) // the fake clock: until the stop-loss rests
				synctest.Wait()

				orders := f.request(strategy.Request{Side: exchange.Sell, Price: decimal.New(5, -1)})
				if tt.refused != "" {
					f.log.mu.Lock()
					f.log.refused = map[string]*strategy.Refusal{orders[0].ClientID: {Text: tt.refused}}
					f.log.mu.Unlock()
				}
				if tt.price != "" {
					f.trade(tt.price)
				}
				p, err := f.trader.AwaitPlaced(t.Context(), orders)
				switch sell := p.Last(exchange.Sell, 0); {
				case tt.refused != "":
					if err == nil || err.Error() != tt.refused {
						t.Errorf("refused order: %+v, %v; want the reason", p, err)
					}
				case tt.price != "":
					if err == nil || !strings.Contains(err.Error(), string(strategy.ExitStopLoss)) {
						t.Errorf("order after the stop-loss: %+v, %v; want that it was filled", p, err)
					}
				case err != nil || sell == nil || sell.State != strategy.Open:
					t.Errorf("sell order: %+v, %v; want an open one", p, err)
				}
				if err := f.stop(); !errors.Is(err, errStop) {
					t.Errorf("run: %v", err)
				}
			})
		})
	}
}

// request passes a request to the book.
func (f *fixture) request(r strategy.Request) (orders []trader.Requested) {
	f.t.Helper()
	err := f.trader.Do(f.t.Context(), func(b trader.Control, now exchange.Micros) (err error) {
		orders, err = b.Request(now, r)
		return err
	})
	if err != nil {
		f.t.Fatal(err)
	}
	return orders
}

// The book reuses the memory of ended positions.
func TestRepeatedRequestKeepsItsPositionAfterItHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := start(t, func(f *fixture) { f.definition = &manual.Definition })
		f.trade("0.4")
		buy := strategy.Request{ID: "a", Side: exchange.Buy, Quantity: decimal.New(100, 0)}
		var orders [][]trader.Requested
		for _, r := range []strategy.Request{buy, buy, {Side: exchange.Sell}, {Side: exchange.Buy, Quantity: decimal.New(200, 0)}} {
			orders = append(orders, f.request(r))
			time.Sleep(time.Second) // the fake clock: until the order is filled
		}
		if p, err := f.trader.AwaitPlaced(t.Context(), orders[1]); err != nil || p.Number != 0 || p.End == 0 {
			t.Errorf("got %+v, %v; want the ended position 0", p, err)
		}
		if err := f.stop(); !errors.Is(err, errStop) {
			t.Errorf("run: %v", err)
		}
	})
}
