package trader_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/trader"
)

// drivePortfolio returns a portfolio's book that has bought 100 at 1, and has sent its stop at 0.5.
func drivePortfolio(t *testing.T, cancelReplace bool) *driver {
	d := driveFollower(t, "0.5")
	d.Book = newBook(trader.LiveConfig{
		Config: trader.Config{
			Definition: &portfolio.Definition,
			Settings:   d.Settings(),
			Market:     d.Market(),
			Prefix:     trader.Prefix("abcde", 2, "XRPUSDT", "test"),
		},
		CancelReplace: cancelReplace,
	})
	if err := d.Start(d.now); err != nil {
		t.Fatal(err)
	}
	d.trade(1, "1")
	d.task(exchange.Buy, "-100")
	d.want("commit", "send "+entryID)
	d.executes(entryID, "1")
	d.want("commit", "send "+stopID)
	return d
}

func (d *driver) unanswered(order string) {
	d.SendFailed(d.now, d.id(order), exchange.ErrUnknownOutcome)
}

// wantSent checks the orders that the next actions send, each as its id and quantity.
func (d *driver) wantSent(orders ...string) {
	d.t.Helper()
	before := make(map[string]bool)
	for id := range d.orders {
		before[id] = true
	}
	d.drain()
	var got []string
	for id, o := range d.orders {
		if !before[id] {
			got = append(got, id+" "+o.Quantity.String())
		}
	}
	if slices.Sort(got); !slices.Equal(got, orders) {
		d.t.Fatalf("sent %q, want %q", got, orders)
	}
}

func TestUnknownSaleOfAPartLeavesTheRestToItsStopAndToTheNextSignal(t *testing.T) {
	d := drivePortfolio(t, false)
	d.accepted(stopID)
	d.task(exchange.Sell, "80")
	d.drain()
	d.canceled(stopID, "0")
	d.wantSent("0-0-s0-1 20")
	d.unanswered("0-0-s0-1")
	d.wantSent("0-0-s2t-2 80")
	d.accepted("0-0-s2t-2")

	d.task("", "0")
	if p := d.step().Progress; p.Done || !p.Waits || !p.Selling.Equal(amount("20")) {
		t.Errorf("progress %+v, want a wait for the sale of 20", p)
	}
	d.Committed(d.now)
	d.task(exchange.Sell, "30")
	d.drain()
	d.canceled("0-0-s2t-2", "0")
	d.wantSent("0-0-s0-2 50")
	d.executes("0-0-s0-2", "1")
	d.wantSent("0-0-s2t-3 30")
}

func TestUnknownPurchaseDoesNotDelayTheExit(t *testing.T) {
	d := drivePortfolio(t, false)
	d.accepted(stopID)
	d.task(exchange.Buy, "-150")
	d.wantSent("0-0-b1-1 0")
	d.unanswered("0-0-b1-1")
	d.wantSent()
	if err := d.ClosePosition(d.now, 0); err != nil {
		t.Fatal(err)
	}
	d.drain()
	d.canceled(stopID, "0")
	d.wantSent(exitID + " 100")
	d.executes(exitID, "1")
	d.executes("0-0-b1-1", "1")
	d.wantSent("0-0-s2s-2 50")
}

func TestSaleInPlaceOfAStopIsRepeatedUntilOneSucceeds(t *testing.T) {
	d := drivePortfolio(t, true)
	d.accepted(stopID)
	if err := d.ClosePosition(d.now, 0); err != nil {
		t.Fatal(err)
	}
	d.want("commit", "send "+exitID) // without a cancellation
	d.unanswered(exitID)
	d.want("commit", "query "+exitID, "send 0-0-s2s-2")
	d.unanswered("0-0-s2s-2")
	d.wantSent()
	d.trade(2, "1") // a second later
	d.wantSent("0-0-s2s-3 100")
	d.executes("0-0-s2s-3", "1")
	d.canceled(stopID, "0")
	if d.wantSent(); len(d.Positions()) > 0 {
		t.Errorf("the position waits for requests that can no longer sell: %+v", d.Positions()[0].Orders)
	}
}

func TestStopThatGetsNoAnswerIsReported(t *testing.T) {
	for slots, attempts := range map[int]int{5: 3, 2: 1} {
		d := drivePortfolio(t, true)
		d.accepted(stopID)
		d.setRules(func(s *exchange.Symbol) { s.Filters.MaxNumAlgoOrders = slots })
		d.set(func(s *strategy.Settings) { s.StopLoss = amount("0.1") })
		var order string
		for attempt := range attempts {
			d.wantBlockers()
			order = fmt.Sprint("0-0-s2t-", attempt+2)
			d.wantSent(order + " 100")
			d.unanswered(order)
			d.wait(exchange.Micros(attempt) * exchange.Second)
		}
		d.wantBlockers(exchange.ErrUnknownOutcome)
		d.accepted(order)
		d.wantBlockers()
	}
}

// The node cannot sell while the order may still arrive, so nothing may claim that it watches the stop.
func TestFirstStopWithoutAnAnswerIsUnprotectedAlsoInTheLastSlot(t *testing.T) {
	d := drivePortfolio(t, true)
	d.setRules(func(s *exchange.Symbol) { s.Filters.MaxNumAlgoOrders = 1 })
	d.unanswered(stopID)
	d.wantBlockers()
	p, settings, market := d.Positions()[0], d.Settings(), d.Market()
	got := p.Protection(&settings, &market.Symbol, p.Held, amount("1"), 1, "")
	if got.State != strategy.Unprotected || got.Until != d.orders[stopID].Deadline+exchange.Minute {
		t.Errorf("protection %+v, want none until a minute after the deadline", got)
	}
}

func TestStopThatWasCancelledByHandIsNamed(t *testing.T) {
	d := drivePortfolio(t, true)
	d.accepted(stopID)
	d.canceled(stopID, "0")
	if got, want := d.Blockers().String(), "the stop order "+d.id(stopID)+" was ended"; !strings.HasPrefix(got, want) {
		t.Errorf("blockers %q, want %q", got, want)
	}
}

// The lost request may have cancelled the stop, and then it has sold.
func TestSaleIsNotRepeatedOnceItsStopIsGone(t *testing.T) {
	d := drivePortfolio(t, true)
	d.accepted(stopID)
	d.task(exchange.Sell, "0")
	d.wantSent("0-0-s0-1 100")
	d.canceled(stopID, "0")
	d.unanswered("0-0-s0-1")
	d.wantSent()
}

func TestRejectedReplacementIsFollowedByTwoRequests(t *testing.T) {
	d := drivePortfolio(t, true)
	d.accepted(stopID)
	d.task(exchange.Sell, "0")
	d.wantSent("0-0-s0-1 100")
	d.SendFailed(d.now, d.id("0-0-s0-1"), exchange.ErrOrderRejected)
	d.want("commit", "cancel "+stopID)
	d.canceled(stopID, "0")
	d.wantSent("0-0-s0-2 100")
}

func TestSaleOfEverythingIsRepeatedOnlyWithoutOtherCoins(t *testing.T) {
	for name, tt := range map[string]struct {
		coins trader.Coins
		want  []string
	}{
		"no others":           {trader.Coins{Free: amount("100"), Alone: true}, []string{"0-0-s2t-2 100"}},
		"the user's":          {trader.Coins{Free: amount("150"), Missing: amount("-50"), Alone: true}, nil},
		"the user's, locked":  {trader.Coins{Free: amount("100"), Missing: amount("-50"), Alone: true}, nil},
		"another book":        {trader.Coins{Free: amount("100")}, nil},
		"the order is hidden": {trader.Coins{Alone: true}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			d := drivePortfolio(t, false)
			d.unanswered(stopID)
			d.want("query " + stopID)
			d.QueryFailed(d.now, d.id(stopID), exchange.ErrUnknownOrder)
			d.trade(2, "1") // at the deadline
			d.TimerFired(d.now)
			d.want("query " + stopID)
			d.QueryFailed(d.now, d.id(stopID), exchange.ErrUnknownOrder)
			d.want("balance")
			d.Available(d.now, tt.coins)
			if d.wantSent(tt.want...); tt.want == nil {
				return
			}
			d.accepted("0-0-s2t-2")
			d.task(exchange.Buy, "-150")
			if d.wantSent(); d.step().LateUntil != d.orders[stopID].Deadline+exchange.Minute {
				t.Error("the log does not learn how long other books must wait")
			}
			d.Committed(d.now)
			d.QueryFailed(d.now, d.id(stopID), trader.ErrNeverSent)
			d.wantSent("0-0-b1-1 0")
		})
	}
}

// If every order is late, each arrives while its repetition is under way. Cancelling them all would leave no stop at the exchange.
func TestLateStopStaysBesideItsRepetition(t *testing.T) {
	const repetition = "0-0-s2t-2"
	for name, then := range map[string]func(*driver){
		"the repetition is rejected": func(d *driver) {
			d.SendFailed(d.now, d.id(repetition), errors.Join(exchange.ErrOrderRejected, exchange.ErrInsufficientBalance))
			d.want("commit", "balance")
			d.Available(d.now, trader.Coins{Alone: true})
			d.wait(2 * second)
			d.want()
			d.wantBlockers()
		},
		"it is accepted for coins that the user has added": func(d *driver) {
			d.accepted(repetition)
			d.want("cancel " + repetition)
		},
		"it gets no answer, and does not delay a sale": func(d *driver) {
			d.unanswered(repetition)
			d.want("query " + repetition)
			d.halt(strategy.HaltSell)
			d.want("commit", "cancel "+stopID)
			d.canceled(stopID, "0")
			d.wantSent("0-0-s2s-1 100")
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := drivePortfolio(t, false)
			d.trade(2, "1") // at the deadline
			d.unanswered(stopID)
			d.want("query " + stopID)
			d.QueryFailed(d.now, d.id(stopID), exchange.ErrUnknownOrder)
			d.want("balance")
			d.Available(d.now, trader.Coins{Free: amount("100"), Alone: true})
			d.wantSent(repetition + " 100")
			d.accepted(stopID)
			d.want("commit")
			then(d)
		})
	}
}

// OKX's OCO locks no coins, so it accepts the repetition too.
func TestLateOCOStaysWhenItsRepetitionIsCancelled(t *testing.T) {
	const first, repetition = "0-0-s2u-1", "0-0-s2u-2"
	for _, stopFirst := range []bool{false, true} {
		d := driveDefinition(t, bracketed("1", "0.9", "1.1", "0"), strategy.BookState{})
		report := func(id string, limit func(string), stop exchange.Status) {
			if stopFirst {
				d.pairedStop(id, stop)
			}
			limit(id)
			if !stopFirst {
				d.pairedStop(id, stop)
			}
		}
		d.trade(1, "1")
		d.drain()
		d.filled(entryID)
		d.wantSent(first + " 100")
		d.trade(2, "1") // at the deadline
		d.unanswered(first)
		d.drain()
		d.QueryFailed(d.now, d.id(first), exchange.ErrUnknownOrder)
		d.want("balance")
		d.Available(d.now, trader.Coins{Free: amount("100"), Alone: true})
		d.wantSent(repetition + " 100")
		report(first, d.accepted, exchange.New)
		report(repetition, d.accepted, exchange.New)
		report(first, d.accepted, exchange.New) // again
		report(repetition, func(id string) { d.canceled(id, "0") }, exchange.Canceled)
		d.drain()
		for _, o := range d.Positions()[0].Orders {
			if stays := o.Attempt == 1 && !o.Opens(); stays != (o.Live() && !o.Canceling) {
				t.Errorf("stop first %t: %s is %s, and is being cancelled: %t", stopFirst, o.ClientID, o.State, o.Canceling)
			}
		}
	}
}

func TestOpenPurchaseIsCancelledSoThatASaleOfEverythingCanBeRepeated(t *testing.T) {
	const purchase = "1-1-b0-1"
	for name, tt := range map[string]struct {
		free, actions, executed string
		want                    []string
	}{
		"no others":          {"100", "commit, cancel " + purchase, "0", []string{"0-0-s2t-2 100"}},
		"the purchase fills": {"100", "commit, cancel " + purchase, "50", []string{"1-1-s2t-1 50"}},
		"the user's":         {"150", "", "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			d := drive(t, func(*strategy.Input) []strategy.TargetOrder {
				return []strategy.TargetOrder{
					{Lot: 0, Side: exchange.Buy, Price: amount("1"), Quantity: amount("100"), Stop: amount("0.5")},
					{Lot: 1, Side: exchange.Buy, Price: amount("0.9"), Quantity: amount("100"), Stop: amount("0.5")},
				}
			})
			d.trade(1, "1")
			d.wantSent(entryID+" 100", purchase+" 100")
			d.accepted(purchase)
			d.filled(entryID)
			d.wantSent(stopID + " 100")
			d.trade(2, "1") // at the deadline
			d.unanswered(stopID)
			d.want("query " + stopID)
			d.QueryFailed(d.now, d.id(stopID), exchange.ErrUnknownOrder)
			d.want("balance")
			d.Available(d.now, trader.Coins{Free: amount(tt.free), Alone: true})
			if got := d.drain(); got != tt.actions {
				t.Fatalf("actions %q, want %q", got, tt.actions)
			}
			if tt.executed != "" {
				d.canceled(purchase, tt.executed)
			}
			d.wantSent(tt.want...)
			d.trade(3, "1")
			d.wantSent() // no purchase while the first stop can arrive
		})
	}
}

func TestPerpetualsCloseIsRepeatedAndItsNextEntryWaits(t *testing.T) {
	d := driveShort(t, strategy.TargetOrder{}, strategy.Exits{})
	if err := d.ClosePosition(d.now, 0); err != nil {
		t.Fatal(err)
	}
	d.wantSent(exitID + " 500")
	d.unanswered(exitID)
	d.wantSent("0-0-s2s-2 500")
	d.executes("0-0-s2s-2", "1")
	d.canceled(stopID, "0")
	for end := d.orders[exitID].Deadline + exchange.Minute; d.now < end; d.TimerFired(d.now) {
		d.wantSent()
		d.QueryFailed(d.now, d.id(exitID), exchange.ErrUnknownOrder)
		d.now += second
	}
	for range 3 { // a query, a cancellation and the last query
		d.drain()
		d.CancelFailed(d.now, d.id(exitID), exchange.ErrUnknownOrder)
		d.drain()
		d.QueryFailed(d.now, d.id(exitID), exchange.ErrUnknownOrder)
	}
	if d.drain(); d.orders["1-0-b0-1"].ClientID == "" {
		t.Errorf("no entry follows after the minute: %+v", d.Positions())
	}
}
