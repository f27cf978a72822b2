package node

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

const paperSymbol = "XRPUSDT"

func mustPropose(t *testing.T, db *storage.DB, commands ...replicated.Command) {
	t.Helper()
	for _, c := range commands {
		index, _, err := db.Replicated.Applied(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		data, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		results, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: index + 1, Term: 1, Data: data}})
		if err != nil || results[0].Err != nil {
			t.Fatal(err, results)
		}
	}
}

func paperOrder(clientID string, id int64, state strategy.OrderState, status exchange.Status) strategy.Order {
	return strategy.Order{Attempt: 1, State: state, Order: exchange.Order{Symbol: paperSymbol, ID: id, ClientID: clientID, ListID: exchange.NoList,
		Side: exchange.Buy, Type: exchange.Limit, Status: status, Price: decimal.New(5, -1), OriginalQuantity: decimal.New(100, 0)}}
}

func TestNewOwnerFindsTheOrdersInTheLog(t *testing.T) {
	db, err := storage.Open(t.Context(), filepath.Join(t.TempDir(), "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	position := &strategy.Position{Symbol: paperSymbol, Book: "naive", Start: 1, Orders: []strategy.Order{
		paperOrder("open", 1, strategy.Open, exchange.New), paperOrder("filled", 2, strategy.Closed, exchange.Filled),
		paperOrder("pending", 0, strategy.Pending, ""), paperOrder("void", 0, strategy.Void, ""),
	}}
	mustPropose(t, db,
		replicated.Command{Seed: []string{paperSymbol}},
		replicated.Command{Settings: &replicated.SettingsChange{Symbols: []string{paperSymbol}, Book: "naive", Trading: json.RawMessage(`{"status":"on"}`)}},
		replicated.Command{Assign: []replicated.Assignment{{Symbol: paperSymbol, Node: "n1", Incarnation: 1, Epoch: 1}}},
		replicated.Command{Step: &replicated.StepChange{Node: "n1", Step: strategy.Step{
			BookState: strategy.BookState{Symbol: paperSymbol, Book: "naive", Epoch: 1, Revision: 1, NextNumber: 1, Totals: strategy.Totals{Asset: "USDT"}},
			Positions: []*strategy.Position{position},
		}}})
	var stored []*exchange.OrderUpdate                                                           // what this node has seen of the orders
	for id, clientID := range []string{"", "open", "filled", "pending", "forgotten", "filled"} { // a restore can give an order a second id
		if id > 0 {
			stored = append(stored, &exchange.OrderUpdate{Order: paperOrder(clientID, int64(id), "", exchange.New).Order})
		}
	}
	if _, err := db.Market.Write(t.Context(), market.Batch{Orders: stored}); err != nil {
		t.Fatal(err)
	}

	unsettled, err := unsettledOrders(t.Context(), db, paperSymbol)
	if err != nil {
		t.Fatal(err)
	}
	ended, err := endedOrders(t.Context(), db, paperSymbol, unsettled)
	if err != nil {
		t.Fatal(err)
	}
	type known struct {
		clientID string
		id       int64
		status   exchange.Status
	}
	var got []known
	for _, o := range slices.Concat(unsettled, ended) {
		got = append(got, known{o.ClientID, o.ID, o.Status})
	}
	want := []known{{"open", 1, exchange.New}, {"pending", 3, exchange.Expired}, {"filled", 5, exchange.Expired}, {"forgotten", 4, exchange.Expired}, {"filled", 2, exchange.Filled}}
	if !slices.Equal(got, want) {
		t.Errorf("orders %v, want %v", got, want)
	}
}

func TestRestoredPositionHasUnbookedFillsAndEarlierSizes(t *testing.T) {
	filled := func(terms strategy.Terms, state strategy.OrderState, at exchange.Micros) []strategy.Order {
		return []strategy.Order{{Terms: terms, State: state, Order: exchange.Order{
			Side: exchange.Sell, Status: exchange.Filled, ExecutedQuantity: decimal.New(4, 0), QuoteQuantity: decimal.New(400, 0), UpdateTime: at,
		}}}
	}
	long, short := strategy.Terms{Leverage: 2}, strategy.Terms{Short: true, Leverage: 5}
	p := netPosition([]*strategy.Position{
		{Terms: long, Since: 10, End: 25, Bought: decimal.New(4, 0), Funding: decimal.New(-1, 0), Orders: filled(long, strategy.Closed, 20)},
		{Terms: short, Orders: filled(short, strategy.Open, 30)}, // the fill is not booked yet
	})
	got := fmt.Sprint(p.Size, p.Notional, p.Funding, p.Leverage, p.SizeBefore(10), p.SizeBefore(20), p.SizeBefore(21), p.SizeBefore(31))
	if want := "-4 400 0 5 0 4 0 -4"; got != want {
		t.Errorf("size, notional, funding, leverage and earlier sizes: %s, want %s", got, want)
	}
}
