package control

import (
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

func TestAdditionIsSentOnlyWhereABookUsesIt(t *testing.T) {
	defer func(all []strategy.Addition) { strategy.Additions = all }(strategy.Additions)
	strategy.Additions = []strategy.Addition{ // every node knows their version
		{Version: strategy.Oldest, Strategy: "dca", Name: "trail"}, {Version: strategy.Oldest, Name: "max_losses"},
	}
	plain, script, used := strategy.DefaultSettings("dca"), strategy.DefaultSettings("mine"), strategy.DefaultSettings("dca")
	used.Params, used.MaxLosses = strategy.Params{"trail": decimal.New(2, -3)}, decimal.New(2, 0)
	type books = []strategy.Settings
	for _, test := range []struct {
		books        books
		change, want string // "": it is refused
	}{
		{books{plain}, `{"params":{"trail":"0.002"}}`, `{"params":{"trail":"0.002"},"strategy":"dca"}`},
		{books{plain}, `{"params":{"trail":"0.0","deviation":"0.02"}}`, `{"params":{"deviation":"0.02"}}`},
		{books{plain}, `{"params":{"trail":null}, "budget":"5"}`, `{"params":{"trail":null}, "budget":"5"}`},
		{books{plain, used}, `{"params":{"trail":"0"}}`, `{"params":{"trail":"0"},"strategy":"dca"}`},
		{books{script}, `{"params":{"trail":"0"}}`, `{"params":{"trail":"0"}}`},
		{books{script}, `{"strategy":"dca","params":{"trail":"0"}}`, `{"params":{},"strategy":"dca"}`},
		{books{plain, script}, `{"params":{"trail":"0.002"}}`, ""},
		{books{plain, script}, `{"max_losses":"0","budget":"5"}`, `{"budget":"5"}`},
		{books{script}, `{"max_losses":"3"}`, `{"max_losses":"3"}`},
		{books{used}, `{"max_losses":"0"}`, `{"max_losses":"0"}`},
	} {
		got, err := (&Settings{member: new(member.Member)}).resolveAdditions([]byte(test.change), test.books)
		if string(got) != test.want {
			t.Errorf("%s becomes %s, %v; want %s", test.change, got, err, test.want)
		}
	}
}
