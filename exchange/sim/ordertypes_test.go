package sim_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
)

// typed returns a request for an order of alice without price.
func typed(clientID string, side exchange.Side, kind exchange.OrderType, quantity string) sim.PlaceRequest {
	r := request(alice, clientID, side, "0", quantity)
	r.Order.Type = kind
	return r
}

// executions returns a function that returns what was reported to alice since the last call.
func executions(tb testing.TB, e *sim.Engine) func() []string {
	tb.Helper()
	var seen []string
	tb.Cleanup(e.SubscribeReports(alice, func(r sim.Report) {
		seen = append(seen, fmt.Sprintf("%s %s %s", r.Update.ClientID, r.Execution, r.Update.Status))
	}))
	return func() []string {
		defer func() { seen = nil }()
		return seen
	}
}

func wantLines(tb testing.TB, what string, got []string, want ...string) {
	tb.Helper()
	if !slices.Equal(got, want) {
		tb.Errorf("%s:\n got %q\nwant %q", what, got, want)
	}
}

func TestMarketOrderTakesWhatTheLastTradeMadeAvailable(t *testing.T) {
	cfg := testConfig(t)
	cfg.PartialFills = true
	cfg.Journal = filepath.Join(t.TempDir(), "journal.jsonl")
	e := mustOpen(t, cfg)
	reported := executions(t, e)
	mustTradeOf(t, e, "0.5", "30.05")
	update, err := e.Place(typed("a", exchange.Buy, exchange.Market, "100"))
	if err != nil {
		t.Fatal(err)
	}
	if update.Status != exchange.Expired || update.ExpiryReason != sim.NoLiquidity || !update.ExecutedQuantity.Equal(dec("30")) || len(update.Fills) != 1 {
		t.Errorf("update %+v", update)
	}
	wantLines(t, "reports", reported(), "a NEW NEW", "a TRADE PARTIALLY_FILLED", "a EXPIRED EXPIRED")
	wantBalance(t, e, alice, "USDT", "985", "0")
	wantBalance(t, e, alice, "XRP", "1029.97", "0")
	var events []string
	for _, l := range readJournal(t, cfg.Journal) {
		events = append(events, l.Event+" "+l.Status+" "+l.Price)
	}
	wantLines(t, "journal", events, "order NEW 0", "fill PARTIALLY_FILLED 0.5", "expire EXPIRED 0")
}

func TestMarketOrderBeyondBalanceIsRejected(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	mustTrade(t, e, "0.5")
	_, err := e.Place(typed("a", exchange.Buy, exchange.Market, "2000.1"))
	wantRefused(t, err, wire.CodeOrderRejected, wire.MessageInsufficientBalance)
	_, err = e.Place(typed("a", exchange.Sell, exchange.Market, "1000.1"))
	wantRefused(t, err, wire.CodeOrderRejected, wire.MessageInsufficientBalance)
	if _, err := e.Place(typed("a", exchange.Buy, exchange.Market, "2000")); err != nil {
		t.Error(err)
	}
	wantBalance(t, e, alice, "USDT", "0", "0")
}

func TestTakerGivesBackOneUnfilledOrder(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	mustTrade(t, e, "0.5")
	mustPlace(t, e, request(alice, "rests", exchange.Buy, "0.4", "20"))
	if _, err := e.Place(typed("a", exchange.Buy, exchange.Market, "20")); err != nil {
		t.Fatal(err)
	}
	if tenSeconds, day := e.OrderCount(alice); tenSeconds != 1 || day != 1 {
		t.Errorf("counts %d and %d, want 1", tenSeconds, day)
	}
}

// stop returns a request for an order of alice with a stop price.
func stop(clientID string, side exchange.Side, kind exchange.OrderType, stopPrice, price, quantity string) sim.PlaceRequest {
	r := request(alice, clientID, side, price, quantity)
	r.Order.Type, r.Order.StopPrice = kind, dec(stopPrice)
	return r
}

func TestStopBuyThatTheAccountCannotPayForExpires(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	mustTrade(t, e, "0.5")
	reported := executions(t, e)
	first := mustPlace(t, e, stop("first", exchange.Buy, exchange.StopLoss, "0.6", "0", "1000"))
	second := mustPlace(t, e, stop("second", exchange.Buy, exchange.StopLoss, "0.6", "0", "500"))
	wantBalance(t, e, alice, "USDT", "100", "900")
	mustTrade(t, e, "0.7") // 100 more for the first, 50 more for the second
	wantLines(t, "reports", reported(), "first NEW NEW", "second NEW NEW",
		"first NEW NEW", "first TRADE FILLED", "second NEW NEW", "second EXPIRED EXPIRED")
	wantOrder(t, e, alice, first.ID, exchange.Filled, "1000")
	wantOrder(t, e, alice, second.ID, exchange.Expired, "0")
	wantBalance(t, e, alice, "USDT", "300", "0")
}

func TestStopOrdersSurviveRestart(t *testing.T) {
	cfg := persistentConfig(t)
	e := mustOpen(t, cfg)
	mustTrade(t, e, "0.5")
	waits := mustPlace(t, e, stop("waits", exchange.Sell, exchange.StopLoss, "0.4", "0", "15"))
	works := mustPlace(t, e, stop("works", exchange.Sell, exchange.StopLossLimit, "0.45", "0.46", "20"))
	mustTrade(t, e, "0.45")
	want := snapshotOf(t, e)
	for range 2 { // from the log, then from a snapshot
		cfg.DataDir = copyDir(t, cfg.DataDir)
		e = mustOpen(t, cfg)
		if got := snapshotOf(t, e); got != want {
			t.Fatalf("after the restart:\n%s\nbefore:\n%s", got, want)
		}
	}
	mustTradeOf(t, e, "0.47", "100")
	wantOrder(t, e, alice, works.ID, exchange.Filled, "20")
	mustTradeOf(t, e, "0.39", "100")
	wantOrder(t, e, alice, waits.ID, exchange.Filled, "15")
}

// oco returns a request of alice to sell 100 at 0.6, or at the market below 0.4.
func oco(clientID string) sim.OCORequest {
	target, stop := request(alice, clientID+"-target", exchange.Sell, "0.6", "100"), stop(clientID+"-stop", exchange.Sell, exchange.StopLoss, "0.4", "0", "100")
	target.Order.Type = exchange.LimitMaker
	return sim.OCORequest{Account: alice, UserAgent: "test/1", OCO: exchange.OCORequest{ClientID: clientID, Above: target.Order, Below: stop.Order}}
}

func TestFirstFillOfAnOCOEndsTheStop(t *testing.T) {
	cfg := testConfig(t)
	cfg.PartialFills = true
	cfg.Journal = filepath.Join(t.TempDir(), "journal.jsonl")
	e := mustOpen(t, cfg)
	mustTrade(t, e, "0.5")
	orders, err := e.PlaceOCO(oco("a"))
	if err != nil {
		t.Fatal(err)
	}
	reported := executions(t, e)
	mustTradeOf(t, e, "0.61", "30")
	wantLines(t, "reports", reported(), "a-stop EXPIRED EXPIRED", "a-target TRADE PARTIALLY_FILLED")
	wantBalance(t, e, alice, "XRP", "900", "70")
	mustTradeOf(t, e, "0.3", "1000") // would have triggered the stop
	wantOrder(t, e, alice, orders[0].ID, exchange.PartiallyFilled, "30")
	wantOrder(t, e, alice, orders[1].ID, exchange.Expired, "0")
	if cancelled, err := e.Cancel(sim.CancelRequest{Account: alice, Ref: exchange.OrderRef{Symbol: symbol, ID: orders[0].ID}}); err != nil || len(cancelled) != 2 {
		t.Errorf("cancelled %+v, %v", cancelled, err)
	}
	wantOrder(t, e, alice, orders[1].ID, exchange.Expired, "0")
	wantBalance(t, e, alice, "XRP", "970", "0")
	var events []string
	for _, l := range readJournal(t, cfg.Journal) {
		events = append(events, l.ClientID+" "+l.Event)
	}
	wantLines(t, "journal", events, "a-stop order", "a-target order", "a-stop expire", "a-target fill", "a-target cancel")
}

func TestOCOSurvivesRestart(t *testing.T) {
	cfg := persistentConfig(t)
	e := mustOpen(t, cfg)
	mustTrade(t, e, "0.5")
	for _, name := range []string{"a", "b"} {
		if _, err := e.PlaceOCO(oco(name)); err != nil {
			t.Fatal(err)
		}
	}
	want := snapshotOf(t, e)
	for range 2 { // from the log, then from a snapshot
		cfg.DataDir = copyDir(t, cfg.DataDir)
		e = mustOpen(t, cfg)
		if got := snapshotOf(t, e); got != want {
			t.Fatalf("after the restart:\n%s\nbefore:\n%s", got, want)
		}
	}
	_, err := e.PlaceOCO(oco("b"))
	wantRefused(t, err, wire.CodeOrderRejected, wire.MessageDuplicate)
	if next, err := e.PlaceOCO(oco("c")); err != nil || next[0].ListID != 2 {
		t.Errorf("next OCO %+v, %v; want the list id 2", next, err)
	}
	mustTradeOf(t, e, "0.39", "1000")
	for _, o := range e.AllOrders(alice, symbol, sim.OrderQuery{}) {
		if want := map[exchange.OrderType]exchange.Status{exchange.StopLoss: exchange.Filled, exchange.LimitMaker: exchange.Expired}[o.Type]; o.Status != want {
			t.Errorf("order %+v, want %s", o, want)
		}
	}
	wantBalance(t, e, alice, "XRP", "700", "0")
}
