package integration_test

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy/trader"
)

const (
	future    = "XRPUSDT.P"
	stopAt046 = `"stop_loss":"0.08","pause":"0s"` // for a long position at 0.5
	// sizeAfterAStop is that of the next position when that stop has taken 41 % of the budget for 1,000.
	sizeAfterAStop = "590"
)

// futuresWallet is the account's first balance in USDT.
var futuresWallet = decimal.New(1000, 0)

// contracts follows the journal of a futures exchange, and fails the test for each order of the cluster that must never be sent.
type contracts struct {
	t        *testing.T
	attached bool // entries carry their stops
	adds     bool // positions may have additions; see checkDeal
	// profitRounding is how far an exported profit may be from the journal's. After partial sales at an average price with many places,
	// the export carries the rounding over, so that its sum is exact.
	profitRounding decimal.Decimal

	mu      sync.Mutex
	entries []sim.JournalEntry
	size    map[string]decimal.Decimal // signed, by symbol
	stops   map[string][]string        // the open ones, by symbol
	// exitNeedsRoom is set when an exit is due that the exchange refuses beside a stop.
	exitNeedsRoom bool
}

func followContracts(t *testing.T, c *sim.Config) *contracts {
	j := &contracts{t: t, size: make(map[string]decimal.Decimal), stops: make(map[string][]string)}
	c.Netting, c.OnJournalEntry = true, j.add
	c.Balances = map[string]decimal.Decimal{"USDT": futuresWallet, "BNB": decimal.New(10, 0)}
	return j
}

func (c *contracts) add(e sim.JournalEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.t.Logf("journal at %s: %s %s %s %s %s at %s %s, code %d", e.Time.Time().Format(time.TimeOnly), e.Event, e.ClientOrderID, e.Side, e.Type, e.Quantity, e.Price, e.Status, e.Code)
	c.entries = append(c.entries, e)
	if c.adds {
		c.checkDeal(&e)
	}
	size, stops := c.size[e.Symbol], c.stops[e.Symbol]
	mostStops := 2 // one, and its successor
	if c.adds {
		mostStops++
	}
	if e.Status.Done() {
		c.stops[e.Symbol] = slices.DeleteFunc(stops, func(id string) bool { return id == e.ClientOrderID })
	}
	id, foreign := trader.ParseOrderID(unescaped(e.ClientOrderID))
	switch {
	case slices.Contains([]sim.JournalEvent{sim.JournalFill, sim.JournalLiquidation, sim.JournalADL, sim.JournalSettlement}, e.Event):
		c.size[e.Symbol] = e.Position
	case e.Event != sim.JournalOrder || foreign != nil:
	case e.ReduceOnly != (id.Side == exchange.Sell):
		c.t.Errorf("%s: reduce-only is %t", e.ClientOrderID, e.ReduceOnly)
	case id.Side == exchange.Buy && id.Leg > 0 && c.adds:
	case id.Side == exchange.Buy && (!size.IsZero() || !c.allowsEntry(stops, id)):
		c.t.Errorf("%s opens beside a position of %s and the stops %v, want none and its own stop", e.ClientOrderID, size, stops)
	case e.Type.HasStopPrice():
		c.stops[e.Symbol] = append(stops, e.ClientOrderID)
		if len(stops) >= mostStops {
			c.t.Errorf("%s is placed beside the stops %v", e.ClientOrderID, stops)
		}
	}
}

// unescaped returns a client order id of the cluster with the hyphens that OKX does not allow.
func unescaped(clientID string) string { return strings.ReplaceAll(clientID, "Z", "-") }

// allowsEntry reports whether the open stops are those that an entry must find.
func (c *contracts) allowsEntry(stops []string, entry trader.OrderID) bool {
	if c.attached {
		return len(stops) == 0
	}
	return len(stops) == 1 && samePosition(stops[0], entry)
}

// futuresServer is what the servers of both exchanges can do.
type futuresServer interface {
	TradeByHand(account, symbol string, quantity decimal.Decimal) error
	ChangeFaults(func(*binanceserver.Faults))
}

func (r *problemRun) server() futuresServer {
	if r.okx != nil {
		return r.okx
	}
	return r.exchange.server
}

var enginePerpetual = regexp.MustCompile(`(\w)USDT\.P`)

// spelled replaces the engine's names of perpetuals in a text with the node's.
func (r *problemRun) spelled(text string) string {
	if r.okx == nil {
		return text
	}
	return enginePerpetual.ReplaceAllString(text, "$1-USDT.P")
}

// samePosition reports whether a client order id belongs to the position of another.
func samePosition(clientID string, other trader.OrderID) bool {
	id, err := trader.ParseOrderID(clientID)
	return err == nil && id.Prefix == other.Prefix && id.Number == other.Number
}

// state returns the exchange's position in a symbol, and its open stops.
func (c *contracts) state(symbol string) (size string, stops []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.size[symbol].String(), slices.Clone(c.stops[symbol])
}

// of returns the entries of one kind.
func (c *contracts) of(event sim.JournalEvent) []sim.JournalEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.entries), func(e sim.JournalEntry) bool { return e.Event != event })
}

// strategyGoesLong opens 1,000 XRP at 0.5 with a stop at 0.46, and then moves the price, so that no further entry follows.
func strategyGoesLong(r *problemRun) {
	steps{userOpens(false, stopAt046), priceMoves("0.501")}.run(r)
}

var (
	userCloses  = userSends("POST /halt", `{"level":"sell"}`)
	noFaults    = exchangeFails(func(f *binanceserver.Faults) { *f = binanceserver.Faults{} })
	streamFails = routeBecomes(routeNoStreams)
)

// userTrades buys a quantity on the exchange's web site, or sells a negative one.
func userTrades(quantity string) step {
	return func(r *problemRun) {
		r.must(r.server().TradeByHand("hedgehog", future, decimal.RequireFromString(quantity)))
	}
}

func exchangeFails(change func(*binanceserver.Faults)) step {
	return func(r *problemRun) { r.server().ChangeFaults(change) }
}

func timePasses(d time.Duration) step { return func(*problemRun) { time.Sleep(d) } }

func alertArrives(words string) step {
	return func(r *problemRun) { r.await(words, time.Now().Add(56*time.Second)) } // a minute after the previous step began
}

func whySays(pattern string) step {
	return func(r *problemRun) { r.awaitWhy(r.spelled(future), pattern) }
}

// exchangeHas waits up to 30 s until the journal shows a position and a number of stops.
func exchangeHas(size string, stops int) step {
	return func(r *problemRun) {
		for deadline := time.Now().Add(28 * time.Second); ; time.Sleep(time.Second) {
			got, open := r.contracts.state(future)
			if got == size && len(open) == stops {
				return
			}
			if time.Now().After(deadline) {
				r.t.Fatalf("the exchange has %s and the stops %v, want %s and %d", got, open, size, stops)
			}
		}
	}
}

// positionEnds waits up to 30 s for the end of the only position, and checks its exit and profit.
func positionEnds(want string) step {
	return func(r *problemRun) {
		began := time.Now()
		p := r.awaitPerpetual("end", func(p *api.Position) bool { return p.End != 0 })
		if r.wantFigures("exit and profit", want, p.Exit, p.Profit()); time.Since(began) > 28*time.Second {
			r.t.Errorf("the position has ended only after %s", time.Since(began))
		}
	}
}

// profitIsTheWallets checks that the strategies' profit is the change of the wallet. The account must be flat.
func profitIsTheWallets(r *problemRun) {
	books, err := r.nodes["n1"].Profit(r.t.Context(), "")
	r.must(err)
	profit := decimal.Zero
	for _, b := range books {
		profit = profit.Add(b.Realized)
	}
	if change := r.exchange.engine.Free("hedgehog", "USDT").Sub(futuresWallet); !profit.Equal(change) {
		r.t.Errorf("the wallet has changed by %s, and the profit is %s: %s", change, profit, storagetest.JSON(r.t, books))
	}
}

// reconcileSays checks the differences that reconcile lists: one with the words, or none for "".
func reconcileSays(words string, problem bool) step {
	return func(r *problemRun) {
		found, err := r.nodes["n1"].Reconcile(r.t.Context())
		r.must(err)
		if words == "" && len(found) > 0 || words != "" && !slices.ContainsFunc(found, func(d api.Difference) bool {
			return strings.Contains(d.Text, r.spelled(words)) && d.Problem == problem
		}) {
			r.t.Errorf("reconcile lists %+v, want %q", found, words)
		}
	}
}

// rejectedAtMost checks the number of orders that the exchange has rejected.
func rejectedAtMost(n int) step {
	return func(r *problemRun) {
		if rejected := r.contracts.of(sim.JournalReject); len(rejected) > n {
			r.t.Errorf("%d orders were rejected, want at most %d", len(rejected), n)
		}
	}
}
