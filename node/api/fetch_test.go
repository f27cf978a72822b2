package api_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

func TestLastReportedGapSpansTheRest(t *testing.T) {
	gap := func(symbol string, from, to exchange.Micros, node string) api.Gap {
		return api.Gap{Kind: "trades", Symbol: symbol, FromUS: from * exchange.Hour, ToUS: to * exchange.Hour, Nodes: []string{node}}
	}
	for want, last := range map[string]api.Gap{
		"trades of A from 1970-01-01 03:00:00 to 1970-01-01 06:00:00 UTC may be missing: there are more gaps, whose rows may be on n2": gap("A", 5, 6, "n2"),
		"trades after 1970-01-01 01:00:00 UTC may be missing: there are more gaps, whose rows may be on n2, n3":                        gap("B", 1, 0, "n3"),
	} {
		if got := api.ReportedGaps([]api.Gap{gap("A", 1, 2, "n1"), gap("A", 3, 4, "n2"), last}, 2); len(got) != 2 || got[1].Text != want {
			t.Errorf("got %v, want a second gap: %s", got, want)
		}
	}
}
