package integration_test

import (
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestWhyAlignsConditionsAndKeepsTextAsText(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/why?name=ETHUSDT"] = api.Why{Books: []api.BookWhy{{
		Book: "dip", State: api.WhyBlocked, NextDecisionUS: exchange.Hour, Blockers: []strategy.Blocker{{Text: "halted\n\x1b[2J"}},
		Decision: &strategy.Decision{Price: decimal.New(1392, 0), Action: "no new order", Terms: []strategy.Term{
			{Text: "entry", Value: "false"}, {Depth: 1, Text: "ta.rsi(close) < 35", Value: "false", Detail: "41.7"},
		}},
	}}}
	const want = `dip is blocked; next decision at 02:00:00 CET
  blocked: halted ␛[2J
  last decision at 01:00:00 CET (price 1392): no new order
    entry                 false
      ta.rsi(close) < 35  false  41.7
`
	if got := programtest.MustRun(t, "why", "ETHUSDT", "--timezone", "Europe/Berlin", "--node", node.URL); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got := programtest.MustRun(t, "why", "ETHUSDT", "--json", "--node", node.URL); !strings.Contains(got, `"detail": "41.7"`) {
		t.Errorf("JSON: %s", got)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "why", "ETHUSDT", "dip"), program.ExitUsage, "name one symbol")
}

func TestWhySelectsOneBook(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/why?name=ETHUSDT"] = api.Why{Books: []api.BookWhy{{Book: "dip", State: api.WhyWaiting}, {Book: "mine", State: api.WhyHolding}}}
	if got := programtest.MustRun(t, "why", "ETHUSDT", "--book", "mine", "--node", node.URL); got != "mine is holding\n" {
		t.Errorf("got %q", got)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "why", "ETHUSDT", "--book", "other", "--node", node.URL), 1, `no strategy "other"`)
}
