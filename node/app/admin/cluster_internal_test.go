package admin

import (
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

func TestPagesOfEventsHaveEachOnce(t *testing.T) {
	events := []api.ClusterEvent{{TimeUS: 1, Text: "a"}, {TimeUS: 3, Text: "e"}, {TimeUS: 2, Text: "b"}, {TimeUS: 2, Text: "c"}, {TimeUS: 2, Text: "d"}}
	timeOf := func(e api.ClusterEvent) exchange.Micros { return e.TimeUS }
	query := api.EventsQuery{Limit: 2}
	for _, want := range []string{"de", "bc", "a", ""} {
		page, got := pageOfEvents(slices.Clone(events), query, timeOf), ""
		for _, e := range page {
			got += e.Text
		}
		if got != want {
			t.Fatalf("%+v: %q, want %q", query, got, want)
		}
		if len(page) > 0 {
			query.Page = api.NextPage(query.Page, page, timeOf)
		}
	}
}
