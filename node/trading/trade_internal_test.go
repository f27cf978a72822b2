package trading

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/member"
)

// noExchange is an exchange that no test calls.
type noExchange struct{ exchange.Client }

// newNode returns a Node with only leases and a bus.
func newNode() *Node {
	log := slog.New(slog.DiscardHandler)
	m := member.New(member.Config{Name: "n1"}, member.Environment{Now: time.Now}, nil, log)
	micros := func() exchange.Micros { return exchange.MicrosOf(time.Now()) }
	return &Node{RecvWindow: time.Second, Now: time.Now, ExchangeTime: micros, Client: noExchange{}, Member: m, Bus: bus.New(), Log: log}
}

// A lost lease used to count as a failure if the supervisor saw it before it stopped the
// part, and the next failure then paused the symbol.
func TestTraderWithoutALeaseDoesNotFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		books := NewBooks(newNode())
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- books.Trade(ctx, "XRPETH", "naive", 1, nil) }()
		time.Sleep(time.Minute)
		select {
		case err := <-ended:
			t.Fatalf("returned %v before it was stopped", err)
		default:
		}
		stop()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("ended with %v, want %v", err, context.Canceled)
		}
	})
}

// Steps of the previous trader can still be on their way to the log.
func TestRestartedTraderKnowsOfThePreviousOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		books := NewBooks(newNode())
		books.node.Member.Guard().Renewed(time.Now(), time.Hour, map[string]uint64{"XRPETH": 1})
		var got []bool
		failure := errors.New("the trader fails")
		trade := func(_ context.Context, restarted bool) error {
			got = append(got, restarted)
			return failure
		}
		for range 3 {
			if err := books.whileLeased(t.Context(), "XRPETH", "naive", 1, trade); !errors.Is(err, failure) {
				t.Fatalf("ended with %v, want %v", err, failure)
			}
		}
		if want := []bool{false, true, true}; !slices.Equal(got, want) {
			t.Errorf("restarted: %v, want %v", got, want)
		}
	})
}

func TestTraderOfAnotherStrategyStartsWithoutAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		books := NewBooks(newNode())
		books.node.Member.Guard().Renewed(time.Now(), time.Hour, map[string]uint64{"XRPETH": 1})
		results := []error{ErrStrategyChanged, errors.New("the next trader ends")}
		err := books.whileLeased(t.Context(), "XRPETH", "naive", 1, func(context.Context, bool) error {
			err := results[0]
			results = results[1:]
			return err
		})
		if errors.Is(err, ErrStrategyChanged) || len(results) != 0 {
			t.Errorf("ended with %v and %d traders to go, want the error of the second trader", err, len(results))
		}
	})
}
