package simulation_test

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

var (
	owner       = flag.Bool("owner", false, "let a random owner give commands, and judge by what the owner means")
	keptActions = flag.String("keep", "", "with -owner and -seed: take only the actions with these numbers, such as 0,3,4")
	shrinks     = flag.Bool("shrink", true, "with -owner: leave out the actions that a violation does not need")
)

// TestOwner runs the first histories of -owner.
func TestOwner(t *testing.T) { runHistories(t, 6, false) }

// TestPatientOwner runs the first histories of -owner -patient.
func TestPatientOwner(t *testing.T) { runHistories(t, 4, true) }

func runHistories(t *testing.T, count int, patiently bool) {
	defer func(o, p bool, n int) { *owner, *patient, *seeds = o, p, n }(*owner, *patient, *seeds)
	*owner, *patient, *seeds = true, patiently, count
	if *worker == "" {
		startWorkers(t)
	} else {
		runWorkerSeeds(t)
	}
}

// runOwner runs the history of a seed. If that breaks a rule, it returns the result of a short history that breaks the same one.
func runOwner(t *testing.T, seed uint64, verbose io.Writer) result {
	h := drawHistory(seed)
	if *keptActions != "" {
		h.actions = slices.DeleteFunc(h.actions, func(a action) bool { return !slices.Contains(strings.Split(*keptActions, ","), fmt.Sprint(a.number)) })
	}
	protocol = h.protocol
	r := runWorld(t, seed, verbose, onDrawnLine(h.run))
	if len(r.violations) > 0 && *shrinks && verbose == nil {
		h, r = shrink(h, r, func(h history) result { return runWorld(t, seed, nil, onDrawnLine(h.run)) })
	}
	var numbers []string
	for _, a := range h.actions {
		numbers = append(numbers, fmt.Sprint(a.number))
	}
	r.replay = fmt.Sprintf("-owner -patient=%t -control=%t -moving=%t -deals=%t -grids=%t -own=%t -protocol %s -seed %d -keep %s",
		*patient, *control, *moving, *deals, *grids, *ownCoins, protocol, seed, strings.Join(numbers, ","))
	if len(r.violations) > 0 {
		r.violations = append(r.violations[:1], h.describe()...)
	}
	return r
}

// shrink leaves out ever smaller runs of actions, as long as the history breaks the same rule first.
func shrink(h history, failed result, run func(history) result) (history, result) {
	rule, _, _ := strings.Cut(failed.violations[0], ":")
	for size := max(len(h.actions)/2, 1); size > 0; size /= 2 {
		for end := len(h.actions); end > 0; end -= size {
			shorter := h
			shorter.actions = slices.Delete(slices.Clone(h.actions), max(end-size, 0), end)
			if r := run(shorter); len(r.violations) > 0 && strings.HasPrefix(r.violations[0], rule+":") {
				h, failed = shorter, r
			}
		}
	}
	return h, failed
}

func TestFailedHistoryShrinksToTheActionsThatItNeeds(t *testing.T) {
	var h history
	for n := range 20 {
		h.actions = append(h.actions, action{number: n})
	}
	run := func(h history) (r result) {
		has := func(n int) bool { return slices.ContainsFunc(h.actions, func(a action) bool { return a.number == n }) }
		if has(3) && has(11) {
			r.violations = []string{"stops-hold: the rule that failed first"}
		} else if has(7) {
			r.violations = []string{"figures-true: another rule"}
		}
		return r
	}
	if h, _ = shrink(h, run(h), run); len(h.actions) != 2 || h.actions[0].number != 3 || h.actions[1].number != 11 {
		t.Errorf("actions %+v, want 3 and 11", h.actions)
	}
}

func TestRestartedBasketDoesNotBuyInTheCandleOfItsSale(t *testing.T) {
	useProtocol(t, binanceSpot)
	for _, decides := range []bool{false, true} {
		s := &ownStrategy{kind: rotating, name: "active", symbols: []int{0}, given: true}
		var held []bool
		routes := []string{"POST /strategies", "POST /baskets/{name}/start", "POST /baskets/{name}/stop", "POST /positions/close"}
		h := history{strategies: []*ownStrategy{s}, actions: []action{{routes: routes, do: func(r *ownerRun) {
			books := r.judge.booksOf(s)
			start := change{starts: true, budget: 1000, script: &ownScript{sells: "never", decides: decides}, trading: fields{"pause": "0s"}}
			look := func(after time.Duration) {
				r.pass(after)
				r.judge.observe(func() { held = append(held, len(books[0].lots) > 0) })
			}
			r.apply(s, start)
			look(10 * time.Second)
			for _, p := range r.positionsOf(books[0]) {
				r.close(books[0], p)
			}
			r.command(books, func(i *intent) { i.status = finishing }, http.MethodPost, "/baskets/active/stop", nil, nil)
			r.pass(5 * time.Second)
			r.apply(s, start)
			look(20 * time.Second)
			look(20 * time.Second) // in the next candle
		}}}}
		if r, want := runWorld(t, 1, nil, h.run), []bool{true, false, true}; len(r.violations) > 0 || !slices.Equal(held, want) {
			t.Errorf("with decide: %t: it holds coins: %v, want %v; violations %q", decides, held, want, r.violations)
		}
	}
}

func TestClusterThatShutsDownNamesAMissingStopOrder(t *testing.T) {
	useProtocol(t, binanceSpot)
	s := &ownStrategy{kind: manualOrders, name: "manual", symbols: []int{0}}
	routes := []string{"POST /orders", "PATCH /symbols/{symbol}"}
	h := history{faults: true, strategies: []*ownStrategy{s}, actions: []action{{routes: routes, do: func(r *ownerRun) {
		r.buy(s, 0)
		r.insist(http.MethodPost, "/cluster/pin", fields{"symbols": r.symbols[:1], "node": "n3"}, nil) // it stops without a majority
		r.pass(5 * time.Second)
		r.limitRate(8 * time.Second)
		r.apply(s, change{flags: exitFlags{"stop_loss": 0.1}})
		r.shutDown(time.Second)
	}}}}
	if r := runWorld(t, 1, nil, h.run); r.failure() != "" || r.usage[shownRests].Exempt != 1 {
		t.Errorf("%d stop orders are named as missing, want 1; %s", r.usage[shownRests].Exempt, r.failure())
	}
}

// The quorum ends while a stop order is being cancelled, so the log still has it as open.
func TestShutdownNamesAStopOrderWhoseSuccessorWasNotCommitted(t *testing.T) {
	defer func(before time.Duration) { *distance = before }(*distance)
	*distance = 350 * time.Millisecond
	s := &ownStrategy{kind: manualOrders, name: "manual", symbols: []int{0}}
	for _, alone := range []time.Duration{0, 10 * time.Second} { // its trader still runs, or has lost the lease
		h := history{faults: true, strategies: []*ownStrategy{s}, actions: []action{{routes: limitOrders.routes, do: func(r *ownerRun) {
			r.buy(s, 0)
			r.apply(s, change{flags: exitFlags{"stop_loss": 0.05}})
			r.sell(s, "", 1.2)
			r.insist(http.MethodPost, "/cluster/pin", fields{"symbols": r.symbols[:1], "node": "n3"}, nil)
			r.pass(10 * time.Second)
			r.judge.blind(alone + restartBound)
			r.machines["n1"].shutdown()
			r.during(100*time.Millisecond, r.machines["n2"].shutdown)
			r.apply(s, change{flags: exitFlags{"stop_loss": 0.1}})
			r.faulty.Wait()
			time.Sleep(alone)
			r.shutDown(time.Second)
			r.machines["n1"].start()
			r.machines["n2"].start()
			r.judge.blind(restartBound)
			r.pass(restartBound)
			r.judge.observe(func() {
				for _, w := range r.judge.warnings {
					if strings.Contains(w.text, "cancelled manually") {
						t.Errorf("nobody else has cancelled an order: %s", w.text)
					}
				}
			})
		}}}}
		for _, h.protocol = range []protocolName{binanceSpot, okxSpot} {
			useProtocol(t, h.protocol)
			if r := runWorld(t, 1, nil, h.run); r.failure() != "" || r.usage[shownRests].Exempt != 1 {
				t.Errorf("%s, alone for %v: %d stop orders are named as missing, want 1; %s",
					h.protocol, alone, r.usage[shownRests].Exempt, r.failure())
			}
		}
	}
}

// The quorum ends while a buy order is under way or rests, so the log has a position that holds nothing.
func TestShutdownNamesABuyOrderThatCanFillWithoutAStopOrder(t *testing.T) {
	defer func(before time.Duration) { *distance = before }(*distance)
	*distance = 350 * time.Millisecond
	useProtocol(t, okxSpot)
	s := &ownStrategy{kind: manualOrders, name: "manual", symbols: []int{0}}
	for _, c := range []struct {
		name  string
		limit float64 // as a factor of the price; 0: a market order
	}{
		{"a market order fills", 0},
		{"a limit order stays", 0.97},
	} {
		named := false
		h := history{faults: true, strategies: []*ownStrategy{s}, actions: []action{{routes: limitOrders.routes, do: func(r *ownerRun) {
			r.buy(s, 0) // creates the book
			r.apply(s, change{flags: exitFlags{"stop_loss": 0.05}})
			r.sell(s, "", 0)
			book := r.judge.booksOf(s)[0]
			r.insist(http.MethodPost, "/cluster/pin", fields{"symbols": r.symbols[:1], "node": "n3"}, nil)
			r.pass(10 * time.Second)
			r.judge.blind(restartBound)
			r.machines["n1"].shutdown()
			if c.limit > 0 {
				r.buy(s, c.limit)
				r.machines["n2"].shutdown()
			} else {
				r.during(0, func() { // the fill is still on its way to n3
					for filled, end := false, r.now()+5*time.Second; !filled && r.now() < end; time.Sleep(10 * time.Millisecond) {
						r.judge.observe(func() { filled = len(book.lots) > 0 })
					}
					r.machines["n2"].shutdown()
				})
				r.buy(s, 0)
			}
			r.faulty.Wait()
			r.shutDown(time.Second)
			r.machines["n1"].start()
			r.machines["n2"].start()
			r.judge.blind(restartBound)
			r.pass(restartBound)
			r.judge.observe(func() {
				named = slices.ContainsFunc(r.judge.warnings, func(w line) bool { return strings.Contains(w.text, "without a stop order") })
			})
		}}}}
		if r := runWorld(t, 1, nil, h.run); r.failure() != "" || !named {
			t.Errorf("%s: the position is named: %t; %s", c.name, named, r.failure())
		}
	}
}

func TestStopOrderThatWaitsForACancellationRaisesAnAlert(t *testing.T) {
	s := &ownStrategy{kind: manualOrders, name: "manual", symbols: []int{0}}
	h := history{faults: true, strategies: []*ownStrategy{s}, actions: []action{{routes: limitOrders.routes, do: func(r *ownerRun) {
		r.buy(s, 0)
		r.apply(s, change{flags: exitFlags{"take_profit": 0.1}})
		r.pass(5 * time.Second)
		r.breakVenue(time.Minute, func(v *venue) *bool { return &v.losesCancels })
		r.apply(s, change{flags: exitFlags{"stop_loss": 0.1}})
		r.pass(30 * time.Second)
		r.judge.observe(func() {
			if !r.judge.excuses(r.judge.booksOf(s)[0], []alertKind{stopRefused}) {
				t.Error("no alert names the missing stop order")
			}
		})
	}}}}
	for _, h.protocol = range []protocolName{binanceSpot, okxSpot} {
		useProtocol(t, h.protocol)
		if failure := runWorld(t, 1, nil, h.run).failure(); failure != "" {
			t.Errorf("%s: %s", h.protocol, failure)
		}
	}
}

func TestFollowerAnswersWithThePositionThatItHasChanged(t *testing.T) {
	useProtocol(t, binanceSpot)
	s := &ownStrategy{kind: manualOrders, name: "manual", symbols: []int{0}}
	h := history{faults: true, strategies: []*ownStrategy{s}, actions: []action{{routes: limitOrders.routes, do: func(r *ownerRun) {
		r.buy(s, 0)
		r.apply(s, change{flags: exitFlags{"stop_loss": 0.05}}) // so that no order delays the answers
		r.insist(http.MethodPost, "/cluster/pin", fields{"symbols": r.symbols[:1], "node": "n1"}, nil)
		r.insist(http.MethodPost, "/cluster/transfer-leader", fields{"node": "n2"}, nil)
		r.pass(5 * time.Second)
		_, p := r.heldPosition(s, 0)
		for stop := 80; stop < 90; stop++ {
			var answer api.Position
			r.insist(http.MethodPost, "/positions/exits", requestFor(p, fields{stopField: fmt.Sprint(stop)}), &answer)
			if answer.Stop.InexactFloat64() != float64(stop) {
				t.Errorf("the answer has the stop %s, want %d", answer.Stop, stop)
			}
		}
	}}}}
	if failure := runWorld(t, 1, nil, h.run).failure(); failure != "" {
		t.Error(failure)
	}
}

// TestKnownHistoriesBreakNoRule has histories that once did, in both protocols.
func TestKnownHistoriesBreakNoRule(t *testing.T) {
	naive := &ownStrategy{kind: builtIn, name: "naive", base: "naive", symbols: []int{0}}
	mine := &ownStrategy{kind: scripted, name: "mine", symbols: []int{0}}
	start := func(r *ownerRun, script ownScript) {
		script.sells, script.decides = "never", true
		r.apply(mine, change{starts: true, budget: 1000, script: &script, flags: exitFlags{"stop_loss": 0.2},
			trading: fields{"pause": "1h"}, mean: func(i *intent) { i.pauses = true }})
		r.pass(20 * time.Second)
	}
	for name, do := range map[string]func(*ownerRun){
		"a partly filled purchase gets its take-profit without a stop-loss": func(r *ownerRun) {
			r.apply(naive, change{starts: true, budget: 1000, flags: exitFlags{"take_profit": 0.03},
				trading: fields{"strategy": "naive", "params": builtInParams["naive"]}})
			r.pass(5 * time.Second)
			r.fillPart(r.judge.markets[0], exchange.Buy, 0.3)
		},
		"partial sales beside a buy order do not delay the stop order": func(r *ownerRun) {
			start(r, ownScript{legs: true})
			for range 3 {
				r.fillPart(r.judge.markets[0], exchange.Sell, 0.1)
				r.pass(8 * time.Second)
			}
		},
		"an own stop between two ticks does not delay a nearer stop-loss": func(r *ownerRun) {
			start(r, ownScript{stop: 88.05, target: true})
			r.changeSymbol(r.symbols[0], enlargeTick)
			r.shutDown(time.Second) // a node reads the filters at its start
			r.pass(time.Minute)
			r.apply(mine, change{flags: exitFlags{"take_profit": 0.1}})
			r.pass(5 * time.Second)
			r.apply(mine, change{flags: exitFlags{"stop_loss": 0.05}})
			r.pass(actBound)
		},
		"a refused OCO reveals a larger tick": func(r *ownerRun) {
			start(r, ownScript{target: true})
			r.changeSymbol(r.symbols[0], enlargeTick)
			r.apply(mine, change{flags: exitFlags{"stop_loss": 0.0503}})
			r.pass(actBound)
			r.judge.observe(func() {
				if !r.judge.covers(r.judge.booksOf(mine)[0], 0, 94.8, 0) {
					t.Error("no stop order rests at the larger tick")
				}
			})
		},
		"a take-profit whose first attempt has no answer begins the pause": func(r *ownerRun) {
			r.changeVenue(func(v *venue) { v.losesSale = map[string]bool{r.symbols[0]: true} })
			start(r, ownScript{target: true})
			r.pass(10 * time.Second)
			r.move(r.symbols[0], scriptTarget+1)
			r.move(r.symbols[0], 100)
			r.pass(3 * time.Minute)
		},
	} {
		h := history{strategies: []*ownStrategy{naive, mine}, actions: []action{{routes: settingsRoutes, do: do}}}
		for _, h.protocol = range []protocolName{binanceSpot, okxSpot} {
			useProtocol(t, h.protocol)
			if failure := runWorld(t, 1, nil, h.run).failure(); failure != "" {
				t.Errorf("%s, %s: %s", name, h.protocol, failure)
			}
		}
	}
}

func TestForecastHasThePurchaseThatAnotherBooksSaleAllows(t *testing.T) {
	useProtocol(t, binanceSpot)
	defer func(before bool) { *patient = before }(*patient)
	*patient = true
	mix := &ownStrategy{kind: weighted, name: "mix", symbols: []int{0}}
	dca := &ownStrategy{kind: builtIn, name: "dca", base: "dca", symbols: []int{1}}
	routes := slices.Concat(settingsRoutes, []string{"PUT /limits"})
	h := history{strategies: []*ownStrategy{mix, dca}, actions: []action{{routes: routes, do: func(r *ownerRun) {
		r.setLimits(map[string]float64{"budget": 1100})
		r.apply(mix, change{starts: true, budget: 1000, weights: []float64{1}})
		r.apply(dca, change{starts: true, budget: 1000, trading: fields{"strategy": "dca", "params": builtInParams["dca"]}})
		r.apply(mix, change{viaStart: true, weights: []float64{0}})
	}}}}
	if r := runWorld(t, 1, nil, h.run); r.failure() != "" || r.usage[forecastHolds].Checked != 4 {
		t.Errorf("%d forecasts were compared, want 4; %s", r.usage[forecastHolds].Checked, r.failure())
	}
}

// routesWithoutTrading are the routes other than GET that change neither orders nor what protects positions.
var routesWithoutTrading = []string{
	"POST /previews/stop", "POST /previews/deal",
	"POST /replay", "POST /scripts/check", "POST /previews", "POST /previews/weights", "POST /previews/live", "POST /backtests", "DELETE /backtests/{id}", // research
	"POST /searches", "DELETE /searches/{id}", "POST /history/fetch", "POST /history/downloads", "DELETE /history/downloads/{symbol}", "POST /history/files",
	"POST /session", "DELETE /session", "POST /tokens", "DELETE /tokens/{name}", "POST /cluster/invite", "POST /cluster/rotate-secret", // access
	"POST /cluster/remove", "POST /cluster/readmit", "POST /drill", // to symbols, these are a node that is drained, joins or is killed
}

func TestEveryRouteThatChangesTradingIsAnActionOfTheOwner(t *testing.T) {
	description, err := os.ReadFile("../api/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	known := slices.Clone(routesWithoutTrading)
	for _, k := range slices.Concat(actionKinds(), controlKinds(), dealKinds()) {
		known = append(known, k.routes...)
	}
	for _, route := range forecastRoutes {
		known = append(known, strings.Replace(route, " ", " "+api.DryRunPath, 1))
	}
	var path string
	var routes []string
	for _, m := range regexp.MustCompile(`(?m)^  '?/api/v1(\S+?)'?:$|^    (post|put|patch|delete):$`).FindAllStringSubmatch(string(description), -1) {
		if path = cmp.Or(m[1], path); m[2] != "" {
			routes = append(routes, strings.ToUpper(m[2])+" "+path)
		}
	}
	for _, route := range routes {
		if !slices.Contains(known, route) {
			t.Errorf("%s is no action of the owner: add one to owner_actions_test.go, or list it in routesWithoutTrading", route)
		}
	}
	for _, route := range known {
		if !slices.Contains(routes, route) {
			t.Errorf("the API has no route %s", route)
		}
	}
}
