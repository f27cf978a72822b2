package trading

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestTurnsPassDespiteRefusedPurchasesButNotDuringAHalt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newSettingsFeed(nil)
		free := func(queue ...string) replicated.ClusterState {
			return replicated.ClusterState{Queues: map[string][]string{"deals": queue}}
		}
		expect := func(when string, state replicated.ClusterState, want ...string) {
			f.StateChanged(state)
			if got := f.conditions.queues["deals"]; !slices.Equal(got, want) {
				t.Errorf("%s: %v wait, want %v", when, got, want)
			}
		}
		full := replicated.ClusterState{FullBaskets: []string{"deals"}}
		expect("at first", free("B", "C", "D"), "B", "C", "D")
		for range 3 {
			time.Sleep(7 * time.Second)
			f.StateChanged(full)
			f.StateChanged(free("B", "C", "D"))
		}
		expect("after 21 seconds of refusals", free("B", "C", "D"), "D")

		f.StateChanged(full)
		time.Sleep(time.Minute)
		expect("after a deal", free("B", "D", "C"), "B", "D", "C")

		halted := free("B", "D", "C")
		halted.Halt.Level = strategy.HaltBuying
		f.StateChanged(halted)
		time.Sleep(time.Minute)
		expect("after a halt", free("B", "D", "C"), "B", "D", "C")
	})
}
