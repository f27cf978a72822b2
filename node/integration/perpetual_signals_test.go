package integration_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// cuttableConn fails once isCut reports true.
type cuttableConn struct {
	net.Conn
	isCut func() bool
}

func (c cuttableConn) Write(p []byte) (int, error) {
	if c.isCut() {
		_ = c.Close()
	}
	return c.Conn.Write(p)
}

// withCrashes returns a function that stops a node without a handover, by cutting it off first. Call it before nodes start.
func (c *testCluster) withCrashes() (crash func(name string)) {
	var addresses, cut sync.Map
	network := networkOf(c.t)
	c.env.OpenPort = func(ctx context.Context, config member.Config, now time.Time, log *slog.Logger) (member.Port, error) {
		id, err := peer.NewIdentity(config.Secret, config.Name, now)
		if err != nil {
			return nil, err
		}
		l, err := network.Listen(ctx, config.Peer)
		if err != nil {
			return nil, err
		}
		addresses.Store(config.Name, l.Addr().String())
		return peer.NewPort(l, func(ctx context.Context, kind, address string) (net.Conn, error) {
			conn, err := network.Dial(ctx, kind, address)
			return cuttableConn{conn, func() bool {
				_, from := cut.Load(l.Addr().String())
				_, to := cut.Load(address)
				return from || to
			}}, err
		}, id, log), nil
	}
	return func(name string) {
		address, _ := addresses.Load(name)
		cut.Store(address, true)
		c.stop(name)
	}
}

func TestSignalReversesOnceDespiteAFailover(t *testing.T) {
	for name, halt := range map[string]bool{"right after the signal": false, "between exit and entry": true} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) { reverseWithFailover(t, halt) })
		})
	}
}

// reverseWithFailover crashes the symbol's owner during a reversal. With halt, the entry is held back until then.
func reverseWithFailover(t *testing.T, halt bool) {
	const symbol = "XRPUSDT.P"
	ctx := t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c := startClusterWith(t, &testExchange{url: "sim"}, func(c *node.Config) { c.SimSymbols = []string{"XRPUSDT", "XRPUSDT.P"} })
	crash := c.withCrashes()
	c.startAll("n1", "n2", "n3")
	must(c.nodes["n1"].StartBasket(ctx, "model", api.BasketChange{Symbols: []string{symbol}, Hold: new(2), Trading: []byte(`{"budget":"1000","leverage":3}`)}))
	must(c.any().Signal(ctx, "model", api.Signal{RequestID: "long", Symbol: "XRP", Position: "long"}))
	c.any().waitForSignal(t, 1)

	owner, short := c.owners()[symbol], api.Signal{RequestID: "short", Symbol: "XRPUSDT", Position: "short"}
	if halt {
		must(c.any().Halt(ctx, api.Halt{Level: strategy.HaltBuying}))
	}
	must(c.any().Signal(ctx, "model", short))
	if halt {
		waitFor(t, "the blocked entry", func() (string, bool) {
			w, _ := c.any().Why(ctx, "model")
			text := w.Text(time.UTC)
			return text, strings.HasPrefix(text, "model is blocked") && strings.Contains(text, "its entry (signal 2); share 0 %, target weight -50 %")
		})
	}
	crash(owner)
	c.waitForNodes(2)
	n := c.any()
	if halt {
		must(n.Halt(ctx, api.Halt{Level: strategy.NotHalted}))
	}
	traded := n.waitForSignal(t, 2).Traded[symbol]
	if a, err := n.Signal(ctx, "model", short); err != nil || !a.Duplicate {
		t.Errorf("answer to the repeated signal: %+v, %v", a, err)
	}
	time.Sleep(5 * time.Second) // for an order too many

	positions, err := n.Positions(ctx, symbol, true)
	must(nil, err)
	slices.SortFunc(positions, func(a, b *api.Position) int { return cmp.Compare(a.Number, b.Number) })
	var sides []exchange.Side
	var quantity, value []float64
	for _, p := range positions {
		for _, o := range p.Orders {
			if o.ExecutedQuantity.IsPositive() {
				sides, quantity, value = append(sides, o.Side), append(quantity, o.ExecutedQuantity.InexactFloat64()), append(value, o.QuoteQuantity.InexactFloat64())
			}
		}
	}
	if !slices.Equal(sides, []exchange.Side{exchange.Buy, exchange.Sell, exchange.Sell}) || quantity[0] != quantity[1] {
		t.Fatalf("filled orders %v for %v, want a long position, its exit and a short position", sides, quantity)
	}
	const fee, cost = 0.0005, 1.0/3 + 0.0005
	flat := 1000 + value[1] - value[0] - fee*(value[0]+value[1])
	b := n.waitForBasket(t, api.MemberOpen)
	for name, v := range map[string]struct{ got, want, tolerance float64 }{
		"first entry":  {value[0] * cost, 500, 2}, // the lot size, and the price's move until the fill
		"second entry": {value[2] * cost, flat / 2, 2},
		"cash":         {b.Cash.InexactFloat64(), flat - value[2]*cost, 1e-6},
		"value":        {b.Value.InexactFloat64(), flat, 30}, // the price's move since
		"profit":       {b.Profit.InexactFloat64(), b.Value.InexactFloat64() - 1000, 1e-6},
		"share":        {b.Members[0].Share.InexactFloat64(), -0.5, 0.02},
		"held":         {b.Members[0].Held.InexactFloat64(), -quantity[2], 0},
		"traded":       {traded.InexactFloat64(), -quantity[1] - quantity[2], 1e-6},
	} {
		if math.Abs(v.got-v.want) > v.tolerance {
			t.Errorf("%s: %v, want %v", name, v.got, v.want)
		}
	}
}

func TestPerpetualsMustBeNamed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := startNodeIn(t, environment(t), func(c *node.Config) { c.SimSymbols = []string{"XRPUSDT", "XRPUSDT.P"} })
		start := func(name, trading string, symbols ...string) error {
			_, err := n.StartBasket(t.Context(), name, api.BasketChange{Symbols: symbols, Trading: []byte(`{"budget":"1000"` + trading + `}`)})
			return err
		}
		if err := start("model", "", "xrp.p"); err != nil {
			t.Fatal(err)
		}
		for _, tt := range []struct {
			err  error
			want string
		}{
			{start("mixed", "", "XRPUSDT.P", "XRP"), "cannot mix"},
			{start("spot", `,"leverage":2`, "XRP"), "--leverage needs"},
			{start("trend", `,"leverage":2`), "--leverage needs"},
			{start("second", "", "XRPUSDT.P"), "model"},
		} {
			if tt.err == nil || !strings.Contains(tt.err.Error(), tt.want) {
				t.Errorf("%v, want %q", tt.err, tt.want)
			}
		}
		for _, tt := range []struct {
			api.AssignRequest
			want string
		}{
			{api.AssignRequest{All: true}, "XRPUSDT"},
			{api.AssignRequest{Symbols: []string{"XRP*"}}, "XRPUSDT"},
			{api.AssignRequest{Symbols: []string{"*.P"}}, "XRPUSDT.P"},
			{api.AssignRequest{All: true, Unassign: true}, "XRPUSDT XRPUSDT.P"},
		} {
			tt.DryRun = true
			if plan, err := n.Assign(t.Context(), tt.AssignRequest); err != nil || strings.Join(plan.Symbols, " ") != tt.want {
				t.Errorf("%+v selects %v, %v", tt, plan.Symbols, err)
			}
		}
	})
}

func TestStoppedMemberFreesItsPerpetual(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const symbol = "XRPUSDT.P"
		n := startNodeIn(t, environment(t), func(c *node.Config) { c.SimSymbols = []string{symbol} })
		time.Sleep(time.Minute) // past the funding and the daily choice at midnight
		change := api.BasketChange{Weights: map[string]decimal.Decimal{symbol: decimal.New(-1, 0)}, Trading: []byte(`{"budget":"1000"}`)}
		if _, err := n.StartBasket(t.Context(), "model", change); err != nil {
			t.Fatal(err)
		}
		n.waitForSignal(t, 1)
		n.mustChange(t, symbol, api.Change{Trading: []byte(`{"status":"stopping"}`)})
		waitFor(t, "the stop", func() (api.Settings, bool) {
			s, err := n.Symbol(t.Context(), symbol)
			return s, err == nil && s.Books[0].Status == strategy.Off
		})
		if _, err := n.Halt(t.Context(), api.Halt{Level: strategy.HaltSell}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Minute) // until the position's funding is final
		if _, err := n.StartBasket(t.Context(), "next", change); err != nil || strings.Contains(n.log.String(), "part failed") {
			t.Errorf("start of another portfolio: %v\n%s", err, n.log.String())
		}
	})
}

func TestPortfolioDoesNotReopenAPerpetualBeyondItsStop(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true})
		signal := func(id, weight string) step {
			return userSends("POST /baskets/model/signals", fmt.Sprintf(`{"request_id":%q,"symbol":%q,"weight":%q}`, id, future, weight))
		}
		fillsAre := func(want int) step {
			return func(r *problemRun) {
				if fills := r.contracts.of(sim.JournalFill); len(fills) != want {
					t.Fatalf("%d fills, want %d: %+v", len(fills), want, fills)
				}
			}
		}
		steps{
			userSends("POST /baskets/model/start", fmt.Sprintf(`{"symbols":[%q],"trading":{"budget":"1000","leverage":2,"stop_loss":"0.05"}}`, future)),
			signal("open", "0.5"), timePasses(15 * time.Second), fillsAre(1),
			userHalts, signal("halve", "0.25"), exchangeHas("0", 0), priceMoves("0.47"), userResumes,
			alertArrives("NOTICE: basket exit"), priceMoves("0.48"), timePasses(10 * time.Second), fillsAre(2),
			priceMoves("0.46"), signal("again", "0.25"), timePasses(15 * time.Second), fillsAre(3),
		}.run(r)
	})
}
