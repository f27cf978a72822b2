package exchangetest

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
)

// weeks is longer than the period that an exchange lists by default.
const weeks = 20 * 24 * time.Hour

// PerpetualFixture is a Fixture whose Symbol is a perpetual, with a client that has the trait SharedPosition.
type PerpetualFixture struct {
	Fixture
	// NewClient returns a client that knows nothing, like that of a symbol's new owner. OwnsOrder is its Config.OwnsOrder.
	NewClient func() exchange.Client
	// Engine has the Account of the clients.
	Engine  *sim.Engine
	Account string
	// Listed is the Engine's name of the Symbol.
	Listed string
	// Fund makes the open positions pay a funding rate.
	Fund func(rate decimal.Decimal) error
	// TradeByHand places a market order as the user does on the exchange's web site. A negative quantity sells.
	TradeByHand func(quantity decimal.Decimal) error
	// ChangeFaults changes the faults of the exchange's server.
	ChangeFaults func(change func(*fault.Set))
}

// OwnsOrder reports whether a client order id is the cluster's in RunPerpetuals.
func OwnsOrder(clientID string) bool {
	return slices.Contains([]string{"entry", "exit", "stop", "sale"}, clientID)
}

// RunPerpetuals is Run for an account that has only perpetuals.
func RunPerpetuals(t *testing.T, open func(t *testing.T) PerpetualFixture) {
	runCommon(t, func(t *testing.T) Fixture { return open(t).Fixture })
	tests := suite[PerpetualFixture]{
		{"opens a position with its leverage and isolated margin", opensPositions},
		{"rejects an entry after its deadline or beyond the balance", rejectsEntries},
		{"sends no entry beside the user's position or an open order", entersOnlyWhenFlat},
		{"checks and prepares an entry before it or its stop is sent", preparesWithTheStop},
		{"only reduces with reduce-only orders", onlyReduces},
		{"cancels a stop that another client has placed", cancelsStops},
		{"places, finds and cancels a limit sale beside a stop", restsLimitSales},
		{"opens no position with a limit sale that is left over", leavesLimitSalesHarmless},
		{"reports that a stop has displaced a limit sale", reportsDisplacedSales},
		{"reports that a liquidation has ended a limit sale", reportsLiquidatedSales},
		{"reports that a limit sale has blocked an exit and a stop", reportsBlockedExits},
		{"reports that the later of a stop and a limit sale is refused", reportsRefusedLaterExits},
	}
	for _, wait := range []time.Duration{time.Second, weeks} {
		tests = append(tests, suite[PerpetualFixture]{
			{"finds the latest orders after " + wait.String(), with(wait, findsLatestOrders)},
			{"shows a stop as one order if it is triggered after " + wait.String(), with(wait, showsTriggeredStops)},
			{"follows a limit sale that fills in parts after " + wait.String(), with(wait, followsLimitSales)},
			{"explains a liquidation with bills after " + wait.String(), with(wait, billsLiquidations)},
			{"explains deleveraging and a settlement with bills after " + wait.String(), with(wait, billsSettlements)},
			{"explains the user's sale with bills after " + wait.String(), with(wait, billsManualSales)},
		}...)
	}
	tests.run(t, 2*weeks, func(t *testing.T) PerpetualFixture {
		f := open(t)
		f.Trade("10", "1000")
		return f
	})
}

// with returns a test that has its wait.
func with[F any](wait time.Duration, test func(context.Context, *testing.T, F, time.Duration)) func(context.Context, *testing.T, F) {
	return func(ctx context.Context, t *testing.T, f F) { test(ctx, t, f, wait) }
}

// entry returns an order that buys contracts for 200 at the first price, with a margin of 40.
func (f PerpetualFixture) entry() exchange.OrderRequest {
	o := f.request("entry", exchange.Buy, exchange.Market)
	o.Quantity, o.Leverage = dec("20"), 5
	return o
}

func (f PerpetualFixture) exit() exchange.OrderRequest {
	o := f.request("exit", exchange.Sell, exchange.Market)
	o.Quantity, o.ReduceOnly = dec("20"), true
	return o
}

func (f PerpetualFixture) stopLoss(price string) exchange.OrderRequest {
	o := f.stop("stop", exchange.Sell, exchange.StopLoss, price, "", "20")
	o.ReduceOnly = true
	return o
}

func preparesWithTheStop(ctx context.Context, t *testing.T, f PerpetualFixture) {
	stop, entry := f.stopLoss("9"), f.entry()
	terms := &exchange.Entry{Quantity: entry.Quantity, Leverage: entry.Leverage, MaxPrice: dec("9.99")}
	var requests []exchange.OrderRequest
	if f.traits().AttachedStops {
		entry.Stop = &exchange.AttachedStop{ClientID: stop.ClientID, StopPrice: stop.StopPrice, Entry: terms}
	} else {
		stop.Precedes, entry.Prepared = terms, true
		requests = append(requests, stop)
	}
	requests = append(requests, entry)
	f.wantRefused(ctx, t, requests[0], exchange.ErrPriceMoved)
	terms.MaxPrice = dec("10")
	must(t, f.TradeByHand(dec("1")))
	f.wantRefused(ctx, t, requests[0], exchange.ErrNotFlat)
	must(t, f.TradeByHand(dec("-1")))
	for _, o := range requests {
		_, err := f.Client.PlaceOrder(ctx, o)
		must(t, err)
	}
	if p := f.wantSize(ctx, t, "20"); p.Cross || f.Engine.Position(f.Account, f.Listed).Leverage != entry.Leverage {
		t.Errorf("position %+v, want an isolated one with the entry's leverage", p)
	}
	f.Trade("8.9", "1000")
	f.wantSize(ctx, t, "0")
}

// wantRefused fails the test unless an order certainly fails with an error, and the exchange has accepted none.
func (f PerpetualFixture) wantRefused(ctx context.Context, tb testing.TB, o exchange.OrderRequest, want error) {
	tb.Helper()
	count := func() int { return len(f.Engine.AllOrders(f.Account, f.Listed, sim.OrderQuery{Limit: 1000})) }
	before := count()
	if _, err := f.Client.PlaceOrder(ctx, o); !errors.Is(err, want) || errors.Is(err, exchange.ErrUnknownOutcome) || count() != before {
		tb.Errorf("%s: error %v and %d new orders, want %q and none", o.ClientID, err, count()-before, want)
	}
}

// wantSize fails the test unless the exchange has a position of a size, and the client reports it.
func (f PerpetualFixture) wantSize(ctx context.Context, tb testing.TB, size string) exchange.Position {
	tb.Helper()
	wantAmount(tb, "size at the exchange", f.Engine.Position(f.Account, f.Listed).Size, size)
	account, err := f.Client.Account(ctx)
	must(tb, err)
	p := exchange.PositionIn(account.Positions, f.Symbol.Name)
	wantAmount(tb, "reported size", p.Size, size)
	return p
}

func opensPositions(ctx context.Context, t *testing.T, f PerpetualFixture) {
	for _, c := range []struct {
		side         exchange.Side
		leverage     int
		size, margin string
	}{{exchange.Buy, 5, "20", "40"}, {exchange.Sell, 2, "-20", "100"}} {
		entry, exit := f.entry(), f.exit()
		entry.Side, entry.Leverage, exit.Side = c.side, c.leverage, c.side.Opposite()
		if u := f.mustPlace(ctx, t, entry); u.Status != exchange.Filled || !u.QuoteQuantity.Equal(dec("200")) || len(u.Fills) != 1 {
			t.Errorf("entry %+v, want its fill and value", u)
		}
		p := f.wantSize(ctx, t, c.size)
		if p.Cross || !p.Liquidation.IsPositive() || p.Liquidation.LessThan(dec("10")) != (c.side == exchange.Buy) {
			t.Errorf("position %+v, want an isolated one with its liquidation price", p)
		}
		if got := f.Engine.Position(f.Account, f.Listed).Leverage; got != c.leverage || p.Leverage != c.leverage {
			t.Errorf("leverage %d, reported as %d, want %d", got, p.Leverage, c.leverage)
		}
		wantAmount(t, "reported margin", p.Margin, c.margin)
		wantAmount(t, "entry price", p.Entry, "10")
		wantAmount(t, "mark price", p.Mark, "10")
		if f.traits().MarginInBalance {
			wantAmount(t, "margin", f.balance(ctx, t, f.Symbol.QuoteAsset).Locked, c.margin)
		}
		f.mustPlace(ctx, t, exit)
		f.wantSize(ctx, t, "0")
		time.Sleep(time.Minute)
	}
}

func rejectsEntries(ctx context.Context, t *testing.T, f PerpetualFixture) {
	large, late := f.entry(), f.entry()
	large.Quantity, late.Deadline = dec("500"), exchange.MicrosOf(f.Engine.Now())-exchange.Second
	f.wantRefused(ctx, t, large, exchange.ErrInsufficientBalance)
	f.wantRefused(ctx, t, late, exchange.ErrStaleTimestamp)
}

func entersOnlyWhenFlat(ctx context.Context, t *testing.T, f PerpetualFixture) {
	must(t, f.TradeByHand(dec("-1")))
	f.wantSize(ctx, t, "-1")
	f.wantRefused(ctx, t, f.entry(), exchange.ErrNotFlat)
	must(t, f.TradeByHand(dec("1")))

	waiting := f.place(ctx, t, "waiting", exchange.Buy, "9.9", "1")
	f.wantRefused(ctx, t, f.entry(), exchange.ErrNotFlat)
	must(t, errorOf(f.Client.CancelOrder(ctx, exchange.OrderRef{Symbol: waiting.Symbol, ID: waiting.ID})))

	f.mustPlace(ctx, t, f.entry())
	f.mustPlace(ctx, t, f.stopLoss("9.5"))
	f.mustPlace(ctx, t, f.exit())
	time.Sleep(time.Minute)
	f.wantRefused(ctx, t, f.entry(), exchange.ErrNotFlat) // the stop is left
}

func onlyReduces(ctx context.Context, t *testing.T, f PerpetualFixture) {
	f.wantRefused(ctx, t, f.exit(), exchange.ErrNoPosition)
	f.mustPlace(ctx, t, f.entry())
	f.mustPlace(ctx, t, f.stopLoss("9.5"))
	must(t, f.TradeByHand(dec("-19.9"))) // the rest is below the minimum value
	if u := f.mustPlace(ctx, t, f.exit()); u.Status != exchange.Filled || !u.OriginalQuantity.Equal(dec("0.1")) {
		t.Errorf("exit %+v, want it cut down", u)
	}
	f.Trade("9.4", "1000")
	f.wantSize(ctx, t, "0")
}

func cancelsStops(ctx context.Context, t *testing.T, f PerpetualFixture) {
	f.mustPlace(ctx, t, f.entry())
	stop, next := f.mustPlace(ctx, t, f.stopLoss("9.5")), f.NewClient()
	ref := exchange.OrderRef{Symbol: stop.Symbol, ID: stop.ID}
	if o, err := next.CancelOrder(ctx, ref); err != nil || o.Status != exchange.Canceled || o.ClientID != "stop" || !o.Supersedes(&stop.Order) {
		t.Errorf("cancelled %+v, %v", o, err)
	}
	wantError(t, "a second cancellation", errorOf(next.CancelOrder(ctx, ref)), exchange.ErrUnknownOrder)
	f.Trade("9.4", "1000")
	f.wantSize(ctx, t, "20")
}

// A node that starts compares the latest orders with its data, which can be an old copy.
func findsLatestOrders(ctx context.Context, t *testing.T, f PerpetualFixture, wait time.Duration) {
	f.mustPlace(ctx, t, f.entry())
	f.mustPlace(ctx, t, f.exit())
	time.Sleep(wait)
	if orders, err := f.Client.AllOrders(ctx, f.Symbol.Name, 0, 100); err != nil || len(orders) != 2 || orders[1].ClientID != "exit" {
		t.Errorf("orders %+v, %v", orders, err)
	}
}

func showsTriggeredStops(ctx context.Context, t *testing.T, f PerpetualFixture, wait time.Duration) {
	entry, stop := f.mustPlace(ctx, t, f.entry()), f.mustPlace(ctx, t, f.stopLoss("9.5"))
	time.Sleep(wait)
	want := func(source string, o exchange.Order, fills []exchange.Fill) {
		t.Helper()
		if o.ID != stop.ID || o.Type != exchange.StopLoss || o.Status != exchange.Filled || !o.QuoteQuantity.Equal(dec("188")) ||
			len(fills) != 1 || fills[0].OrderID != stop.ID {
			t.Errorf("%s: %+v with the fills %+v, want the filled stop", source, o, fills)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	sink, streaming := newOrderRecorder(), f.NewClient()
	end := startStream(ctx, func(ctx context.Context) error { return streaming.StreamOrders(ctx, sink) })
	defer func() { _ = end(nil) }()
	f.awaitConnected(ctx, t, sink)
	f.Trade("9.4", "1000")
	last, fills := awaitEnd(ctx, t, sink, stop.Order)
	want("stream", last[stop.ID], fills)

	if bills, _, err := f.NewClient().Bills(ctx, f.Symbol.Name, exchange.BillCursor{}); err != nil || len(bills) != 0 {
		t.Errorf("bills %+v, %v; want none", bills, err)
	}
	next := f.NewClient()
	o, err := next.Order(ctx, exchange.OrderRef{Symbol: f.Symbol.Name, ClientID: "stop"})
	must(t, err)
	fills, err = next.Fills(ctx, f.Symbol.Name, stop.ID)
	must(t, err)
	want("query", o, fills)

	all, err := f.NewClient().AllOrders(ctx, f.Symbol.Name, 0, 1000)
	must(t, err)
	fills, err = f.NewClient().RecentFills(ctx, f.Symbol.Name, 1000)
	if err != nil || len(all) != 2 || len(fills) != 2 || all[0].ID != entry.ID || entry.ID == stop.ID {
		t.Fatalf("orders %+v, fills %+v, %v; want the entry and the stop", all, fills, err)
	}
	want("lists", all[1], fills[1:])
}

// forced counts the forced fills among bills.
type forced struct{ fills, liquidations, manual int }

func billsLiquidations(ctx context.Context, t *testing.T, f PerpetualFixture, wait time.Duration) {
	f.wantBills(ctx, t, wait, forced{fills: 1, liquidations: 1}, func() error { return f.Engine.ShiftMark(f.Listed, dec("-0.19")) })
}

func billsSettlements(ctx context.Context, t *testing.T, f PerpetualFixture, wait time.Duration) {
	f.wantBills(ctx, t, wait, forced{fills: 2}, func() error {
		return errors.Join(f.Engine.Deleverage(f.Account, f.Listed, dec("5")), f.Engine.Settle(f.Listed))
	})
}

func billsManualSales(ctx context.Context, t *testing.T, f PerpetualFixture, wait time.Duration) {
	f.wantBills(ctx, t, wait, forced{fills: 1, manual: 1}, func() error { return f.TradeByHand(dec("-20")) })
}

// wantBills opens a position, which pays funding and is closed by end. After a wait, the bills of a new client must explain the wallet.
func (f PerpetualFixture) wantBills(ctx context.Context, tb testing.TB, wait time.Duration, want forced, end func() error) {
	entry := f.mustPlace(ctx, tb, f.entry()).Fills[0]
	f.mustPlace(ctx, tb, f.stopLoss("9"))
	time.Sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour + 3*time.Second)))
	must(tb, f.Fund(dec("0.001")))
	time.Sleep(2 * time.Minute)
	f.Trade("9.9", "1000")
	must(tb, end())
	time.Sleep(wait)

	next := f.NewClient()
	read := func(after exchange.BillCursor) []exchange.Bill {
		bills, _, err := next.Bills(ctx, f.Symbol.Name, after)
		must(tb, err)
		return bills
	}
	var cursor exchange.BillCursor
	var got forced
	bills, wallet := read(cursor), Balances()["USDT"].Sub(entry.Price.Mul(entry.Quantity)).Sub(entry.Commission)
	for _, b := range bills {
		wallet = wallet.Add(b.Funding)
		if b.Fill == nil {
			cursor.Funding = b.ID
			continue
		}
		wallet, cursor.Forced = wallet.Add(b.Fill.Price.Mul(b.Fill.Quantity)).Sub(b.Fill.Commission), b.ID
		got.fills++
		if b.Liquidation {
			got.liquidations++
		}
		if b.Manual {
			got.manual++
		}
	}
	if free := f.Engine.Free(f.Account, f.Symbol.QuoteAsset); free.Sub(wallet).Abs().GreaterThan(decimal.New(1, -7)) || got != want {
		tb.Errorf("the wallet has %s, and the bills explain %s with %+v, want %+v: %+v", free, wallet, got, want, bills)
	}
	time.Sleep(2 * time.Minute)
	if later, again := read(cursor), read(exchange.BillCursor{}); len(later) != 0 || len(again) != len(bills) {
		tb.Errorf("bills after the cursor %+v, and from the start %+v", later, again)
	}
}
