package exchangetest_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/protocol"
)

// Of 120 buy orders, one stays open, one fills in part, ten are cancelled, and the others fill.
func TestEndedOrdersAgreeWithSingleQueries(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, p protocol.Protocol) {
		if p.Perpetuals {
			return // their entries never rest
		}
		synctest.Test(t, func(t *testing.T) {
			v := openVenue(t, p, options{})
			v.trade("10", "1000")
			client, ctx := v.newClient(), t.Context()
			var orders []exchange.Order
			for i := range 120 {
				time.Sleep(time.Second)
				price := map[int]string{0: "9.95", 1: "9.96"}[i]
				if price == "" {
					price = "9.98"
				}
				u, err := client.PlaceOrder(ctx, exchange.OrderRequest{Symbol: v.symbol.Name, ClientID: fmt.Sprint("buy", i),
					Type: exchange.Limit, Side: exchange.Buy, Price: dec(price), Quantity: dec("0.8")})
				must(t, err)
				orders = append(orders, u.Order)
			}
			refOf := func(o exchange.Order) exchange.OrderRef {
				return exchange.OrderRef{Symbol: o.Symbol, ID: o.ID, ClientID: o.ClientID, Type: o.Type}
			}
			for _, o := range orders[110:] {
				_, err := client.CancelOrder(ctx, refOf(o))
				must(t, err)
			}
			v.trade("9.97", "1000")
			v.trade("9.96", "0.4")
			time.Sleep(time.Minute)

			before := client.Stats().Requests
			ended, err := client.EndedOrders(ctx, orders)
			must(t, err)
			if requests := client.Stats().Requests - before; len(ended) != 118 || requests > 7 {
				t.Errorf("%d ended orders with %d requests, want 118 with at most 7", len(ended), requests)
			}
			describe := func(o exchange.Order, fills []exchange.Fill) string {
				filled := decimal.Zero
				for _, f := range fills {
					filled = filled.Add(f.Quantity)
				}
				return fmt.Sprintln(o.ClientID, o.Status, o.ExecutedQuantity.Round(8), o.QuoteQuantity.Round(8), o.UpdateTime, filled)
			}
			for _, u := range ended {
				o, err := client.Order(ctx, refOf(u.Order))
				must(t, err)
				fills, err := client.Fills(ctx, o.Symbol, o.ID)
				must(t, err)
				if got, want := describe(u.Order, u.Fills), describe(o, fills); got != want {
					t.Errorf("listed as %s, but queried as %s", got, want)
				}
			}
		})
	})
}
