package integration_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// lateCalls keeps the calls that change something while hold is set, as TCP does during an outage.
type lateCalls struct {
	member.Calls
	hold atomic.Bool

	mu   sync.Mutex
	held []*http.Request
}

func (c *lateCalls) RoundTrip(r *http.Request) (*http.Response, error) {
	if !c.hold.Load() || r.URL.Path != member.ProposePath && r.URL.Path != member.RelayPath {
		return c.Calls.RoundTrip(r)
	}
	body, err := io.ReadAll(r.Body)
	late := r.Clone(context.WithoutCancel(r.Context()))
	late.Body = io.NopCloser(bytes.NewReader(body))
	c.mu.Lock()
	c.held = append(c.held, late)
	c.mu.Unlock()
	<-r.Context().Done()
	return nil, errors.Join(err, r.Context().Err())
}

func (c *lateCalls) deliver(t *testing.T) {
	c.hold.Store(false)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.held {
		response, err := c.Calls.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
	}
}

func TestCommandThatHasTimedOutDoesNotOverwriteALaterOne(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c, calls := startCluster(t, newExchange(t), "n1"), new(lateCalls)
		open := c.env.OpenCalls
		c.env.OpenCalls = func(p member.Port, address func(string) (string, error)) member.Calls {
			calls.Calls = open(p, address)
			return calls
		}
		c.dirs["n2"] = t.TempDir()
		c.start("n2")
		c.waitForNodes(2)
		leader, follower := c.nodes["n1"], c.nodes["n2"]
		follower.mustChange(t, "XRPUSDT", book(`"stop_loss":"0.1"`))

		calls.hold.Store(true)
		var failing sync.WaitGroup
		for _, command := range []func() error{
			func() error { _, err := follower.Halt(t.Context(), api.Halt{}); return err },
			func() error { _, err := follower.Change(t.Context(), "XRPUSDT", book(`"stop_loss":"0.4"`)); return err },
		} {
			failing.Go(func() {
				if err := command(); err == nil || !strings.Contains(err.Error(), "outcome is unknown") {
					t.Errorf("a command without an answer: %v, want that its outcome is unknown", err)
				}
			})
		}
		failing.Wait()
		leader.mustChange(t, "XRPUSDT", book(`"stop_loss":"0.06"`))
		if _, err := leader.Halt(t.Context(), api.Halt{Level: strategy.HaltBuying}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond)
		calls.deliver(t)

		overview, err := leader.Overview(t.Context())
		if err != nil || overview.Account.Halt.Level != strategy.HaltBuying {
			t.Errorf("halt %+v, %v; want it in force", overview.Account.Halt, err)
		}
		if books := leader.mustChange(t, "XRPUSDT", book(`"budget":"50"`)).Books; books[0].StopLoss.String() != "0.06" {
			t.Errorf("stop-loss %s, want 0.06", books[0].StopLoss)
		}
	})
}
