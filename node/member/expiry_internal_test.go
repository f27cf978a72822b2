package member

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// slowLink delivers each call after a delay, even if its sender has given up.
type slowLink struct {
	receiver http.Handler
	delay    time.Duration
}

func (l slowLink) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(l.delay)
	answer := httptest.NewRecorder()
	l.receiver.ServeHTTP(answer, r)
	return answer.Result(), nil
}

func TestCallTakesEffectOnlyBeforeItsDeadline(t *testing.T) {
	for delay, want := range map[time.Duration]error{time.Millisecond: nil, 2 * time.Second: errExpired} {
		synctest.Test(t, func(t *testing.T) {
			handled := false
			receiver := (&rpc{started: time.Now(), now: time.Now}).refuseExpired(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				handled = true
			}))
			sender := &rpc{now: time.Now, client: &http.Client{Transport: slowLink{receiver, delay}}}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := sender.Post(ctx, "n2", ProposePath, struct{}{}, new(Bytes)); !errors.Is(err, want) || handled != (want == nil) {
				t.Errorf("with a delay of %s: %v, handled %t", delay, err, handled)
			}
		})
	}
}
