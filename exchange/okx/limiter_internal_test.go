package okx

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestRequestThatWaitedForAConnectionCountsFromWhenItWasSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l limiter
		d, began := demand{windowKey: keyOf(getPositions, ""), percent: 100}, time.Now()
		for range getPositions.limit {
			l.take(d)
		}
		time.Sleep(time.Second)
		l.postpone(request{endpoint: getPositions}, began, time.Now())
		time.Sleep(limitInterval - time.Second)
		if left := l.left(getPositions); left != getPositions.limit-1 {
			t.Errorf("room for %d requests, want %d", left, getPositions.limit-1)
		}
	})
}
