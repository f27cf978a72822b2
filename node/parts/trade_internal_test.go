package parts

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
	"hedgehog/node/trading"
)

// noExchange is an exchange that no test calls.
type noExchange struct{ exchange.Client }

// newRunner returns a Runner with only leases and a bus.
func newRunner() *Runner {
	log := slog.New(slog.DiscardHandler)
	m := member.New(member.Config{Name: "n1"}, member.Environment{Now: time.Now}, nil, log)
	return New(Config{RecvWindow: time.Second, Now: time.Now}, nil, noExchange{}, m, nil, bus.New(), nil, log)
}

// A lost lease used to count as a failure if the supervisor saw it before it stopped the
// part, and the next failure then paused the symbol.
func TestTraderWithoutALeaseDoesNotFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRunner()
		p := r.tradePart("XRPETH", "naive", 1)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- p.run(ctx) }()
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
		r := newRunner()
		r.member.Guard().Renewed(time.Now(), time.Hour, map[string]uint64{"XRPETH": 1})
		var got []bool
		failure := errors.New("the trader fails")
		trade := func(_ context.Context, _, _ string, _ uint64, restarted bool) error {
			got = append(got, restarted)
			return failure
		}
		first, second := r.tradePartOf("XRPETH", "naive", 1, trade), r.tradePartOf("XRPETH", "naive", 1, trade)
		for _, p := range []*part{first, first, second} {
			if err := p.run(t.Context()); !errors.Is(err, failure) {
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
		r := newRunner()
		r.member.Guard().Renewed(time.Now(), time.Hour, map[string]uint64{"XRPETH": 1})
		results := []error{trading.ErrStrategyChanged, errors.New("the next trader ends")}
		p := r.tradePartOf("XRPETH", "naive", 1, func(context.Context, string, string, uint64, bool) error {
			err := results[0]
			results = results[1:]
			return err
		})
		defer p.release()
		if err := p.run(t.Context()); errors.Is(err, trading.ErrStrategyChanged) || len(results) != 0 {
			t.Errorf("ended with %v and %d traders to go, want the error of the second trader", err, len(results))
		}
	})
}
