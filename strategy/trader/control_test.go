package trader_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

func sellShare(share float64) minute {
	return minute{step: step{kind: controlStep, control: control{share: share}}}
}

// setOwn sets own prices. An empty one stays.
func setOwn(stop, target string) minute {
	price := func(text string) *decimal.Decimal {
		if text == "" {
			return nil
		}
		return new(d(text))
	}
	return minute{step: step{kind: controlStep, control: control{stop: price(stop), target: price(target)}}}
}

// restore takes a backup before the minute's step, and restores it afterwards.
func (m runMinute) restore() {
	var backup snapshot
	m.at(8, func() { backup = snapshot{state: m.state, positions: maps.Clone(m.positions), money: m.money} })
	m.at(22, func() {
		m.generation++
		m.number++
		m.reasons++
		m.state, m.positions, m.money = backup.state, backup.positions, backup.money
		m.owner = m.newOwner()
		m.owner.Recover(m.now, m.recentOrders())
		m.must(m.owner.Start(m.now))
		m.perform()
		m.reconcile()
	})
}

// A manual book begins with 3.996 coins at 100.
func TestPartsAndOwnPricesEndAsTheUserMeans(t *testing.T) {
	const all, half = 3.996, 1.998
	plain, stopped := startWith(nil), startWith(settingValues{"stop_loss": "0.1"})
	sale := func(quantity, price string) minute {
		return orderOf(strategy.Request{Side: exchange.Sell, Quantity: d(quantity), Price: d(price)})
	}
	purchase := func(price string) minute {
		return orderOf(strategy.Request{Side: exchange.Buy, Quantity: d("2"), Price: d(price), Stop: d("80"), Target: d("104")})
	}
	stops := []minute{plain, setOwn("91", ""), changeTo(settingValues{"stop_loss": "0.05"}), setOwn("97", ""), setOwn("0", "")}
	refill := []minute{stopped, returns(scriptCall{buy: true, amount: 400}), sellShare(0.5),
		returns(scriptCall{buy: true, leg: 1, amount: 200})}
	wider := changeTo(settingValues{"stop_loss": "0.2"})
	stopAt := func(price, coins float64) []openOrder { return []openOrder{{stopOrder, price, coins}} }
	oco := func(stop, limit, coins float64) []openOrder {
		return append(stopAt(stop, coins), openOrder{limitSale, limit, coins})
	}
	for _, test := range []struct {
		name, book string
		minutes    []minute
		detour     func(runMinute) // is taken in minute 2
		coins      float64
		orders     []openOrder
		told       string
	}{
		{name: "a stopped grid keeps its OCO for the rest", book: "grid",
			minutes: []minute{stopped, moveTo(93), {step: step{kind: stopStep}}, sellShare(0.5)}, coins: 1.784, orders: oco(83.99, 106.66, 1.784)},
		{name: "the highest limit sale shrinks", minutes: []minute{stopped, sale("1.6", "108"), sale("1.6", "103"), sellShare(0.3)},
			coins: 2.8, orders: append(oco(90, 103, 1.6), oco(90, 108, 1.2)...)},
		{name: "a large part takes from both limit sales", minutes: []minute{stopped, sale("1.6", "103"), sale("1.6", "108"), sellShare(0.75)},
			coins: 1, orders: oco(90, 103, 1)},
		{name: "a shutdown finishes a part", minutes: []minute{stopped, sale("0", "103"), sellShare(0.5)},
			detour: runMinute.restartDuringStep, coins: half, orders: oco(90, 103, half)},
		{name: "dca cancels its safety orders", book: "dca", minutes: []minute{stopped, sellShare(0.5)},
			coins: 1.43, orders: oco(90, 112.22, 1.43)},
		{name: "a script buys nothing back after a restart", book: scriptBook, minutes: refill, detour: runMinute.restart,
			coins: half, orders: stopAt(90, half)},
		{name: "a script buys nothing back after a restore", book: scriptBook, minutes: refill, detour: runMinute.restore,
			coins: half, orders: stopAt(90, half)},
		{name: "a short's stop shrinks", book: shortBook, minutes: []minute{plain, setOwn("103", ""), sellShare(0.5)},
			coins: half, orders: stopAt(103, half)},

		{name: "an own stop rests", minutes: stops[:2], coins: all, orders: stopAt(91, all)},
		{name: "a nearer setting applies", minutes: stops[:3], coins: all, orders: stopAt(95, all)},
		{name: "a nearer own stop applies", minutes: stops[:4], coins: all, orders: stopAt(97, all)},
		{name: "the setting applies without the own stop", minutes: stops, coins: all, orders: stopAt(95, all)},
		{name: "a target joins a resting stop", minutes: []minute{stopped, setOwn("", "110")}, coins: all, orders: oco(90, 110, all)},
		{name: "a stop above the price is refused", minutes: []minute{stopped, setOwn("100.5", "110")},
			coins: all, orders: stopAt(90, all), told: "at once"},
		{name: "a target below the price is refused", minutes: []minute{stopped, setOwn("95", "99.5")},
			coins: all, orders: stopAt(90, all), told: "at once"},
		{name: "a fraction is no stop", minutes: []minute{stopped, setOwn("0.05", "")}, coins: all, orders: stopAt(90, all), told: "minimum order"},
		{name: "a limit purchase keeps its prices through a restart", minutes: []minute{plain, {}, purchase("95"), moveTo(94)},
			detour: runMinute.restart, coins: all + half, orders: oco(80, 104, half)},

		{name: "own prices outlast a restore and a new setting", minutes: []minute{stopped, {}, setOwn("97", "110"), wider},
			detour: runMinute.restore, coins: all, orders: oco(97, 110, all)},
		{name: "looser prices outlast a restore", minutes: []minute{stopped, setOwn("97", "105"), setOwn("92", "110"), moveTo(95)},
			detour: runMinute.restore, coins: all, orders: oco(92, 110, all)},
		{name: "a purchase's prices outlast a restore", minutes: []minute{plain, {}, purchase("0")},
			detour: runMinute.restore, coins: all + half, orders: oco(80, 104, half)},
		{name: "a restore cancels a limit purchase whose stop it has lost", minutes: []minute{plain, {}, purchase("95")},
			detour: runMinute.restore, coins: all},
		{name: "a target below a limit sale outlasts a restore", minutes: []minute{stopped, sale("0", "120"), setOwn("", "110"), wider},
			detour: runMinute.restore, coins: all, orders: oco(80, 110, all)},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := story{book: cmp.Or(test.book, "manual"), minutes: test.minutes}
			for s.seed = range 8 { // other latencies, in both protocols
				got := tell(t, s, twin{minutes: 1 << 2, detour: detour{take: test.detour}}).outcomes[len(s.minutes)-1]
				want := outcome{held: test.coins, orders: test.orders, worth: got.worth}
				if want.difference(got) != 0 || len(got.faults) > 0 || !strings.Contains(got.told, test.told) || test.told == "" && got.told != "" {
					t.Fatalf("seed %d: %s %q\nwant %s%s", s.seed, got, got.faults, want, test.told)
				}
			}
		})
	}
}

func TestPartOrRestBelowTheMinimumChangesNoOrder(t *testing.T) {
	for _, share := range []float64{0.005, 0.995, 0.987} { // the last rest is too small only at its stop
		r := tell(t, story{book: "manual", minutes: []minute{startWith(settingValues{"stop_loss": "0.1"}), sellShare(share)}}, twin{})
		if got := r.outcomes[1]; !strings.Contains(got.told, "minimum order") || r.changed > storyStart+exchange.Minute {
			t.Errorf("share %v: %s; an order has last changed after %d s", share, got, (r.changed-storyStart)/second)
		}
	}
}

func TestRefusedPartGetsItsStopBackAndIsSoldLater(t *testing.T) {
	s := story{book: "manual", minutes: []minute{startWith(settingValues{"stop_loss": "0.1"}), sellShare(0.5)}}
	for s.seed = range 8 {
		protected, blocked := 0, false
		refuse := func(m runMinute) {
			m.at(9, func() {
				m.onPlace = func(a *trader.Action, place placement) ([]exchange.OrderUpdate, error) {
					if a.Order.Type != exchange.Market {
						return place()
					}
					m.reasons++
					return nil, exchange.ErrOrderRejected
				}
			})
			for at := 19.0; at < 29; at++ {
				m.at(at, func() {
					if m.readExchange().quantityAt(stopOrder, 90) > 3.9 {
						protected++
					}
				})
			}
			m.at(29, func() { m.onPlace, blocked = nil, m.owner.BlockedSale().Err != nil })
		}
		got := tell(t, s, twin{minutes: 1 << 1, detour: detour{take: refuse}}).outcomes[1]
		want := outcome{held: 1.998, orders: []openOrder{{stopOrder, 90, 1.998}}, worth: got.worth}
		if protected < 7 || !blocked || want.difference(got) != 0 || len(got.faults) > 0 || got.told != "" {
			t.Errorf("seed %d: a stop in %d of 10 seconds, reported: %t; then %s %q", s.seed, protected, blocked, got, got.faults)
		}
		if sales := got.fills - got.purchases; sales != 1 {
			t.Errorf("seed %d: %d sales, want one", s.seed, sales)
		}
	}
}

// A node without a majority could cancel the stop, but not place the next one.
func TestStopStaysUntilTheLogHasTakenAUsersChange(t *testing.T) {
	for name, change := range map[string]func(*Book, exchange.Micros) error{
		"a lower stop": func(b *Book, now exchange.Micros) error { return b.SetOwnExits(now, 0, new(d("0.85")), nil) },
		"a part":       func(b *Book, now exchange.Micros) error { return b.ReducePosition(now, 0, d("40")) },
	} {
		h := driveDefinition(t, bracketed("1", "0.9", "0", "0"), strategy.BookState{})
		h.trade(1, "1")
		h.want("commit", "send 0-0-b0-1")
		h.filled("0-0-b0-1")
		h.want("commit", "send 0-0-s2t-1")
		h.accepted("0-0-s2t-1")
		if err := change(h.Book, h.now); err != nil {
			t.Fatal(err)
		}
		if got := h.take(); !slices.Equal(got, []string{"commit"}) {
			t.Fatalf("%s: actions %q, want only a commit", name, got)
		}
		h.want("cancel 0-0-s2t-1")
	}
}

// Without a reservation, a position that waits for a slot would take it between the cancellation and the next stop order.
func TestChangedPositionKeepsItsStopSlot(t *testing.T) {
	purchase := orderOf(strategy.Request{Side: exchange.Buy, Quantity: d("0.5"), Stop: d("80")})
	sale := orderOf(strategy.Request{Side: exchange.Sell, Price: d("120")})
	for _, test := range []struct {
		change      minute
		stop, coins float64
	}{{sellShare(0.5), 95, 1.998}, {setOwn("97", ""), 97, 3.996}, {setOwn("70", "115"), 70, 3.996}} {
		for _, before := range []minute{{}, setOwn("", "110"), sale} {
			s := story{book: "manual", minutes: slices.Concat([]minute{startWith(nil), setOwn("95", ""), before},
				slices.Repeat([]minute{purchase}, 6), []minute{test.change, setOwn("0", "")})}
			for s.seed = range 8 {
				outcomes := tell(t, s, twin{}).outcomes
				if got := outcomes[9]; got.quantityAt(stopOrder, test.stop) < test.coins-smallQuantity || len(got.faults) > 0 {
					t.Errorf("seed %d, %s: %s %q", s.seed, test.change.step.control, got, got.faults)
				}
				if got := outcomes[10]; got.stops() < 5 {
					t.Errorf("seed %d: a slot stays unused after the stop's removal: %s", s.seed, got)
				}
			}
		}
	}
}

func TestAnswerWarnsOfAStopThatCannotRest(t *testing.T) {
	purchase := orderOf(strategy.Request{Side: exchange.Buy, Quantity: d("0.5"), Stop: d("80")})
	for _, test := range []struct {
		others     int
		stop, want string
	}{{4, "95", ""}, {5, "95", "all 5 stop orders"}, {0, "9.5", "price band"}} {
		minutes := slices.Concat([]minute{startWith(nil)}, slices.Repeat([]minute{purchase}, test.others), []minute{setOwn(test.stop, "")})
		r := tell(t, story{book: "manual", minutes: minutes}, twin{})
		_, _, warnings := r.owner.DescribeOwnExits(r.now, r.owner.Position(0))
		if got := strings.Join(warnings, " "); !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("a stop at %s beside %d others: warnings %q, want %q", test.stop, test.others, got, test.want)
		}
	}
}

func TestAnswerWarnsOfBuyOrdersBelowTheOwnStop(t *testing.T) {
	for stop, want := range map[string]bool{"99.5": true, "50": false} {
		r := tell(t, story{book: "dca", minutes: []minute{startWith(nil), setOwn(stop, "")}}, twin{})
		_, _, warnings := r.owner.DescribeOwnExits(r.now, r.owner.Position(0))
		if got := strings.Join(warnings, " "); strings.Contains(got, "Buy orders") != want {
			t.Errorf("a stop at %s: warnings %q", stop, got)
		}
	}
}

func TestOwnTargetWarnsOfANearerTakeProfitThatIsWithdrawn(t *testing.T) {
	h := driveHolder(t, strategy.Exits{StopLoss: d("0.1"), TakeProfit: d("0.06")})
	for target, want := range map[string]int{"1.4": 1, "1.03": 0} {
		p := strategy.Position{
			Bought: d("100"), Held: d("100"), Cost: d("100"),
			ExitState: strategy.ExitState{Target: d(target), TakeProfitWaits: true},
		}
		if _, _, warnings := h.DescribeOwnExits(h.now, &p); strings.Count(strings.Join(warnings, " "), "take-profit at 1.06") != want {
			t.Errorf("target %s: warnings %q, want %d about the take-profit", target, warnings, want)
		}
	}
}
