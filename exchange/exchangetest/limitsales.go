package exchangetest

import (
	"context"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
)

// This file tests a reduce-only limit order that rests beside a position's stop.

// sale returns a limit order at 11 for the whole position.
func (f PerpetualFixture) sale() exchange.OrderRequest {
	o := f.exit()
	o.ClientID, o.Type = "sale", exchange.Limit
	o.Price = dec("11")
	return o
}

// enterWithExits opens the position, and returns its stop at 9.5 and its sale.
func (f PerpetualFixture) enterWithExits(ctx context.Context, tb testing.TB) (stop, sale exchange.Order) {
	tb.Helper()
	f.mustPlace(ctx, tb, f.entry())
	return f.mustPlace(ctx, tb, f.stopLoss("9.5")).Order, f.mustPlace(ctx, tb, f.sale()).Order
}

// streamEnd calls cause, and returns the final state and the fills of an order, as the stream of a new client reports them.
func (f PerpetualFixture) streamEnd(ctx context.Context, t *testing.T, o exchange.Order, cause func()) (exchange.Order, []exchange.Fill) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	sink, streaming := newOrderRecorder(), f.NewClient()
	end := startStream(ctx, func(ctx context.Context) error { return streaming.StreamOrders(ctx, sink) })
	defer func() { _ = end(nil) }()
	f.awaitConnected(ctx, t, sink)
	cause()
	var fills []exchange.Fill
	for !o.Status.Done() {
		u := receive(ctx, t, sink.got)
		if u == nil || u.ID != o.ID {
			continue
		}
		fills = append(fills, u.Fills...)
		if u.Supersedes(&o) {
			o = u.Order
		}
	}
	return o, fills
}

// wantUnfilledEnd fails the test unless cause ends an order without a fill, by the stream and by the query of a new client.
func (f PerpetualFixture) wantUnfilledEnd(ctx context.Context, t *testing.T, o exchange.Order, cause func()) {
	t.Helper()
	streamed, _ := f.streamEnd(ctx, t, o, cause)
	queried, err := f.NewClient().Order(ctx, exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID})
	must(t, err)
	for _, got := range []exchange.Order{streamed, queried} {
		byExchange := got.Status == exchange.Expired || got.Status == exchange.Rejected
		if !byExchange || !got.ExecutedQuantity.IsZero() {
			t.Errorf("%+v, want that the exchange has ended it without a fill", got)
		}
	}
}

func restsLimitSales(ctx context.Context, t *testing.T, f PerpetualFixture) {
	stop, sale := f.enterWithExits(ctx, t)
	next := f.NewClient()
	found, err := next.Order(ctx, exchange.OrderRef{Symbol: sale.Symbol, ClientID: "sale"})
	must(t, err)
	if found.ID != sale.ID || found.Status != exchange.New {
		t.Errorf("found %+v, want the open order %d", found, sale.ID)
	}
	wantAmount(t, "price", found.Price, "11")
	wantAmount(t, "quantity", found.OriginalQuantity, "20")
	for _, symbol := range []string{sale.Symbol, ""} {
		open, err := next.OpenOrders(ctx, symbol)
		must(t, err)
		if got := ids(open); !slices.Contains(got, stop.ID) || !slices.Contains(got, sale.ID) {
			t.Errorf("open orders of %q: %+v, want the stop and the sale", symbol, open)
		}
	}
	cancelled, err := f.NewClient().CancelOrder(ctx, exchange.OrderRef{Symbol: sale.Symbol, ClientID: "sale"})
	if err != nil || cancelled.Status != exchange.Canceled {
		t.Errorf("cancelled %+v, %v", cancelled, err)
	}
	f.Trade("11.1", "1000")
	f.wantSize(ctx, t, "20")
}

// The user's sale of 5 and purchase of 5 let the first trade fill only a part.
func followsLimitSales(ctx context.Context, t *testing.T, f PerpetualFixture, wait time.Duration) {
	f.ChangeFaults(func(faults *fault.Set) { faults.LimitExits = sim.LimitExitsStay })
	_, sale := f.enterWithExits(ctx, t)
	time.Sleep(wait)
	must(t, f.TradeByHand(dec("-5")))
	ref := exchange.OrderRef{Symbol: sale.Symbol, ClientID: "sale"}
	streamed, fills := f.streamEnd(ctx, t, sale, func() {
		f.Trade("11.1", "1000")
		part, err := f.NewClient().Order(ctx, ref)
		if err != nil || part.Status != exchange.PartiallyFilled {
			t.Errorf("%+v, %v; want it partly filled", part, err)
		}
		wantAmount(t, "value of the part", part.QuoteQuantity, "165")
		must(t, f.TradeByHand(dec("5")))
		f.Trade("11.2", "1000")
	})
	want := func(source string, o exchange.Order, fills []exchange.Fill) {
		t.Helper()
		fills = slices.DeleteFunc(fills, func(f exchange.Fill) bool { return f.OrderID != sale.ID })
		if o.Status != exchange.Filled || len(fills) != 2 {
			t.Fatalf("%s: %+v with the fills %+v, want it filled in two parts", source, o, fills)
		}
		wantAmount(t, source+": value", o.QuoteQuantity, "220")
		wantAmount(t, source+": fees", fills[0].Commission.Add(fills[1].Commission), dec("220").Mul(exchange.DefaultPerpetualFee).String())
		if !fills[0].Maker || !fills[1].Maker {
			t.Errorf("%s: fills %+v, want those of a maker", source, fills)
		}
	}
	want("stream", streamed, fills)
	next := f.NewClient()
	queried, err := next.Order(ctx, ref)
	must(t, err)
	fills, err = next.Fills(ctx, sale.Symbol, sale.ID)
	must(t, err)
	want("query", queried, fills)
	f.wantSize(ctx, t, "0")

	bills, _, err := f.NewClient().Bills(ctx, f.Symbol.Name, exchange.BillCursor{})
	must(t, err)
	if slices.ContainsFunc(bills, func(b exchange.Bill) bool { return b.Fill != nil && b.Fill.OrderID == sale.ID }) {
		t.Errorf("bills %+v, want none for the sale", bills)
	}
}

func leavesLimitSalesHarmless(ctx context.Context, t *testing.T, f PerpetualFixture) {
	f.ChangeFaults(func(faults *fault.Set) { faults.LimitExits = sim.LimitExitsStay })
	f.wantRefused(ctx, t, f.sale(), exchange.ErrNoPosition)
	_, sale := f.enterWithExits(ctx, t)
	f.Trade("9.4", "1000")
	f.wantSize(ctx, t, "0")
	f.wantRefused(ctx, t, f.entry(), exchange.ErrNotFlat) // the sale would meet the next position
	f.wantUnfilledEnd(ctx, t, sale, func() { f.Trade("11.1", "1000") })
	f.wantSize(ctx, t, "0")
}

func reportsDisplacedSales(ctx context.Context, t *testing.T, f PerpetualFixture) {
	_, sale := f.enterWithExits(ctx, t)
	f.wantUnfilledEnd(ctx, t, sale, func() { f.Trade("9.4", "1000") })
	f.wantSize(ctx, t, "0")
}

func reportsLiquidatedSales(ctx context.Context, t *testing.T, f PerpetualFixture) {
	_, sale := f.enterWithExits(ctx, t)
	f.wantUnfilledEnd(ctx, t, sale, func() { must(t, f.Engine.ShiftMark(f.Listed, dec("-0.199"))) })
	f.wantSize(ctx, t, "0")
}

func reportsBlockedExits(ctx context.Context, t *testing.T, f PerpetualFixture) {
	stop, sale := f.enterWithExits(ctx, t)
	f.ChangeFaults(func(faults *fault.Set) { faults.LimitExits = sim.LimitExitsBlock })
	f.wantRefused(ctx, t, f.exit(), exchange.ErrNoPosition)
	f.wantUnfilledEnd(ctx, t, stop, func() { f.Trade("9.4", "1000") })
	f.wantSize(ctx, t, "20")
	must(t, errorOf(f.Client.CancelOrder(ctx, exchange.OrderRef{Symbol: sale.Symbol, ID: sale.ID})))
	f.mustPlace(ctx, t, f.exit())
	f.wantSize(ctx, t, "0")
}

func reportsRefusedLaterExits(ctx context.Context, t *testing.T, f PerpetualFixture) {
	f.ChangeFaults(func(faults *fault.Set) { faults.LaterExitRefused = true })
	f.mustPlace(ctx, t, f.entry())
	for _, pair := range [][2]exchange.OrderRequest{{f.stopLoss("9.5"), f.sale()}, {f.sale(), f.stopLoss("9.5")}} {
		first := f.mustPlace(ctx, t, pair[0])
		f.wantRefused(ctx, t, pair[1], exchange.ErrNoPosition)
		must(t, errorOf(f.Client.CancelOrder(ctx, exchange.OrderRef{Symbol: first.Symbol, ID: first.ID, Type: first.Type})))
	}
}
