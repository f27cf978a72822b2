package replicated_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/exchangetest"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// seeded returns a database with settings for the symbols.
func seeded(tb testing.TB, symbols ...string) *storage.DB {
	tb.Helper()
	db := storagetest.New(tb)
	if r := storagetest.Apply(tb, db, replicated.Command{Seed: symbols}); r.Err != nil || r.Applied != len(symbols) {
		tb.Fatalf("seeding %d symbols: %+v", len(symbols), r)
	}
	return db
}

func mustSettings(tb testing.TB, db *storage.DB, symbol string) replicated.Settings {
	tb.Helper()
	s, err := db.Replicated.Settings(tb.Context(), symbol)
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

func mustAllSettings(tb testing.TB, db *storage.DB) []replicated.Settings {
	tb.Helper()
	all, err := db.Replicated.AllSettings(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	return all
}

// settings returns a command that changes settings.
func settings(c replicated.SettingsChange) replicated.Command {
	return replicated.Command{Settings: &c}
}

// trading returns a command that changes the book grid of symbol.
func trading(symbol, change string) replicated.Command {
	return settings(replicated.SettingsChange{Symbols: []string{symbol}, Book: "grid", Trading: []byte(change)})
}

func TestSeedingAgainChangesNothing(t *testing.T) {
	info, err := wire.ParseExchangeInfo(exchangetest.Info2021.JSON())
	if err != nil {
		t.Fatal(err)
	}
	db := seeded(t, info.Names()...)
	storagetest.Apply(t, db, settings(replicated.SettingsChange{Symbols: []string{"XRPETH"}, Streaming: new(true), Book: "grid", Trading: []byte(`{"budget":"10"}`)}))
	before := mustAllSettings(t, db)
	if len(before) != 1500 {
		t.Fatalf("%d symbols have settings of every kind, want 1500", len(before))
	}
	if r := storagetest.Apply(t, db, replicated.Command{Seed: info.Names()}); r.Err != nil || r.Applied != 0 {
		t.Errorf("second seeding: %+v, want nothing added", r)
	}
	if after := mustAllSettings(t, db); storagetest.JSON(t, before) != storagetest.JSON(t, after) {
		t.Errorf("the second seeding changed %+v to %+v", before, after)
	}
	if s := mustSettings(t, db, "XRPETH"); !s.Streaming || len(s.Books) != 1 || !s.Books[0].Budget.Equal(dec("10")) {
		t.Errorf("a changed row was not kept: %+v", s)
	}
}

func TestSeededSettingsAreOffWithoutBooks(t *testing.T) {
	db := seeded(t, "XRPETH")
	want := replicated.Settings{Symbol: "XRPETH", Books: []strategy.Settings{}}
	if got := mustSettings(t, db, "XRPETH"); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestSettingsChangeKeepsOtherSettings(t *testing.T) {
	tests := []struct {
		name   string
		change replicated.SettingsChange
		want   func(*replicated.Settings)
	}{
		{"nothing", replicated.SettingsChange{}, func(*replicated.Settings) {}},
		{"streaming", replicated.SettingsChange{Streaming: new(true)}, func(s *replicated.Settings) { s.Streaming = true }},
		{"aggregating", replicated.SettingsChange{Aggregating: new(true)}, func(s *replicated.Settings) { s.Aggregating = true }},
		{"collecting trades", replicated.SettingsChange{CollectTrades: new(true)}, func(s *replicated.Settings) { s.Collecting.TradeEvents = true }},
		{"collecting orders", replicated.SettingsChange{CollectOrders: new(true)}, func(s *replicated.Settings) { s.Collecting.Orders = true }},
		{"collecting candles", replicated.SettingsChange{CollectOHLC: new(true)}, func(s *replicated.Settings) { s.Collecting.OHLC = true }},
		{"a book", replicated.SettingsChange{Book: "grid", Trading: []byte(`{"status":"shutdown","params":{"levels":"7.0"}}`)},
			func(s *replicated.Settings) {
				s.Books[0].Status, s.Books[0].Params["levels"] = strategy.Shutdown, dec("7")
			}},
		{"a new book", replicated.SettingsChange{Book: "dip", Trading: []byte(`{"strategy":"dca"}`)},
			func(s *replicated.Settings) {
				added := strategy.DefaultSettings("dip")
				added.Strategy = "dca"
				s.Books = append([]strategy.Settings{added}, s.Books...)
			}},
		{"a removed book", replicated.SettingsChange{Book: "grid", RemoveBook: true}, func(s *replicated.Settings) { s.Books = s.Books[1:] }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			db := seeded(t, "A", "B")
			for _, symbol := range []string{"A", "B"} {
				storagetest.Apply(t, db, trading(symbol, `{"budget":"7","params":{"levels":"5","top":"9"}}`))
				storagetest.Apply(t, db, settings(replicated.SettingsChange{Symbols: []string{symbol}, Book: "naive", Trading: []byte("{}")}))
			}
			want, other := mustSettings(t, db, "A"), mustSettings(t, db, "B")
			tt.want(&want)
			tt.change.Symbols = []string{"A"}
			r := storagetest.Apply(t, db, settings(tt.change))
			if r.Err != nil || r.Applied != 1 || storagetest.JSON(t, r.Settings) != storagetest.JSON(t, []replicated.Settings{want}) {
				t.Errorf("result %+v with %s, want %s", r, storagetest.JSON(t, r.Settings), storagetest.JSON(t, want))
			}
			if got := mustSettings(t, db, "A"); storagetest.JSON(t, got) != storagetest.JSON(t, want) {
				t.Errorf("got %s, want %s", storagetest.JSON(t, got), storagetest.JSON(t, want))
			}
			if got := mustSettings(t, db, "B"); storagetest.JSON(t, got) != storagetest.JSON(t, other) {
				t.Errorf("another symbol changed: %+v", got)
			}
			tt.change.Symbols = []string{"C"}
			if r := storagetest.Apply(t, db, settings(tt.change)); !errors.Is(r.Err, replicated.ErrUnknownSymbol) || r.Settings != nil {
				t.Errorf("unknown symbol: %+v, want ErrUnknownSymbol", r)
			}
		})
	}
}

func TestChangeOfSeveralSymbolsIsCompleteOrHasNoEffect(t *testing.T) {
	db := seeded(t, "A", "B", "C")
	r := storagetest.Apply(t, db, settings(replicated.SettingsChange{Symbols: []string{"C", "A"}, Streaming: new(true)}))
	if r.Err != nil || r.Applied != 2 || len(r.Settings) != 2 || r.Settings[0].Symbol != "C" || !r.Settings[0].Streaming || r.Settings[1].Symbol != "A" {
		t.Errorf("result %+v, want the settings of C and A", r)
	}
	for _, change := range []replicated.SettingsChange{
		{Symbols: []string{"A", "NOPE"}, Streaming: new(false)},
		{Symbols: []string{"A", "B"}, Book: "grid", Trading: []byte(`{"status":"on"}`), Streaming: new(false), ExpectStatus: "on"},
	} {
		if r := storagetest.Apply(t, db, settings(change)); r.Err == nil || r.Settings != nil {
			t.Errorf("%+v: result %+v, want an error", change, r)
		}
	}
	for _, s := range mustAllSettings(t, db) {
		if s.Streaming != (s.Symbol != "B") || len(s.Books) > 0 {
			t.Errorf("settings %+v, want only the streams of A and C on", s)
		}
	}
}

func TestTurningAnythingOnAssignsTheSymbol(t *testing.T) {
	tests := map[string]struct {
		change   replicated.SettingsChange
		assigned bool
	}{
		"streaming on":     {replicated.SettingsChange{Streaming: new(true)}, true},
		"aggregating on":   {replicated.SettingsChange{Aggregating: new(true)}, true},
		"trades on":        {replicated.SettingsChange{CollectTrades: new(true)}, true},
		"orders on":        {replicated.SettingsChange{CollectOrders: new(true)}, true},
		"candles on":       {replicated.SettingsChange{CollectOHLC: new(true)}, true},
		"trading on":       {replicated.SettingsChange{Book: "grid", Trading: []byte(`{"status":"on"}`)}, true},
		"trading shutdown": {replicated.SettingsChange{Book: "grid", Trading: []byte(`{"status":"shutdown"}`)}, true},
		"all off": {replicated.SettingsChange{Streaming: new(false), Aggregating: new(false), CollectTrades: new(false), CollectOrders: new(false),
			CollectOHLC: new(false), Book: "grid", Trading: []byte(`{"status":"off"}`)}, false},
		"a budget": {replicated.SettingsChange{Book: "grid", Trading: []byte(`{"budget":"7"}`)}, false},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			db := seeded(t, "A", "B")
			tt.change.Symbols = []string{"A"}
			storagetest.Apply(t, db, settings(tt.change))
			var want []replicated.ClusterSymbol
			if tt.assigned {
				want = []replicated.ClusterSymbol{{Symbol: "A", Enabled: true, Weight: 1}}
			}
			if got := storagetest.State(t, db).Symbols; !slices.Equal(got, want) {
				t.Errorf("symbols %+v, want %+v", got, want)
			}
			active, err := db.Replicated.ActiveSettings(t.Context())
			if err != nil || (len(active) == 1) != tt.assigned {
				t.Errorf("active: %+v, %v", active, err)
			}
		})
	}
}

func TestTurningOnKeepsWeightAndPin(t *testing.T) {
	db := seeded(t, "A")
	storagetest.Apply(t, db, member("n1"))
	storagetest.Apply(t, db, replicated.Command{Enabled: &replicated.EnabledChange{Symbols: []string{"A"}, Weight: 4}})
	storagetest.Apply(t, db, replicated.Command{Pin: &replicated.PinChange{Symbol: "A", Node: "n1"}})
	storagetest.Apply(t, db, settings(replicated.SettingsChange{Symbols: []string{"A"}, Streaming: new(true)}))
	want := []replicated.ClusterSymbol{{Symbol: "A", Enabled: true, Weight: 4, Pin: "n1"}}
	if got := storagetest.State(t, db).Symbols; !slices.Equal(got, want) {
		t.Errorf("symbols %+v, want %+v", got, want)
	}
}

// A budget that is changed while the symbol is not assigned must not start trading.
func TestChangingABookThatIsOnDoesNotAssignTheSymbol(t *testing.T) {
	db := seeded(t, "A")
	storagetest.Apply(t, db, trading("A", `{"status":"on"}`))
	storagetest.Apply(t, db, replicated.Command{Enabled: &replicated.EnabledChange{Symbols: []string{"A"}}})
	for _, tt := range []struct {
		change   string
		assigned bool
	}{{`{"budget":"7"}`, false}, {`{"status":"on"}`, true}} {
		storagetest.Apply(t, db, trading("A", tt.change))
		if got := storagetest.State(t, db).Symbols[0].Enabled; got != tt.assigned {
			t.Errorf("after %s assigned is %v, want %v", tt.change, got, tt.assigned)
		}
	}
}

func TestUnexpectedStatusIsAConflict(t *testing.T) {
	db := seeded(t, "A")
	change := replicated.SettingsChange{Symbols: []string{"A"}, Book: "grid", Trading: []byte(`{"status":"off"}`), Streaming: new(true), ExpectStatus: strategy.Shutdown}
	if r := storagetest.Apply(t, db, settings(change)); !errors.Is(r.Err, replicated.ErrConflict) || r.Settings != nil || r.Applied != 0 {
		t.Errorf("result %+v, want only ErrConflict", r)
	}
	if s := mustSettings(t, db, "A"); s.Streaming || len(s.Books) > 0 {
		t.Errorf("the refused change was kept: %+v", s)
	}
	storagetest.Apply(t, db, trading("A", `{"status":"shutdown"}`))
	if r := storagetest.Apply(t, db, settings(change)); r.Err != nil || r.Settings[0].Books[0].Status != strategy.Off {
		t.Errorf("result %+v, want no error and the book off", r)
	}
}

func TestChangeWithoutABookConcernsAll(t *testing.T) {
	db := seeded(t, "A", "B", "C")
	storagetest.Apply(t, db, trading("A", `{"status":"on"}`))
	storagetest.Apply(t, db, settings(replicated.SettingsChange{Symbols: []string{"A", "B"}, Book: "dca", Trading: []byte(`{"status":"on"}`)}))
	r := storagetest.Apply(t, db, settings(replicated.SettingsChange{Symbols: []string{"C", "B", "A"}, Trading: []byte(`{"status":"stopping"}`)}))
	var got []string
	for _, s := range r.Settings {
		for _, b := range s.Books {
			got = append(got, fmt.Sprint(s.Symbol, " ", b.Book, " ", b.Status))
		}
	}
	if want := []string{"B dca stopping", "A dca stopping", "A grid stopping"}; r.Err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v; want %v", got, r.Err, want)
	}
}

func TestBookWithOpenPositionsKeepsItsStrategy(t *testing.T) {
	db := seeded(t, "A")
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	storagetest.Apply(t, db, trading("A", `{"status":"on"}`))
	mustStep(t, db, step(1, 2, position(0), ended(1, 30, "1", strategy.Missing)))
	other, remove := trading("A", `{"strategy":"dca"}`), settings(replicated.SettingsChange{Symbols: []string{"A"}, Book: "grid", RemoveBook: true})
	for name, c := range map[string]replicated.Command{"another strategy": other, "removal while it is on": remove} {
		if r := storagetest.Apply(t, db, c); !errors.Is(r.Err, replicated.ErrConflict) {
			t.Errorf("%s: %+v, want ErrConflict", name, r)
		}
	}
	if r := storagetest.Apply(t, db, trading("A", `{"strategy":"grid","status":"off"}`)); r.Err != nil {
		t.Errorf("the same strategy: %v", r.Err)
	}
	if r := storagetest.Apply(t, db, remove); !errors.Is(r.Err, replicated.ErrConflict) {
		t.Errorf("removal with an open position: %+v, want ErrConflict", r)
	}
	mustStep(t, db, step(2, 2, ended(0, 40, "1", strategy.Closed)))
	for name, c := range map[string]replicated.Command{"another strategy": other, "removal": remove} {
		if r := storagetest.Apply(t, db, c); r.Err != nil {
			t.Errorf("%s without open positions: %v", name, r.Err)
		}
	}
}

func TestRemovedBookKeepsItsNumbers(t *testing.T) {
	db := seeded(t, "A")
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	storagetest.Apply(t, db, trading("A", "{}"))
	mustStep(t, db, step(1, 1, ended(0, 30, "1", strategy.Closed)))
	remove := settings(replicated.SettingsChange{Symbols: []string{"A"}, Book: "grid", RemoveBook: true})
	if r := storagetest.Apply(t, db, remove); r.Err != nil || len(r.Settings) != 1 || len(r.Settings[0].Books) != 0 {
		t.Errorf("removal: %+v", r)
	}
	if r := storagetest.Apply(t, db, remove); !errors.Is(r.Err, replicated.ErrConflict) {
		t.Errorf("second removal: %+v, want ErrConflict", r)
	}
	storagetest.Apply(t, db, trading("A", "{}"))
	if s, _ := mustBook(t, db); s.NextNumber != 1 {
		t.Errorf("the next position of the new book has number %d, want 1", s.NextNumber)
	}
}

func TestStrategyIsNotGivenTheMemoryOfAnother(t *testing.T) {
	for name, changes := range map[string][]replicated.Command{
		"another strategy": {trading("A", `{"strategy":"dca"}`)},
		"a new book":       {settings(replicated.SettingsChange{Symbols: []string{"A"}, Book: "grid", RemoveBook: true}), trading("A", `{"strategy":"dca"}`)},
	} {
		t.Run(name, func(t *testing.T) {
			db := seeded(t, "A")
			storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
			storagetest.Apply(t, db, trading("A", "{}"))
			first, late := step(1, 1, ended(0, 30, "1", strategy.Closed)), step(2, 1)
			first.Memory, late.Memory, first.Remainder = json.RawMessage(`"0.5"`), json.RawMessage(`"0.6"`), dec("2")
			mustStep(t, db, first)
			if r := storagetest.Apply(t, db, trading("A", `{"params":{"levels":"7"}}`)); r.Err != nil {
				t.Fatal(r.Err)
			}
			if s, _ := mustBook(t, db); string(s.Memory) != `"0.5"` {
				t.Errorf("memory %s after a change of parameters, want the same", s.Memory)
			}
			for _, c := range changes {
				if r := storagetest.Apply(t, db, c); r.Err != nil {
					t.Fatal(r.Err)
				}
			}
			if r := storagetest.Apply(t, db, replicated.Command{Step: &late}); !errors.Is(r.Err, replicated.ErrConflict) {
				t.Errorf("a late step of the former strategy: %+v, want ErrConflict", r)
			}
			if s, _ := mustBook(t, db); s.Memory != nil || s.NextNumber != 1 || !s.Remainder.Equal(dec("2")) {
				t.Errorf("state %+v, want the same without the memory", s)
			}
		})
	}
}

func TestSymbolHasALimitedNumberOfBooks(t *testing.T) {
	db := seeded(t, "A")
	add := func(i int) replicated.Result {
		return storagetest.Apply(t, db, settings(replicated.SettingsChange{Symbols: []string{"A"}, Book: fmt.Sprint("b", i), Trading: []byte("{}")}))
	}
	for i := range 100 {
		if r := add(i); r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	if r := add(100); !errors.Is(r.Err, replicated.ErrConflict) {
		t.Errorf("one more: %+v, want ErrConflict", r)
	}
	if r := add(99); r.Err != nil {
		t.Errorf("a change of the last: %v", r.Err)
	}
}

func TestSettingsOfUnknownSymbol(t *testing.T) {
	if _, err := storagetest.New(t).Replicated.Settings(t.Context(), "A"); !errors.Is(err, replicated.ErrUnknownSymbol) {
		t.Errorf("got %v, want ErrUnknownSymbol", err)
	}
}
