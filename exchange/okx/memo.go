package okx

import (
	"context"
	"time"
)

// memoAge is how long the settings and fee rates of the account are used again. All nodes together may ask for each of them only
// five times in two seconds, and traders that take over a symbol would wait for that.
const memoAge = 10 * time.Minute

// memo keeps answers by key. It is safe for concurrent use.
type memo[T any] struct {
	turn    chan struct{} // has a value while a caller uses answers
	answers map[string]answer[T]
}

type answer[T any] struct {
	value T
	asked time.Time
}

func newMemo[T any]() *memo[T] {
	return &memo[T]{turn: make(chan struct{}, 1), answers: map[string]answer[T]{}}
}

// get returns the answer for a key if it was asked for since a time, and otherwise asks for it. Concurrent callers wait for that.
func (m *memo[T]) get(ctx context.Context, key string, since time.Time, ask func() (T, error)) (value T, err error) {
	select {
	case m.turn <- struct{}{}:
		defer func() { <-m.turn }()
	case <-ctx.Done():
		return value, context.Cause(ctx)
	}
	if a, ok := m.answers[key]; ok && !a.asked.Before(since) {
		return a.value, nil
	}
	asked := time.Now()
	if value, err = ask(); err == nil {
		m.answers[key] = answer[T]{value, asked}
	}
	return value, err
}
