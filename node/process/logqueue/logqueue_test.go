package logqueue_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/process/logqueue"
)

func TestUnreadLinesWaitAndThenAreDroppedAndCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		q := logqueue.New(w)
		q.OnLoss(func(lost int) { _, _ = fmt.Fprintln(q, "lost", lost) })
		var want strings.Builder
		for i := range 1024 {
			_, _ = fmt.Fprintf(io.MultiWriter(q, &want), "%1023d\n", i)
		}
		if err := q.Err(); err != nil {
			t.Errorf("a burst is a problem: %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		q.Flush(ctx)
		for lost := range 3 {
			if err := q.Err(); !strings.Contains(fmt.Sprint(err), fmt.Sprint("waiting: 1024, lost: ", lost)) {
				t.Errorf("problem %v, want %d lost lines", err, lost)
			}
			_, _ = fmt.Fprintln(q, "too much")
		}

		go func() {
			q.Flush(t.Context())
			_ = w.Close()
		}()
		if got, _ := io.ReadAll(r); string(got) != want.String()+"lost 3\n" {
			t.Errorf("the log has %d bytes, and ends with %q", len(got), got[max(0, len(got)-40):])
		}
		time.Sleep(time.Minute)
		if err := q.Err(); err != nil {
			t.Errorf("the problem has not ended: %v", err)
		}
	})
}

func TestClosedOutputIsALastingProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		_ = r.Close()
		q := logqueue.New(w)
		_, _ = fmt.Fprintln(q, "a line")
		time.Sleep(time.Hour)
		if err := q.Err(); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("problem %v, want the closed pipe", err)
		}
	})
}
