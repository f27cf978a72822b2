package trading

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/storage/replicated"
)

// slowLog takes a second for each command. The revision in a step's result is the length of its book's name.
type slowLog struct {
	mu        sync.Mutex
	committed []string // the books of each command that has succeeded
	running   int
}

func (l *slowLog) propose(ctx context.Context, c replicated.Command) (r replicated.Result, err error) {
	l.mu.Lock()
	l.running++
	l.mu.Unlock()
	select {
	case <-time.After(time.Second):
	case <-ctx.Done():
		err = ctx.Err()
	}
	var books []string
	for _, s := range c.AllSteps() {
		books, r.Revision = append(books, s.Book), int64(len(s.Book))
		r.Steps = append(r.Steps, replicated.Result{Revision: r.Revision})
	}
	if slices.Contains(books, "fenced") {
		err = replicated.ErrConflict
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running--; err == nil {
		l.committed = append(l.committed, strings.Join(books, " "))
	}
	return r, err
}

func TestStepsShareACommandButNotAFailure(t *testing.T) {
	type call struct {
		book           string
		after, timeout time.Duration
		err            error
	}
	for name, tt := range map[string]struct {
		calls []call
		want  []string
	}{
		"together":        {[]call{{book: "ccc"}, {book: "a", after: time.Millisecond}, {book: "bb"}}, []string{"a bb ccc"}},
		"apart":           {[]call{{book: "a"}, {book: "bb", after: 10 * time.Millisecond}}, []string{"a", "bb"}},
		"one is refused":  {[]call{{book: "a"}, {book: "fenced", err: replicated.ErrConflict}, {book: "bb"}}, []string{"a", "bb"}},
		"the first stops": {[]call{{book: "a", timeout: time.Second / 2, err: context.DeadlineExceeded}, {book: "bb", after: time.Millisecond}}, []string{"a bb"}},
		"all stop": {[]call{
			{book: "a", timeout: time.Second / 4, err: context.DeadlineExceeded}, {book: "bb", timeout: time.Second / 2, err: context.DeadlineExceeded},
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log slowLog
				group := groupCommit{propose: log.propose}
				var calls sync.WaitGroup
				for _, c := range tt.calls {
					calls.Go(func() {
						time.Sleep(c.after)
						began, timeout := time.Now(), cmp.Or(c.timeout, time.Minute)
						ctx, cancel := context.WithTimeout(t.Context(), timeout)
						defer cancel()
						var s replicated.StepChange
						s.Book = c.book
						r, err := group.commit(ctx, &s)
						if !errors.Is(err, c.err) || err == nil && r.Revision != int64(len(c.book)) || time.Since(began) > timeout {
							t.Errorf("%s: revision %d, %v after %v; want its own result, or %v", c.book, r.Revision, err, time.Since(began), c.err)
						}
					})
				}
				calls.Wait()
				if slices.Sort(log.committed); log.running != 0 || !slices.Equal(log.committed, tt.want) {
					t.Errorf("committed %q, and %d proposals still run; want %q", log.committed, log.running, tt.want)
				}
			})
		})
	}
}
