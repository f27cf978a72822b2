package service

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"hedgehog/cluster"
	"hedgehog/node/member"
	"hedgehog/node/trading"
	"hedgehog/storage/replicated"
)

// Paths to which forwardToOwner sends requests.
const (
	OrdersPath = "/api/v1/orders"
	CancelPath = "/api/v1/orders/cancel"
	ClosePath  = "/api/v1/positions/close"
	ExitsPath  = "/api/v1/positions/exits"
)

// ErrNoOwner is followed by the symbol.
var ErrNoOwner = fmt.Errorf("%w: no node runs", replicated.ErrConflict)

// ManualTimeout is how long a request of a user may take: the symbol's trader may have to start first.
const ManualTimeout = 15 * time.Second

// ForwardToOwner sends a request about a symbol to the path of its owner, and returns the owner's answer. If this
// node is the owner, it calls do instead.
func ForwardToOwner[T any](ctx context.Context, m *member.Member, symbol, path string, request any, do func(context.Context) (T, error)) (answer T, err error) {
	ctx, cancel := context.WithTimeout(ctx, ManualTimeout)
	defer cancel()
	switch owner := awaitOwner(ctx, m, symbol); {
	case owner == "":
		return answer, fmt.Errorf("%w %s: check 'hedgehog cluster status'", ErrNoOwner, symbol)
	case owner == m.Name():
		answer, err = do(ctx)
		if errors.Is(err, trading.ErrNoTrader) && ctx.Err() == nil && m.State().Assignments[symbol].Node != owner { // nothing was done
			return ForwardToOwner(ctx, m, symbol, path, request, do)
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
	return &Error{ErrUnknownOutcome, fmt.Sprintf("the outcome is unknown: check 'hedgehog trade positions' and 'hedgehog orders' before you try again (%v)", err)}
}

// IsUnavailable reports whether the owner has neither confirmed nor rejected a request.
func IsUnavailable(err error) bool {
	call, answered := errors.AsType[*member.CallError](err)
	return errors.Is(err, ErrUnknownOutcome) || answered && call.Status == http.StatusServiceUnavailable
}

// HasMoved waits for the end of a symbol's handover, if there is one, and reports whether the epoch has ended.
func HasMoved(ctx context.Context, m *member.Member, symbol string, epoch uint64) bool {
	_ = AwaitState(ctx, m, func(s *cluster.State) bool { return s.Assignments[symbol].Next == "" })
	return ctx.Err() == nil && m.State().Assignments[symbol].Epoch > epoch
}

// AssignTimeout is how long a request waits until a symbol has an owner.
const AssignTimeout = 5 * time.Second

// awaitOwner returns the owner of a symbol, or "" if it has none within assignTimeout. It does not wait if the
// symbol is not assigned, unless another node, which may know more, takes this one for the owner.
func awaitOwner(ctx context.Context, m *member.Member, symbol string) string {
	ctx, cancel := context.WithTimeout(ctx, AssignTimeout)
	defer cancel()
	asked := member.Caller(ctx) != ""
	_ = AwaitState(ctx, m, func(s *cluster.State) bool {
		if asked && s.Assignments[symbol].Next == m.Name() { // the caller has applied the end of the handover first
			return false
		}
		return s.Assignments[symbol].Node != "" || !s.Symbols[symbol].Enabled && !asked
	})
	return m.State().Assignments[symbol].Node
}

// AwaitState returns when the cluster's state is as wanted.
func AwaitState(ctx context.Context, m *member.Member, wanted func(*cluster.State) bool) error {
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
