package freqtrade_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/strategy/freqtrade"
	"hedgehog/strategy/strategytest"
)

// freqtrade trails at the distance of stoploss, and at that of trailing_stop_positive once the profit exceeds the offset.
// With trailing_only_offset_is_reached, it does not trail below the offset.
func TestEveryCombinationOfTrailingSettings(t *testing.T) {
	const below = "trail = where(latest_profit <= %v, position.price * 0.9, 0)"
	for _, c := range []struct {
		positive, offset any
		only             bool
		exits, trail     string
	}{
		{nil, 0.0, false, "trailing_stop = 0.1", ""},
		{nil, 0.03, false, "trailing_stop = 0.1", ""},
		{nil, 0.0, true, "trailing_stop = 0.1, trailing_from = with_fees(0)", ""},
		{nil, 0.03, true, "trailing_stop = 0.1, trailing_from = with_fees(0.03)", ""},
		{0.02, 0.0, false, "trailing_stop = 0.02, trailing_from = with_fees(0)", fmt.Sprintf(below, 0)},
		{0.02, 0.03, false, "trailing_stop = 0.02, trailing_from = with_fees(0.03)", fmt.Sprintf(below, 0.03)},
		{0.02, 0.0, true, "trailing_stop = 0.02, trailing_from = with_fees(0)", ""},
		{0.02, 0.03, true, "trailing_stop = 0.02, trailing_from = with_fees(0.03)", ""},
	} {
		for on, want := range map[bool]string{true: c.trail + "\nexits(stop_loss = 0.1, " + c.exits + ")", false: "exits(stop_loss = 0.1)"} {
			settings := map[string]any{"trailing_stop": on, "trailing_stop_positive": c.positive,
				"trailing_stop_positive_offset": c.offset, "trailing_only_offset_is_reached": c.only}
			r := convert(t, strategyWith(rises, ""), freqtrade.Options{Settings: settings})
			if !strings.HasSuffix(r.Script, "exit = False\n"+strings.TrimSpace(want)+"\n") {
				t.Errorf("%v: want %s at the end of\n%s", settings, want, r.Script)
			}
		}
	}
}

func TestScriptBeginsWithFreqtradeAndLoadsWithItsLongestPeriod(t *testing.T) {
	for _, c := range []struct {
		column        string
		startup, want int
		noted         bool
	}{
		{"d.close.shift()", 20, 21, false},
		{"d.close.shift()", 0, 2, false},
		{"d.close.shift()", 5000, 900, false},
		{"ta.SMA(d, 50).shift(2)", 20, 52, true},
		{"ta.SMA(d, self.p.value)", 60, 61, false},
		{"ta.SMA(d, 2 * self.p.value).shift(self.p.value)", 60, 61, false},
		{"ta.SMA(d, 10 * self.p.value)", 60, 61, false},
	} {
		members := fmt.Sprint("p = IntParameter(2, 40, default=5)\nstartup_candle_count = ", c.startup)
		r := convert(t, strategyWith("x = "+c.column+" > self.p.value", members), freqtrade.Options{})
		d, err := load(t, r.Script)
		if err != nil {
			t.Fatal(err)
		}
		if got := d.Series(nil)[0].Count; got != c.want || strings.Contains(r.Script, "waits for") != c.noted {
			t.Errorf("%+v: waits for %d candles:\n%s", c, got, r.Script)
		}
		strategytest.New(t, d, strategytest.Market("1"), "p=40")
	}
}

func TestProfitsCountTheMarketsFee(t *testing.T) {
	for want, settings := range map[string]map[string]any{
		"0.001": {"trading_mode": "spot"}, "0.0005": {"trading_mode": "futures"}, "0.0002": {"trading_mode": "futures", "fee": 0.0002},
	} {
		r := convert(t, strategyWith(rises, "minimal_roi = {0: 0.1}"), freqtrade.Options{Settings: settings})
		if !strings.Contains(r.Script, "fee = "+want+" ") {
			t.Errorf("%v: want a fee of %s in\n%s", settings, want, r.Script)
		}
	}
}

func TestCooldownPeriodIsThePause(t *testing.T) {
	for protection, want := range map[string]string{
		"": "0", "dict(method='CooldownPeriod')": "60m", "dict(method='CooldownPeriod', stop_duration=7)": "7m",
		"dict(method='CooldownPeriod', stop_duration_candles=3)": "15m",
	} {
		r := convert(t, strategyWith(rises, "protections = ["+protection+"]"), freqtrade.Options{})
		if !r.Whole() || strings.Join(r.Flags, " ") != "--pause "+want {
			t.Errorf("%s: got %v and %v, want a pause of %s", protection, r.Flags, r.Findings, want)
		}
	}
}

func TestStakeIsTranslatedOnlyAsAShareOfTheProposedOne(t *testing.T) {
	const method = "def custom_stake_amount(self, current_rate, proposed_stake, min_stake, max_stake, side, **k): return "
	for stake, want := range map[string]string{
		"proposed_stake / 2": "size = 0.5\n",
		"max(min_stake, min(0.3 * proposed_stake, max_stake))": "size = 0.3\n",
		"proposed_stake * (0.5 if current_rate > 9 else 1)":    "size = where(close > 9, 0.5, 1)\n",
		"min(proposed_stake, proposed_stake / current_rate)":   "size = min(1, 1 / close)\n",
		"proposed_stake / (2 if side == 'long' else 1)":        "size = 1)\n",
	} {
		r := convert(t, strategyWith(rises+"\nd['enter_short'] = d.low > 9", "can_short = True\n"+method+stake), freqtrade.Options{})
		if !r.Whole() || !strings.Contains(r.Script, want) {
			t.Errorf("%s: want %s in\n%s", stake, want, r.Script)
		}
	}
	for _, stake := range []string{
		"0.5", "max_stake / 2", "min(proposed_stake, 20)", "proposed_stake / current_rate", "proposed_stake if proposed_stake > 9 else 0",
	} {
		wantDraft(t, rises, method+stake)
	}
}
