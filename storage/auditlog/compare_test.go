package auditlog_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"hedgehog/storage/auditlog"
)

func entryOf(t *testing.T, before, after auditlog.State) (e auditlog.Entry) {
	t.Helper()
	changes, err := auditlog.Compare(before, after)
	if err != nil {
		t.Fatal(err)
	}
	e.Add(changes)
	return e
}

func TestAnyFieldIsCompared(t *testing.T) {
	for _, tt := range []struct{ before, after, want string }{
		{`{"future":{"a":1,"b":2}}`, `{"future":{"a":1,"b":3}}`, "future.b 2 → 3"},
		{`{"trailing_from":"0.065"}`, `{}`, "trailing_from 6.5% → none"},
		{`null`, `{"pause":"0s","budget":"0","exits_off":false}`, ""},
		{`{}`, `{"params":{"stop":"0"}}`, "params.stop 0"},
		{`{"without":["A"]}`, `{"without":["A","B"]}`, `without A → "A B"`},
		{`{}`, `{"reason":"x\n\u202e, budget 5"}`, `reason "x\n\u202e, budget 5"`},
	} {
		e := entryOf(t, auditlog.State{{}: json.RawMessage(tt.before)}, auditlog.State{{}: json.RawMessage(tt.after)})
		if got := strings.Join(e.Lines(), "\n"); got != tt.want {
			t.Errorf("%s to %s: %q, want %q", tt.before, tt.after, got, tt.want)
		}
	}
}

func TestEntryForManySymbolsIsBounded(t *testing.T) {
	same, different := make(auditlog.State), make(auditlog.State)
	for i := range 3000 {
		o := auditlog.Object{Symbol: fmt.Sprintf("S%04dUSDT", i)}
		same[o], different[o] = map[string]int{"budget": 5}, map[string]string{"reason": fmt.Sprint(i, strings.Repeat("x", 200))}
	}
	if e := entryOf(t, nil, same); len(e.Lines()) != 1 || !strings.HasSuffix(e.Lines()[0], "S0004USDT (+2995 more): budget 5") {
		t.Errorf("lines %q", e.Lines())
	}
	e := entryOf(t, nil, different)
	if text, err := json.Marshal(e); err != nil || len(text) > 128<<10 || len(e.Changes)+e.Omitted != 3000 {
		t.Errorf("%d bytes with %d changes and %d omitted, %v", len(text), len(e.Changes), e.Omitted, err)
	}
}

func TestBasketIsDescribedWithTheSettingsThatApply(t *testing.T) {
	for want, fields := range map[string]map[string]any{
		"b: symbols BTCUSDT":   {"top": 20, "minutes": 1440, "symbols": []string{"BTCUSDT"}},
		"b: top 20":            {"top": 20, "minutes": 1440},
		"b: minutes 5, top 20": {"top": 20, "minutes": 5},
	} {
		e := entryOf(t, nil, auditlog.State{{Name: "b"}: fields})
		if got := strings.Join(e.Describe(nil), "; "); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
