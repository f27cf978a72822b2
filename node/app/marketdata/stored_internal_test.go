package marketdata

import (
	"errors"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/storagetest"
)

func TestSymbolWithHistoryIsNotUnknown(t *testing.T) {
	db := storagetest.New(t).Market
	if _, err := db.PutTrades(t.Context(), "A", []exchange.Trade{{ID: 1, Price: 1, Quantity: 1, Time: 1}}); err != nil {
		t.Fatal(err)
	}
	for symbol, want := range map[string]error{"A": nil, "B": exchange.ErrUnknownSymbol} {
		if err := UnlessStored(t.Context(), db, symbol, exchange.ErrUnknownSymbol); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", symbol, err, want)
		}
	}
}
