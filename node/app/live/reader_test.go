package live_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/app/live"
)

func TestReaderCountsEachMissedEventOnce(t *testing.T) {
	b, topic := bus.New(), bus.TradeEvents("XRPUSDT")
	sub := b.Subscribe(bus.Options{Name: "test", Capacity: 2, Lossy: true}, topic)
	defer sub.Close()
	events := live.NewReader(sub)
	for _, step := range []struct {
		name   string
		source exchange.Source
		ids    []int64
		want   string
	}{
		{"dropped before the first", exchange.Live, []int64{5, 6, 7, 8}, "(2) 7 8"},
		{"a failover", exchange.Live, []int64{12}, "(3) 12"},
		{"a handover", exchange.Live, []int64{12, 13}, "13"},
		{"a slow client", exchange.Live, []int64{14, 15, 16}, "(1) 15 16"},
		{"a slow client during a failover", exchange.Live, []int64{17, 20, 21}, "(3) 20 21"},
		{"a replay with a gap", exchange.Replay, []int64{1, 2, 9}, "(1) 2 9"},
		{"after the replay", exchange.Live, []int64{23}, "(1) 23"},
	} {
		for _, id := range step.ids {
			if err := b.Publish(t.Context(), topic, &exchange.TradeEvent{ID: id, TradeTime: exchange.Micros(id), Source: step.source}); err != nil {
				t.Fatal(err)
			}
		}
		var got []string
		for sub.Waiting() > 0 {
			m, missed, err := events.Next(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if missed > 0 {
				got = append(got, fmt.Sprintf("(%d)", missed))
			}
			if trade, ok := m.Event.(*exchange.TradeEvent); ok {
				got = append(got, fmt.Sprint(trade.ID))
			}
		}
		if got := strings.Join(got, " "); got != step.want {
			t.Errorf("%s: got %s, want %s", step.name, got, step.want)
		}
	}
}
