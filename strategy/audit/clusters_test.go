package audit_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

func TestOrdersOfOtherClusters(t *testing.T) {
	const other, first = "k3f9a-1-x7b2qz-2s-0-b0-1", "hh-ebnvri08tdnw-0-B1"
	for _, tt := range []struct {
		name, id string
		change   func(f *fixture)
		want     string // the prefix in the finding; empty: there is none
	}{
		{"another cluster", other, func(*fixture) {}, "k3f9a-"},
		{"our book has no position", other, func(f *fixture) { f.market.Books, f.market.Traded = nil, true }, "k3f9a-"},
		{"we do not trade the symbol", other, func(f *fixture) { f.market.Books = nil }, ""},
		{"our earlier generation", other, func(f *fixture) { f.Prefix = "k3f9a-" }, ""},
		{"release 0.1", first, func(*fixture) {}, "hh-"},
		{"release 0.1, about to be adopted", first, func(f *fixture) { f.market.Recovering = true }, ""},
		{"release 0.1, adopted", first, func(f *fixture) {
			f.position.Orders = append(f.position.Orders, strategy.Order{Order: exchange.Order{ClientID: first}, State: strategy.Open})
		}, ""},
		{"exchange verify", "verify-19b2f0c1a2b-3", func(*fixture) {}, ""},
		{"the user", "web_4f1c", func(*fixture) {}, ""},
		{"another program", "my-grid-bot-1-2-b3-4", func(*fixture) {}, ""},
	} {
		f := newFixture()
		f.open("LTCUSDT", tt.id, exchange.Buy, "10", exchange.NoList)
		tt.change(f)
		text := ""
		for _, found := range audit.Check(f.Reading) {
			if found.Kind == audit.OtherCluster {
				text += found.Text()
			}
		}
		if (text == "") != (tt.want == "") || text != "" && !(strings.HasPrefix(text, "LTCUSDT") && strings.Contains(text, "begin with "+tt.want+",")) {
			t.Errorf("%s: %q, want the prefix %q", tt.name, text, tt.want)
		}
	}
}
