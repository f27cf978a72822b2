package trading

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
)

func TestSharedRequestIsRepeatedWhenItsFirstCallHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked [][]string
		s := shared[int]{sent: time.Now(), now: func() exchange.Micros { return 0 }, fetch: func(ctx context.Context, symbols []string) (int, error) {
			asked = append(asked, symbols)
			return 7, ctx.Err()
		}}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() {
			_, _, err := s.get(ctx, "A")
			ended <- err
		}()
		synctest.Wait()
		go func() {
			value, _, err := s.get(t.Context(), "B")
			if value != 7 || err != nil {
				t.Errorf("got %d, %v", value, err)
			}
			ended <- err
		}()
		synctest.Wait()
		cancel()
		if err := <-ended; err == nil {
			t.Error("the call that has ended got no error")
		}
		<-ended
		if len(asked) != 1 || !slices.Equal(asked[0], []string{"B"}) {
			t.Errorf("asked for %q", asked)
		}
	})
}

func TestCallsThatArriveTogetherShareARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked [][]string
		s := shared[int]{now: func() exchange.Micros { return 0 }, fetch: func(_ context.Context, symbols []string) (int, error) {
			asked = append(asked, symbols)
			return 0, nil
		}}
		for i, want := range []time.Duration{sharePause, shareWindow} {
			began := time.Now()
			var calls sync.WaitGroup
			for range 3 {
				calls.Go(func() {
					if _, _, err := s.get(t.Context(), "A"); err != nil {
						t.Error(err)
					}
				})
			}
			calls.Wait()
			if len(asked) != i+1 || !slices.Equal(asked[i], []string{"A", "A", "A"}) || time.Since(began) != want {
				t.Fatalf("asked for %q, the last after %s; want 3 symbols after %s", asked, time.Since(began), want)
			}
		}
	})
}
