package account_test

import (
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestPositionSetSendsOnlyTheGivenPrices(t *testing.T) {
	node, answer := newNode(t), state("0", "0")
	answer.StopPrice = number("0.001")
	node.Answers["POST /api/v1/positions/exits"] = answer
	const want = "XRPETH/manual/3: stop at 0.001, no target\n"
	if says := programtest.MustRun(t, strings.Fields("position set XRPETH/manual/3 --target 0")...); says != want {
		t.Errorf("says %q, want %q", says, want)
	}
	checkChanges(t, node, `POST /api/v1/positions/exits {"symbol":"XRPETH","book":"manual","number":3,"own_target":"0"}`)
}
