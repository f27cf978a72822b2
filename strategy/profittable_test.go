package strategy_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"hedgehog/strategy"
)

func TestParseProfitTable(t *testing.T) {
	for text, want := range map[string]string{
		"0m=7%,90m=2%":                       "0s=0.07,1h30m=0.02",
		"2d = 0, 0=150% ":                    "0s=1.5,2d=0",
		"0m=7":                               `row "0m=7": want an age with a unit and a percentage`,
		"90=2%":                              `row "90=2%"`,
		"0m=7%,":                             `row ""`,
		"1h=2%,60m=1%":                       "age 1h is given twice",
		"1h=-1%":                             "profit -0.01: want 0 or more",
		"4000d=1%":                           "age 4000d: want 0 to 3650d",
		strings.Repeat("1m=0,", 32) + "2m=0": "33 rows",
	} {
		table, err := strategy.ParseProfitTable(text)
		if err == nil && table.String() != want || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %s, %v; want %s", text, table, err, want)
		}
	}
}

func FuzzProfitTable(f *testing.F) {
	f.Add("0m=700%,1.5 hours=0.02,48152m=0")
	f.Fuzz(func(t *testing.T, text string) {
		table, err := strategy.ParseProfitTable(text)
		if err != nil {
			return
		}
		var stored strategy.ProfitTable
		if err := stored.UnmarshalText([]byte(table.String())); err != nil || !stored.Equal(table) {
			t.Errorf("%s is read as %s, %v", table, stored, err)
		}
	})
}

func TestMergeExits(t *testing.T) {
	fieldsOfV07 := regexp.MustCompile(`"(trailing_from|take_profit_table|script_exits|leverage)":`)
	s := strategy.DefaultSettings("mine")
	for _, step := range []struct{ change, want string }{ // stop-loss, take-profit, table
		{`{"take_profit":"0.05"}`, "0 0.05 []"},
		{`{"take_profit_table":""}`, "0 0.05 []"},
		{`{"take_profit_table":"1h=0.01,0s=0.02"}`, "0 0 [0s=0.02,1h=0.01]"},
		{`{"take_profit_table":null,"take_profit":null}`, "0 0 [0s=0.02,1h=0.01]"},
		{`{"take_profit":"0.03"}`, "0 0.03 []"},
		{`{"script_exits":{"stop_loss":"0.1","take_profit_table":"0s=0.07"}}`, "0.1 0.03 []"},
		{`{"take_profit":"0"}`, "0.1 0 [0s=0.07]"},
		{`{"script_exits":{"stop_loss":"0.2","take_profit":"0.04"}}`, "0.2 0.04 []"},
		{`{"stop_loss":"0.05"}`, "0.05 0.04 []"},
		{`{"script_exits":{"stop_loss":"0.3","take_profit":"0.06"}}`, "0.05 0.06 []"},
		{`{"script_exits":null}`, "0.05 0 []"},
	} {
		after, err := s.Merge([]byte(step.change))
		if got := fmt.Sprintf("%s %s [%s]", after.StopLoss, after.TakeProfit, after.TakeProfitTable); err != nil || got != step.want {
			t.Fatalf("after %s: %s, %v; want %s", step.change, got, err, step.want)
		}
		stored, _ := json.Marshal(after)
		used := !after.TrailingFrom.IsZero() || len(after.TakeProfitTable) > 0 || after.ScriptExits != nil || after.Leverage != 0
		if fieldsOfV07.Match(stored) != used {
			t.Fatalf("stored as %s, want new fields only if they are used", stored)
		}
		s = strategy.Settings{}
		if err := json.Unmarshal(stored, &s); err != nil {
			t.Fatalf("stored as %s: %v", stored, err)
		}
	}
	for _, change := range []string{`{"take_profit":"0.1","take_profit_table":"0s=0.1"}`, `{"trailing_from":"-0.1"}`, `{"take_profit_table":[]}`} {
		if _, err := s.Merge([]byte(change)); err == nil {
			t.Errorf("%s is accepted", change)
		}
	}
}
