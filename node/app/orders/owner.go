package orders

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hedgehog/cluster"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/node/trading"
	"hedgehog/storage/replicated"
)

// errNoOwner is followed by the symbol.
var errNoOwner = fmt.Errorf("%w: no node runs", replicated.ErrConflict)

// manualTimeout is how long a request of a user may take: the symbol's trader may have to start first.
const manualTimeout = 15 * time.Second

// forwardToOwner sends a request about a symbol to the path of its owner, and returns the owner's answer. If this
// node is the owner, it calls do instead.
func forwardToOwner[T any](
	ctx context.Context, m *member.Member, symbol, path string, request any, do func(context.Context) (T, error),
) (answer T, err error) {
	ctx, cancel := context.WithTimeout(ctx, manualTimeout)
	defer cancel()
	switch owner := awaitOwner(ctx, m, symbol); {
	case owner == "":
		return answer, fmt.Errorf("%w %s: check 'hedgehog cluster status'", errNoOwner, symbol)
	case owner == m.Name():
		answer, err = do(ctx)
		if errors.Is(err, trading.ErrNoTrader) && ctx.Err() == nil && m.State().Assignments[symbol].Node != owner { // nothing was done
			return forwardToOwner(ctx, m, symbol, path, request, do)
		}
		if errors.Is(err, context.DeadlineExceeded) {
			err = unknownOutcome(err)
		}
		return answer, err
	case member.Caller(ctx) != "":
		return answer, fmt.Errorf("%w: %s has just moved to %s: try again", member.ErrNotReady, symbol, owner)
	default:
		err = m.Post(ctx, owner, path, request, &answer)
		if _, refused := errors.AsType[*member.CallError](err); err != nil && !refused {
			err = unknownOutcome(err) // the owner may have carried it out
		}
		return answer, err
	}
}

// unknownOutcome returns the answer to a request that may have been carried out.
func unknownOutcome(err error) error {
	return &service.Error{Kind: service.ErrUnknownOutcome, Text: fmt.Sprintf("the outcome is unknown: check 'hedgehog trade positions' and 'hedgehog orders' before you try again (%v)", err)}
}

// retryIfMoved calls send, and calls it once more if it failed because the symbol changed its owner. Only the node that received the
// request retries, and only with a request id, which prevents a second order.
func retryIfMoved[T any](ctx context.Context, m *member.Member, symbol, requestID string, send func() (T, error)) (T, error) {
	epoch := m.State().Assignments[symbol].Epoch
	answer, err := send()
	mayRetry := requestID != "" && member.Caller(ctx) == ""
	if mayRetry && service.IsUnavailable(err) && hasMoved(ctx, m, symbol, epoch) {
		return send()
	}
	return answer, err
}

// hasMoved waits for the end of a symbol's handover, if there is one, and reports whether the epoch has ended.
func hasMoved(ctx context.Context, m *member.Member, symbol string, epoch uint64) bool {
	_ = awaitState(ctx, m, func(s *cluster.State) bool { return s.Assignments[symbol].Next == "" })
	return ctx.Err() == nil && m.State().Assignments[symbol].Epoch > epoch
}

// assignTimeout is how long a request waits until a symbol has an owner.
const assignTimeout = 5 * time.Second

// awaitOwner returns the owner of a symbol, or "" if it has none within assignTimeout. It does not wait if the
// symbol is not assigned, unless another node, which may know more, takes this one for the owner.
func awaitOwner(ctx context.Context, m *member.Member, symbol string) string {
	ctx, cancel := context.WithTimeout(ctx, assignTimeout)
	defer cancel()
	asked := member.Caller(ctx) != ""
	_ = awaitState(ctx, m, func(s *cluster.State) bool {
		if asked && s.Assignments[symbol].Next == m.Name() { // the caller has applied the end of the handover first
			return false
		}
		return s.Assignments[symbol].Node != "" || !s.Symbols[symbol].Enabled && !asked
	})
	return m.State().Assignments[symbol].Node
}

// awaitState returns when the cluster's state is as wanted.
func awaitState(ctx context.Context, m *member.Member, wanted func(*cluster.State) bool) error {
	for {
		changed := m.Changed()
		if wanted(m.State()) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%w: the cluster is busy: try again", member.ErrNotReady)
		}
	}
}
