package start_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/start"
	"hedgehog/strategy"
)

// node has settings, and records the changes instead of making them.
type node struct {
	settings map[string]api.Settings
	refusals map[string]error // of changes, by book
	changes  []string
}

var errNotReady = errors.New("not ready")

func (n *node) Symbol(_ context.Context, name string) (api.Settings, error) {
	s, known := n.settings[name]
	switch s.Symbol = name; {
	case name == "LATER":
		return s, errNotReady
	case !known:
		return s, fmt.Errorf("%w: %s", exchange.ErrUnknownSymbol, name)
	default:
		return s, nil
	}
}

func (n *node) ChangeSymbols(_ context.Context, r api.SymbolsChange) (changed api.ChangedSymbols, _ error) {
	if err := n.refusals[r.Change.Book]; err != nil {
		return changed, err
	}
	n.changes = append(n.changes, fmt.Sprintf("%s: %s, store %t", strings.Join(r.Symbols, " "), r.Change.Book, r.Change.CollectTrades != nil))
	for _, symbol := range r.Symbols {
		changed.Settings = append(changed.Settings, api.Settings{Symbol: symbol})
	}
	return changed, nil
}

func newNode() *node {
	grid, dca, manual, member := strategy.DefaultSettings("grid"), strategy.DefaultSettings("dca"), strategy.DefaultSettings("manual"), strategy.DefaultSettings("trend")
	member.Basket = true
	return &node{settings: map[string]api.Settings{
		"NEW":     {},
		"STORED":  {Collecting: api.Collecting{Orders: true}},
		"GRID":    {Books: []strategy.Settings{grid, manual, member}},
		"BYHAND":  {Books: []strategy.Settings{manual}},
		"MEMBER":  {Books: []strategy.Settings{member}},
		"SEVERAL": {Books: []strategy.Settings{dca, grid, manual}},
	}}
}

func TestBookAndStorageAreChosenForEachSymbol(t *testing.T) {
	for request, want := range map[string]string{
		`{"symbols":["NEW","GRID","STORED","BYHAND","NEW"]}`:                 "NEW BYHAND: naive, store true; GRID: grid, store false; STORED: naive, store false",
		`{"symbols":["MEMBER","SEVERAL"],"trading":{"strategy":"cross@2"}}`:  "MEMBER: cross, store true; SEVERAL: cross, store false",
		`{"symbols":["NEW"],"book":"tight","trading":{"strategy":"grid"}}`:   "NEW: tight, store true",
		`{"symbols":["NEW","STORED"],"store":false,"trading":null}`:          "NEW STORED: naive, store false",
		`{"symbols":["GRID"],"store":true,"trading":{"status":"on"}}`:        "GRID: grid, store true",
		`{"symbols":["NEW","GRID"],"dry_run":true,"trading":{"budget":"5"}}`: "",
	} {
		n := newNode()
		started, err := start.Symbols(t.Context(), n, decode(t, request))
		if got := strings.Join(n.changes, "; "); err != nil || got != want || len(started.Failed) > 0 {
			t.Errorf("%s: changes %q, failed %q, error %v, want %q", request, got, started.Failed, err, want)
		}
	}
}

func TestFailedSymbolsDoNotStopTheOthers(t *testing.T) {
	n := newNode()
	n.refusals = map[string]error{"grid": errNotReady}
	started, err := start.Symbols(t.Context(), n, decode(t, `{"symbols":["GRID","STORED","NOPE","SEVERAL","NEW"]}`))
	if err != nil || len(started.Settings) != 2 || started.Settings[0].Symbol != "STORED" || started.Books["NEW"] != "naive" || !slices.Equal(started.Storing, []string{"NEW"}) {
		t.Errorf("started %+v, error %v", started, err)
	}
	want := map[string]string{"GRID": "not ready", "NOPE": "unknown symbol: NOPE", "SEVERAL": "SEVERAL has several strategies: choose one with --book: dca, grid"}
	if !maps.Equal(started.Failed, want) {
		t.Errorf("failed %q, want %q", started.Failed, want)
	}
}

func TestRequestFailsAsAWhole(t *testing.T) {
	for request, want := range map[string]error{
		`{"symbols":[]}`:                                 start.ErrInvalid,
		`{"symbols":["NEW"],"trading":[]}`:               start.ErrInvalid,
		`{"symbols":["NEW"],"trading":{"strategy":1}}`:   start.ErrInvalid,
		`{"symbols":["NEW"],"trading":{"status":"off"}}`: start.ErrInvalid,
		`{"symbols":["NEW","LATER"]}`:                    errNotReady,
		`{"symbols":["GRID","NOPE"]}`:                    errNotReady,
	} {
		n := newNode()
		n.refusals = map[string]error{"grid": errNotReady}
		if _, err := start.Symbols(t.Context(), n, decode(t, request)); !errors.Is(err, want) || len(n.changes) > 0 {
			t.Errorf("%s: error %v and changes %q, want %v", request, err, n.changes, want)
		}
	}
}

func FuzzTrading(f *testing.F) {
	f.Add([]byte(`{"strategy":"grid@1","Status":null,"params":{"levels":"3"}}`))
	f.Fuzz(func(t *testing.T, trading []byte) {
		started, _ := start.Symbols(t.Context(), newNode(), api.StartRequest{Symbols: []string{"NEW"}, Trading: trading, DryRun: true})
		for _, s := range started.Settings {
			if s.Books[0].Status != strategy.On {
				t.Errorf("%q starts %+v", trading, s.Books[0])
			}
		}
	})
}

func decode(t *testing.T, request string) (r api.StartRequest) {
	t.Helper()
	if err := json.Unmarshal([]byte(request), &r); err != nil {
		t.Fatal(err)
	}
	return r
}
