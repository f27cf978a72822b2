package alerts

import (
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/api"
)

// After "Solved", the user believes that the position is protected.
func TestSolvedProblemOfAPositionIsReportedAtOnceWhenItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.lead()()
		refused := issue(api.Critical, "order refused", "XRPUSDT")
		refused.Subject = "grid"
		w.cluster.setIssues(refused)
		time.Sleep(watchEvery)
		w.check(head + "CRITICAL: order refused XRPUSDT: check it")
		w.cluster.setIssues()
		time.Sleep(time.Minute)
		w.check(head + "Solved: order refused XRPUSDT, grid (00:00 to 00:00 UTC)")
		w.cluster.setIssues(refused)
		time.Sleep(watchEvery)
		w.check(head + "CRITICAL: order refused XRPUSDT: check it")
	})
}
