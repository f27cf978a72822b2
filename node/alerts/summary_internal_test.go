package alerts

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/node/alerts/telegramtest"
	"hedgehog/node/api"
)

// checkSummary waits until after the next 08:00, and compares the end of the last message.
func (w *world) checkSummary(want ...string) {
	w.t.Helper()
	time.Sleep(time.Until(time.Now().Add(16 * time.Hour).Truncate(24 * time.Hour).Add(8*time.Hour + time.Minute)))
	all := w.all()
	if got := all[len(all)-1]; !strings.HasSuffix(got, strings.Join(want, "\n")) {
		w.t.Errorf("summary\n%s\nwant the end\n%s", got, strings.Join(want, "\n"))
	}
}

func TestSummaryNamesStrategiesAndPositions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.config.Summary = new(Clock(8 * 60))
		w.store(closed(1, "0.9", ""))
		time.Sleep(25 * time.Hour)
		w.store(closed(2, "0.51", ""))
		w.store(closed(3, "0.55", ""))
		w.store(opened(4))
		book := func(symbol, name string, profit int64) api.PeriodProfit {
			return api.PeriodProfit{Symbol: symbol, Book: name, QuoteAsset: "USDT", Profit: new(decimal.New(profit, 0)), Closed: 1}
		}
		w.cluster.report.Whole.Books = []api.PeriodProfit{book("BTCUSDT", "grid", 5), book("BTCUSDT", "pairs", -3), book("ETHUSDT", "pairs", -4)}
		w.cluster.running, w.cluster.price = []Strategy{{Name: "pairs"}}, new(decimal.New(4, -1))
		defer w.lead()()
		w.checkSummary("Best position: XRPUSDT/grid/3, closed, profit +2.00 USDT (+10 %)", "Worst position: XRPUSDT/grid/4, open, profit -4.00 USDT (-20 %)",
			"Strategies since this time yesterday:", "basket pairs: -7.00 USDT, 2 closed", "BTCUSDT/grid: +5.00 USDT, 1 closed")
	})
}

func TestSummaryHasTheProblemsThatEarlierLeadersSaw(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.config.Summary, w.config.Kinds = new(Clock(8*60)), []string{"halted"}
		w.telegram.Fail("sendMessage", telegramtest.Failure{Status: http.StatusBadGateway}) // no alert about them arrives
		down, halted := api.Issue{Severity: api.Warning, Kind: "node down", Node: "n2"}, issue(api.Critical, "halted", "")
		stop := w.lead()
		for _, issues := range [][]api.Issue{{halted}, {down}, nil, {down, issue(api.Notice, "upgrade", "")}, nil} {
			w.cluster.setIssues(issues...)
			time.Sleep(10 * time.Minute)
		}
		stop()
		w.telegram.Fail("sendMessage", telegramtest.Failure{})
		w.cluster.setIssues(issue(api.Warning, "order refused", "XRPUSDT"))
		defer w.lead()()
		w.checkSummary("Problem: halted (from 00:00 to 00:10)", "Problem: node down n2 (2 times, from 00:10 to 00:40)",
			"Problem: order refused XRPUSDT (since 00:50, not solved)")
		w.cluster.setIssues()
		w.checkSummary("Nothing traded yet", "Problem: order refused XRPUSDT (from Jan 1 08:00 to Jan 1 08:01)")
		w.checkSummary("Nothing traded yet", "No problems")
		if w.cluster.state.Revision > 20 {
			t.Errorf("%d commits, want one only for each change", w.cluster.state.Revision)
		}
	})
}

func TestSummaryAfterTheFirstTradesHasTheirProfit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.config.Summary = new(Clock(8 * 60))
		defer w.lead()()
		w.checkSummary("Nothing traded yet", "No problems")
		w.cluster.set(func() {
			w.cluster.overview.Assets = []api.AssetOverview{{Asset: "USDT", Realized: number("4.567"), Buying: number("50"), Positions: 2}}
		})
		w.checkSummary("USDT: +4.57 since the last summary", "USDT in total: +4.57 realized, 0.00 unrealized",
			"USDT now: 0.00 invested in 0 positions, 50.00 in buy orders", "No problems")
	})
}

func TestManyProblemsLeaveRoomForACriticalOne(t *testing.T) {
	var issues []api.Issue
	for i := range 500 {
		issues = append(issues, api.Issue{Severity: api.Warning, Kind: fmt.Sprint("kind ", i%50), Node: fmt.Sprintf("%063d", i)})
	}
	problems := Problems{}.with(issues, 1, 0).with([]api.Issue{issue(api.Critical, "halted", "")}, 2, 0)
	state, err := json.Marshal(problems)
	if lines := problems.lines(time.Now()); err != nil || len(state) > 6<<10 || !strings.HasPrefix(lines[0], "Problem: halted") {
		t.Errorf("%d bytes, %v: %q", len(state), err, lines)
	}
}
