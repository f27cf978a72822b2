package trader

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// describeWanted returns each order's terms, after the id of the live order that it keeps (=) or replaces (>).
func describeWanted(wanted []restingOrder) string {
	var all []string
	for _, w := range wanted {
		text := "new"
		if w.isLive() {
			text = w.live.ClientID + " ="
		} else if w.live != nil {
			text = w.live.ClientID + " >"
		}
		if w.hasLimit {
			text += " limit " + w.limit.String()
		}
		if w.hasStop {
			text += " stop " + w.stop.String()
		}
		if w.hasLimit || w.hasStop {
			text += " x" + w.quantity.String()
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// The position holds 10 coins that were bought at 100 an hour ago, which is also the price.
func TestWantedOrders(t *testing.T) {
	d := parseDecimal
	order := func(id string, leg int, kind exchange.OrderType, quantity string) strategy.Order {
		return strategy.Order{Leg: leg, State: strategy.Open, SendBy: exchange.Minute,
			Order: exchange.Order{ClientID: id, Side: exchange.Sell, Type: kind, Status: exchange.New, OriginalQuantity: d(quantity)}}
	}
	stop := func(id, price, quantity string) []strategy.Order {
		o := order(id, strategy.StopLeg, exchange.StopLoss, quantity)
		o.StopPrice = d(price)
		return []strategy.Order{o}
	}
	limit := func(leg int, price, quantity string) []strategy.Order {
		o := order("l", leg, exchange.Limit, quantity)
		o.Price = d(price)
		return []strategy.Order{o}
	}
	oco := func(price, stopPrice string) []strategy.Order {
		both := append(limit(strategy.ProfitLeg, price, "10"), stop("s", stopPrice, "10")...)
		both[0].Pair, both[1].Pair, both[1].Leg = "s", "l", strategy.PairLeg+strategy.ProfitLeg
		return both
	}
	table, err := strategy.ParseProfitTable("30m=5%")
	if err != nil {
		t.Fatal(err)
	}
	var (
		none     strategy.Exits
		stopLoss = strategy.Exits{StopLoss: d("0.1")}
		both     = strategy.Exits{StopLoss: d("0.1"), TakeProfit: d("0.2")}
		steps    = strategy.Exits{StopLoss: d("0.1"), TakeProfitTable: table}
	)
	type change func(*planner, *position)
	var (
		raised      change = func(_ *planner, p *position) { p.Stop = d("95") }
		justPlaced  change = func(pl *planner, p *position) { p.Orders[len(p.Orders)-1].SendBy = pl.now }
		pending     change = func(_ *planner, p *position) { p.Orders[len(p.Orders)-1].State = strategy.Pending }
		exiting     change = func(_ *planner, p *position) { p.Exit = strategy.ExitManual }
		uncommitted change = func(pl *planner, p *position) { pl.ledger.save(p) }
		leaving     change = func(pl *planner, _ *position) { pl.leaving = true }
		noSlot      change = func(pl *planner, _ *position) { pl.executor.others.open = 5 }
		stopFailed  change = func(pl *planner, _ *position) { pl.executor.backoff.fail(Operation{0, Protecting}, pl.now) }
		saleFailed  change = func(pl *planner, _ *position) { pl.executor.backoff.fail(Operation{0, Selling}, pl.now) }
		perpetual   change = func(_ *planner, p *position) {
			p.Leverage, p.Notional = 2, p.Cost
			for i := range p.Orders {
				p.Orders[i].Terms = p.Terms
			}
		}
	)
	for _, tt := range []struct {
		name    string
		exits   strategy.Exits
		live    []strategy.Order
		changes []change
		want    string
	}{
		{"no exits", none, limit(0, "110", "10"), nil, ""},
		{"a stop-loss", stopLoss, nil, nil, "new stop 90 x10"},
		{"both exits form an OCO", both, nil, nil, "new limit 120 stop 90 x10"},
		{"without a slot, the target rests alone", both, nil, []change{noSlot}, "new limit 120 x10"},
		{"nothing new after a failed sale", both, nil, []change{saleFailed}, ""},
		{"nothing during an exit", stopLoss, nil, []change{exiting}, ""},
		{"nothing changes before an outcome", stopLoss, stop("s", "80", "10"), []change{pending}, ""},
		{"the strategy's order and the rest get stops", stopLoss, limit(0, "110", "4"), nil, "l > limit 110 stop 90 x4, new stop 90 x6"},
		{"an order below the price gets none", stopLoss, limit(0, "99", "10"), nil, "l = limit 99 x10"},
		{"a right stop stays", stopLoss, stop("s", "90", "10"), nil, "s = stop 90 x10"},
		{"a removed stop goes", none, stop("s", "90", "10"), nil, "s >"},
		{"a stop takes further coins", stopLoss, stop("s", "90", "4"), nil, "s > stop 90 x10"},
		{"a low stop stays without a successor", stopLoss, stop("s", "80", "10"), []change{stopFailed}, "s = stop 80 x10"},
		{"a high stop does not", stopLoss, stop("s", "95", "10"), []change{stopFailed}, "s > stop 90 x10"},
		{"a raised stop moves", stopLoss, stop("s", "90", "10"), []change{raised}, "s > stop 95 x10"},
		{"not at once", stopLoss, stop("s", "90", "10"), []change{raised, justPlaced}, "s = stop 90 x10"},
		{"not before its commit", stopLoss, stop("s", "90", "10"), []change{raised, uncommitted}, "s = stop 90 x10"},
		{"a changed target moves", both, oco("110", "90"), nil, "l > limit 120 stop 90 x10"},
		{"a removed target leaves the stop", stopLoss, oco("110", "90"), nil, "l > stop 90 x10"},
		{"a first step makes a stop an OCO", steps, stop("s", "90", "10"), nil, "s > limit 105 stop 90 x10"},
		{"a lower step moves the target", steps, oco("110", "90"), nil, "l > limit 105 stop 90 x10"},
		{"not while the node leaves", steps, oco("110", "90"), []change{leaving}, "l = limit 110 stop 90 x10"},
		{"a perpetual has only a stop, also during an exit", both, nil, []change{perpetual, exiting}, "new stop 90 x10"},
		{"its stop follows its size", stopLoss, stop("s", "90", "4"), []change{perpetual}, "s > stop 90 x10"},
		{"its old stop goes", stopLoss, append(stop("a", "80", "10"), stop("b", "90", "10")...), []change{perpetual}, "a >, b = stop 90 x10"},
		{"not before the new one rests", stopLoss, append(stop("a", "80", "10"), stop("b", "90", "10")...), []change{perpetual, pending}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := emptyLedger(t)
			l.price, l.settings.Exits, l.market.Symbol.Filters.MaxNumAlgoOrders = d("100"), tt.exits, 5
			pl := &planner{env: l.env, ledger: l, executor: &executor{env: l.env, ledger: l, backoff: newBackoff()}}
			p := l.open(0)
			p.Since, p.Bought, p.Held, p.Cost, p.Orders = 1, decimal.New(10, 0), decimal.New(10, 0), d("1000"), tt.live
			for _, change := range tt.changes {
				change(pl, p)
			}
			position, executor := p.Clone(), fmt.Sprint(*pl.executor, l.changed)
			if got := describeWanted(pl.wantedOrders(nil, p)); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
			if !reflect.DeepEqual(position, p.Clone()) || executor != fmt.Sprint(*pl.executor, l.changed) {
				t.Error("wantedOrders has changed the position or the executor")
			}
		})
	}
}
