package parts

import (
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"

	"hedgehog/cluster"
	"hedgehog/storage/replicated"
)

// Each symbol used to need a commit of its own, so that 1,500 of them held up all other changes.
func TestFirstWatermarksOfManySymbolsAreCommittedTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRunner()
		var commits []map[string]int64
		commit := func(_ context.Context, c *replicated.WatermarksChange) error {
			commits = append(commits, c.Watermarks)
			return nil
		}
		want := map[string]int64{"A": 1, "B": 2, "C": 3}
		for range 2 {
			var setting sync.WaitGroup
			for symbol, id := range want {
				setting.Go(func() {
					if err := r.setTogether(t.Context(), cluster.Assignment{Symbol: symbol, Epoch: 1}, id, commit); err != nil {
						t.Error(err)
					}
				})
			}
			setting.Wait()
		}
		if len(commits) != 2 || !maps.Equal(commits[0], want) || !maps.Equal(commits[1], want) {
			t.Errorf("commits %v, want %v twice", commits, want)
		}
	})
}
