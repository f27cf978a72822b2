package integration_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// signalledRun has the basket deals, which waits for signals 250 ms from its exchange.
type signalledRun struct {
	*farRun
	kill  func()
	fills []sim.JournalEntry // guarded by mu
	sent  int
}

// oneSafetyOrder has dca buy at 100 and 95, and sell 2 % above its average.
const oneSafetyOrder = `"strategy":"dca","params":{"safety_orders":"1","deviation":"0.05","profit_target":"0.02"}`

func startSignalled(t *testing.T, protocol string, nodes int, trading string) *signalledRun {
	r := &signalledRun{farRun: newGridRun(t, protocol)}
	r.mu.Lock()
	r.follow = func(e sim.JournalEntry) {
		if e.Event == sim.JournalFill {
			r.fills = append(r.fills, e)
		}
	}
	r.mu.Unlock()
	start := r.startOne
	if nodes == 3 {
		start = r.startThree
	}
	r.kill = start(new(atomic.Bool))
	if trading != "" {
		r.send("POST /baskets/deals/start", `{"symbols":ALL,"on_signal":true,"trading":{"budget":"1000",`+trading+`}}`)
		time.Sleep(10 * time.Second)
	}
	return r
}

// message returns a signal with an id of its own.
func (r *signalledRun) message(action string, fields ...string) string {
	r.sent++
	return fmt.Sprintf(`{"request_id":"%d","symbol":FIRST,"action":%q%s}`, r.sent, action, strings.Join(slices.Insert(fields, 0, ""), ","))
}

// deliver sends a message until a node has stored it, and compares its status with the allowed ones.
func (r *signalledRun) deliver(message string, allowed ...portfolio.Fate) (a api.SignalAnswer) {
	r.t.Helper()
	var status int
	var text []byte
	r.until(func() bool {
		status, text = r.call("POST /baskets/deals/signals", message)
		return status != http.StatusServiceUnavailable
	})
	if status == http.StatusConflict {
		a.Fate, a.Reason = portfolio.Refused, string(text)
	} else if err := json.Unmarshal(text, &a); err != nil {
		r.t.Fatal(err)
	}
	if !slices.Contains(allowed, a.Fate) {
		r.t.Fatalf("%s: status %d: %s, want %s", message, status, text, allowed)
	}
	return a
}

func (r *signalledRun) signal(action string, want portfolio.Fate, fields ...string) api.SignalAnswer {
	r.t.Helper()
	return r.deliver(r.message(action, fields...), want)
}

// traded returns the journal's fills, such as "BUY 100, SELL 102".
func (r *signalledRun) traded() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []string
	for _, e := range r.fills {
		all = append(all, fmt.Sprint(e.Side, " ", e.Price.Round(0)))
	}
	return strings.Join(all, ", ")
}

// wantFills compares the journal's fills after a time.
func (r *signalledRun) wantFills(after time.Duration, want string) {
	r.t.Helper()
	time.Sleep(after)
	if got := r.traded(); got != want {
		all, _ := r.Signals(r.t.Context(), "deals", 10)
		r.t.Fatalf("fills %q, want %q; signals %+v", got, want, all)
	}
}

func (r *signalledRun) wantNoOrders() {
	r.t.Helper()
	if r.symbolsWith(isOpen) > 0 {
		r.t.Error("the exchange has open orders")
	}
}

func (r *signalledRun) wantAnswer(route string, texts ...string) {
	r.t.Helper()
	_, answer := r.call(route, "")
	for _, text := range texts {
		if absent, negated := strings.CutPrefix(text, "!"); strings.Contains(string(answer), absent) == negated {
			r.t.Errorf("%s: want %q: %s", route, text, answer)
		}
	}
}

const (
	soon = 10 * time.Second
	// afterAKill is longer than a node waits for an order with an unknown outcome.
	afterAKill = 100 * time.Second
)

func TestOneEntryMakesOneDealAndAnExitSellsAfterAKillAtAnyMoment(t *testing.T) {
	for _, action := range []string{"enter_long", "exit_long"} {
		for after := time.Duration(0); after < 1300*time.Millisecond; after += 210 * time.Millisecond {
			t.Run(fmt.Sprintf("%s/%s", action, after), func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					r := startSignalled(t, "binance", 3, oneSafetyOrder)
					want := "BUY 100, SELL 102"
					if action == "exit_long" {
						r.signal("enter_long", portfolio.Accepted)
						r.wantFills(soon, "BUY 100")
						want = "BUY 100, SELL 100"
					}
					message := r.message(action)
					r.deliver(message, portfolio.Accepted)
					time.Sleep(after)
					r.kill()
					r.deliver(message, portfolio.Accepted, portfolio.Done) // its sender repeats it
					r.until(func() bool {
						latest, err := r.Signals(t.Context(), "deals", 1)
						return err == nil && latest[0].Fate == portfolio.Done && (action == "exit_long" || r.symbolsWith(isOpenSale) > 0)
					})
					r.price.Store(103)
					r.wantFills(2*soon, want)
					r.wantNoOrders()
				})
			})
		}
	}
}

func isOpenSale(o sim.JournalEntry) bool { return isOpen(o) && o.Side == exchange.Sell }

func TestDealsOnSignals(t *testing.T) {
	const accepted, unchanged, refused = portfolio.Accepted, portfolio.Unchanged, portfolio.Refused
	timeNow := func() string { return fmt.Sprintf(`"time":%q`, time.Now().UTC().Format(time.RFC3339)) }
	for _, tt := range []struct {
		name, protocol, trading string
		play                    func(*signalledRun)
	}{
		{"one signal makes exactly one deal", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.wantFills(time.Minute, "")
			r.wantAnswer("GET /why?name=deals", "an entry signal", `!"blocked"`, "!portfolio")
			r.signal("enter_long", accepted)
			r.wantFills(soon, "BUY 100")
			r.price.Store(94)
			r.wantFills(soon, "BUY 100, BUY 95")
			r.price.Store(101)
			r.wantFills(time.Minute, "BUY 100, BUY 95, SELL 100")
			r.wantNoOrders()
		}},
		{"restarts multiply no deals", "okx", oneSafetyOrder, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.wantFills(soon, "BUY 100")
			r.kill()
			r.price.Store(103)
			r.kill()
			r.wantFills(soon, "BUY 100, SELL 102")
			r.kill()
			r.wantFills(afterAKill, "BUY 100, SELL 102")
		}},
		{"two signals arrive together", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.signal("enter_long", unchanged)
			r.wantFills(soon, "BUY 100")
			r.price.Store(103)
			r.wantFills(time.Minute, "BUY 100, SELL 102")
		}},
		{"an exit and an entry come in one second, and their copies in the next", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.wantFills(soon, "BUY 100")
			for _, want := range []portfolio.Fate{accepted, unchanged} {
				second := timeNow()
				r.signal("exit_long", want, second)
				r.signal("enter_long", want, second)
				time.Sleep(time.Second)
			}
			r.wantFills(time.Minute, "BUY 100, SELL 100, BUY 100")
			r.wantAnswer("GET /positions?closed=true", `"exit":"signal"`, "an exit signal closed the deal")
		}},
		{"a signal starts no stopped basket", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.send("POST /baskets/deals/stop", "")
			r.signal("enter_long", refused)
			r.wantFills(soon, "")
			r.wantAnswer("GET /overview", "Basket deals has refused signal 1 (CAAXUSDT enter long)", "!ortfolio")
			r.send("POST /baskets/deals/start", "{}")
			r.wantFills(time.Minute, "")
		}},
		{"the strategy's condition must hold too", "binance", `"strategy":"dca","params":{"rsi_below":"30"}`, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.wantFills(6*time.Minute, "")
			r.wantAnswer("GET /overview", "In basket deals, signal 1 (CAAXUSDT enter long) has expired")
		}},
		{"an entry counts while the log lacks the last sale", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.wantFills(soon, "BUY 100")
			r.price.Store(103)
			r.until(func() bool { return r.symbolsWith(isOpenSale) == 0 })
			time.Sleep(20 * time.Millisecond)
			r.signal("enter_long", unchanged)
			r.wantFills(soon, "BUY 100, SELL 102, BUY 103")
		}},
		{"an exit waits for no minimum profit", "binance", `"strategy":"dca","params":{"profit_target":"0.1"}`, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.wantFills(soon, "BUY 100")
			r.price.Store(101) // 0.8 % after fees
			time.Sleep(2 * time.Second)
			if a := r.signal("exit_long", unchanged, `"min_profit":"1%"`); !strings.Contains(a.Reason, "of 0.79 % is below min_profit 1 %") {
				r.t.Errorf("reason %q", a.Reason)
			}
			r.price.Store(102)
			r.wantFills(soon, "BUY 100")
			if a := r.signal("exit_long", unchanged, `"min_profit":"15%"`); !strings.Contains(a.Reason, "below min_profit 15 %") {
				r.t.Errorf("reason %q, want the minimum of 15 %%", a.Reason)
			}
			r.signal("exit_long", accepted, `"min_profit":"1%"`)
			r.wantFills(soon, "BUY 100, SELL 102")
		}},
		{"a halt delays an entry, and no exit", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.send("POST /halt", `{"level":"halt"}`)
			r.signal("enter_long", accepted)
			r.wantFills(time.Minute, "")
			r.wantAnswer("GET /baskets/deals/signals", "halted")
			r.send("POST /halt", `{"level":""}`)
			r.wantFills(soon, "BUY 100")
			r.send("POST /halt", `{"level":"halt"}`)
			r.signal("exit", accepted)
			r.wantFills(soon, "BUY 100, SELL 100")
		}},
		{"a finishing deal keeps its safety order, and takes its exit", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.wantFills(soon, "BUY 100")
			r.send("POST /baskets/deals/finish", "")
			r.price.Store(94)
			r.wantFills(soon, "BUY 100, BUY 95")
			r.signal("exit_long", accepted)
			r.wantFills(soon, "BUY 100, BUY 95, SELL 94")
			r.wantAnswer("GET /baskets", `"status":"off"`)
		}},
		{"an accepted exit sells despite a stop", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.wantFills(soon, "BUY 100")
			r.signal("exit_long", accepted)
			r.send("POST /baskets/deals/stop-now", "{}")
			r.wantFills(soon, "BUY 100, SELL 100")
		}},
		{"a loss counts for the budget and for max_losses", "binance", oneSafetyOrder + `,"max_losses":"1"`, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			r.wantFills(soon, "BUY 100")
			r.price.Store(96)
			time.Sleep(2 * time.Second)
			r.signal("exit_long", accepted)
			r.wantFills(soon, "BUY 100, SELL 96")
			r.signal("enter_long", portfolio.Refused)
			r.wantFills(time.Minute, "BUY 100, SELL 96")
			r.wantAnswer("GET /baskets", `"present_budget":"970"`, "max_losses") // it falls in steps of 1 %
		}},
		{"a grid runs through a restart until its exit", "binance",
			`"strategy":"grid","stop_loss":"0.2","params":{"lower":"90","upper":"110","levels":"4"}`,
			func(r *signalledRun) {
				r.wantNoOrders()
				r.signal("enter_long", accepted)
				time.Sleep(6 * time.Minute)
				r.shutDown()
				r.wantNoOrders()
				r.start()
				time.Sleep(2 * soon)
				r.price.Store(94)
				r.wantFills(soon, "BUY 95")
				r.price.Store(101)
				r.wantFills(soon, "BUY 95, SELL 100")
				r.signal("exit_long", accepted)
				r.wantFills(soon, "BUY 95, SELL 100")
				r.wantNoOrders()
			}},
		{"a grid's range lies around the price of its entry", "binance", `"strategy":"grid"`, func(r *signalledRun) {
			r.price.Store(109)
			time.Sleep(6 * time.Minute)
			r.signal("enter_long", accepted)
			time.Sleep(soon)
			if open, _ := r.gridOrders(); len(open) != 5 || !slices.Contains(open, "BUY 98.1") {
				r.t.Errorf("the orders are %q, want five down to 10 %% below 109", open)
			}
		}},
		{"also if the entry follows an exit at once", "binance", `"strategy":"grid"`, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			time.Sleep(soon)
			r.price.Store(109)
			time.Sleep(soon)
			r.signal("exit_long", accepted)
			r.signal("enter_long", accepted)
			time.Sleep(soon)
			if open, _ := r.gridOrders(); len(open) != 5 || !slices.Contains(open, "BUY 98.1") {
				r.t.Errorf("the orders are %q, want five down to 10 %% below 109", open)
			}
		}},
		{"dca-short follows short signals", "futures", `"strategy":"dca-short"`, func(r *signalledRun) {
			r.signal("enter_long", unchanged)
			time.Sleep(time.Second)
			r.signal("enter_short", accepted)
			r.wantFills(soon, "SELL 100")
			r.signal("exit_long", unchanged)
			r.signal("exit_short", unchanged, `"min_profit":"0%"`)
			r.signal("enter_long", accepted)
			r.wantFills(soon, "SELL 100, BUY 100")
			r.wantNoOrders()
		}},
		{"on paper", "paper-okx", oneSafetyOrder, func(r *signalledRun) {
			r.signal("enter_long", accepted)
			time.Sleep(soon)
			r.wantAnswer("GET /baskets", `"signal":"deal"`)
			r.signal("exit_long", accepted, `"min_profit":"-1%"`)
			time.Sleep(soon)
			r.wantAnswer("GET /baskets", `"signal":"wait"`, `"open":0`)
			r.wantAnswer("GET /baskets/deals/signals", `"traded":{"CAAX-USDT":"-`, `!"accepted"`)
		}},
		{"without the flag it trades by itself again", "binance", oneSafetyOrder, func(r *signalledRun) {
			r.send("POST /baskets/deals/start", `{"on_signal":false}`)
			r.wantFills(soon, "BUY 100")
			r.wantAnswer("GET /baskets/deals/signals", "basket deals takes no signals")
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) { tt.play(startSignalled(t, tt.protocol, 1, tt.trading)) })
		})
	}
}

func TestScriptBuysOnlyAfterAnEntry(t *testing.T) {
	withScriptsInVirtualTime(t, func(t *testing.T) {
		r := startSignalled(t, "binance", 1, "")
		r.send("POST /strategies", `{"name":"always","source":"timeframe, warmup = '1m', 1\nentry, exit = close > 99, False"}`)
		r.send("POST /baskets/deals/start", `{"symbols":ALL,"on_signal":true,"trading":{"budget":"1000","strategy":"always"}}`)
		r.wantFills(3*time.Minute, "")
		r.signal("enter_long", portfolio.Accepted)
		r.wantFills(time.Minute, "BUY 100")
		r.signal("exit_long", portfolio.Accepted)
		r.wantFills(3*time.Minute, "BUY 100, SELL 100")
	})
}

func TestBadSignalsAndSettingsForDealsAreRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startSignalled(t, "binance", 1, oneSafetyOrder)
		r.send("POST /baskets/p/start", `{"symbols":ALL,"trading":{"budget":"100"}}`)
		const signals = "POST /baskets/deals/signals"
		for _, tt := range []struct{ route, body, want string }{
			{signals, r.message("enter_long", `"weight":0.5`), "no weight, part or price"},
			{signals, r.message("enter_long", `"stop_loss":5`), "leave out stop_loss"},
			{signals, r.message("exit_long", `"min_profit":1`), "such as 1%"},
			{signals, r.message("buy"), "enter_long or exit_long"},
			{signals, r.message("exit_long", `"min_profit":""`), "such as 1%"},
			{signals, r.message("buy"), "do not say what to hold"},
			{signals, `{"request_id":"x","symbol":"BTC","action":"enter_long"}`, "not among the basket's symbols"},
			{"POST /baskets/p/signals", r.message("exit", `"minProfit":"1%"`), "a portfolio sells at any price"},
			{"POST /baskets/p/start", `{"on_signal":true}`, "a portfolio always takes signals"},
			{"POST /baskets/q/start", `{"symbols":ALL,"on_signal":true,"trading":{"budget":"100"}}`, "add --strategy"},
			{"POST /baskets/deals/start", `{"max_delay":"-1s"}`, "want a number with a unit"},
			{"PATCH /baskets/deals", `{"trading":{"signal":"entry"}}`, "only a basket sets it"},
		} {
			if status, answer := r.call(tt.route, tt.body); status/100 != 4 || !strings.Contains(string(answer), tt.want) {
				t.Errorf("%s: status %d: %s, want %q", tt.body, status, answer, tt.want)
			}
		}
		r.wantFills(soon, "")
		r.send("POST /baskets/deals/start", `{"max_delay":"1m"}`)
		all, err := r.Baskets(t.Context())
		if err != nil || all[0].Cash != nil || *all[0].MaxDelay != strategy.Minute {
			t.Errorf("baskets %+v, %v; want deals with a delay of 1m, and no weights", all, err)
		}
	})
}

func TestRankedBasketRefusesANameThatIsNoMarket(t *testing.T) {
	n := stoppedBasket(t)
	if _, err := n.StartBasket(t.Context(), "top", api.BasketChange{OnSignal: new(true)}); err != nil {
		t.Fatal(err)
	}
	for symbol, isMarket := range map[string]bool{"BTC": true, "ETHUSDT": true, "BTCUSDT.P": true, "BTCC": false} {
		_, err := n.Signal(t.Context(), "top", api.Signal{RequestID: symbol, Symbol: symbol, Position: "flat"})
		if isMarket && err != nil || !isMarket && !strings.Contains(fmt.Sprint(err), "is no market in USDT") {
			t.Errorf("%s: %v", symbol, err)
		}
	}
}

func TestAlertNeedsThePercentSignForALargeMinimumProfit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newActiveExchange(t, "BTCUSDT")
		n := startNode(t, func(c *node.Config) { c.Exchange, c.SignalHTTP = m.url, "127.0.0.1:0" })
		change := api.BasketChange{Symbols: []string{"BTC"}, OnSignal: new(true), Trading: []byte(`{"strategy":"dca","budget":"1000"}`)}
		if _, err := n.StartBasket(t.Context(), "deals", change); err != nil {
			t.Fatal(err)
		}
		made, err := n.NewSecret(t.Context(), "deals")
		if err != nil {
			t.Fatal(err)
		}
		for profit, want := range map[string]string{"0.5": "would be 50 %: add the percent sign", "50%": "unchanged", "0.05": "unchanged"} {
			message := fmt.Sprintf(`{"request_id":"%d","symbol":"BTC","action":"exit","min_profit":%q}`, len(profit), profit)
			url := fmt.Sprintf("http://127.0.0.1:%d/signals/deals/%s", made.Port, made.Secret)
			answer, err := httpClient(t).Post(url, "text/plain", strings.NewReader(message))
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(answer.Body)
			if err = errors.Join(err, answer.Body.Close()); err != nil || !strings.Contains(string(text), want) {
				t.Errorf("%s: %s, %v; want %q", profit, text, err, want)
			}
		}
	})
}

func TestExitAfterARestoreSellsADealThatTheBackupLacks(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.call("POST /baskets/deals/start", `{"symbols":["LTCUSDT"],"on_signal":true,"trading":{"budget":"1000",`+oneSafetyOrder+`}}`, nil)
		r.backUp()
		r.call("POST /baskets/deals/signals", `{"request_id":"1","symbol":"LTC","action":"enter_long"}`, nil)
		r.price("100")
		r.wantHeld("4.995")
		r.restore()
		r.call("POST /baskets/deals/signals", `{"request_id":"2","symbol":"LTC","action":"exit_long"}`, nil)
		r.settle()
		r.price("100")
		r.wantHeld("0")
		if open := r.engine.OpenOrders("hedgehog", "LTCUSDT"); len(open) > 0 || !r.engine.Free("hedgehog", "LTC").IsZero() {
			r.t.Errorf("the account has %s LTC and the orders %+v, want neither", r.engine.Free("hedgehog", "LTC"), open)
		}
	})
}

func TestEntryCountsOnceARestoreHasFoundNoDeal(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.call("POST /baskets/deals/start", `{"symbols":["LTCUSDT"],"on_signal":true,"trading":{"budget":"1000",`+oneSafetyOrder+`}}`, nil)
		for _, action := range []string{"enter_long", "exit_long"} {
			r.call("POST /baskets/deals/signals", `{"request_id":"`+action+`","symbol":"LTC","action":"`+action+`"}`, nil)
			r.price("100")
		}
		r.backUp()
		r.restore()
		r.settle()
		r.call("POST /baskets/deals/signals", `{"request_id":"3","symbol":"LTC","action":"enter_long"}`, nil)
		r.price("100")
		if open := r.engine.OpenOrders("hedgehog", "LTCUSDT"); len(open) != 2 {
			r.t.Errorf("the orders are %+v, want the safety order and the take-profit of a new deal", open)
		}
	})
}

func TestStrategyWithItsOwnEntryWarnsThatASignalOnlyPermitsIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startSignalled(t, "binance", 1, "")
		for name, warns := range map[string]bool{"trend": true, "dca": false} {
			body := `{"symbols":ALL,"on_signal":true,"trading":{"budget":"1000","strategy":"` + name + `"}}`
			if got := strings.Join(r.send("POST /baskets/"+name+"/start", body), " "); strings.Contains(got, "only permits a deal") != warns {
				t.Errorf("%s has the warnings %q", name, got)
			}
		}
	})
}
