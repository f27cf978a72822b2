package exchangetest

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"hedgehog/exchange"
)

// stop returns an order with a stop price. price is the limit price, empty if the type has
// none.
func (f Fixture) stop(clientID string, side exchange.Side, kind exchange.OrderType, stopPrice, price, quantity string) exchange.OrderRequest {
	o := f.request(clientID, side, kind)
	o.StopPrice, o.Quantity = dec(stopPrice), dec(quantity)
	if price != "" {
		o.Price = dec(price)
	}
	return o
}

func triggersStops(ctx context.Context, t *testing.T, f Fixture) {
	for _, c := range []struct {
		side                 exchange.Side
		kind                 exchange.OrderType
		stop, before, beyond string
	}{
		{exchange.Sell, exchange.StopLoss, "0.45", "0.4501", "0.44"},
		{exchange.Buy, exchange.StopLoss, "0.55", "0.5499", "0.56"},
		{exchange.Sell, exchange.TakeProfit, "0.55", "0.5499", "0.55"},
		{exchange.Buy, exchange.TakeProfit, "0.45", "0.4501", "0.45"},
	} {
		name := fmt.Sprint(c.kind, "-", c.side)
		f.Trade("0.5", "1000")
		placed := f.mustPlace(ctx, t, f.stop(name, c.side, c.kind, c.stop, "", "20"))
		if placed.Status != exchange.New || !placed.StopPrice.Equal(dec(c.stop)) || !placed.Price.IsZero() {
			t.Errorf("%s: placed %+v", name, placed.Order)
		}
		f.Trade(c.before, "1000")
		if o := f.state(ctx, t, placed.ID); o.Status != exchange.New || o.Type != c.kind {
			t.Errorf("%s: after a trade at %s: %+v", name, c.before, o)
		}
		f.Trade(c.beyond, "1000")
		if o := f.state(ctx, t, placed.ID); o.Status != exchange.Filled || !o.QuoteQuantity.Equal(dec(c.beyond).Mul(dec("20"))) {
			t.Errorf("%s: after a trade at %s: %+v", name, c.beyond, o)
		}
		if fills, err := f.Exchange.Fills(ctx, f.Symbol.Name, placed.ID); err != nil || len(fills) != 1 || fills[0].Maker || !fills[0].Price.Equal(dec(c.beyond)) {
			t.Errorf("%s: fills %+v, %v", name, fills, err)
		}
	}
}

func triggersStopLimits(ctx context.Context, t *testing.T, f Fixture) {
	for _, c := range []struct {
		side                        exchange.Side
		kind                        exchange.OrderType
		stop, price, trigger, cross string
	}{
		{exchange.Sell, exchange.StopLossLimit, "0.45", "0.44", "0.43", "0.4401"},
		{exchange.Buy, exchange.StopLossLimit, "0.55", "0.56", "0.57", "0.5599"},
		{exchange.Sell, exchange.TakeProfitLimit, "0.55", "0.56", "0.55", "0.5601"},
		{exchange.Buy, exchange.TakeProfitLimit, "0.45", "0.44", "0.45", "0.4399"},
	} {
		name := fmt.Sprint(c.kind, "-", c.side)
		f.Trade("0.5", "1000")
		placed := f.mustPlace(ctx, t, f.stop(name, c.side, c.kind, c.stop, c.price, "20"))
		f.Trade(c.trigger, "1000")
		if o := f.state(ctx, t, placed.ID); o.Status != exchange.New {
			t.Errorf("%s: after a trade at %s: %+v", name, c.trigger, o)
		}
		f.Trade(c.cross, "1000")
		if o := f.state(ctx, t, placed.ID); o.Status != exchange.Filled || !o.QuoteQuantity.Equal(dec(c.price).Mul(dec("20"))) {
			t.Errorf("%s: after a trade at %s: %+v", name, c.cross, o)
		}
	}
}

func rejectsTriggeredStops(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "1000")
	for _, o := range []exchange.OrderRequest{
		f.stop("sell-stop", exchange.Sell, exchange.StopLoss, "0.5", "", "20"),
		f.stop("buy-stop", exchange.Buy, exchange.StopLossLimit, "0.5", "0.6", "20"),
		f.stop("sell-profit", exchange.Sell, exchange.TakeProfitLimit, "0.4999", "0.5", "20"),
		f.stop("buy-profit", exchange.Buy, exchange.TakeProfit, "0.5001", "", "20"),
	} {
		_, err := f.Exchange.PlaceOrder(ctx, o)
		wantError(t, o.ClientID, err, exchange.ErrOrderRejected)
	}
	off := f.stop("off", exchange.Sell, exchange.StopLoss, "0.45005", "", "20")
	_, err := f.Exchange.PlaceOrder(ctx, off)
	f.wantFilter(t, "a stop price that is not a multiple of the tick size", err, "PRICE_FILTER")
}

func limitsStops(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "1000")
	most := f.Symbol.Filters.MaxNumAlgoOrders
	if f.OwnLimits {
		most = f.MaxStops
	}
	for i := range most {
		f.mustPlace(ctx, t, f.stop(fmt.Sprint("stop-", i), exchange.Sell, exchange.StopLoss, "0.4", "", "20"))
	}
	one := f.stop("one-more", exchange.Sell, exchange.TakeProfit, "0.6", "", "20")
	_, err := f.Exchange.PlaceOrder(ctx, one)
	free, locked := "880", "120"
	if f.traits().UnlockedStops {
		free, locked = "980", "20"
	}
	if f.OwnLimits {
		wantError(t, "one more stop order", err, exchange.ErrOrderRejected)
	} else {
		f.wantFilter(t, "one more stop order", err, "MAX_NUM_ALGO_ORDERS")
	}
	f.place(ctx, t, "limit", exchange.Sell, "0.6", "20")
	f.wantBalance(ctx, t, "币安人生", free, locked)
	if _, err := f.Exchange.CancelOrder(ctx, exchange.OrderRef{Symbol: f.Symbol.Name, ClientID: "stop-0"}); err != nil {
		t.Fatalf("cancel: %v", err)
	}
	f.mustPlace(ctx, t, one)
	f.wantBalance(ctx, t, "币安人生", free, locked)
}

func streamsTriggeredStops(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "10")
	sink := newOrderRecorder()
	end := startStream(ctx, func(ctx context.Context) error { return f.Exchange.StreamOrders(ctx, sink) })
	defer end(nil)
	f.awaitConnected(ctx, t, sink)
	placed := f.mustPlace(ctx, t, f.stop("stop", exchange.Sell, exchange.StopLoss, "0.45", "", "20"))
	f.Trade("0.44", "1000")
	if f.StopsStreamApart {
		last, fills := awaitEnd(ctx, t, sink, placed.Order)
		if o := last[placed.ID]; o.Status != exchange.Filled || o.Type != exchange.StopLoss || o.ClientID != "stop" || len(fills) != 1 || fills[0].OrderID != placed.ID {
			t.Errorf("last state %+v with the fills %+v", o, fills)
		}
		return
	}
	for _, want := range []exchange.Status{exchange.New, exchange.New, exchange.Filled} { // placed, triggered, filled
		u := receive(ctx, t, sink.got)
		if u == nil || u.ID != placed.ID || u.Status != want || u.Type != exchange.StopLoss || !u.StopPrice.Equal(dec("0.45")) || u.ListID != exchange.NoList {
			t.Fatalf("update %+v, want %s", u, want)
		}
		if fills := len(u.Fills); fills != 0 && want == exchange.New || fills != 1 && want == exchange.Filled {
			t.Errorf("%d fills in an update to %s", fills, want)
		}
	}
}

// awaitEnd receives updates, in any order and of no other orders, until the orders have ended. It returns their last states
// by id, and their fills.
func awaitEnd(ctx context.Context, tb testing.TB, sink *orderRecorder, orders ...exchange.Order) (last map[int64]exchange.Order, fills []exchange.Fill) {
	tb.Helper()
	last = make(map[int64]exchange.Order)
	for _, o := range orders {
		last[o.ID] = o
	}
	for slices.ContainsFunc(orders, func(o exchange.Order) bool { return !last[o.ID].Status.Done() }) {
		u := receive(ctx, tb, sink.got)
		if u == nil || u.ClientID != last[u.ID].ClientID || u.ListID != last[u.ID].ListID {
			tb.Fatalf("update %+v, want one of %+v", u, orders)
		}
		if fills = append(fills, u.Fills...); u.Supersedes(new(last[u.ID])) {
			last[u.ID] = u.Order
		}
	}
	return last, fills
}
