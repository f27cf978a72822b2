package exchangetest_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/protocol"
)

// roundTrips buys and sells a number of times at the engine, ten seconds apart. Every tenth sale is a stop-loss.
func (v *venue) roundTrips(prefix string, count int) {
	account := sim.NewClient(v.engine, account, "test")
	for i := range count {
		time.Sleep(10 * time.Second)
		v.trade("10", "1000")
		buy := exchange.OrderRequest{Symbol: v.listed, Type: exchange.Market, Side: exchange.Buy, Quantity: dec("1")}
		sale := buy
		buy.ClientID, sale.ClientID = fmt.Sprint(prefix, "b", i), fmt.Sprint(prefix, "s", i)
		sale.Side = exchange.Sell
		if v.symbol.Perpetual() {
			buy.Leverage, sale.ReduceOnly = 1, true
		}
		if i%10 == 0 {
			sale.Type, sale.StopPrice = exchange.StopLoss, dec("9.99")
		}
		for _, o := range []exchange.OrderRequest{buy, sale} {
			time.Sleep(time.Second)
			_, err := account.PlaceOrder(v.t.Context(), o)
			must(v.t, err)
		}
		time.Sleep(time.Second)
		v.trade("9.98", "1000")
	}
}

func TestOrdersSinceReturnsAllPagesWithFills(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, p protocol.Protocol) {
		synctest.Test(t, func(t *testing.T) {
			v := openVenue(t, p, options{})
			v.roundTrips("old", 700)
			time.Sleep(time.Second)
			since := exchange.MicrosOf(time.Now())
			v.roundTrips("first", 1100)
			time.Sleep(9 * 24 * time.Hour)
			v.roundTrips("second", 150)
			time.Sleep(time.Minute)

			client := v.newClient()
			for _, from := range []exchange.Micros{since, 0, exchange.MicrosOf(time.Now())} {
				var want, got []string
				for _, o := range v.engine.AllOrders(account, v.listed, sim.OrderQuery{Start: from, Limit: math.MaxInt}) {
					want = append(want, fmt.Sprint(o.ClientID, " ", o.Status, " ", o.ExecutedQuantity))
				}
				before := client.Stats().Requests
				updates, err := client.OrdersSince(exchange.WithHistory(t.Context()), v.symbol.Name, from)
				must(t, err)
				for _, u := range updates {
					filled := decimal.Zero
					for _, f := range u.Fills {
						if f.OrderID == u.ID {
							filled = filled.Add(f.Quantity)
						}
					}
					got = append(got, fmt.Sprint(u.ClientID, " ", u.Status, " ", filled))
				}
				if !slices.Equal(got, want) {
					t.Errorf("since %d: %d orders that start with %q, want %d with %q",
						from, len(got), got[:min(3, len(got))], len(want), want[:min(3, len(want))])
				}
				if requests := client.Stats().Requests - before; requests > int64(10+len(want)/25) {
					t.Errorf("since %d: %d requests for %d orders", from, requests, len(want))
				}
			}
		})
	})
}
