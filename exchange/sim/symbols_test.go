package sim_test

import (
	"errors"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
)

func TestAssetsAreFoundInTheNameOfASymbol(t *testing.T) {
	for name, want := range map[string][2]string{"XRPETH": {"XRP", "ETH"}, "ABCFDUSD": {"ABC", "FDUSD"}} {
		if s := mustSymbol(t, name); s.BaseAsset != want[0] || s.QuoteAsset != want[1] {
			t.Errorf("%s has the assets %s and %s", name, s.BaseAsset, s.QuoteAsset)
		}
	}
	for _, name := range []string{"USDT", "ABCXYZ", "xrpusdt", ""} {
		if _, err := sim.SymbolFor(name); err == nil {
			t.Errorf("%q has built-in rules, want an error", name)
		}
	}
}

func TestUnitsOfUnknownSymbolAreDerivedFromTrades(t *testing.T) {
	trades := []exchange.Trade{{ID: 1, Price: 141_000, Quantity: 23e8}, {ID: 2, Price: 142_500, Quantity: 231e7}}
	s, err := sim.SymbolOfTrades("ABCETH", trades)
	if err != nil {
		t.Fatal(err)
	}
	if s.Name != "ABCETH" || !s.Filters.TickSize.Equal(dec("0.000001")) || !s.Filters.StepSize.Equal(dec("0.1")) {
		t.Errorf("%s has the tick %s and the step %s", s.Name, s.Filters.TickSize, s.Filters.StepSize)
	}
	known, err := sim.SymbolOfTrades("XRPUSDT", trades)
	if err != nil || !known.Filters.TickSize.Equal(dec("0.0001")) {
		t.Errorf("%+v, %v", known, err)
	}
}

func TestBuiltInInfoSurvivesEncoding(t *testing.T) {
	info := sim.InfoFor([]exchange.Symbol{mustSymbol(t, symbol)})
	document, err := wire.MarshalExchangeInfo(info)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(document), `"limit":61000`) {
		t.Errorf("no limit of raw requests in %s", document)
	}
	read, err := wire.ParseExchangeInfo(document)
	if err != nil {
		t.Fatal(err)
	}
	f := read.Symbols[0].Filters
	if f.NotionalFilter != "NOTIONAL" || f.PercentPriceFilter != "PERCENT_PRICE_BY_SIDE" || f.MaxNumOrders != 200 {
		t.Errorf("filters %+v", f)
	}
}

func TestChangedRulesApplyToNewOrders(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	before := e.Info()
	s, err := e.Symbol(symbol)
	if err != nil {
		t.Fatal(err)
	}
	s.Filters.TickSize = dec("0.01")
	if err := e.SetSymbol(s); err != nil {
		t.Fatal(err)
	}
	_, err = e.Place(request(alice, "", exchange.Buy, "0.5001", "100"))
	wantRefused(t, err, wire.CodeFilterFailure, "Filter failure: PRICE_FILTER")
	mustPlace(t, e, request(alice, "", exchange.Buy, "0.51", "100"))

	s.Status = "HALT"
	if err := e.SetSymbol(s); err != nil {
		t.Fatal(err)
	}
	_, err = e.Place(request(alice, "", exchange.Buy, "0.51", "100"))
	wantRefused(t, err, wire.CodeOrderRejected, wire.MessageMarketClosed)
	if got := e.Info().Symbols[0]; got.Status != "HALT" || !got.Filters.TickSize.Equal(dec("0.01")) {
		t.Errorf("the exchange info has status %s and tick %s", got.Status, got.Filters.TickSize)
	}
	if got := before.Symbols[0].Status; got != "TRADING" {
		t.Errorf("an exchange info read before has status %s", got)
	}
	if err := e.SetSymbol(mustSymbol(t, "BTCUSDT")); err == nil {
		t.Error("a symbol that is not listed was changed")
	}
	s.QuoteAsset = "EUR"
	if err := e.SetSymbol(s); err == nil {
		t.Error("the quote asset was changed")
	}
}

func TestDelistingCancelsOrdersAndRejectsRequests(t *testing.T) {
	cfg := testConfig(t)
	var last sim.JournalEntry
	cfg.OnJournalEntry = func(e sim.JournalEntry) { last = e }
	e := mustOpen(t, cfg)
	mustPlace(t, e, request(alice, "open", exchange.Buy, "0.5", "100"))
	if err := e.Delist(symbol); err != nil {
		t.Fatal(err)
	}
	if last.ClientOrderID != "open" || last.Status != exchange.Canceled {
		t.Errorf("the journal ends with %+v, want the cancellation", last)
	}
	if _, err := e.Info().Symbol(symbol); !errors.Is(err, exchange.ErrUnknownSymbol) {
		t.Errorf("the exchange info has the symbol: %v", err)
	}
	_, err := e.Place(request(alice, "", exchange.Buy, "0.5", "100"))
	wantRefused(t, err, wire.CodeInvalidSymbol, "Invalid symbol.")
}
