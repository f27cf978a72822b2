package strategy_test

import (
	"encoding/json"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// grid returns the settings of a book with two parameters.
func grid() strategy.Settings {
	s := strategy.DefaultSettings("grid")
	s.Status = strategy.On
	s.Params = strategy.Params{"levels": decimal.New(10, 0), "spacing": decimal.New(1, -2)}
	s.StopLoss = decimal.New(5, -2)
	return s
}

// asJSON returns the settings as JSON, in which equal amounts are equal text.
func asJSON(tb testing.TB, s strategy.Settings) string {
	tb.Helper()
	text, err := json.Marshal(s)
	if err != nil {
		tb.Fatal(err)
	}
	return string(text)
}

func TestMergeChangesOnlyTheGivenSettings(t *testing.T) {
	tests := []struct {
		name, change string
		want         func(*strategy.Settings)
	}{
		{"no change", ``, func(*strategy.Settings) {}},
		{"nothing", `{}`, func(*strategy.Settings) {}},
		{"null", `{"status": null, "budget": null, "params": null}`, func(*strategy.Settings) {}},
		{"the status", `{"status": "shutdown"}`, func(s *strategy.Settings) { s.Status = strategy.Shutdown }},
		{"the budget", `{"budget": "250.50"}`, func(s *strategy.Settings) { s.Budget = decimal.New(2505, -1) }},
		{"exits", `{"stop_loss": "0", "max_age": "3d"}`, func(s *strategy.Settings) { s.StopLoss, s.MaxAge = decimal.Zero, 3*strategy.Day }},
		{"a parameter", `{"params": {"levels": "20"}}`, func(s *strategy.Settings) { s.Params["levels"] = decimal.New(20, 0) }},
		{"a new parameter", `{"params": {"top": "3"}}`, func(s *strategy.Settings) { s.Params["top"] = decimal.New(3, 0) }},
		{"a parameter's default", `{"params": {"levels": null, "top": null}}`, func(s *strategy.Settings) { delete(s.Params, "levels") }},
		{"the same strategy", `{"strategy": "grid"}`, func(*strategy.Settings) {}},
		{"another strategy", `{"strategy": "dca"}`, func(s *strategy.Settings) { s.Strategy, s.Params = "dca", nil }},
		{"another strategy with parameters", `{"params": {"steps": "4"}, "strategy": "dca"}`,
			func(s *strategy.Settings) { s.Strategy, s.Params = "dca", strategy.Params{"steps": decimal.New(4, 0)} }},
		{"the same book", `{"book": "grid"}`, func(*strategy.Settings) {}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			before, want := grid(), grid()
			tt.want(&want)
			got, err := before.Merge(json.RawMessage(tt.change))
			if err != nil || asJSON(t, got) != asJSON(t, want) {
				t.Errorf("got %s, %v; want %s", asJSON(t, got), err, asJSON(t, want))
			}
			if asJSON(t, before) != asJSON(t, grid()) {
				t.Errorf("the old settings have changed to %s", asJSON(t, before))
			}
		})
	}
}

func TestMergeRefusesInvalidChanges(t *testing.T) {
	for change, want := range map[string]string{
		`[]`:                             "cannot unmarshal array",
		`{"colour": "red"}`:              `"colour"`,
		`{"status": "on"} {}`:            "unexpected data after byte",
		`{"status": "maybe"}`:            `status "maybe"`,
		`{"budget": "-1"}`:               "budget -1",
		`{"budget": "1e9999"}`:           "budget 1e9999",
		`{"max_age": "soon"}`:            `duration "soon"`,
		`{"params": {"levels": "1e99"}}`: "levels 1e99",
		`{"params": {"?": "1"}}`:         `parameter "?"`,
		`{"book": "other"}`:              `book "other"`,
		`{"status": "` + strings.Repeat("x", 16<<10) + `"}`: "16398 bytes",
	} {
		if got, err := grid().Merge(json.RawMessage(change)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.50s: %+v, %v; want an error with %q", change, got, err, want)
		}
	}
}

func TestNamingAnExitWithItsPresentValueTurnsExitsOn(t *testing.T) {
	s := strategy.DefaultSettings("trend")
	s.StopLoss, s.ExitsOff = decimal.New(1, -1), true
	for change, want := range map[string]bool{
		`{"stop_loss":"0.1"}`: false, `{"trailing_stop":"0"}`: false, `{"take_profit":0}`: false, `{"max_age":"1h"}`: false,
		`{"take_profit_table":""}`: false, `{"Stop_Loss":"0.1"}`: false,
		`{"stop_loss":null}`: true, `{"stop_loss":"0.1","STOP_LOSS":null}`: true, `{"max_age":"0s"}`: true, `{"budget":"10"}`: true,
	} {
		if got, err := s.Merge([]byte(change)); err != nil || got.ExitsOff != want {
			t.Errorf("%s: exits off: %v, %v, want %v", change, got.ExitsOff, err, want)
		}
	}
}
