package account_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// state returns a state of the position XRPETH/manual/3, which has sold a quantity of 1000 XRP. missing is the part that
// was not on the account. A position that holds nothing has ended.
func state(sold, missing string, orders ...strategy.Order) api.Position {
	p := api.Position{BaseAsset: "XRP", Position: strategy.Position{
		Symbol: "XRPETH", Book: "manual", Number: 3, Bought: number("1000"), Sold: number(sold), Withdrawn: number(missing),
		Held: number("1000").Sub(number(sold)), Orders: orders,
	}}
	if p.Held.IsZero() {
		p.End = commandtest.Noon
	}
	return p
}

// order returns an order of a position.
func order(id int64, side exchange.Side, kind exchange.OrderType, status exchange.Status, quantity, filled string, s strategy.OrderState) strategy.Order {
	o := strategy.Order{Order: commandtest.NewOrder(id, side, status, "0.0014", quantity, filled), Attempt: 1, State: s}
	o.Type, o.ClientID = kind, fmt.Sprint("hh-k1m0zxts-", id)
	return o
}

func TestSalesAreReported(t *testing.T) {
	sell := order(8, exchange.Sell, exchange.Market, exchange.New, "1000", "0", strategy.Open)
	part := order(9, exchange.Sell, exchange.Market, exchange.Filled, "400", "400", strategy.Closed)
	closing := state("0", "0", sell)
	closing.Exit = strategy.ExitManual
	earlier := state("1000", "0")
	earlier.Number, earlier.Duplicate = 2, true
	reducing, reduced := state("0", "0"), state("400", "0")
	reducing.Part, reduced.Part = strategy.Part{Keep: number("600"), Due: number("400")}, strategy.Part{Keep: number("600")}
	const position = "/api/v1/positions?id=XRPETH%2Fmanual%2F3"
	for _, tt := range []struct {
		name, args string
		answer     api.Position   // of the request that sells
		later      []api.Position // the states of the position, one after the other
		says       string
	}{
		{"all", "position close xrpeth/manual/3", closing, []api.Position{state("0", "0"), closing, state("1000", "0")},
			"XRPETH/manual/3: sold 1000 XRP\n"},
		{"less than the strategies hold", "position close XRPETH/manual/3", closing, []api.Position{state("0", "0"), state("1000", "20")},
			"XRPETH/manual/3: sold 980 XRP; 20 XRP were missing from the account\n"},
		{"after an earlier sale", "position close XRPETH/manual/3", closing, []api.Position{state("300", "0"), state("1000", "20")},
			"XRPETH/manual/3: sold 680 XRP; 20 XRP were missing from the account\n"},
		{"a part, seen from a node that lags", "position close XRPETH/manual/3 --quantity 40%", reducing,
			[]api.Position{state("0", "0"), state("0", "0"), reducing, reduced}, "XRPETH/manual/3: sold 400 XRP\n"},
		{"by hand", "sell XRPETH", state("0", "0", sell), []api.Position{state("0", "0"), state("0", "0", sell), state("1000", "0")},
			"XRPETH: sold 1000 XRP\n"},
		{"repeated after a purchase", "sell XRPETH --request-id s0", earlier, nil, "duplicate request, no new order: XRPETH/manual/2: closed, holds 0\n"},
		{"a part by hand", "sell XRPETH --quantity 400", state("400", "0", part), []api.Position{state("400", "0", part)},
			"XRPETH: sold 400 XRP\n"},
		{"by hand, less than the strategies hold", "sell XRPETH", closing, []api.Position{closing, state("1000", "20")},
			"XRPETH: sold 980 XRP; 20 XRP were missing from the account\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			node := newNode(t)
			node.Answers["POST /api/v1/orders"], node.Answers["POST /api/v1/positions/close"] = tt.answer, tt.answer
			node.Answers["/api/v1/positions?all=false&symbol=XRPETH"] = []api.Position{state("0", "0")}
			var later []any
			for _, p := range tt.later {
				later = append(later, []api.Position{p})
			}
			node.Answers[position] = commandtest.InTurn(later...)
			if says := programtest.MustRun(t, strings.Fields(tt.args)...); says != tt.says {
				t.Errorf("says %q, want %q", says, tt.says)
			}
		})
	}
}

func TestSaleOfAllNamesTheCoinsInLimitOrders(t *testing.T) {
	limit := order(8, exchange.Sell, exchange.Limit, exchange.New, "400", "0", strategy.Open)
	sold := state("600", "0", limit, order(9, exchange.Sell, exchange.Market, exchange.Filled, "600", "600", strategy.Closed))
	node := newNode(t)
	node.Answers["POST /api/v1/orders"], node.Answers["/api/v1/positions?id=XRPETH%2Fmanual%2F3"] = sold, []api.Position{sold}
	node.Answers["/api/v1/positions?all=false&symbol=XRPETH"] = []api.Position{state("0", "0", limit)}
	r := programtest.Run(t.Context(), "sell", "XRPETH")
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "400 XRP are not sold: they are in limit orders") || !strings.Contains(r.Stdout, "sold 600 XRP") {
		t.Errorf("it ends with %+v, want a failure that names the 400 XRP", r)
	}
}

func TestSaleAsJSONHasThePosition(t *testing.T) {
	node := newNode(t)
	closing := state("0", "0")
	closing.Exit = strategy.ExitManual
	node.Answers["POST /api/v1/positions/close"] = closing
	node.Answers["/api/v1/positions?id=XRPETH%2Fmanual%2F3"] = commandtest.InTurn([]api.Position{state("0", "0")}, []api.Position{state("1000", "20")})
	var got struct {
		strategy.Position
		Sale map[string]string
	}
	commandtest.MustDecode(t, programtest.MustRun(t, "position", "close", "XRPETH/manual/3", "--json"), &got)
	if got.Number != 3 || got.End == 0 || got.Sale["sold"] != "980" || got.Sale["missing"] != "20" || got.Sale["left"] != "0" || got.Sale["asset"] != "XRP" {
		t.Errorf("%+v", got)
	}
}

func TestInterruptedSaleGoesOn(t *testing.T) {
	node := newNode(t)
	closing := state("0", "0")
	closing.Exit = strategy.ExitManual
	node.Answers["POST /api/v1/positions/close"] = closing
	ctx, interrupt := context.WithCancel(t.Context())
	reads := 0
	node.Answers["/api/v1/positions?id=XRPETH%2Fmanual%2F3"] = func() any {
		if reads++; reads == 3 {
			interrupt()
		}
		return []api.Position{closing}
	}
	programtest.CheckFailure(t, programtest.Run(ctx, "position", "close", "XRPETH/manual/3"), program.ExitFailure,
		"interrupted; the operation continues. Check with: hedgehog trade positions XRPETH --all")
}

func TestHaltReportsOrdersAndSales(t *testing.T) {
	node := newNode(t)
	node.Answers["POST /api/v1/halt"] = api.Account{Halt: api.Halt{Level: strategy.HaltSell}}
	open := func(id int64, s strategy.OrderState) strategy.Order {
		return order(id, exchange.Buy, exchange.Limit, exchange.New, "100", "0", s)
	}
	late := open(5, strategy.Missing)
	late.SendBy = exchange.Micros(1 << 60)
	before := state("0", "0", open(1, strategy.Open), open(2, strategy.Open), open(3, strategy.Open), order(4, exchange.Buy, exchange.Limit, exchange.Canceled, "100", "0", strategy.Closed), late)
	after := state("1000", "0", order(1, exchange.Buy, exchange.Limit, exchange.Canceled, "100", "0", strategy.Closed), order(2, exchange.Buy, exchange.Limit, exchange.Canceled, "100", "40", strategy.Closed),
		order(3, exchange.Buy, exchange.Limit, exchange.Filled, "100", "100", strategy.Closed), order(4, exchange.Buy, exchange.Limit, exchange.Canceled, "100", "0", strategy.Closed), late)
	node.Answers["/api/v1/positions?buying=true"] = []api.Position{before}
	node.Answers["/api/v1/positions?all=false&symbol="] = []api.Position{before}
	node.Answers["/api/v1/positions?id=XRPETH%2Fmanual%2F3"] = commandtest.InTurn([]api.Position{before}, []api.Position{after})
	r := programtest.Run(t.Context(), "halt", "--sell", "--yes")
	commandtest.CheckGolden(t, "halt_sell", r.Stdout)
	if r.Code != 0 {
		t.Errorf("%+v, want exit code 0: nothing is left to cancel", r)
	}
	var got struct {
		api.Account
		Canceled int              `json:"canceled_orders"`
		Open     []strategy.Order `json:"open_orders"`
		GivenUp  []strategy.Order `json:"given_up_orders"`
		Sales    []map[string]string
	}
	commandtest.MustDecode(t, programtest.Run(t.Context(), "halt", "--sell", "--yes", "--json").Stdout, &got)
	if got.Halt.Level != strategy.HaltSell || got.Canceled != 2 || len(got.Open) != 0 || len(got.GivenUp) != 1 || got.GivenUp[0].ClientID != late.ClientID || len(got.Sales) != 1 {
		t.Errorf("%+v", got)
	}
}

func TestPartNamesTheExitThatOvertakesIt(t *testing.T) {
	node, reducing, stopped := newNode(t), state("0", "0"), state("1000", "0")
	reducing.Part = strategy.Part{Keep: number("600"), Due: number("400")}
	stopped.Part.Keep, stopped.Exit = number("600"), strategy.ExitStopLoss
	node.Answers["POST /api/v1/positions/close"] = reducing
	node.Answers["/api/v1/positions?id=XRPETH%2Fmanual%2F3"] = commandtest.InTurn([]api.Position{state("0", "0")}, []api.Position{stopped})
	r := programtest.Run(t.Context(), "position", "close", "XRPETH/manual/3", "--quantity", "40%")
	if r.Code != 0 || !strings.Contains(r.Stdout, "sold 1000 XRP") || !strings.Contains(r.Stderr, "An exit (stop loss)") {
		t.Errorf("it ends with %+v, want a warning that names the stop-loss", r)
	}
}

func TestStopAcceptsAPositionThatHasJustSoldItself(t *testing.T) {
	node := newNode(t)
	books := []strategy.Settings{{Book: "manual", Strategy: "manual", Budget: number("2")}}
	node.Settings["XRPETH"] = api.Settings{Symbol: "XRPETH", Books: books}
	node.Refusal = "the book has no such open position"
	open := []api.Position{state("0", "0")}
	node.Answers["/api/v1/positions?all=false&symbol=XRPETH"] = open
	node.Answers["/api/v1/positions?id=XRPETH%2Fmanual%2F3"] = commandtest.InTurn(open, []api.Position{state("1000", "0")})
	if says := programtest.MustRun(t, "trade", "stop", "XRPETH", "--sell"); !strings.Contains(says, "sold 1000 XRP") {
		t.Errorf("says %q, want the sale", says)
	}
}

func TestCloseOfAWholePositionPrintsTheNodesWarnings(t *testing.T) {
	node, answer := sellingNode(t), state("0", "0")
	answer.Warnings = []string{"The grid buys this lot again."}
	node.Answers["POST /api/v1/positions/close"] = answer
	node.Answers["/api/v1/positions?id=XRPETH%2Fmanual%2F3"] = commandtest.InTurn([]api.Position{answer}, []api.Position{state("1000", "0")})
	if r := programtest.Run(t.Context(), "position", "close", "XRPETH/manual/3"); r.Stderr != "warning: The grid buys this lot again.\n" {
		t.Errorf("%+v", r)
	}
}
