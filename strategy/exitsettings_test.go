package strategy_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestEveryFieldOfTheExitsIsInTheTable(t *testing.T) {
	testExitFields(t, (*strategy.ExitSetting).Get, (*strategy.ExitSetting).Set)
}

func TestEveryFieldOfAScriptsExitsIsInTheTable(t *testing.T) {
	testExitFields(t, (*strategy.ExitSetting).Declared, (*strategy.ExitSetting).Declare)
}

// testExitFields sets each field of T through JSON. Only the setting with the field's name may see the value, and it must copy it.
func testExitFields[T any](t *testing.T, get func(*strategy.ExitSetting, *T) strategy.ExitValue, set func(*strategy.ExitSetting, *T, strategy.ExitValue)) {
	examples := map[string]string{"fraction": "0.05", "number": "3", "duration": "3d", "table": "0s=0.07,1h=0.02"}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		example := examples[field.Tag.Get("value")]
		var original, copied T
		if err := json.Unmarshal([]byte(`{"`+name+`":"`+example+`"}`), &original); err != nil {
			t.Fatalf("%s: %v", field.Name, err)
		}
		for _, x := range strategy.ExitSettings {
			v := get(x, &original)
			if v.IsZero() {
				continue
			}
			gotName, got := x.Name, x.Unit.Text(v.Number)
			if len(v.Table) > 0 {
				gotName, got = x.TableName(), v.Table.String()
			}
			if gotName != name || got != example {
				t.Errorf("%s %s is read as %s %s", name, example, gotName, got)
			}
			set(x, &copied, v)
		}
		if !reflect.DeepEqual(copied, original) {
			t.Errorf("%s is missing from ExitSettings", field.Name)
		}
	}
}

func TestTheFormsOfTheTakeProfitReplaceEachOther(t *testing.T) {
	x, profit := strategy.FindExitSetting("take_profit"), decimal.New(5, -2)
	fixed, table := strategy.ExitValue{Number: profit}, strategy.ExitValue{Table: strategy.ProfitTable{{Profit: profit}}}
	if fixed.Equal(table) {
		t.Error("a number equals a table")
	}
	var e strategy.Exits
	for _, v := range []strategy.ExitValue{fixed, table, fixed, {}} {
		if x.Set(&e, v); !x.Get(&e).Equal(v) {
			t.Errorf("set %v, got %v", v, e)
		}
	}
}
