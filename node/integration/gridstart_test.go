package integration_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/line"
	"hedgehog/node"
)

// watchedLine is a process's side of the line to the exchange.
type watchedLine struct {
	killed      atomic.Bool
	losesOrders bool         // no order leaves the machine
	lost        atomic.Int64 // number of such orders
	rateLimited *atomic.Bool // the exchange has refused a request for a rate limit
}

type watchedConn struct {
	net.Conn
	line *watchedLine
}

func (c watchedConn) Write(p []byte) (int, error) {
	isOrder := bytes.HasPrefix(p, []byte("POST ")) && bytes.Contains(p, []byte("/order"))
	if c.line.killed.Load() {
		_ = c.Close()
	} else if isOrder && c.line.losesOrders {
		c.line.lost.Add(1)
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (c watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if bytes.Contains(p[:n], []byte("HTTP/1.1 429")) {
		c.line.rateLimited.Store(true)
	}
	return n, err
}

// through has a node reach the exchange by a line.
func (r *farRun) through(l *watchedLine) func(*exchange.Config) {
	dial := r.line.Dial(networkOf(r.t).Dial)
	return func(c *exchange.Config) {
		c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return watchedConn{conn, l}, nil
		}
	}
}

// startOn starts the node with a line.
func (r *farRun) startOn(l *watchedLine) {
	r.env.Exchange = r.through(l)
	r.start()
}

// startOne starts the node. The function that it returns kills it, and starts it again.
func (r *farRun) startOne(rateLimited *atomic.Bool) (kill func()) {
	first := &watchedLine{rateLimited: rateLimited}
	r.startOn(first)
	return func() {
		r.kill(first)
		r.startOn(&watchedLine{rateLimited: rateLimited})
	}
}

// startThree starts a cluster. The function that it returns kills the owner of the first symbol.
func (r *farRun) startThree(rateLimited *atomic.Bool) (kill func()) {
	c := startClusterWith(r.t, r.exchange, func(c *node.Config) {
		dir := c.DataDir
		r.config(c)
		c.DataDir = dir
	})
	crash, lines := c.withCrashes(), make(map[string]*watchedLine)
	for _, name := range []string{"n1", "n2", "n3"} {
		lines[name] = &watchedLine{rateLimited: rateLimited}
		c.env.Exchange = r.through(lines[name])
		c.dirs[name] = r.t.TempDir()
		c.start(name)
	}
	c.waitForNodes(len(lines))
	r.testNode = c.nodes["n1"]
	return func() {
		owner := waitFor(r.t, "an owner", func() (string, bool) { // the node that is asked may not have applied the start yet
			name := c.owners()[r.symbols[0]]
			return name, name != ""
		})
		synctest.Wait()
		lines[owner].killed.Store(true)
		crash(owner)
		r.testNode = c.any()
	}
}

// kill stops the node as a crash would: nothing more reaches the exchange, and the next start has the files of this instant.
func (r *farRun) kill(l *watchedLine) {
	synctest.Wait()
	l.killed.Store(true)
	var former node.Config
	configure, image := r.config, r.t.TempDir()
	configure(&former)
	if err := os.CopyFS(image, os.DirFS(former.DataDir)); err != nil {
		r.t.Fatal(err)
	}
	_ = r.stop() // it cannot reach the exchange
	r.config = func(c *node.Config) {
		configure(c)
		c.DataDir = image
	}
}

// gridOrders returns the sorted limits of the open orders at the exchange, and the number of purchases.
func (r *farRun) gridOrders() (open []string, purchases int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range r.orders {
		if isOpen(o) && o.StopPrice.IsZero() {
			open = append(open, fmt.Sprint(o.Side, " ", o.Price))
		} else if isBought(o) {
			purchases++
		}
	}
	slices.Sort(open)
	return open, purchases
}

// newGridRun returns a run that is 250 ms from its exchange.
func newGridRun(t *testing.T, protocol string) *farRun {
	r := newFarRun(t, protocol, 1, 1)
	r.line = line.New(line.Config{RoundTrip: 250 * time.Millisecond})
	t.Cleanup(r.line.Close)
	return r
}

// startHundredLevels starts a grid with buy_above, and returns when the command was sent.
func (r *farRun) startHundredLevels() (began time.Time) {
	began = time.Now()
	r.send("POST /symbols/start", `{"symbols":ALL,"trading":{"strategy":"grid","budget":"5000",`+
		`"params":{"lower":"80.25","upper":"130.25","levels":"100","buy_above":"true"}}}`)
	return began
}

// wantHundredLevels waits until the exchange has all orders of that grid.
func (r *farRun) wantHundredLevels(deadline time.Time, rateLimited *atomic.Bool) {
	r.t.Helper()
	const below, above = 40, 60 // levels, at the price of 100
	var want []string
	for i := range int64(below + above) {
		if i < below {
			want = append(want, fmt.Sprint("BUY ", decimal.New(8025+50*i, -2)))
		} else {
			want = append(want, fmt.Sprint("SELL ", decimal.New(8075+50*i, -2)))
		}
	}
	slices.Sort(want)
	open, purchases := r.gridOrders()
	for ; !slices.Equal(open, want); open, purchases = r.gridOrders() {
		if _, overview := r.call("GET /overview", ""); bytes.Contains(overview, []byte("without a fill")) {
			r.t.Fatalf("a warning about unfilled orders: %s", overview)
		}
		if time.Now().After(deadline) {
			r.t.Fatalf("at the deadline, there are %d purchases and %d open orders: %q", purchases, len(open), open)
		}
		time.Sleep(time.Second)
	}
	if purchases != above || rateLimited.Load() {
		r.t.Errorf("%d purchases, want %d; a rate limit was exceeded: %t", purchases, above, rateLimited.Load())
	}
}

func TestGridOfAHundredLevelsHasAStopForEachLotAtOKX(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newGridRun(t, "okx")
		r.startOn(&watchedLine{rateLimited: new(atomic.Bool)})
		r.send("POST /symbols/start", `{"symbols":ALL,"trading":{"strategy":"grid","budget":"5000","stop_price":"75",`+
			`"params":{"lower":"80.25","upper":"130.25","levels":"100","buy_above":"true"}}}`)
		time.Sleep(30 * time.Second)
		r.mu.Lock()
		defer r.mu.Unlock()
		stops := 0
		for _, o := range r.orders {
			if isOpen(o) && o.StopPrice.Equal(decimal.NewFromInt(75)) {
				stops++
			}
		}
		if stops != 60 {
			t.Errorf("%d stops rest, want one for each of the 60 levels above the price", stops)
		}
	})
}

func TestGridOfAHundredLevelsIsCompleteSoon(t *testing.T) {
	for _, protocol := range []string{"binance-limits", "okx"} {
		for name, within := range map[string]time.Duration{
			"no kill": 30 * time.Second, "kill at the first purchase": 30 * time.Second,
			"kill before the orders leave": 90 * time.Second, // for a minute, they could still arrive
		} {
			t.Run(protocol+"/"+name, func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					r := newGridRun(t, protocol)
					first := &watchedLine{losesOrders: name == "kill before the orders leave", rateLimited: new(atomic.Bool)}
					r.startOn(first)
					began := r.startHundredLevels()
					if name != "no kill" {
						r.until(func() bool { return first.lost.Load() > 0 || r.symbolsWith(isBought) > 0 })
						r.kill(first)
						r.startOn(&watchedLine{rateLimited: first.rateLimited})
					}
					r.wantHundredLevels(began.Add(within), first.rateLimited)
				})
			})
		}
	}
}

// Orders that waited for a rate limit were already committed, so the next owner waited a minute for them.
func TestGridIsCompleteSoonAfterAKillAtAnyMoment(t *testing.T) {
	parallelIfThreads(t)
	const interval = 10 * time.Second // of Binance's order limit; the first orders are due shortly before its end
	for protocol, last := range map[string]time.Duration{"binance-limits": 3 * time.Second, "okx": 9 * time.Second} {
		for nodes, step := range map[int]time.Duration{1: 430 * time.Millisecond, 3: 870 * time.Millisecond} {
			for after := time.Duration(0); after < last; after += step {
				t.Run(fmt.Sprintf("%s/%d nodes/%s", protocol, nodes, after), func(t *testing.T) {
					inVirtualTime(t, func(t *testing.T) {
						r, rateLimited := newGridRun(t, protocol), new(atomic.Bool)
						start := r.startOne
						if nodes == 3 {
							start = r.startThree
						}
						kill := start(rateLimited)
						time.Sleep(time.Until(time.Now().Truncate(interval).Add(interval + 7500*time.Millisecond)))
						began := r.startHundredLevels()
						time.Sleep(after)
						kill()
						r.wantHundredLevels(began.Add(30*time.Second), rateLimited)
					})
				})
			}
		}
	}
}

func TestGridOutsideItsRangeWarnsOrIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance", 1, 1).start()
		start := func(params string, dryRun bool) string {
			return fmt.Sprintf(`{"symbols":ALL,"dry_run":%t,"trading":{"strategy":"grid","budget":"1000","params":{%s}}}`, dryRun, params)
		}
		change := func(params string) string { return `{"symbols":ALL,"change":{"trading":{"params":{` + params + `}}}}` }
		wantRefusal := func(route, body string) {
			t.Helper()
			if _, answer := r.call(route, body); !bytes.Contains(answer, []byte("a digit too many")) {
				t.Errorf("%s is not refused: %s", body, answer)
			}
		}
		for params, want := range map[string]string{
			`"lower":"90","upper":"110"`:                     "",
			`"lower":"900","upper":"1100"`:                   "the price of 100 is below the range of 900 to 1100, so the grid trades nothing",
			`"lower":"9","upper":"11"`:                       "the price of 100 is above the range of 9 to 11",
			`"lower":"70","upper":"90","trail_up":"true"`:    "",
			`"lower":"102","upper":"120","buy_above":"true"`: "buys all free levels at once",
		} {
			got := strings.Join(r.send("POST /symbols/start", start(params, true)), "\n")
			if !strings.Contains(got, want) || strings.Contains(got, "the range of") != (want != "") {
				t.Errorf("%s: warnings %q, want %q", params, got, want)
			}
		}
		wantRefusal("POST /symbols/start", start(`"lower":"900","upper":"1100","buy_above":"true"`, false))
		wantRefusal("POST /symbols/start", start(`"lower":"90","upper":"1100","buy_above":"true"`, false))
		wantRefusal("POST /baskets/b/start",
			`{"symbols":ALL,"trading":{"strategy":"grid","budget":"1000","params":{"lower":"900","upper":"1100","buy_above":"true"}}}`)
		if _, purchases := r.gridOrders(); purchases > 0 {
			t.Fatalf("%d purchases before a start", purchases)
		}

		r.send("POST /symbols/start", start(`"lower":"90","upper":"110","buy_above":"true"`, false))
		r.untilAll(isBought)
		wantRefusal("PATCH /symbols", change(`"upper":"1200"`))
		r.price.Store(30)
		time.Sleep(time.Minute)
		if _, overview := r.call("GET /overview", ""); !bytes.Contains(overview, []byte("below the range of 90 to 110")) {
			t.Errorf("no notice in %s", overview)
		}
		r.send("PATCH /symbols", `{"symbols":ALL,"change":{"trading":{"status":"stopping"}}}`)
		time.Sleep(10 * time.Second)
		r.send("POST /symbols/start", start("", false))
		r.send("PATCH /symbols", change(`"levels":"12"`))
		r.send("PATCH /symbols", change(`"lower":"80"`))
	})
}
