package alerts

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/api"
)

func outageOf(node string) api.Issue {
	return api.Issue{Severity: api.Critical, Kind: api.IssueExchange, Node: node, Text: "check it"}
}

func unprotectedFor(symbol, reason string) api.Issue {
	return api.Issue{Severity: api.Critical, Kind: api.IssueUnprotected, Symbol: symbol, Text: reason}
}

// lasts has the cluster show the issues for a time.
func (w *world) lasts(d time.Duration, issues ...api.Issue) {
	w.cluster.setIssues(issues...)
	time.Sleep(d)
}

func TestDelayedOrderHasAnAlertOnlyIfItLasts(t *testing.T) {
	for _, c := range []struct {
		cause  api.Cause
		silent time.Duration
	}{
		{api.CausePacing, 70 * time.Second},
		{api.CauseOutage, 10 * time.Second},
		{"", 0},
		{"of a later release", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			defer w.leadFor()()
			i := api.Issue{Severity: api.Warning, Kind: api.IssueOrder, Symbol: "A", Subject: "dca purchases", Text: "rate limited", Cause: c.cause}
			w.lasts(c.silent, i)
			w.lasts(time.Minute)
			w.lasts(c.silent, i)
			w.check("")
			w.lasts(2*watchEvery, i)
			w.check(head + issueLine(i))
		})
	}
}

func TestOutageWithholdsOnlyItsOwnSymptoms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.owners = map[string]string{"A": "n1", "B": "n2", "C": "n1", "D": "n1"}
		w.cluster.uncovered = []api.PositionRequest{{Symbol: "A", Book: "dca"}, {Symbol: "B", Book: "dca"}}
		defer w.follow()()
		stop := w.leadFor()
		silent, losesStop := issue(api.Critical, api.IssueSilent, "A"), unprotectedFor("D", "its node cannot send orders")
		losesStop.Cause = api.CauseOutage
		issues := []api.Issue{outageOf("n1"), silent, losesStop}
		w.lasts(time.Minute, issues...)
		w.check(head + "CRITICAL: exchange n1: check it\nPositions without a stop order at the exchange: A/dca/0.")
		stop()
		defer w.leadFor()()
		for _, other := range []api.Issue{
			issue(api.Critical, api.IssueSilent, "B"), issue(api.Critical, "not sold", "A"), unprotectedFor("C", "streaming is off"),
		} {
			issues = append(issues, other)
			w.lasts(time.Minute, issues...)
			w.check(head + issueLine(other))
		}
		w.cluster.set(func() { w.cluster.uncovered[1].Symbol = "D" })
		time.Sleep(watchEvery)
		w.check(head + issueLine(losesStop))

		w.lasts(recoveryTime, issues[1:]...)
		w.check("")
		time.Sleep(time.Minute)
		w.check(head + issueLine(silent) + "\nSolved: exchange n1 (00:00 to 00:04 UTC)")
		w.check("")
	})
}

func TestNodesThatNoticeAnOutageAtDifferentTimesShareItsMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.leadFor()()
		w.lasts(watchEvery, outageOf("n1"))
		w.lasts(time.Minute, outageOf("n1"), outageOf("n2"))
		w.check(head + "CRITICAL: exchange n1: check it\nCRITICAL: exchange n2: check it\n" + exposureLine(nil))
		w.lasts(2*watchEvery, outageOf("n2"))
		w.lasts(time.Minute)
		w.check(head + "Solved: exchange n1 (00:00 to 00:01 UTC)\nSolved: exchange n2 (00:00 to 00:01 UTC)")
	})
}

func TestFillsDuringAnOutageRaiseNoAlertAtItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.owners = map[string]string{"A": "n1"}
		defer w.leadFor()()
		w.lasts(time.Minute, outageOf("n1"))
		w.check(head + "CRITICAL: exchange n1: check it\n" + exposureLine(nil))
		w.lasts(2*watchEvery, issue(api.Critical, "orders differ", "A"))
		w.check("")
	})
}

func TestSymptomIsSentIfItsOutageIsNotSelected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.leadFor(api.IssueSilent)()
		w.lasts(watchEvery, outageOf("n1"), issue(api.Critical, api.IssueSilent, "A"))
		w.check(head + "CRITICAL: silent symbol A: check it")
	})
}

func TestOutageWithoutALeaderHasOneAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.follow()()
		w.lasts(time.Hour, outageOf("n2"), issue(api.Critical, api.IssueSilent, "A"))
		w.check(followerHead + "CRITICAL: exchange n2: check it\n" + exposureLine(nil))
		w.check("")
	})
}

func TestManyExposedPositionsFitInALine(t *testing.T) {
	var positions []api.PositionRequest
	for n := range 200 {
		positions = append(positions, api.PositionRequest{Symbol: fmt.Sprintf("S%dUSDT", n/2), Book: "grid", Number: int64(n)})
	}
	line := exposureLine(positions)
	if left := 200 - 2*strings.Count(line, "2 of S"); render(line) != line || !strings.Contains(line, fmt.Sprintf("and %d more", left)) {
		t.Errorf("line %q", line)
	}
}
