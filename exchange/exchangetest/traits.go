package exchangetest

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
)

// observations has a function for each trait, which returns the value that the client's behaviour shows. It is nil if a simulated
// exchange cannot show it.
var observations = map[string]func(context.Context, *testing.T, Fixture) any{
	"TradeIDs":          observeTradeIDs,
	"Archive":           func(context.Context, *testing.T, Fixture) any { return exchange.Archive("") },
	"SlowHistory":       observeSlowHistory,
	"CostlyHistory":     observeCostlyHistory,
	"FillsHaveTradeIDs": observeFillsHaveTradeIDs,
	"Replaces":          observeReplaces,
	"UnlockedStops":     observeUnlockedStops,
	"StopsApart":        observeStopsApart,
	"PagedOrders":       observePagedOrders,
	"SlowOrders":        observeSlowOrders,
	"OrdersKept":        observeOrdersKept,
	"LowRequestLimit":   observeLowRequestLimit,
	"LateChanges":       nil, // it is about what the real exchange does not promise, which package verify asks
	"OnlyPerpetuals":    observeOnlyPerpetuals,
	"SharedPosition":    observeSharedPosition,
	"EarlyStops":        observeEarlyStops,
	"AttachedStops":     observeAttachedStops,
	"BillsHaveOwnIDs":   observeBillsHaveOwnIDs,
	"MarginInBalance":   observeMarginInBalance,
}

// RunTraits compares each trait of Fixture.Client with its behaviour. It calls open for each, in virtual time.
func RunTraits(t *testing.T, open func(t *testing.T) Fixture) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[exchange.Traits]()) {
		observe, known := observations[field.Name]
		if !known && !field.Anonymous {
			t.Errorf("the trait %s has no observation", field.Name)
		}
		if observe == nil {
			continue
		}
		suite[Fixture]{{field.Name, func(ctx context.Context, t *testing.T, f Fixture) {
			f.Trade("0.5", "1000")
			stated := reflect.ValueOf(f.Client.Traits()).FieldByIndex(field.Index).Interface()
			if observed := observe(ctx, t, f); observed != stated {
				t.Errorf("the client states %v, and behaves as with %v", stated, observed)
			}
		}}}.run(t, timeout, open)
	}
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// buy buys 100 coins or contracts at the market.
func (f Fixture) buy(ctx context.Context, tb testing.TB) exchange.OrderUpdate {
	tb.Helper()
	o := f.order("entry", exchange.Buy, "0", "100")
	o.Type = exchange.Market
	return f.mustPlace(ctx, tb, o)
}

// protect buys, and places a stop-loss for half of it.
func (f Fixture) protect(ctx context.Context, tb testing.TB) exchange.Order {
	tb.Helper()
	f.buy(ctx, tb)
	o := f.stop("stop", exchange.Sell, exchange.StopLoss, "0.4", "", "50")
	o.ReduceOnly = f.Symbol.Perpetual()
	return f.mustPlace(ctx, tb, o).Order
}

// cost is what a call has used.
type cost struct {
	requests int64
	share    float64 // of all rate limits, summed up
}

// costOf measures a call. It makes it twice, since the first can also read what the client then keeps.
func (f Fixture) costOf(ctx context.Context, tb testing.TB, call func() error) (c cost) {
	tb.Helper()
	must(tb, call())
	time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(2*time.Minute + time.Second)))
	must(tb, errorOf(f.Client.Account(ctx))) // measures the clock again
	used := func() (share float64) {
		for _, l := range f.Client.Stats().Limits {
			share += float64(l.Own) / float64(l.Limit)
		}
		return share
	}
	requests, share := f.Client.Stats().Requests, used()
	must(tb, call())
	return cost{f.Client.Stats().Requests - requests, used() - share}
}

func errorOf[T any](_ T, err error) error { return err }

// A simulated exchange makes each trade an aggregate one of its own. Only the ids of fills, which are those of single trades, differ.
func observeTradeIDs(ctx context.Context, t *testing.T, f Fixture) any {
	f.Trade("0.5", "1")
	f.Trade("0.6", "1")
	trades, err := f.Client.TradesFrom(ctx, f.Symbol.Name, 0, 3)
	must(t, err)
	switch {
	case len(trades) != 3 || trades[1].ID != trades[0].ID+1 || trades[2].ID != trades[1].ID+1:
		return exchange.UnorderedTrades
	case f.NeverAggregates, observeFillsHaveTradeIDs(ctx, t, f) == true:
		return exchange.SingleTrades
	default:
		return exchange.AggregateTrades
	}
}

// observeOrdersKept confirms the stated time if an order is listed until then, and not five days later.
func observeOrdersKept(ctx context.Context, t *testing.T, f Fixture) any {
	const day = 24 * time.Hour
	f.buy(ctx, t)
	listedAfter := func(wait time.Duration) bool {
		time.Sleep(wait)
		orders, err := f.Client.OrdersSince(t.Context(), f.Symbol.Name, 0) // ctx has ended
		must(t, err)
		return len(orders) == 1 && len(orders[0].Fills) > 0
	}
	stated := f.Client.Traits().OrdersKept
	if !listedAfter(cmp.Or(stated, 100*day) - time.Hour) {
		return "a shorter time"
	}
	if listedAfter(5 * day) {
		return time.Duration(0)
	}
	return cmp.Or(stated, 100*day)
}

func observeFillsHaveTradeIDs(ctx context.Context, t *testing.T, f Fixture) any {
	for range 10 { // so that a count of fills differs from one of trades
		f.Trade("0.5", "1")
	}
	resting := f.place(ctx, t, "resting", exchange.Buy, "0.4", "25")
	f.Trade("0.39", "1000")
	fills, err := f.Client.Fills(ctx, f.Symbol.Name, resting.ID)
	must(t, err)
	trades, err := f.Client.TradesFrom(ctx, f.Symbol.Name, 0, 1)
	if err != nil || len(fills) != 1 || len(trades) != 1 {
		t.Fatalf("fills %+v, trades %+v, %v; want one of each", fills, trades, err)
	}
	return fills[0].TradeID == trades[0].ID
}

// readPage reads a page of past trades.
func (f Fixture) readPage(ctx context.Context) error {
	return errorOf(f.Client.TradesFrom(ctx, f.Symbol.Name, 1, exchange.TradePageSize))
}

func observeSlowHistory(ctx context.Context, t *testing.T, f Fixture) any {
	for range exchange.TradePageSize {
		f.Trade("0.5", "1")
	}
	const pages = 20
	start := time.Now()
	for range pages {
		must(t, f.readPage(exchange.WithHistory(ctx)))
	}
	return time.Since(start) > pages*time.Second/2
}

// History is costly if 200 pages use up a limit that the client reports.
func observeCostlyHistory(ctx context.Context, t *testing.T, f Fixture) any {
	return f.costOf(ctx, t, func() error { return f.readPage(ctx) }).share > 1.0/200
}

func observeReplaces(ctx context.Context, t *testing.T, f Fixture) any {
	old := f.place(ctx, t, "old", exchange.Buy, "0.4", "25")
	ref := exchange.OrderRef{Symbol: old.Symbol, ID: old.ID, ClientID: old.ClientID}
	successor, err := f.Client.ReplaceOrder(ctx, ref, f.order("new", exchange.Buy, "0.41", "25"))
	if errors.Is(err, exchange.ErrNotSupported) {
		return false
	}
	must(t, err)
	_, err = f.Client.ReplaceOrder(ctx, ref, f.order("again", exchange.Buy, "0.42", "25"))
	wantError(t, "a second successor", err, exchange.ErrOrderRejected)
	if open, err := f.Client.OpenOrders(ctx, old.Symbol); err != nil || !slices.Equal(ids(open), []int64{successor.ID}) {
		t.Errorf("open orders %+v, %v; want only the successor", open, err)
	}
	return true
}

func observeUnlockedStops(ctx context.Context, t *testing.T, f Fixture) any {
	f.protect(ctx, t)
	return !f.Symbol.Perpetual() && f.balance(ctx, t, f.Symbol.BaseAsset).Locked.IsZero()
}

func observeStopsApart(ctx context.Context, t *testing.T, f Fixture) any {
	stop := f.protect(ctx, t)
	target := f.stop("target", exchange.Sell, exchange.Limit, "0", "0.6", "40")
	target.ReduceOnly = f.Symbol.Perpetual()
	f.mustPlace(ctx, t, target)
	stops, err := f.Client.OpenStops(ctx, "")
	if errors.Is(err, exchange.ErrNotSupported) {
		return false
	}
	if err != nil || !slices.Equal(ids(stops), []int64{stop.ID}) {
		t.Errorf("stops %+v, %v; want only %d", stops, err, stop.ID)
	}
	some := f.costOf(ctx, t, func() error { return errorOf(f.Client.OpenStops(ctx, "")) })
	all := f.costOf(ctx, t, func() error { return errorOf(f.Client.OpenOrders(ctx, "")) })
	return some.share < all.share
}

func observePagedOrders(ctx context.Context, t *testing.T, f Fixture) any {
	one := f.costOf(ctx, t, func() error { return errorOf(f.Client.OpenOrders(ctx, f.Symbol.Name)) })
	all := f.costOf(ctx, t, func() error { return errorOf(f.Client.OpenOrders(ctx, "")) })
	return all.requests > 0 && all.requests <= one.requests && all.share <= 1.01*one.share
}

func observeSlowOrders(ctx context.Context, t *testing.T, f Fixture) any {
	f.protect(ctx, t)
	return f.costOf(ctx, t, func() error { return errorOf(f.Client.AllOrders(ctx, f.Symbol.Name, 0, 1000)) }).requests > 1
}

func observeLowRequestLimit(_ context.Context, t *testing.T, f Fixture) any {
	refuses := func(admit func() bool) bool {
		defer time.Sleep(time.Minute) // until the reservations have ended
		for range 1000 {
			if !admit() {
				return true
			}
		}
		return false
	}
	entries, polls := refuses(f.Client.AdmitEntry), refuses(f.Client.AdmitPoll)
	if entries != polls {
		t.Errorf("entries wait: %t, polls wait: %t; want the same", entries, polls)
	}
	return entries
}

func observeOnlyPerpetuals(ctx context.Context, t *testing.T, f Fixture) any {
	info, err := f.Client.ExchangeInfo(ctx)
	must(t, err)
	return !slices.ContainsFunc(info.Symbols, func(s exchange.Symbol) bool { return !s.Perpetual() })
}

func observeSharedPosition(ctx context.Context, t *testing.T, f Fixture) any {
	f.buy(ctx, t)
	account, err := f.Client.Account(ctx)
	must(t, err)
	return exchange.PositionIn(account.Positions, f.Symbol.Name).Size.Equal(decimal.NewFromInt(100))
}

func observeEarlyStops(ctx context.Context, t *testing.T, f Fixture) any {
	stop := f.stop("stop", exchange.Sell, exchange.StopLoss, "0.45", "", "100")
	stop.ReduceOnly, stop.Leverage = true, 0
	if _, err := f.Client.PlaceOrder(ctx, stop); err != nil {
		return false
	}
	f.Trade("0.51", "1000")
	open, err := f.Client.OpenOrders(ctx, f.Symbol.Name)
	must(t, err)
	return len(open) == 1
}

func observeAttachedStops(ctx context.Context, t *testing.T, f Fixture) any {
	entry := f.order("entry", exchange.Buy, "0", "100")
	entry.Type = exchange.Market
	entry.Stop = &exchange.AttachedStop{ClientID: "its-stop", StopPrice: dec("0.45")}
	if _, err := f.Client.PlaceOrder(ctx, entry); errors.Is(err, exchange.ErrOrderRejected) {
		return false
	}
	stop, err := f.Client.Order(ctx, exchange.OrderRef{Symbol: entry.Symbol, ClientID: "its-stop"})
	must(t, err) // a client must not drop the stop silently
	return link.SameTerms(stop, f.stop("its-stop", exchange.Sell, exchange.StopLoss, "0.45", "", "100"))
}

func observeBillsHaveOwnIDs(ctx context.Context, t *testing.T, f Fixture) any {
	foreign := f.order("foreign", exchange.Buy, "0", "100")
	foreign.Type = exchange.Market
	placed := f.mustPlace(ctx, t, foreign)
	bills, _, err := f.Client.Bills(ctx, f.Symbol.Name, exchange.BillCursor{})
	if errors.Is(err, exchange.ErrNotSupported) || !f.traits().SharedPosition { // only there are the fills of other orders bills
		return false
	}
	if len(bills) != 1 || bills[0].Fill.TradeID != placed.Fills[0].TradeID {
		t.Fatalf("bills %+v, %v; want the fill of %+v", bills, err, placed)
	}
	return bills[0].ID != bills[0].Fill.TradeID
}

func observeMarginInBalance(ctx context.Context, t *testing.T, f Fixture) any {
	f.buy(ctx, t)
	return f.balance(ctx, t, f.Symbol.QuoteAsset).Locked.Equal(dec("50"))
}
