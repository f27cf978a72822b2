package account_test

import (
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/account"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// nodeWithFunds answers that the request "f1" has added 2 at 0.0013. The position then has that order with a state.
func nodeWithFunds(t *testing.T, filled string, s strategy.OrderState) *commandtest.Node {
	node, answer := newNode(t), api.ChangedDeal{Position: state("0", "0")}
	answer.Book, answer.Cost = "dca", number("1.4")
	answer.Deal = &strategy.Deal{Added: []strategy.DealOrder{{Price: number("0.0013"), Spend: number("2"), RequestID: "f1"}}}
	answer.Purchases = []dca.Purchase{
		{Filled: true, Price: number("0.0014"), Amount: number("1.4"), Average: number("0.0014"), Target: number("0.00142")},
		{Number: strategy.FirstAddedLeg, Price: number("0.0013"), Amount: number("2"), Average: number("0.00134"), Target: number("0.00136")},
	}
	node.Answers["POST /api/v1/positions/deal"], node.Answers["POST /api/v1/previews/deal"] = answer, answer
	status := map[strategy.OrderState]exchange.Status{strategy.Open: exchange.New, strategy.Closed: exchange.Filled}[s]
	added := order(9, exchange.Buy, exchange.Limit, status, "1538", filled, s)
	added.Leg = strategy.FirstAddedLeg
	later := answer.Position
	later.Orders = []strategy.Order{added}
	node.Answers["/api/v1/positions?id=XRPETH%2Fdca%2F3"] = []api.Position{later}
	return node
}

func TestPositionAddSaysWhatHasBecomeOfItsOrder(t *testing.T) {
	const sent = `POST /api/v1/positions/deal {"symbol":"XRPETH","book":"dca","number":3,"spend":"2",`
	node := nodeWithFunds(t, "0", strategy.Open)
	says := programtest.MustRun(t, strings.Fields("position add XRPETH/dca/3 --spend 2 --price 0.0013 --request-id f1")...)
	const want = `ORDER           STATE   PRICE   AMOUNT  AVG PRICE  TARGET
first purchase  filled  0.0014  1.40    0.0014     0.00142
added funds     waits   0.0013  2.00    0.00134    0.00136
XRPETH/dca/3 adds 2.00 at a price of 0.0013; to withdraw that: hedgehog position add XRPETH/dca/3 --spend 0
`
	if says != want {
		t.Errorf("says\n%s\nwant\n%s", says, want)
	}
	checkChanges(t, node, sent+`"price":"0.0013","request_id":"f1"}`)

	nodeWithFunds(t, "1538", strategy.Closed)
	says = programtest.MustRun(t, strings.Fields("position add XRPETH/dca/3 --spend 2 --request-id f1")...)
	if !strings.Contains(says, "XRPETH/dca/3 has added 2.00") {
		t.Errorf("after the fill, it says %q", says)
	}
}

func TestPositionAddFailsIfItDoesNotBuyAtOnce(t *testing.T) {
	nodeWithFunds(t, "0", strategy.Open)
	account.SetAddTimeout(t, 100*time.Millisecond)
	r := programtest.Run(t.Context(), strings.Fields("position add XRPETH/dca/3 --spend 2 --request-id f1")...)
	programtest.CheckFailureContains(t, r, program.ExitFailure, "still waiting")
}

func TestDryRunOfPositionAddChangesNothing(t *testing.T) {
	node := nodeWithFunds(t, "0", strategy.Open)
	r := programtest.Run(t.Context(), strings.Fields("position add XRPETH/dca/3 --spend 2 --dry-run")...)
	if len(node.Changes) != 1 || !strings.HasPrefix(node.Changes[0], "POST /api/v1/previews/deal") || !strings.Contains(r.Stdout, "0.00134") {
		t.Errorf("it sends %q, with the result %+v", node.Changes, r)
	}
}

func TestPositionAddNamesItsRequestIfTheOutcomeIsUnknown(t *testing.T) {
	node := nodeWithFunds(t, "0", strategy.Open)
	node.Refusal = "the outcome is unknown"
	r := programtest.Run(t.Context(), strings.Fields("position add XRPETH/dca/3 --spend 2")...)
	_, id, _ := strings.Cut(node.Changes[0], `"request_id":"`)
	programtest.CheckFailureContains(t, r, program.ExitFailure, "with --request-id "+strings.TrimSuffix(id, `"}`)+", the same command")
}

func TestChangesOfADealAreChecked(t *testing.T) {
	node := nodeWithFunds(t, "0", strategy.Open)
	for line, want := range map[string]string{
		"position add XRPETH/dca/3":                        "--spend is missing",
		"position add XRPETH/dca/3 --spend 2 --price 0":    "leave it out to buy at once",
		"position set XRPETH/dca/3 --set trail":            "want NAME=VALUE",
		"position set XRPETH/dca/3 --set trail=0 --stop 1": "or --set alone",
	} {
		programtest.CheckFailureContains(t, programtest.Run(t.Context(), strings.Fields(line)...), program.ExitUsage, want)
	}
	programtest.MustRun(t, strings.Fields("position set XRPETH/dca/3 --set profit_target=3%")...)
	checkChanges(t, node, `POST /api/v1/positions/deal {"symbol":"XRPETH","book":"dca","number":3,"params":{"profit_target":"0.03"}}`)
}
