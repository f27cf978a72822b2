package account_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/account"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

const (
	allBooks      = "/api/v1/profit?symbol="
	openPositions = "/api/v1/positions?all=false&symbol="
	thePosition   = "/api/v1/positions?id=XRPETH%2Fmanual%2F3"
)

// books returns books of XRPETH that hold the quantities. An order needs 10 XRP.
func books(held ...string) []api.Profit {
	all := []api.Profit{}
	for _, quantity := range held {
		all = append(all, api.Profit{Symbol: "XRPETH", BaseAsset: "XRP", Held: number(quantity), MinSale: number("10")})
	}
	return all
}

// ended returns the position of state after it has sold a quantity, and passed the rest on to the remainder.
func ended(sold string) api.Position {
	p := state(sold, "0")
	p.Held, p.End = number("0"), commandtest.Noon
	return p
}

// sellingNode returns a node at which halt --sell finds the position of state, unless it has no later states.
func sellingNode(t *testing.T, later ...api.Position) *commandtest.Node {
	node := newNode(t)
	node.Answers["POST /api/v1/halt"] = api.Account{Halt: api.Halt{Level: strategy.HaltSell}}
	node.Answers[openPositions] = []api.Position{}
	if len(later) > 0 {
		node.Answers[openPositions], node.Answers[thePosition] = []api.Position{state("0", "0")}, later
	}
	return node
}

// After a crash, 15 positions ended because each was too small for an order, and halt --sell reported success.
func TestHaltReportsRemainders(t *testing.T) {
	unknown := books("60")
	unknown[0].MinSale = number("0")
	for _, tt := range []struct {
		name          string
		position      []api.Position
		before, after []api.Profit
		says, fails   string
	}{
		{"dust", []api.Position{ended("999.5")}, books("1000"), books("0.5"), "XRPETH: sold 999.5 XRP; 0.5 XRP are below the minimum order\n", ""},
		{"old dust", nil, books("0.5"), books("0.5"), "buy orders cancelled: 0\n", ""},
		{"sold", nil, books("60"), books("0"), "XRPETH: sold 60 XRP\n", ""},
		{"not sold", []api.Position{ended("0")}, books("1000"), books("1000"),
			"XRPETH: nothing was sold; 1000 XRP are left in the dust of closed positions\n", "XRPETH: 1000 XRP are not sold: no sale has succeeded in time"},
		{"enough only together", nil, books("6", "7"), books("6", "7"),
			"XRPETH: nothing was sold; 13 XRP are left in the dust of closed positions\n", "each strategy has too little for an order"},
		{"unknown minimum", nil, unknown, unknown,
			"XRPETH: nothing was sold; 60 XRP are left in the dust of closed positions\n", "does not know whether that is enough"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.name == "not sold" {
				account.SetRemainderTimeout(t, time.Second)
			}
			sellingNode(t, tt.position...).Answers[allBooks] = commandtest.InTurn(tt.before, tt.after)
			r := programtest.Run(t.Context(), "halt", "--sell", "--yes")
			if !strings.HasSuffix(r.Stdout, tt.says) || !strings.Contains(r.Stderr, tt.fails) || (r.Code == program.ExitFailure) != (tt.fails != "") {
				t.Errorf("%+v, want %q and the error %q", r, tt.says, tt.fails)
			}
		})
	}
}

func TestSalesInAHaltedMarketFailWithTheReason(t *testing.T) {
	closing := state("0", "0")
	closing.Exit = strategy.ExitManual
	for _, args := range []string{"halt --sell --yes", "position close XRPETH/manual/3"} {
		node := sellingNode(t, closing)
		node.Answers["POST /api/v1/positions/close"], node.Answers[allBooks] = closing, books("1000")
		node.Status = []api.Status{{Symbols: []api.SymbolStatus{{Settings: api.Settings{Symbol: "XRPETH"}, Node: "n1", Halted: "trading halted by the exchange"}}}}
		r := programtest.Run(t.Context(), strings.Fields(args+" --json")...)
		type sale struct {
			Left, Reason string
			Positions    []string
		}
		var got struct {
			Sales []sale
			Sale  sale
		}
		commandtest.MustDecode(t, r.Stdout, &got)
		s := append(got.Sales, got.Sale)[0]
		if r.Code != program.ExitFailure || s.Left != "1000" || strings.Join(s.Positions, " ") != "XRPETH/manual/3" || !strings.HasPrefix(s.Reason, "trading halted by the exchange") {
			t.Errorf("%s: %+v", args, r)
		}
	}
}

func TestClosedPositionReportsWhatWasTooLittle(t *testing.T) {
	node := newNode(t)
	node.Answers["POST /api/v1/positions/close"] = state("0", "0")
	node.Answers[thePosition] = commandtest.InTurn([]api.Position{state("0", "0")}, []api.Position{ended("0")})
	const want = "XRPETH/manual/3: nothing was sold; 1000 XRP are below the minimum order\n"
	if says := programtest.MustRun(t, "position", "close", "XRPETH/manual/3"); says != want {
		t.Errorf("says %q, want %q", says, want)
	}
}

func TestHaltThatCannotReadTheBooksClaimsNothing(t *testing.T) {
	account.SetRemainderTimeout(t, 200*time.Millisecond)
	delete(sellingNode(t).Answers, allBooks)
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "halt", "--sell", "--yes"), program.ExitFailure, "trading is halted, but the remaining positions are unknown")
}

func TestInterruptedHaltGoesOn(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	reads := 0
	sellingNode(t).Answers[allBooks] = func() any {
		if reads++; reads == 3 {
			interrupt()
		}
		return books("60")
	}
	programtest.CheckFailure(t, programtest.Run(ctx, "halt", "--sell", "--yes"), program.ExitFailure, "interrupted; the operation continues. Check with: hedgehog trade positions")
}
