package gate_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/gate"
	"hedgehog/strategy/portfolio"
)

const start = 20_000 * exchange.Day

func dec(text string) decimal.Decimal {
	d, err := decimal.NewFromString(text)
	if err != nil {
		panic(err)
	}
	return d
}

// play is a gate of the symbols A, B and C with two places. It does what the log and the traders do.
type play struct {
	t       *testing.T
	state   *gate.State
	basket  gate.Basket
	now     exchange.Micros
	price   string // for a minimum profit; the fee is 0.1 %
	records map[int64]portfolio.Record
}

func newPlay(t *testing.T, strategyName string) *play {
	p := &play{t: t, state: &gate.State{MaxDelay: portfolio.DefaultMaxDelay}, now: start, price: "100"}
	p.basket = gate.NewBasket(strategyName, 2)
	p.basket.Members = []string{"A", "B", "C"}
	p.records = make(map[int64]portfolio.Record)
	return p
}

// store keeps the changed records, and passes the state through JSON.
func (p *play) store() {
	for _, r := range p.state.TakeChanged() {
		p.records[r.Number] = *r
	}
	text, err := json.Marshal(p.state)
	if err != nil {
		p.t.Fatal(err)
	}
	p.state = new(gate.State)
	if err := json.Unmarshal(text, p.state); err != nil {
		p.t.Fatal(err)
	}
}

// at moves the clock to a second.
func (p *play) at(second exchange.Micros) {
	p.now = start + second*exchange.Second
	p.state.Advance(p.now, p.basket)
	p.store()
}

type option func(*portfolio.Signal)

func sentAt(second exchange.Micros) option {
	return func(s *portfolio.Signal) { s.Time = start + second*exchange.Second }
}
func closing(direction string) option { return func(s *portfolio.Signal) { s.Closes = direction } }
func from(profit string) option       { return func(s *portfolio.Signal) { s.MinProfit = new(dec(profit)) } }
func link(from, to string) option {
	return func(s *portfolio.Signal) { s.Link = portfolio.Link{From: from, To: to} }
}

func (p *play) send(symbol, weight string, options ...option) portfolio.Record {
	s := portfolio.Signal{Weights: map[string]decimal.Decimal{symbol: dec(weight)}}
	for _, o := range options {
		o(&s)
	}
	number := p.state.Receive(s, gate.Arrival{Time: p.now, Price: dec(p.price), Fee: dec("0.001")}, p.basket).Number
	p.store()
	return p.records[number]
}

func (p *play) enter(symbol string, options ...option) portfolio.Record {
	return p.send(symbol, "1", options...)
}
func (p *play) exit(symbol string, options ...option) portfolio.Record {
	return p.send(symbol, "0", options...)
}

// step commits a step. Unless the gate admits it, the positions that change adds without a fill are refused.
func (p *play) step(symbol string, change func(*strategy.Step)) (mayOpen bool) {
	before := p.basket.Books[symbol]
	s := strategy.Step{BookState: before, Time: p.now}
	s.Symbol = symbol
	change(&s)
	mayOpen = p.state.Step(&s, &before)
	for _, position := range s.Positions {
		if position.Number >= before.NextNumber && position.Since == 0 && !mayOpen {
			s.Totals.Positions--
		}
	}
	p.basket.Books[symbol] = s.BookState
	p.state.Advance(p.now, p.basket)
	p.store()
	return mayOpen
}

var purchase = strategy.Order{Order: exchange.Order{Side: exchange.Buy}}

func opening(s *strategy.Step) {
	s.Positions = append(s.Positions, &strategy.Position{Number: s.NextNumber, Orders: []strategy.Order{purchase}})
	s.NextNumber++
	s.Totals.Positions++
}

// filling buys one coin for 100.
func filling(s *strategy.Step) {
	s.Positions = append(s.Positions, &strategy.Position{Number: s.NextNumber - 1, Since: s.Time, Orders: []strategy.Order{purchase}})
	t := &s.Totals
	t.Held = t.Held.Add(dec("1"))
	t.Invested, t.Cash = t.Invested.Add(dec("100")), t.Cash.Sub(dec("100"))
}

// selling ends the book's position with a sale at a time, for 110 a coin.
func selling(at exchange.Micros, exit strategy.ExitReason) func(*strategy.Step) {
	return func(s *strategy.Step) {
		sale := strategy.Order{Order: exchange.Order{Side: exchange.Sell, ExecutedQuantity: s.Totals.Held, UpdateTime: at}}
		ended := &strategy.Position{Number: s.NextNumber - 1, Since: start, End: s.Time, Orders: []strategy.Order{purchase, sale}}
		ended.Exit = exit
		s.Positions = append(s.Positions, ended)
		s.Totals = strategy.Totals{Cash: s.Totals.Cash.Add(s.Totals.Held.Mul(dec("110")))}
	}
}

func cancelling(s *strategy.Step) {
	s.Positions = append(s.Positions, &strategy.Position{Number: s.NextNumber - 1, End: s.Time, Orders: []strategy.Order{purchase}})
	s.Totals.Positions--
}

// buy begins a deal, which the gate must admit.
func (p *play) buy(symbol string) {
	p.t.Helper()
	p.wantOpening(symbol, true)
	p.step(symbol, filling)
}

func (p *play) sell(symbol string) { p.step(symbol, selling(p.now, "")) }

// deal gives a symbol a deal with one coin, by an entry without a time.
func (p *play) deal(symbol string) {
	p.t.Helper()
	p.enter(symbol)
	p.buy(symbol)
}

func (p *play) wantOpening(symbol string, want bool) {
	p.t.Helper()
	if got := p.step(symbol, opening); got != want {
		p.t.Errorf("%s may open a position: %t, want %t", symbol, got, want)
	}
}

func (p *play) wantReason(r portfolio.Record, want string) {
	p.t.Helper()
	if !strings.Contains(r.Reason, want) {
		p.t.Errorf("signal %d has the reason %q, want %q", r.Number, r.Reason, want)
	}
}

// want compares the statuses of all signals, and what they ask of A.
func (p *play) want(statuses string, signal strategy.Signal) {
	p.t.Helper()
	var got []string
	for n := range len(p.records) {
		got = append(got, string(p.records[int64(n+1)].Fate))
	}
	if strings.Join(got, " ") != statuses || p.state.Signal("A") != signal {
		p.t.Errorf("statuses %q, and A has %s; want %q and %s\n%+v", got, p.state.Signal("A"), statuses, signal, p.records)
	}
}

func TestRules(t *testing.T) {
	const wait, entry, exit = strategy.SignalWait, strategy.SignalEntry, strategy.SignalExit
	for _, tt := range []struct {
		name     string
		strategy string
		play     func(*play)
		statuses string
		signal   strategy.Signal
	}{
		{"nothing opens without an entry", "dca", func(p *play) { p.enter("B"); p.wantOpening("A", false) }, "accepted", wait},
		{"an entry makes one deal", "dca", func(p *play) { p.deal("A"); p.sell("A"); p.wantOpening("A", false) }, "done", wait},
		{"an order without a fill leaves the entry", "dca", func(p *play) {
			p.enter("A")
			p.wantOpening("A", true)
			p.step("A", cancelling)
			p.wantOpening("A", true)
		}, "accepted", entry},
		{"the step that ends a deal begins no other", "dca", func(p *play) {
			p.deal("A")
			p.at(60)
			if p.step("A", func(s *strategy.Step) { selling(p.now, "")(s); opening(s) }) {
				p.t.Error("the next deal may begin")
			}
			p.enter("A", sentAt(59))
		}, "done outdated", wait},
		{"a deal may open further positions", "script", func(p *play) { p.deal("A"); p.wantOpening("A", true) }, "done", wait},
		{"two entries together make one deal", "dca", func(p *play) { p.enter("A"); p.enter("A"); p.buy("A") }, "done unchanged", wait},
		{"an entry during a deal is not kept", "dca", func(p *play) { p.deal("A"); p.enter("A"); p.at(9); p.sell("A") },
			"done unchanged", wait},
		{"waiting entries take places", "dca", func(p *play) {
			p.enter("B")
			p.deal("C")
			p.wantReason(p.enter("A"), "--hold 2")
			p.at(9)
			p.sell("C")
		}, "accepted done unchanged", wait},
		{"a deal that is being sold frees its place", "dca", func(p *play) { p.deal("B"); p.deal("C"); p.exit("C"); p.enter("A") },
			"done done accepted accepted", entry},
		{"an entry expires", "dca", func(p *play) {
			p.enter("A")
			p.at(300)
			p.want("accepted", entry)
			p.now = p.state.Due("A")
			p.wantOpening("A", false)
		}, "expired", wait},
		{"an old entry is refused, but no old exit", "dca", func(p *play) {
			p.deal("A")
			p.at(400)
			p.enter("B", sentAt(99))
			p.exit("A", sentAt(1))
		}, "done refused accepted", exit},
		{"an exit ends a waiting entry", "dca", func(p *play) { p.enter("A"); p.exit("A"); p.wantOpening("A", false) },
			"superseded done", wait},
		{"an entry waits for the sale before it", "dca", func(p *play) {
			p.deal("A")
			p.exit("A", sentAt(0))
			p.enter("A", sentAt(0))
			p.step("A", filling) // a safety order of the former deal
			p.want("done accepted accepted", exit)
			p.sell("A")
		}, "done done accepted", entry},
		{"the sale of a remainder uses no entry up", "dca", func(p *play) {
			p.enter("A")
			p.step("A", func(s *strategy.Step) {
				s.Positions = []*strategy.Position{{Number: s.NextNumber, Since: s.Time}}
				s.NextNumber++
				s.Totals.Positions++
			})
			p.step("A", func(s *strategy.Step) { s.Totals.Positions-- })
		}, "accepted", entry},
		{"a late exit leaves the next deal", "dca", func(p *play) { p.at(60); p.deal("A"); p.exit("A", sentAt(59)) },
			"done outdated", wait},
		{"an exit outdates the entry that it has overtaken", "dca", func(p *play) { p.exit("A", sentAt(0)); p.enter("A", sentAt(0)) },
			"unchanged outdated", wait},
		{"but not one that follows the exit of a deal that has ended by itself", "dca", func(p *play) {
			p.deal("A")
			p.sell("A")
			p.at(60)
			p.exit("A", sentAt(60))
			p.enter("A", sentAt(60))
			p.exit("A", sentAt(61))
			p.enter("A", sentAt(61))
			p.at(120)
		}, "done unchanged accepted unchanged unchanged", entry},
		{"an entry that a pause outlasts takes no place", "dca", func(p *play) {
			p.basket.Books["A"] = strategy.BookState{LossPauseUntil: start + 301*exchange.Second}
			p.basket.Books["B"] = strategy.BookState{PausedUntil: start + 300*exchange.Second}
			p.wantReason(p.enter("A"), "paused")
			p.enter("B")
			p.enter("C")
		}, "refused accepted accepted", wait},
		{"a symbol outside a ranking is no fault", "dca", func(p *play) { p.basket.Ranked = true; p.enter("Z"); p.exit("Z") },
			"unchanged unchanged", wait},
		{"an exit waits for the deal that a restore finds", "dca", func(p *play) {
			p.basket.Recovering = []string{"A"}
			p.wantReason(p.exit("A", from("0.01")), "again in a minute")
			p.exit("A")
			p.at(70)
			p.basket.Recovering = nil
			p.step("A", func(s *strategy.Step) { s.NextNumber, s.Totals.Positions = 1, 1; filling(s) })
		}, "refused accepted", exit},
		{"and ends if there is none", "dca", func(p *play) {
			p.basket.Recovering = []string{"A"}
			p.exit("A")
			p.basket.Recovering = nil
			p.at(70)
		}, "done", wait},
		{"an entry is refused until a restore has found the deals", "dca", func(p *play) {
			p.basket.Recovering = []string{"A"}
			p.wantReason(p.enter("A"), "again in a minute")
			p.enter("B")
		}, "refused accepted", wait},
		{"a short exit leaves a long deal", "dca", func(p *play) { p.deal("A"); p.exit("A", closing("short")) }, "done unchanged", wait},
		{"a short entry closes a long deal", "dca", func(p *play) { p.deal("A"); p.send("A", "-1") }, "done accepted", exit},
		{"dca-short takes short signals", "dca-short", func(p *play) {
			p.enter("A")
			p.send("A", "-1")
			p.exit("A", closing("long"))
		}, "unchanged accepted unchanged", entry},
		{"additions and partial exits begin nothing", "dca", func(p *play) {
			p.enter("A", func(s *portfolio.Signal) { s.Adds = true })
			p.enter("A", func(s *portfolio.Signal) { s.Side = exchange.Sell })
			p.enter("A", link("long", "long"), func(s *portfolio.Signal) { s.Symbol, s.Weights = "A", nil })
		}, "unchanged unchanged unchanged", wait},
		{"a stopped symbol takes no entry, and keeps none", "dca", func(p *play) {
			p.enter("A")
			p.basket.Members = nil
			p.at(1)
			p.enter("A")
		}, "superseded refused", wait},
		{"a long entry opens no short", "dca", func(p *play) { p.enter("A"); p.basket.Short = true; p.at(1) }, "superseded", wait},
		{"a finishing symbol takes an exit", "dca", func(p *play) { p.deal("A"); p.basket.Members = nil; p.exit("A") },
			"done accepted", exit},
		{"a symbol that was stopped at once refuses an exit", "dca", func(p *play) {
			p.deal("A")
			p.basket.Members, p.basket.Stopped = nil, []string{"A"}
			p.wantReason(p.exit("A"), "position close")
		}, "done refused", wait},
		{"a halt that sells ends entries", "dca", func(p *play) {
			p.enter("A")
			p.at(9)
			p.state.SellAll(p.now, p.basket)
			p.enter("B", sentAt(8))
		}, "superseded outdated", wait},
		{"a restore ends entries and exits", "dca", func(p *play) {
			p.deal("B")
			p.exit("B")
			p.enter("A")
			p.state.Forget("restored")
			p.store()
		}, "done expired expired", wait},

		{"an entry after a sale that is reported late counts", "dca", func(p *play) {
			p.deal("A")
			p.at(62)
			p.enter("A", sentAt(61))
			p.step("A", selling(start+60*exchange.Second, ""))
		}, "done accepted", entry},
		{"so does one for the place that this sale has freed", "dca", func(p *play) {
			p.deal("B")
			p.deal("C")
			p.at(62)
			p.enter("A")
			p.step("C", selling(start+60*exchange.Second, ""))
		}, "done done accepted", entry},
		{"but none from a clock that is ahead", "dca", func(p *play) {
			p.deal("A")
			p.at(50)
			p.enter("A", sentAt(70))
			p.at(60)
			p.sell("A")
		}, "done unchanged", wait},
		{"and none that an exit has followed", "dca", func(p *play) {
			p.deal("A")
			p.at(62)
			p.enter("A")
			p.exit("A")
			p.step("A", selling(start+60*exchange.Second, ""))
		}, "done unchanged done", wait},

		{"a copied entry begins no second deal", "dca", func(p *play) {
			p.enter("A", sentAt(0))
			p.buy("A")
			p.sell("A")
			p.enter("A", sentAt(1))
		}, "done unchanged", wait},
		{"a copied exit leaves the next deal", "dca", func(p *play) {
			p.reenter()
			p.exit("A", sentAt(1))
			p.enter("A", sentAt(1))
			p.at(60)
		}, "done done done unchanged unchanged", wait},
		{"also if the entry's copy comes first", "dca", func(p *play) {
			p.reenter()
			p.enter("A", sentAt(1))
			p.exit("A", sentAt(1))
			p.at(60)
		}, "done done done unchanged unchanged", wait},
		{"a quick exit that is no copy sells after all", "dca", func(p *play) {
			p.reenter()
			p.exit("A", sentAt(1))
			p.at(5)
		}, "done done done accepted", exit},
		{"an exit without a time is no copy", "dca", func(p *play) { p.reenter(); p.exit("A") }, "done done done accepted", exit},

		{"a grid outlasts its cancelled orders", "grid", func(p *play) {
			p.enter("A")
			p.wantOpening("A", true)
			p.step("A", cancelling)
			p.at(600)
			p.buy("A")
			p.sell("A")
			p.wantOpening("A", true)
		}, "done", entry},
		{"a grid without a fill keeps its entry through a restore", "grid", func(p *play) {
			p.enter("A")
			p.wantOpening("A", true)
			p.state.Forget("restored")
			p.store()
		}, "accepted", entry},
		{"an exit ends a grid without orders", "grid", func(p *play) { p.deal("A"); p.sell("A"); p.exit("A") }, "done done", wait},
		{"so does another strategy", "grid", func(p *play) { p.deal("A"); p.sell("A"); p.basket.Lasting = false; p.at(1) }, "done", wait},
		{"so does a stop-loss", "grid", func(p *play) { p.deal("A"); p.step("A", selling(p.now, strategy.ExitStopLoss)) }, "done", wait},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := newPlay(t, tt.strategy)
			tt.play(p)
			p.want(tt.statuses, tt.signal)
		})
	}
}

// reenter has an exit and an entry of the second 0 replace a deal of A.
func (p *play) reenter() {
	p.deal("A")
	p.exit("A", sentAt(0))
	p.enter("A", sentAt(0))
	p.sell("A")
	p.buy("A")
}

func TestBadSignalsAreRefusedAndChangeNothing(t *testing.T) {
	for want, bad := range map[string]option{
		"no weight":            func(s *portfolio.Signal) { s.Weights["A"] = dec("0.5") },
		"one symbol":           func(s *portfolio.Signal) { s.Whole = true },
		"part":                 func(s *portfolio.Signal) { s.Symbol, s.Weights = "A", nil; s.Part = dec("0.5") },
		"leave out own_stop":   func(s *portfolio.Signal) { s.Stop = dec("90") },
		"leave out stop_loss":  func(s *portfolio.Signal) { s.Ignored = []string{"stop_loss"} },
		"a minute ahead":       sentAt(61),
		"older than":           sentAt(-301),
		"Z is stopped, or not": func(s *portfolio.Signal) { s.Weights = map[string]decimal.Decimal{"Z": {}} },
	} {
		p := newPlay(t, "dca")
		p.wantReason(p.enter("A", bad), want)
		p.want("refused", strategy.SignalWait)
		p.enter("A", sentAt(-200))
		p.want("refused accepted", strategy.SignalEntry)
	}
}

func TestExitWithAMinimumProfit(t *testing.T) {
	// The deal has one coin for 100. An earlier one has earned 10, which does not count.
	for _, tt := range []struct {
		price, minimum string
		status         portfolio.Fate
		reason         string
	}{
		{"101.11", "0.01", portfolio.Accepted, ""},
		{"101.1", "0.01", portfolio.Unchanged, "at a price of 101.1, the deal's profit of 0.99 % is below min_profit 1 %"},
		{"100", "0", portfolio.Unchanged, "-0.1 % is below"},
		{"99", "-0.02", portfolio.Accepted, ""},
		{"0", "0.01", portfolio.Refused, "not known now"},
	} {
		p := newPlay(t, "dca")
		p.deal("A")
		p.sell("A")
		p.deal("A")
		p.at(60)
		p.price = tt.price
		p.wantReason(p.exit("A", from(tt.minimum)), tt.reason)
		if tt.status == portfolio.Accepted {
			p.want("done done accepted", strategy.SignalExit)
			continue
		}
		p.price = "200"
		p.at(120)
		p.want("done done "+string(tt.status), strategy.SignalWait)
		if r := p.exit("A", sentAt(59)); r.Fate != portfolio.Accepted {
			t.Errorf("an earlier exit without a minimum is %s", r.Fate)
		}
	}
}

func TestMinimumProfitOfAShortIsAFractionOfItsValue(t *testing.T) {
	// One contract is sold at 100, with a margin of 20. At 98, closing it earns 2 minus the fee of 0.098.
	for minimum, want := range map[string]portfolio.Fate{"0.019": portfolio.Accepted, "0.0191": portfolio.Unchanged} {
		p := newPlay(t, "dca-short")
		p.send("A", "-1")
		p.wantOpening("A", true)
		p.step("A", func(s *strategy.Step) {
			filling(s)
			s.Totals = strategy.Totals{Positions: 1, Held: dec("-1"), Invested: dec("20"), Cash: dec("-20"), Offset: dec("120")}
		})
		p.price = "98"
		if r := p.exit("A", from(minimum)); r.Fate != want {
			t.Errorf("from %s: %s %s, want %s", minimum, r.Fate, r.Reason, want)
		}
	}
}

func TestSignalsHaveWhatTheyTraded(t *testing.T) {
	p := newPlay(t, "dca")
	p.deal("A")
	p.step("A", filling)
	p.exit("A")
	p.sell("A")
	if got := fmt.Sprint(p.records[1].Traded, p.records[2].Traded); got != "map[A:2] map[A:-2]" {
		t.Errorf("traded %s, want 2 and -2", got)
	}
}

// A chart trades in some consecutive seconds. Its alerts swap within a second, and those of the last can have copies in the next. If it has
// at most one order in a second, they arrive in any order. Otherwise, a round trip would not say where it began.
func TestNoDealOutlastsItsChartsPosition(t *testing.T) {
	type alert struct {
		from, to string
		second   exchange.Micros
	}
	weights := map[string]string{"long": "1", "flat": "0", "short": "-1"}
	for seed := range uint64(5000) {
		d := rand.New(rand.NewPCG(seed, 0))
		p, position, entries, deals := newPlay(t, "dca"), "flat", 0, 0
		if d.IntN(2) == 0 {
			p.deal("A")
			position = "long"
		}
		var alerts, bar []alert
		most := 1 + 2*d.IntN(2)
		last := exchange.Micros(1 + d.IntN(4))
		for second := exchange.Micros(1); second <= last; second++ {
			bar = nil
			for range d.IntN(most + 1) {
				a := alert{position, []string{"long", "flat", "short"}[d.IntN(3)], second}
				if a.to != position && !slices.Contains(bar, a) {
					bar, position = append(bar, a), a.to
				}
				if a.from != "long" && position == "long" {
					entries++
				}
			}
			alerts = append(alerts, bar...)
		}
		if d.IntN(2) == 0 {
			for _, a := range bar {
				alerts = append(alerts, alert{a.from, a.to, last + 1})
			}
		}
		d.Shuffle(len(alerts), func(i, j int) { alerts[i], alerts[j] = alerts[j], alerts[i] })
		if most > 1 {
			slices.SortStableFunc(alerts, func(a, b alert) int { return int(a.second - b.second) })
		}
		trade := func() {
			if p.state.Signal("A") == strategy.SignalExit {
				p.sell("A")
			}
			if p.state.Signal("A") == strategy.SignalEntry {
				p.buy("A")
				deals++
			}
		}
		p.at(last + 2)
		for _, a := range alerts {
			p.send("A", weights[a.to], link(a.from, a.to), sentAt(a.second))
			if d.IntN(2) == 0 {
				trade()
			}
		}
		p.at(60)
		trade()
		if isOpen := p.basket.Books["A"].Totals.Positions > 0; isOpen && position != "long" || deals > entries {
			t.Fatalf("seed %d: the chart is %s after %d entries, with %d deals; open: %t\n%v",
				seed, position, entries, deals, isOpen, alerts)
		}
	}
}
