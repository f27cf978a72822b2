package trading

import (
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"

	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

func TestTraderThatHangsDoesNotKeepTheOrdersOfOthersOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var mu sync.Mutex
		calls := make(map[string]int)
		v := revoker{revoke: func(ctx context.Context, book risk.BookKey, _ map[string]*strategy.Refusal) {
			mu.Lock()
			calls[book.Symbol]++
			mu.Unlock()
			if book.Symbol == "A" {
				<-ctx.Done()
			}
		}}
		for range 3 {
			v.start(ctx, map[risk.BookKey]map[string]*strategy.Refusal{{Symbol: "A"}: nil, {Symbol: "B"}: nil})
			synctest.Wait()
		}
		cancel()
		v.running.Wait()
		if want := map[string]int{"A": 1, "B": 3}; !maps.Equal(calls, want) {
			t.Errorf("calls %v, want %v", calls, want)
		}
	})
}
