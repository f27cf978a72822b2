package caution_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/caution"
)

// withFlags returns settings after the flags in a text. It leaves out those without a number, and a stop price.
func withFlags(t *testing.T, s strategy.Settings, text string) strategy.Settings {
	t.Helper()
	params := make(map[string]any)
	change := map[string]any{"params": params}
	for _, flag := range regexp.MustCompile(`--(set \w+|[a-z-]+)[ =](\d[\w.%=,]*[\w%]|\d)`).FindAllStringSubmatch(text, -1) {
		name := strings.ReplaceAll(flag[1], "-", "_")
		var value any = flag[2]
		if n, err := human.ParseFraction(flag[2]); err == nil && flag[2] != "0" {
			value = n
		}
		switch param, isParam := strings.CutPrefix(name, "set "); {
		case isParam:
			params[param] = value
		case name == "leverage":
			change[name] = json.Number(flag[2])
		case name != "stop_price":
			change[name] = value
		}
	}
	encoded, _ := json.Marshal(change)
	s, err := s.Merge(encoded)
	if err != nil {
		t.Fatalf("%s: %v", encoded, err)
	}
	return s
}

func bookOf(t *testing.T, s *strategy.Settings) caution.Book {
	t.Helper()
	d, err := builtin.Find(s.Strategy)
	if err != nil {
		t.Fatal(err)
	}
	return caution.Book{Definition: d, Perpetual: s.Leverage > 0, Fee: decimal.New(1, -3)}
}

func TestARefusalHasAdviceThatWorksAndSparesStoredSettings(t *testing.T) {
	for _, c := range []struct{ strategy, flags, want string }{
		{"grid", "--stop-loss 5%", "--stop-price 5%"},
		{"grid", "--trailing-stop 5%", "--stop-price 5%"},
		{"grid", "--take-profit 1%", "fewer levels"},
		{"grid", "--trailing-from 1% --trailing-stop 0.5%", "trailing_from is not for a grid"},
		{"grid", "--take-profit-table 0s=0.07,1h=0.01", "step of 7%"},
		{"dca", "--trailing-from 3%", "--set trail=0.2%"},
		{"dca", "--trailing-from 3% --trailing-stop 1%", "--set profit_target=3% --set trail=1%"},
		{"dca", "--take-profit 2% --set profit_target=4%", "same setting"},
		{"dca", "--take-profit-table 0s=0.07,1h=0.005", "--set profit_target=7%"},
		{"dca", "--set rsi_period=7", "rsi_below"},
		{"dca", "--leverage 2 --buy-timeout 1m", "--max-age"},
		{"naive", "--trailing-from 3% --trailing-stop 1%", "--set profit_target=6%"},
		{"trend", "--stop-loss 0.05%", "--stop-loss 5%"},
		{"trend", "--trailing-stop 0.05%", "--trailing-stop 5%"},
		{"trend", "--take-profit 0.1%", "fees of a round trip, 0.2%"},
		{"trend", "--take-profit 0.2%", "--take-profit 0.4%"}, // the sale's fee is the larger one
		{"trend", "--trailing-from 3%", "--trailing-stop"},
		{"trend", "--trailing-from 3% --trailing-stop 1% --take-profit 2%", "sells before it starts"},
		{"trend", "--leverage 5 --stop-loss 10%", "at 10%"},
		{"trend", "--take-profit-table 0s=0.07,2h=0.01 --max-age 1h", "last step"},
		{"trend", "--loss-pause 1h", "--max-losses"},
		{"trend", "--buy-timeout 1m", "market price"},
		{"manual", "--pause 1h", "manual orders"},
	} {
		t.Run(c.strategy+" "+c.flags, func(t *testing.T) {
			before := strategy.DefaultSettings(c.strategy)
			after := withFlags(t, before, c.flags)
			book := bookOf(t, &after)
			_, refusal := book.Admit(before, after)
			if refusal == nil || !strings.Contains(refusal.Error(), c.want) {
				t.Fatalf("got %v, want a refusal with %q", refusal, c.want)
			}
			advised := withFlags(t, after, refusal.Error())
			if _, err := book.Admit(before, advised); err != nil {
				t.Errorf("after the advice of %q: %v", refusal, err)
			}
			restarted := after
			restarted.Status = strategy.On
			if got, err := book.Admit(after, restarted); err != nil || !got.TakeProfit.Equal(after.TakeProfit) {
				t.Errorf("a restart of the stored settings has the take-profit %s, and the error %v", got.TakeProfit, err)
			}
		})
	}
}

func TestAStoredTakeProfitDoesNotCapANewTargetSilently(t *testing.T) {
	before := withFlags(t, strategy.DefaultSettings("dca"), "--take-profit 0.5%")
	book := bookOf(t, &before)
	_, refusal := book.Admit(before, withFlags(t, before, "--set profit_target=4%"))
	if refusal == nil {
		t.Fatal("it is admitted")
	}
	got, err := book.Admit(before, withFlags(t, before, refusal.Error()))
	if err != nil || !got.TakeProfit.IsZero() || got.Params[strategy.ProfitTarget].String() != "0.04" {
		t.Errorf("the advice of %q leads to %+v, and the error %v", refusal, got, err)
	}
}

func TestAChangeThatIntroducesNothingIsAdmitted(t *testing.T) {
	for _, c := range []struct{ strategy, stored, flags string }{
		{"grid", "--stop-loss 5%", "--stop-loss 2%"},
		{"grid", "--stop-loss 5%", "--stop-loss 9%"},
		{"grid", "--trailing-stop 5% --trailing-from 1%", "--trailing-stop 2% --trailing-from 0.5%"},
		{"trend", "--leverage 5 --stop-loss 30%", "--stop-loss 20%"},
		{"trend", "--trailing-stop 1% --trailing-from 3%", "--trailing-stop 0"},
		{"dca", "--set rsi_below=30 --set rsi_period=7", "--set rsi_below=0"},
		{"dca", "", "--take-profit-table 0s=0.01,1h=0.005"},
		{"dca", "", "--take-profit 0.1%"}, // its target is a profit after fees
		{"trend", "", "--take-profit 0.21%"},
		{"trend", "", "--take-profit-table 0s=0.01,1h=0.001"},
	} {
		before := withFlags(t, strategy.DefaultSettings(c.strategy), c.stored)
		if _, err := bookOf(t, &before).Admit(before, withFlags(t, before, c.flags)); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestTheExitsOfAScriptAreNotRefused(t *testing.T) {
	before := strategy.DefaultSettings("own")
	after := before.WithScriptExits(&strategy.ScriptExits{StopLoss: decimal.New(1, -4)})
	book := caution.Book{Definition: new(strategy.Definition), Fee: decimal.New(1, -3)}
	if _, err := book.Admit(before, after); err != nil {
		t.Error(err)
	}
	if _, err := book.Admit(before, withFlags(t, after, "--stop-loss 0.02%")); err == nil {
		t.Error("the user's own stop is admitted, too")
	}
}
