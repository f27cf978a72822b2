package integration_test

import (
	"sync/atomic"
	"testing"
	"time"
)

func TestNodeThatStartedWithAWrongClockReturnsWhenItIsCorrected(t *testing.T) {
	parallelIfThreads(t)
	for name, boot := range map[string]func() time.Time{
		"two days ahead": func() time.Time { return time.Now().Add(48 * time.Hour) },
		"1970":           func() time.Time { return time.Unix(10, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startClusterWith(t, newExchange(t), atFixedAddress, "n1", "n2", "n3")
				c.waitForVoters("n1", "n2", "n3")
				c.stop("n3")
				var wrong atomic.Int64
				wrong.Store(int64(time.Until(boot())))
				c.env.Now = func() time.Time { return time.Now().Add(time.Duration(wrong.Load())) }
				c.open("n3", "n1")
				time.Sleep(5 * time.Second)
				if leader := c.nodes["n3"].clusterStatus(t).Leader; leader != "" {
					t.Fatalf("n3 follows %s in spite of its clock", leader)
				}
				wrong.Store(0)
				c.waitForVoters("n1", "n2", "n3")
				c.stop("n2")
				c.waitForVoters("n1", "n3")
				c.nodes["n3"].mustChange(t, "XRPUSDT", allParts())
			})
		})
	}
}
