package okx

import (
	"context"
	"sync"
	"time"
)

// memoAge is how long the settings and fee rates of the account are used again. All nodes together may ask for each of them only
// five times in two seconds, and traders that take over a symbol would wait for that.
const memoAge = 10 * time.Minute

// memo keeps answers by key. It is safe for concurrent use, and the zero value is empty.
type memo[T any] struct {
	answers sync.Map // of *answer[T]
}

type answer[T any] struct {
	turn  turn // guards the other fields
	value T
	asked time.Time
}

// get returns the answer for a key if it was asked for since a time, and otherwise asks for it. Concurrent callers with the
// same key wait for that.
func (m *memo[T]) get(ctx context.Context, key string, since time.Time, ask func() (T, error)) (value T, err error) {
	stored, _ := m.answers.LoadOrStore(key, &answer[T]{turn: newTurn()})
	a := stored.(*answer[T])
	if err := a.turn.take(ctx); err != nil {
		return value, err
	}
	defer a.turn.give()
	if !a.asked.Before(since) {
		return a.value, nil
	}
	asked := time.Now()
	if value, err = ask(); err == nil {
		a.value, a.asked = value, asked
	}
	return value, err
}
