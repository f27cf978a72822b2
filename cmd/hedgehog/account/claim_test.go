package account_test

import (
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestClaimsAreReported(t *testing.T) {
	released := api.Claim{Symbol: "XRPETH", BaseAsset: "XRP", QuoteAsset: "ETH", Quantity: number("980"), Cost: number("1.4")}
	adopted := released
	adopted.Missing, adopted.Canceled, adopted.Position = number("20"), 2, &strategy.Position{Symbol: "XRPETH", Book: "manual", Number: 3}
	for _, tt := range []struct {
		command string
		answer  api.Claim
		says    string
	}{
		{"release", released, "XRPETH: 980 XRP are your own now\n"},
		{"adopt", api.Claim{Symbol: "XRPETH", Canceled: 1}, "XRPETH: no coins are left\norders cancelled: 1\n"},
		{"adopt", adopted, "XRPETH/manual/3: holds 980 XRP, bought for 1.4 ETH\n20 XRP were not on the account\norders cancelled: 2\n" +
			"to protect it: hedgehog trade settings XRPETH --book manual --stop-loss 5%\nto sell it: hedgehog position close XRPETH/manual/3\n"},
	} {
		node, request := newNode(t), "POST /api/v1/positions/"+tt.command
		node.Answers[request] = tt.answer
		if says := programtest.MustRun(t, "position", tt.command, "xrpeth"); says != tt.says {
			t.Errorf("says %q, want %q", says, tt.says)
		}
		if want := request + ` {"symbol":"XRPETH"}`; len(node.Changes) != 1 || node.Changes[0] != want {
			t.Errorf("requests %q, want %q", node.Changes, want)
		}
	}
}
