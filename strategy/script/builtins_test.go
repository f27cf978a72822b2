package script_test

import (
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// firstDecision loads a script and decides once. It returns what the script has printed.
func firstDecision(t *testing.T, source string, params strategy.Params) (printed string, err error) {
	d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: source}, func(text string) { printed = text })
	if err != nil {
		return "", err
	}
	s, err := d.Instance(strategy.Settings{Params: params, Budget: decimal.New(1000, 0)}, strategytest.Market("0.52"))
	if err == nil {
		in := input(200, 6000*minute)
		for range d.Series(params)[1:] {
			in.Candles = append(in.Candles, in.Candles[0])
		}
		_, err = s.Decide(&in)
	}
	return printed, err
}

func TestRoundAndSumAreThoseOfPython(t *testing.T) {
	got, err := firstDecision(t, "timeframe = 1\ndef decide(m): print(round(2.5), round(-3.5), round(2.675, 2), round(0.125, 2), round(1250, -2), "+
		"round(7, 1), round(7.0, 0), sum([]), sum([1, True, False]), sum(m.close[-2:]))", nil)
	if want := "2 -4 2.67 0.12 1200 7 7.0 0 2 1.03"; got != want || err != nil {
		t.Errorf("%s, %v; want %s", got, err, want)
	}
}

func TestParametersWithChoices(t *testing.T) {
	const source = "timeframe = 1\nx = param('use', True), param('kind', 'ema', choices = ['sma', 'ema', '4h'])\ndef decide(m): print(x)"
	d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: source}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for params, want := range map[string]string{
		`{}`:                            `(True, "ema")`,
		`{"use": false, "kind": "4h"}`:  `(False, "4h")`,
		`{"use": "False", "kind": "0"}`: `(False, "sma")`,
		`{"use": "true", "kind": null}`: `(True, "ema")`,
		`{"kind": "wma"}`:               `kind "wma": want sma or ema or 4h`,
		`{"kind": 3}`:                   `kind 3: want sma or ema or 4h`,
		`{"other": "ema"}`:              `the strategy has no parameter "other"`,
	} {
		rest, chosen := strategy.CutChosen([]byte(`{"params": ` + params + `}`))
		change, err := chosen.AddTo(rest, d.Params)
		settings, got := strategy.DefaultSettings("x"), ""
		if err == nil {
			settings, err = settings.Merge(change)
		}
		if err == nil {
			got, err = firstDecision(t, source, settings.Params)
		}
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: %s, want %s", params, got, want)
		}
	}
	for call, want := range map[string]string{
		`"ema"`: "want its default among texts", `"a", choices = ["b"]`: "want its default among texts", `1, choices = [1, 2]`: "a number has low and high",
		`"a", choices = ["a", "A"]`: `choice "A"`, `"a", choices = ["a", "1e3"]`: `choice "1e3"`, `True, 0, 1`: "no low and high",
	} {
		if _, err := firstDecision(t, `param("p", `+call+`)`, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", call, err, want)
		}
	}
}
