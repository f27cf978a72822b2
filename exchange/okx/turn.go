package okx

import "context"

// turn is a mutex that callers get in the order of their arrival, and for which they wait only until their context ends.
type turn chan struct{}

func newTurn() turn { return make(turn, 1) }

// take waits for the turn. After it has returned nil, the caller must call give.
func (t turn) take(ctx context.Context) error {
	if ctx.Err() != nil { // select would choose at random
		return context.Cause(ctx)
	}
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (t turn) give() { <-t }
