package trader_test

import (
	"reflect"
	"testing"

	"hedgehog/strategy/trader"
)

type Book = trader.Owners

var newBook = trader.NewOwners

func TestNodeHasNoShortcutsOfBacktests(t *testing.T) {
	for _, name := range []string{"Skip", "SkippedRetry", "ForgetMemory", "HitsBoth"} {
		for owner, want := range map[any]bool{trader.Backtest{}: true, trader.Live{}: false, trader.Control{}: false} {
			if _, has := reflect.TypeOf(owner).MethodByName(name); has != want {
				t.Errorf("%T has %s: %v, want %v", owner, name, has, want)
			}
		}
	}
}
