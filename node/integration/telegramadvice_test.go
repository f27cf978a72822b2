package integration_test

import (
	"regexp"
	"strings"
	"testing"
	"time"
)

// chat sends a command to the bot, and returns the match of a pattern in the messages so far.
func (r *problemRun) chat(command, pattern string) string {
	r.t.Helper()
	r.telegram.Write(1, command)
	time.Sleep(5 * time.Second)
	r.received("")
	match := regexp.MustCompile(pattern).FindString(strings.Join(r.inbox, "\n"))
	if match == "" {
		r.t.Fatalf("%s: no answer with %s", command, pattern)
	}
	return match
}

func TestAdvisedResumeEndsALossLimit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		loss := problemCases["loss"]
		r := startProblemRun(t, loss)
		loss.given.run(r)
		loss.cause.run(r)
		r.await("CRITICAL: limit USDT", time.Now().Add(time.Minute))
		r.chat("/balance", `Total: \d+\.\d\d USDT(?s:.*)\nXRP: .*, worth 40\.\d\d USDT`) // 101 XRP at 0.4, less the fee
		r.chat("/status", `invested in 1 position\n`)
		r.chat(r.chat("/resume", `/yes_\d+`), `(?s)or until /resume\..*\nTrading is not halted since`)
		r.await("Solved: limit USDT", time.Now().Add(time.Minute))
		userBuys(r)
	})
}

func TestResumeInTheChatNamesAPortfolioWithoutWeights(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		sale := problemCases["savings plan after an emergency sale"]
		r := startProblemRun(t, sale)
		sale.given.run(r)
		sale.cause.run(r)
		r.chat(r.chat("/resume", `/yes_\d+`), `Trading is not halted since.*\nAll weights of portfolio save are 0`)
	})
}
