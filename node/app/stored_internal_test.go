package app

import (
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

func TestPagesOfEventsHaveEachOnce(t *testing.T) {
	events := []api.ClusterEvent{{TimeUS: 1, Text: "a"}, {TimeUS: 3, Text: "e"}, {TimeUS: 2, Text: "b"}, {TimeUS: 2, Text: "c"}, {TimeUS: 2, Text: "d"}}
	timeOf := func(e api.ClusterEvent) exchange.Micros { return e.TimeUS }
	query := api.EventsQuery{Limit: 2}
	for _, want := range []string{"de", "bc", "a", ""} {
		page, got := pageOfEvents(slices.Clone(events), query, timeOf), ""
		for _, e := range page {
			got += e.Text
		}
		if got != want {
			t.Fatalf("%+v: %q, want %q", query, got, want)
		}
		if len(page) > 0 {
			query.Page = api.NextPage(query.Page, page, timeOf)
		}
	}
}

func TestSymbolWithHistoryIsNotUnknown(t *testing.T) {
	db := storagetest.New(t).Market
	if _, err := db.PutTrades(t.Context(), "A", []exchange.Trade{{ID: 1, Price: 1, Quantity: 1, Time: 1}}); err != nil {
		t.Fatal(err)
	}
	for symbol, want := range map[string]error{"A": nil, "B": exchange.ErrUnknownSymbol} {
		if err := unlessStored(t.Context(), db, symbol, exchange.ErrUnknownSymbol); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", symbol, err, want)
		}
	}
}
