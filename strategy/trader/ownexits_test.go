package trader_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// planner is a strategy whose whole plans the test decides on.
type planner func(in *strategy.Input) (strategy.Plan, error)

func (p planner) Decide(in *strategy.Input) (strategy.Plan, error) { return p(in) }

// bracketed returns a strategy that buys 100 at the first trade with a stop and a target. If distance is not 0, it raises the
// stop to that much below each price.
func bracketed(limit, stop, target, distance string) *strategy.Definition {
	s := planner(func(in *strategy.Input) (strategy.Plan, error) {
		plan := strategy.Plan{Wake: strategy.Wake{EveryTrade: true}}
		if in.TradeID <= 2 {
			plan.Orders = []strategy.TargetOrder{{Side: exchange.Buy, Price: d(limit), Quantity: d("100"), Stop: d(stop), Target: d(target)}}
		}
		if distance != "0" {
			plan.Stops = []strategy.Stop{{Price: in.Price.Sub(d(distance))}}
		}
		return plan, nil
	})
	return &strategy.Definition{Name: "own", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return s, nil }}
}

func TestOwnExits(t *testing.T) {
	const bought = "BUY MARKET FILLED"
	pause := strings.Repeat("1 ", 35)
	for _, c := range []struct {
		name                   string
		stop, target, distance string
		exits                  strategy.Exits
		prices                 string
		want                   []string
	}{
		{"a stop rests", "0.95009", "0", "0", strategy.Exits{}, "1 1 0.97", []string{bought, "SELL STOP_LOSS NEW stop 0.95"}},
		{"a stop sells", "0.95", "0", "0", strategy.Exits{}, "1 1 0.94 0.94", []string{bought, "SELL STOP_LOSS FILLED stop 0.95"}},
		{"a target rests", "0", "1.10001", "0", strategy.Exits{}, "1 1 1", []string{bought, "SELL LIMIT NEW at 1.1001"}},
		{"both are an OCO", "0.95", "1.1", "0", strategy.Exits{}, "1 1 1.11 1",
			[]string{bought, "SELL STOP_LOSS EXPIRED stop 0.95", "SELL LIMIT_MAKER FILLED at 1.1"}},
		{"the nearer own ones apply", "0.95", "1.1", "0", strategy.Exits{StopLoss: d("0.1"), TakeProfit: d("0.2")}, "1 1 1.11 1",
			[]string{bought, "SELL STOP_LOSS EXPIRED stop 0.95", "SELL LIMIT_MAKER FILLED at 1.1"}},
		{"the nearer settings apply", "0.95", "1.1", "0", strategy.Exits{StopLoss: d("0.01"), TakeProfit: d("0.02")}, "1 1 1.11 1",
			[]string{bought, "SELL STOP_LOSS EXPIRED stop 0.99", "SELL LIMIT_MAKER FILLED at 1.02"}},
		{"a target that cannot rest leaves the stop", "0.95", "100000000", "0", strategy.Exits{}, "1 1 1", []string{bought, "SELL STOP_LOSS NEW stop 0.95"}},
		{"no purchase with a stop at the price", "1", "0", "0", strategy.Exits{}, "1 1 1", nil},
		{"no purchase with a stop below the tick", "0.00001", "0", "0", strategy.Exits{}, "1 1 1", nil},
		{"no purchase with a target at the price", "0", "1", "0", strategy.Exits{}, "1 1 1", nil},
		{"a stop is not lowered", "0.95", "0", "0.1", strategy.Exits{}, "1 1 0.96 " + pause, []string{bought, "SELL STOP_LOSS NEW stop 0.95"}},
		{"many raises are one move", "0", "0", "0.1", strategy.Exits{}, "1 1 1.01 1.02 1.03 " + pause,
			[]string{bought, "SELL STOP_LOSS CANCELED stop 0.9", "SELL STOP_LOSS NEW stop 0.93"}},
		{"the node watches a stop that has not moved yet", "0", "0", "0.1", strategy.Exits{}, "1 1 1.05 0.95 0.95",
			[]string{bought, "SELL STOP_LOSS CANCELED stop 0.9", "SELL MARKET FILLED"}},
		{"a stop above the price sells", "0.9", "0", "-0.1", strategy.Exits{Pause: strategy.Minute}, "1 1 1", []string{bought, "SELL MARKET FILLED"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := ordersOf(t, bracketed("0", c.stop, c.target, c.distance), func(s *strategy.Settings) { s.Exits = c.exits }, strings.Fields(c.prices)...)
			if !slices.Equal(got, c.want) {
				t.Errorf("orders\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(c.want, "\n\t"))
			}
		})
	}
}

// driveTrailing returns a book that has bought at 1, and whose stop rests at 0.9.
func driveTrailing(t *testing.T) *driver {
	t.Helper()
	d := driveDefinition(t, bracketed("1", "0.9", "0", "0.1"), strategy.BookState{})
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1")
	d.filled("0-0-b0-1")
	d.want("commit", "send 0-0-s2t-1")
	d.accepted("0-0-s2t-1")
	d.now += exchange.Minute
	return d
}

// A node without a majority could cancel the stop, but not place the next one.
func TestStopMovesOnlyAfterTheLogHasTakenTheRaise(t *testing.T) {
	d := driveTrailing(t)
	d.trade(3, "1.05")
	if got := d.take(); !slices.Equal(got, []string{"commit"}) {
		t.Fatalf("actions %q, want only a commit", got)
	}
	d.want("cancel 0-0-s2t-1")
	d.canceled("0-0-s2t-1", "0")
	d.want("commit", "send 0-0-s2t-2")
	if got := d.orders["0-0-s2t-2"].StopPrice.String(); got != "0.95" {
		t.Errorf("the stop is at %s, want 0.95", got)
	}
}

func TestStopStaysWhileTheLastNodeLeaves(t *testing.T) {
	d := driveTrailing(t)
	d.Leave(d.now)
	d.trade(3, "1.05")
	d.want("commit")
}

func TestLastNodeCancelsBuyOrdersWithAnOwnStop(t *testing.T) {
	d := driveDefinition(t, bracketed("0.99", "0.9", "0", "0"), strategy.BookState{})
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1")
	d.accepted("0-0-b0-1")
	if d.Leave(d.now) {
		t.Error("the book has left before it has earmarked the order's money")
	}
	d.want("commit")
	if d.Leave(d.now) {
		t.Error("the book has left with an open buy order")
	}
	d.want("cancel 0-0-b0-1")
}

func TestRecoveryKeepsAStopThatTheLogHasLost(t *testing.T) {
	definition := bracketed("1", "0.9", "0", "0")
	definition.OwnExits = func() bool { return true }
	d := driveDefinition(t, definition, strategy.BookState{})
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1")
	d.filled("0-0-b0-1")
	d.want("commit", "send 0-0-s2t-1")
	d.Recover(d.now, []exchange.OrderUpdate{{Order: exchange.Order{Symbol: "XRPUSDT", ClientID: strings.TrimSuffix(d.id("0-0-s2t-1"), "1") + "5",
		Side: exchange.Sell, Type: exchange.StopLoss, Status: exchange.New, OriginalQuantity: amount("100"), StopPrice: amount("0.97")}}})
	if got := d.Positions()[0].Stop.String(); got != "0.97" {
		t.Errorf("the stop is %s, want that of the exchange, 0.97", got)
	}
}

// withOwnExits returns a strategy that trades as another one, gives each purchase a stop, and raises it with the price.
func withOwnExits(plain *strategy.Definition) *strategy.Definition {
	own := *plain
	own.OwnExits = func() bool { return true }
	own.New = func(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
		s, err := plain.New(m, p)
		return planner(func(in *strategy.Input) (strategy.Plan, error) {
			plan, err := s.Decide(in)
			plan.Orders = slices.Clone(plan.Orders)
			for i := range plan.Orders {
				if o := &plan.Orders[i]; o.Side == exchange.Buy {
					o.Stop = in.Price.Mul(d("0.8"))
				}
			}
			for _, p := range in.Positions {
				plan.Stops = append(plan.Stops, strategy.Stop{Lot: p.Lot, Price: in.Price.Mul(d("0.97"))})
			}
			return plan, err
		}), err
	}
	return &own
}

func TestOwnStopsStayAtTheExchangeAfterFaults(t *testing.T) {
	for seed := *first; seed < *first+uint64(*seeds/25); seed++ {
		w := scenario(t, seed)
		if w.definition == &pulse {
			continue
		}
		w.definition = withOwnExits(w.definition)
		if err := w.run(300*second, 200*second); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, strings.Join(w.trace[max(0, len(w.trace)-*lines):], "\n"))
		}
	}
}
