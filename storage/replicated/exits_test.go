package replicated_test

import (
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestOnlyNewExitsNeedV07(t *testing.T) {
	for change, needs := range map[string]bool{
		`{"take_profit":"0.1","trailing_stop":"0.1"}`: false,
		`{"params":{"trailing_from":"0.1"}}`:          false,
		`{"take_profit_table":"0s=0.1"}`:              true,
		`{"Trailing_From":"0"}`:                       true,
		`{"script_exits":null}`:                       true,
	} {
		for _, c := range []replicated.Command{trading("XRPUSDT", change), {Basket: &replicated.BasketChange{Trading: []byte(change)}}} {
			if got := c.Version(); (got == strategy.V07) != needs {
				t.Errorf("%s has version %d", change, got)
			}
		}
	}
}
