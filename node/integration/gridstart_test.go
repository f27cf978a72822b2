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

// startOn starts the node with a line.
func (r *farRun) startOn(l *watchedLine) {
	dial := r.line.Dial(networkOf(r.t).Dial)
	r.env.Exchange = func(c *exchange.Config) {
		c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return watchedConn{conn, l}, nil
		}
	}
	r.start()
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

func TestGridOfAHundredLevelsIsCompleteSoon(t *testing.T) {
	const start = `{"symbols":ALL,"trading":{"strategy":"grid","budget":"5000",` +
		`"params":{"lower":"80.25","upper":"130.25","levels":"100","buy_above":"true"}}}`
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
	for _, protocol := range []string{"binance-limits", "okx"} {
		for name, within := range map[string]time.Duration{
			"no kill": 30 * time.Second, "kill at the first purchase": 30 * time.Second,
			"kill before the orders leave": 90 * time.Second, // for a minute, they could still arrive
		} {
			t.Run(protocol+"/"+name, func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					r := newFarRun(t, protocol, 1, 1)
					r.line = line.New(line.Config{RoundTrip: 250 * time.Millisecond})
					t.Cleanup(r.line.Close)
					first := &watchedLine{losesOrders: name == "kill before the orders leave", rateLimited: new(atomic.Bool)}
					r.startOn(first)
					began := time.Now()
					r.send("POST /symbols/start", start)
					if name != "no kill" {
						r.until(func() bool { return first.lost.Load() > 0 || r.symbolsWith(isBought) > 0 })
						r.kill(first)
						r.startOn(&watchedLine{rateLimited: first.rateLimited})
					}
					open, purchases := r.gridOrders()
					for ; !slices.Equal(open, want); open, purchases = r.gridOrders() {
						if _, overview := r.call("GET /overview", ""); bytes.Contains(overview, []byte("without a fill")) {
							t.Fatalf("a warning about unfilled orders: %s", overview)
						}
						if time.Since(began) > within {
							t.Fatalf("after %s, there are %d purchases and %d open orders: %q", within, purchases, len(open), open)
						}
						time.Sleep(time.Second)
					}
					t.Logf("complete after %s", time.Since(began))
					if purchases != above || first.rateLimited.Load() {
						t.Errorf("%d purchases, want %d; a rate limit was exceeded: %t", purchases, above, first.rateLimited.Load())
					}
				})
			})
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
