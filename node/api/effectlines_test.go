package api_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func TestLinesAreLimitedAndHideNoConcern(t *testing.T) {
	books := func(n int, concerns ...api.Concern) []api.Effect {
		return slices.Repeat([]api.Effect{{Text: "a", Concerns: concerns}}, n)
	}
	for _, test := range []struct {
		effects *api.Effects
		want    string
	}{
		{nil, ""},
		{&api.Effects{Books: slices.Concat(books(1, api.Sells), books(4)), Unknown: []string{"b\nwarning: c"}},
			"warning: a|" + strings.Repeat("effect: a|", 4) + "note: b warning: c"},
		{&api.Effects{Books: slices.Concat(books(5, api.Sells), books(1))}, strings.Repeat("warning: a|", 5) + "effect: and 1 more"},
		{&api.Effects{Books: slices.Concat(books(97, api.LooserStop), books(1, api.Sells, api.LooserStop), books(1, api.Sells), books(1))},
			strings.Repeat("warning: a|", 5) + "warning: and 95 more, 93 × looser stop, 2 × sells"},
		{&api.Effects{Books: append(books(6), api.Effect{Buys: decimal.New(1, 0)})},
			strings.Repeat("effect: a|", 5) + "effect: and 2 more, 1 × buys"},
		{&api.Effects{Unknown: slices.Repeat([]string{"b"}, 8)}, strings.Repeat("note: b|", 5) + "note: and 3 more"},
	} {
		if got := strings.Join(test.effects.Lines(), "|"); got != test.want {
			t.Errorf("got  %s\nwant %s", got, test.want)
		}
	}
}
