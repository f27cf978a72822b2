package account_test

import (
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestClaimsAreReported(t *testing.T) {
	released := api.Claim{Symbol: "XRPETH", BaseAsset: "XRP", QuoteAsset: "ETH", Quantity: number("980"), Cost: number("1.4")}
	adopted := released
	adopted.Missing, adopted.Canceled, adopted.Position = number("20"), 2, &strategy.Position{Symbol: "XRPETH", Book: "manual", Number: 3}
	selling := released
	selling.Position, selling.Selling = adopted.Position, true
	for _, tt := range []struct {
		command string
		answer  api.Claim
		says    string
	}{
		{"release", released, "XRPETH: released 980 XRP; Hedgehog no longer manages them\n"},
		{"adopt", api.Claim{Symbol: "XRPETH", Canceled: 1}, "XRPETH: no coins are left\norders cancelled: 1\n"},
		{"adopt", selling, "XRPETH/manual/3: holds 980 XRP, bought for 1.4 ETH\n" +
			"it is sold at the market price now, because of hedgehog halt --sell; to wait for that and see the result, run that command again\n"},
		{"adopt", adopted, "XRPETH/manual/3: holds 980 XRP, bought for 1.4 ETH\n20 XRP were missing from the account\norders cancelled: 2\n" +
			"to protect it: hedgehog trade settings XRPETH --book manual --stop-loss PERCENT\nto sell it: hedgehog position close XRPETH/manual/3\n"},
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

func TestHaltReportsWhatARestoreHasLeft(t *testing.T) {
	coins := api.UnclaimedSymbol{Symbol: "LTCUSDT", BaseAsset: "LTC", Quantity: number("5"), Canceled: 11}
	stuck := api.UnclaimedSymbol{Symbol: "LTCUSDT", Error: "no lease", Open: []exchange.Order{{Symbol: "LTCUSDT", ClientID: "lost-order"}}}
	for _, tt := range []struct {
		args        string
		left        api.Unclaimed
		says, fails string
	}{
		{"halt", api.Unclaimed{Symbols: []api.UnclaimedSymbol{coins}}, "buy orders cancelled: 11\n", ""},
		{"halt", api.Unclaimed{Symbols: []api.UnclaimedSymbol{stuck}}, "lost-order", "may still be filled: no lease; run this command again"},
		{"halt --sell --yes", api.Unclaimed{Behind: []string{"LTCUSDT/grid"}}, "buy orders cancelled: 0\n", "coins remain: LTCUSDT/grid"},
		{"halt", api.Unclaimed{Searching: true}, "buy orders cancelled: 0\n", "again in a minute"},
		{"halt --sell --yes", api.Unclaimed{Symbols: []api.UnclaimedSymbol{coins}}, "LTCUSDT: 5 LTC are left without a strategy\n", "to sell them: hedgehog position adopt LTCUSDT"},
	} {
		sellingNode(t).Answers["POST /api/v1/halt/unclaimed"] = tt.left
		r := programtest.Run(t.Context(), strings.Fields(tt.args)...)
		if !strings.Contains(r.Stdout, tt.says) || !strings.Contains(r.Stderr, tt.fails) || (r.Code == program.ExitFailure) != (tt.fails != "") {
			t.Errorf("%s: %+v, want %q and the error %q", tt.args, r, tt.says, tt.fails)
		}
	}
}

func TestHaltNamesNoAmountsOfABackup(t *testing.T) {
	node := sellingNode(t, ended("1000")) // as before the restore, at the exchange
	node.Answers["POST /api/v1/halt/unclaimed"] = api.Unclaimed{Searching: true, Behind: []string{"XRPETH/manual"}}
	held := books("1000")
	held[0].Book = "manual"
	node.Answers[allBooks] = held
	r := programtest.Run(t.Context(), "halt", "--sell", "--yes")
	const want = "XRPETH/manual: its amounts are not known yet; it sells as soon as it has caught up since the restore\n"
	if !strings.Contains(r.Stdout, want) || strings.Contains(r.Stdout+r.Stderr, "1000") || r.Code != program.ExitFailure {
		t.Errorf("%+v, want %q, no amount and a failure", r, want)
	}
}

func TestReleasedPositionIsReported(t *testing.T) {
	node, ended := newNode(t), state("1000", "1000")
	ended.Cost, ended.Income = number("10"), number("12.5")
	node.Answers["POST /api/v1/positions/close"] = state("0", "0")
	node.Answers["/api/v1/positions?id=XRPETH%2Fmanual%2F3"] = commandtest.InTurn([]api.Position{state("0", "0")}, []api.Position{ended})
	if says, want := programtest.MustRun(t, "position", "release", "xrpeth/manual/3"), "XRPETH/manual/3: released 1000 XRP, with a profit of 2.50;"; !strings.HasPrefix(says, want) {
		t.Errorf("says %q, want %q", says, want)
	}
	checkChanges(t, node, `POST /api/v1/positions/close {"symbol":"XRPETH","book":"manual","number":3,"release":true}`)
}
