package exchangetest

import (
	"context"
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
)

// oco returns an OCO whose orders have the client ids name.above and name.below. It rests
// around a market price of 0.5, with the prices 0.6 and 0.4.
func (f Fixture) oco(name string, side exchange.Side, quantity string) exchange.OCORequest {
	target := f.request(name+".above", side, exchange.LimitMaker)
	target.Quantity, target.Price = dec(quantity), dec("0.6")
	o := exchange.OCORequest{ClientID: name, Above: target, Below: f.stop(name+".below", side, exchange.StopLoss, "0.4", "", quantity)}
	if side == exchange.Buy {
		o.Above, o.Below = o.Below, o.Above
		o.Above.ClientID, o.Below.ClientID = o.Below.ClientID, o.Above.ClientID
		o.Above.StopPrice, o.Below.Price = dec("0.6"), dec("0.4")
	}
	return o
}

func (f Fixture) mustPlaceOCO(ctx context.Context, tb testing.TB, o exchange.OCORequest) (above, below exchange.Order) {
	tb.Helper()
	first, second, err := f.Exchange.PlaceOCO(ctx, o)
	if err != nil {
		tb.Fatalf("place OCO %s: %v", o.ClientID, err)
	}
	for _, c := range []struct {
		got  exchange.OrderUpdate
		want exchange.OrderRequest
	}{{first, o.Above}, {second, o.Below}} {
		if c.got.ClientID != c.want.ClientID || c.got.Type != c.want.Type || c.got.Side != c.want.Side || c.got.Status != exchange.New ||
			c.got.ListID < 0 || c.got.ListID != first.ListID || !c.got.Price.Equal(c.want.Price) || !c.got.StopPrice.Equal(c.want.StopPrice) {
			tb.Fatalf("placed %+v for the request %+v", c.got, c.want)
		}
	}
	return first.Order, second.Order
}

func placesOCO(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "1000")
	above, below := f.mustPlaceOCO(ctx, t, f.oco("first", exchange.Sell, "100"))
	other, _ := f.mustPlaceOCO(ctx, t, f.oco("second", exchange.Buy, "100"))
	if f.traits().UnlockedStops {
		f.wantBalance(ctx, t, "币安人生", "1000", "0")
		f.wantBalance(ctx, t, "USDT", "1000", "0")
	} else {
		f.wantBalance(ctx, t, "币安人生", "900", "100") // both orders sell the same
		f.wantBalance(ctx, t, "USDT", "940", "60")  // the higher price
	}
	if other.ListID == above.ListID {
		t.Errorf("both OCOs have the list id %d", other.ListID)
	}
	for _, o := range []exchange.Order{above, below} {
		if got := f.state(ctx, t, o.ID); got.ListID != above.ListID || got.Status != exchange.New || got.Type != o.Type {
			t.Errorf("queried %+v", got)
		}
	}
	open, err := f.Exchange.OpenOrders(ctx, f.Symbol.Name)
	if err != nil || len(open) != 4 || !slices.Contains(ids(open), above.ID) || !slices.Contains(ids(open), below.ID) {
		t.Errorf("open orders %v, %v, want four with %d and %d", ids(open), err, above.ID, below.ID)
	}
}

func endsOCO(ctx context.Context, t *testing.T, f Fixture) {
	for _, c := range []struct {
		name          string
		side          exchange.Side
		target, trade string
		above, below  exchange.Status
		base, quote   string // balances afterwards
	}{
		{"the target of a sell", exchange.Sell, "0.6", "0.61", exchange.Filled, exchange.Expired, "900", "1059.94"},
		{"the stop of a sell", exchange.Sell, "", "0.39", exchange.Expired, exchange.Filled, "800", "1098.901"},
		{"the stop of a buy", exchange.Buy, "", "0.61", exchange.Filled, exchange.Expired, "899.9", "1037.901"},
		{"the target of a buy", exchange.Buy, "0.4", "0.39", exchange.Expired, exchange.Filled, "999.8", "997.901"},
	} {
		f.Trade("0.5", "1000")
		above, below := f.mustPlaceOCO(ctx, t, f.oco("pair", c.side, "100")) // the ids can be used again
		if f.OCOIsOneOrder && c.target != "" {
			f.Trade(c.target, "1000") // places the target, which then rests
		}
		f.Trade(c.trade, "1000")
		if got := f.state(ctx, t, above.ID).Status; got != c.above {
			t.Errorf("%s: the order above is %s, want %s", c.name, got, c.above)
		}
		if got := f.state(ctx, t, below.ID).Status; got != c.below {
			t.Errorf("%s: the order below is %s, want %s", c.name, got, c.below)
		}
		f.wantBalance(ctx, t, "币安人生", c.base, "0")
		f.wantBalance(ctx, t, "USDT", c.quote, "0")
	}
}

func rejectsOCO(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "1000")
	f.mustPlaceOCO(ctx, t, f.oco("open", exchange.Sell, "100"))
	for _, c := range []struct {
		name   string
		change func(*exchange.OCORequest)
		err    error
	}{
		{"a target below the market", func(o *exchange.OCORequest) { o.Above.Price = dec("0.45") }, exchange.ErrPriceReached},
		{"a stop above the market", func(o *exchange.OCORequest) { o.Below.StopPrice = dec("0.55") }, exchange.ErrOrderRejected},
		{"swapped orders", func(o *exchange.OCORequest) { o.Above, o.Below = o.Below, o.Above }, exchange.ErrOrderRejected},
		{"different quantities", func(o *exchange.OCORequest) { o.Above.Quantity = dec("99") }, exchange.ErrOrderRejected},
		{"an order of another type", func(o *exchange.OCORequest) { o.Above.Type = exchange.Limit }, exchange.ErrOrderRejected},
		{"more than the balance", func(o *exchange.OCORequest) {
			o.Above.Quantity, o.Below.Quantity = dec("900.1"), dec("900.1")
			o.Below.Type, o.Below.Price = exchange.StopLossLimit, dec("0.4") // without a maximum for market orders
		}, exchange.ErrInsufficientBalance},
	} {
		if (f.AnyBalance || f.traits().UnlockedStops) && errors.Is(c.err, exchange.ErrInsufficientBalance) {
			continue
		}
		o := f.oco("rejected", exchange.Sell, "100")
		c.change(&o)
		_, _, err := f.Exchange.PlaceOCO(ctx, o)
		wantError(t, c.name, err, c.err, exchange.ErrOrderRejected)
	}
	duplicates := []func(*exchange.OCORequest){
		func(o *exchange.OCORequest) { o.ClientID = "open" },
		func(o *exchange.OCORequest) { o.Below.ClientID = "open.below" },
	}
	if f.OCOIsOneOrder {
		duplicates = []func(*exchange.OCORequest){func(o *exchange.OCORequest) { o.Above.ClientID, o.Below.ClientID = "open.other", "open.below" }}
	}
	for _, change := range duplicates {
		o := f.oco("duplicate", exchange.Sell, "100")
		change(&o)
		// The open orders could be those of the request, if the network has delivered it twice.
		if _, _, err := f.Exchange.PlaceOCO(ctx, o); !errors.Is(err, exchange.ErrDuplicateOrder) && !errors.Is(err, exchange.ErrUnknownOutcome) {
			t.Errorf("an OCO with an id of the open one: error %v, want %v or %v", err, exchange.ErrDuplicateOrder, exchange.ErrUnknownOutcome)
		}
	}
	off := f.oco("off", exchange.Sell, "100.05")
	_, _, err := f.Exchange.PlaceOCO(ctx, off)
	f.wantFilter(t, "a quantity that is not a multiple of the step size", err, "LOT_SIZE")
	if open, err := f.Exchange.OpenOrders(ctx, f.Symbol.Name); err != nil || len(open) != 2 {
		t.Errorf("open orders %v, %v, want two", ids(open), err)
	}
}

func streamsOCO(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "10")
	sink := newOrderRecorder()
	end := startStream(ctx, func(ctx context.Context) error { return f.Exchange.StreamOrders(ctx, sink) })
	defer end(nil)
	f.awaitConnected(ctx, t, sink)
	above, below := f.mustPlaceOCO(ctx, t, f.oco("pair", exchange.Sell, "100"))
	f.Trade("0.61", "1000")
	if f.OCOIsOneOrder {
		f.Trade("0.61", "1000")
	}
	if f.StopsStreamApart {
		last, fills := awaitEnd(ctx, t, sink, above, below)
		if last[above.ID].Status != exchange.Filled || last[below.ID].Status != exchange.Expired || len(fills) != 1 || fills[0].OrderID != above.ID {
			t.Errorf("last states %+v with the fills %+v", last, fills)
		}
		return
	}
	last := make(map[int64]exchange.Status)
	for range 4 { // two new orders, one that expires and one that fills
		u := receive(ctx, t, sink.got)
		if u == nil || u.ListID != above.ListID {
			t.Fatalf("update %+v, want one of the list %d", u, above.ListID)
		}
		last[u.ID] = u.Status
	}
	if last[above.ID] != exchange.Filled || last[below.ID] != exchange.Expired {
		t.Errorf("last states %v, want %d %s and %d %s", last, above.ID, exchange.Filled, below.ID, exchange.Expired)
	}
}
