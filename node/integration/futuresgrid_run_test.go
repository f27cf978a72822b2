package integration_test

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/line"
	"hedgehog/node"
	"hedgehog/strategy"
)

const futuresGridBudget = 150

// futuresGridRun is a cluster that trades grid-long or grid-short. As for ladderRun, tests give the levels of the long direction. The
// grid's lines are at 90, 92 and so on up to 110, and its stop price is at 86.
type futuresGridRun struct {
	*ladderRun
	trades *tradeLines
}

// Each pair has both directions and both protocols. Slow tests run one pair, or a different case in each.
var (
	firstPair  = map[string]ladderVariant{"binance long": {}, "okx short": {okx: true, short: true}}
	secondPair = map[string]ladderVariant{"binance short": {short: true}, "okx long": {okx: true}}
)

// forFuturesGrids runs a test for both directions in both protocols, with a cluster that trades nothing yet and a price of 99.
func forFuturesGrids(t *testing.T, p problemCase, test func(*futuresGridRun)) {
	forGridPair(t, firstPair, p, test)
	forGridPair(t, secondPair, p, test)
}

func forGridPair(t *testing.T, pair map[string]ladderVariant, p problemCase, test func(*futuresGridRun)) {
	if testing.Short() {
		t.Skip("starts a cluster for each direction and exchange")
	}
	for name, v := range pair {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				trades, withLines := &tradeLines{t: t}, p
				withLines.configure = func(r *problemRun, c *node.Config) {
					trades.install(r.faults[c.Name].route)
					if p.configure != nil {
						p.configure(r, c)
					}
				}
				r := &futuresGridRun{v.startCluster(t, withLines), trades}
				r.contracts.profitRounding = decimal.New(5, -8)
				r.hold(99, 2*time.Second)
				test(r)
			})
		})
	}
}

// startRequest returns the request that starts grids with a stop price at a level.
func (r *futuresGridRun) startRequest(stop float64, symbols ...string) string {
	name := "grid-long"
	if r.sign < 0 {
		name = "grid-short"
	}
	const trading = `{"strategy":%q,"budget":"%d","leverage":%d,"stop_price":"%.4f","params":{"lower":"0.45","upper":"0.55"}}`
	return fmt.Sprintf(`{"symbols":["%s"],"store":false,"trading":`+trading+`}`,
		strings.Join(symbols, `","`), name, futuresGridBudget, ladderLeverage, r.priceOf(stop))
}

// startGrid starts the grid of XRP, and waits for its first five lots.
func (r *futuresGridRun) startGrid() {
	r.t.Helper()
	r.request("POST /symbols/start", r.startRequest(86, future), http.StatusOK)
	r.awaitLots(5)
}

// lots converts a quantity. A lot leaves room for the margin of ten lots at the last line, and for their losses there.
func (r *futuresGridRun) lots(quantity decimal.Decimal) float64 {
	lot := 0.98 * futuresGridBudget / (10*r.priceOf(90)/ladderLeverage + 0.45)
	return math.Round(quantity.InexactFloat64()/(math.Floor(lot*10)/10)*1000) / 1000
}

// hasLots reports whether a symbol has a number of lots, one stop that covers them, and one sale at the line of the last lot.
func (r *futuresGridRun) hasLots(symbol string, n int) bool {
	d := r.dealIn(symbol)
	_, price := d.resting(exchange.Limit)
	sellsLast := math.Abs(price-r.priceOf(float64(110-2*(n-1)))) < 1e-9
	return r.lots(d.size) == float64(n) && len(d.open) == 2 && d.uncovered().IsZero() && sellsLast
}

func (r *futuresGridRun) awaitLots(n int) {
	r.t.Helper()
	seen := -1
	r.until(fmt.Sprint(n, " lots have their stop and a sale"), 3*time.Minute, func() bool {
		before := seen
		seen = r.contracts.length()
		return seen > before && r.hasLots(future, n)
	})
}

// visit moves the price to each level, and waits for a lot for each line above it. Coming from below, the grid keeps one more.
func (r *futuresGridRun) visit(levels ...float64) {
	r.t.Helper()
	for _, level := range levels {
		lots := int(110-level) / 2
		if float64(lots) < r.lots(r.deal().size) {
			lots++
		}
		r.move(level)
		r.awaitLots(lots)
	}
}

// fills returns the fills of XRP, such as "+2 at 95.9" for a purchase of two lots. Successive sales at one price count as one: after a
// jump, their number depends on whether the first one's report overtakes its trade.
func (r *futuresGridRun) fills() (fills []string) {
	var last sim.JournalEntry
	for _, e := range r.contracts.of(sim.JournalFill) {
		if e.Symbol != future {
			continue
		}
		continuesSale := e.ReduceOnly && last.ReduceOnly && e.Price.Equal(last.Price)
		if continuesSale {
			e.Quantity, fills = e.Quantity.Add(last.Quantity), fills[:len(fills)-1]
		}
		level := 100 + r.sign*(200*e.Price.InexactFloat64()-100)
		fills = append(fills, fmt.Sprintf("%+g at %.1f", r.sign*r.lots(signedBy(e.Side, e.Quantity)), level))
		last = e
	}
	return fills
}

func (r *futuresGridRun) wantFills(want string) {
	r.t.Helper()
	r.wantFigures("fills", want, strings.Join(r.fills(), ", "))
}

// wantEnded checks that the grid has ended at its stop price, and that a price within its range opens nothing.
func (r *futuresGridRun) wantEnded() {
	r.t.Helper()
	before := r.fills()
	r.until("the account has no position and no order", 3*time.Minute, func() bool {
		d := r.deal()
		return d.size.IsZero() && len(d.open) == 0
	})
	r.until("the grid has ended at its stop price", 3*time.Minute, func() bool {
		time.Sleep(time.Second)
		book := orFail(r.nodes["n1"].Symbol(r.t.Context(), r.perpetual()))(r.t).Books[0]
		return book.Ended() == strategy.ExitStopLoss
	})
	r.hold(97, 20*time.Second)
	if bought := slices.DeleteFunc(r.fills()[len(before):], func(f string) bool { return f[0] == '-' }); len(bought) > 0 {
		r.t.Errorf("the grid has bought %q after its stop price", bought)
	}
}

// finish is ladderRun.finish, and checks that the rounding of the tax export leaves its sum exact.
func (r *futuresGridRun) finish() {
	r.t.Helper()
	r.ladderRun.finish()
	r.wantFigures("the export's sum", r.exchange.engine.Free("hedgehog", "USDT").Sub(futuresWallet).String(), r.checkTaxExport(0, 0))
}

// tradeLines delays the streams of market trades, and no other connection.
type tradeLines struct {
	t *testing.T

	mu    sync.Mutex
	lines []*line.Line
}

// tradeNetwork gives each connection a line, and adds those of market trades to a tradeLines.
type tradeNetwork struct {
	network
	all *tradeLines
}

func (l *tradeLines) install(route *exchangeRoute) {
	if _, installed := route.network.(tradeNetwork); !installed {
		route.network = tradeNetwork{route.network, l}
	}
}

// delay applies to the streams that are open.
func (l *tradeLines) delay(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.lines) == 0 {
		l.t.Fatal("no stream of trades is open")
	}
	for _, each := range l.lines {
		each.Slow(d, line.Down)
	}
}

func (n tradeNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	own := line.New(line.Config{})
	n.all.t.Cleanup(own.Close)
	conn, err := own.Dial(n.network.Dial)(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return tradeConn{conn, own, n.all}, nil
}

type tradeConn struct {
	net.Conn
	line *line.Line
	all  *tradeLines
}

func (c tradeConn) Write(p []byte) (int, error) {
	if bytes.HasPrefix(p, []byte("GET /market/")) || bytes.HasPrefix(p, []byte("GET /ws/v5/business")) {
		c.all.mu.Lock()
		c.all.lines = append(c.all.lines, c.line)
		c.all.mu.Unlock()
	}
	return c.Conn.Write(p)
}
