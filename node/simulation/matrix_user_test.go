package simulation_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// cell is a row in a run. Its methods are what the user and the market do.
type cell struct {
	oracle
	run      *matrixRun
	book     string
	buys     string // the symbol of the user's orders
	noTrades bool   // guarded by the oracle's mu

	logged map[string]exchange.Status // the last status of each paper order; guarded by the recorder's mu
}

// probe is the order with which the user tests a limit. It is below the price, so it stays open.
var probe = buyOrder{price: 98, value: 20}

const probeEvery = 3 * time.Second

// start starts the book that buys the coins.
func (c *cell) start() {
	settings := fields{"budget": "500"}
	if !c.weighted {
		settings["budget"] = "1000"
	}
	maps.Copy(settings, c.settings)
	if c.direction != "" && c.elsewhere {
		c.run.insist(http.MethodPost, c.probePath()+"/start", fields{"weights": fields{c.buys: "0"}, "quote": cmp.Or(c.quote, "USDT"),
			"trading": fields{"budget": fmt.Sprint(probe.value), "leverage": leverage}}, nil)
	}
	if c.weighted {
		c.run.insist(http.MethodPost, "/baskets/"+c.book+"/start", fields{"weights": fields{c.symbol: fmt.Sprint(c.direction.sign())}, "trading": settings}, nil)
		return
	}
	if c.deal != nil {
		c.startDeal(settings)
		return
	}
	if c.scaling != nil {
		c.startGrid(settings)
		return
	}
	if c.grid != nil {
		maps.Copy(settings, fields{"status": "on", "strategy": "grid", "params": c.grid})
	} else {
		maps.Copy(settings, fields{"status": "on", "strategy": c.run.addScript(cmp.Or(c.script, holdScript) + c.exits)})
	}
	c.change(settings)
}

// change changes the book's settings.
func (c *cell) change(settings fields) {
	if c.weighted {
		c.run.insist(http.MethodPost, "/baskets/"+c.book+"/start", fields{"trading": settings}, nil)
	} else {
		c.run.insist(http.MethodPatch, "/symbols/"+c.symbol, fields{"book": c.book, "trading": settings}, nil)
	}
}

func (c *cell) awaitHolding(coins float64) {
	c.run.await(fmt.Sprintf("%s holds %v coins", c.title(), coins), func() (ok bool) {
		c.observe(func() { ok = math.Abs(c.held-coins) < 0.1 })
		return ok
	})
}

// buyMore moves the price, and buys a little with a manual order.
func (c *cell) buyMore(price float64) {
	c.move(price)
	time.Sleep(100 * time.Millisecond)
	c.run.insist(http.MethodPost, "/orders", fields{"symbol": c.symbol, "side": "BUY", "spend": "20"}, nil)
}

func (c *cell) probeOrder() fields {
	return fields{"symbol": c.buys, "side": "BUY", "price": fmt.Sprint(probe.price), "spend": fmt.Sprint(probe.value)}
}

// tryOrder tests a limit, and returns the answer. Perpetuals have no manual orders, so a signal requests their entry.
func (c *cell) tryOrder() string {
	if c.direction == "" {
		return outcome(c.run.call(http.MethodPost, "/orders", c.probeOrder(), nil))
	}
	var signals json.RawMessage
	err := c.run.call(http.MethodPost, c.probePath()+"/signals", fields{"request_id": "in", "symbol": c.buys, "position": c.direction}, nil)
	if err == nil {
		err = c.run.call(http.MethodGet, c.probePath()+"/signals", nil, &signals)
	}
	return fmt.Sprintf("%s %s", outcome(err), signals)
}

func (c *cell) probePath() string { return "/baskets/probe-" + c.book }

// lookAtWait notes whether the user sees that a position waits for a lost sale, and until when.
func (c *cell) lookAtWait() {
	var until time.Duration
	c.observe(func() {
		if c.waits() && !c.waitShown {
			until = c.lostAt + outcomeWait
		}
	})
	var open []api.Position
	if until == 0 || c.run.call(http.MethodGet, "/positions?symbol="+c.symbol, nil, &open) != nil {
		return
	}
	shown := slices.ContainsFunc(open, func(p api.Position) bool {
		return p.Protection.State == strategy.Unprotected && (p.Protection.Until.Time().Sub(c.run.began)-until).Abs() < deadlineError
	})
	c.observe(func() { c.waitShown = shown })
}

func (c *cell) signalFlat() error {
	return c.run.call(http.MethodPost, "/baskets/"+c.book+"/signals", fields{"request_id": "out", "symbol": c.symbol, "position": "flat"}, nil)
}

func (c *cell) halt(level string) error {
	for _, c := range c.run.cells { // a long and a short position share the halt
		c.observe(func() { c.commanded = true })
	}
	return c.run.call(http.MethodPost, "/halt", fields{"level": level}, nil)
}

func (c *cell) endTrades() error {
	c.observe(func() { c.noTrades = true })
	return nil
}

// use sends the row's command, and tests its limit, until ctx is canceled.
func (c *cell) use(ctx context.Context) {
	pending := c.command != nil
	for pause := c.probeAfter + c.run.randomDuration(c.title(), 0, 100*time.Millisecond); exchange.Sleep(ctx, pause) == nil; pause = probeEvery {
		if pending {
			c.observe(func() { c.commanded = true })
			pending = c.command(c) != nil
			c.observe(func() { c.confirmed = !pending })
		}
		if c.forbids == nil || c.clock()%time.Minute > 57*time.Second { // the order could count for either minute
			continue
		}
		c.observe(func() { c.attempts = append(c.attempts, c.now) })
		answer := c.tryOrder()
		c.observe(func() { c.answer, c.refused = answer, c.refused || c.dueAt > 0 && c.matches(c.refusal, answer) })
		var tempts bool
		c.observe(func() { tempts = c.refused && c.prices.forbidden != 0 && c.price != c.prices.forbidden })
		if tempts {
			c.move(c.prices.forbidden)
		}
	}
}

// move makes a trade at a new price, or at the last one for 0.
func (c *cell) move(price float64) {
	if price != 0 {
		c.logf("market: %s is at %v", c.symbol, c.direction.mirror(price))
	}
	var ended bool
	c.observe(func() {
		if ended = c.noTrades; !ended {
			price = cmp.Or(price, c.price)
			c.price, c.traded = price, c.now
		}
	})
	if !ended {
		c.run.trade(c.symbol, c.direction.mirror(price))
	}
	if c.buys != c.symbol {
		c.run.trade(c.buys, 100)
	}
}

// online returns the running machines that have internet.
func (r *matrixRun) online() []*machine {
	return slices.DeleteFunc(r.runningMachines(), func(m *machine) bool { return !r.connected(m.name, receiverName) })
}

// call sends a command to a node that the user can reach.
func (r *matrixRun) call(method, path string, body, answer any) error {
	err := errEnded
	if online := r.online(); len(online) > 0 {
		err = r.callAPI(context.Background(), online[0], method, path, body, answer)
	}
	r.logf("user: %s %s %s: %s", method, path, printable(fmt.Sprint(body)), outcome(err))
	return err
}

// insist repeats a command until it succeeds.
func (r *matrixRun) insist(method, path string, body, answer any) {
	r.must(r.repeat(method, path, body, answer))
}

// repeat is insist for other goroutines than that of the run.
func (r *matrixRun) repeat(method, path string, body, answer any) error {
	for began := r.now(); ; time.Sleep(500 * time.Millisecond) {
		if err := r.call(method, path, body, answer); err == nil {
			return nil
		} else if r.now()-began > startBound {
			return fmt.Errorf("%s %s: %w", method, path, err)
		}
	}
}

// addScript stores a source as a version of the run's script, unless it is one, and returns that version's name.
func (r *matrixRun) addScript(source string) string {
	if !slices.Contains(r.scripts, source) {
		r.scripts = append(r.scripts, source)
		r.insist(http.MethodPost, "/strategies", fields{"name": "mine", "source": scriptHeader + source}, nil)
	}
	return fmt.Sprint("mine@", slices.Index(r.scripts, source)+1)
}

// receiverName is the name of the alert receiver as a participant of the network.
const receiverName = "telegram"

// receiver is the transport of the nodes' requests to Telegram. The host of a URL begins with the sender's name.
type receiver struct{ *matrixRun }

func (r receiver) RoundTrip(request *http.Request) (*http.Response, error) {
	node, _, _ := strings.Cut(request.URL.Host, ".")
	inc := r.incarnationOf(node)
	if inc == nil {
		return nil, errEnded
	}
	if path.Base(request.URL.Path) == "getUpdates" { // the user writes nothing
		<-request.Context().Done()
		return nil, request.Context().Err()
	}
	return r.roundTrip(inc, receiverName, request, func(request *http.Request) *http.Response {
		if request.URL.Path == heartbeatPath {
			r.receiveHeartbeat()
			return httptest.NewRecorder().Result()
		}
		var message struct{ Text string }
		_ = json.NewDecoder(request.Body).Decode(&message) // other methods have no text
		r.mu.Lock()
		defer r.mu.Unlock()
		for text := range strings.Lines(message.Text) {
			text = strings.TrimSpace(text)
			r.logfLocked("alert from %s: %s", node, text)
			r.alerts = append(r.alerts, line{r.now(), text})
		}
		answer := httptest.NewRecorder()
		_, _ = answer.WriteString(`{"ok":true,"result":{"username":"bot"}}`)
		return answer.Result()
	})
}
