package trader_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/trader"
)

func TestExitIsPlacedAgainAfterAPause(t *testing.T) {
	b := drive(t, buyLots(1))
	s := b.Settings()
	s.StopLoss = d("0.05")
	b.Configure(b.now, s, b.Market())
	b.trade(1, "0.4")
	b.want("commit", "send 0-0-b0-1")
	r := b.orders["0-0-b0-1"]
	b.Update(b.now, &exchange.OrderUpdate{
		Order: exchange.Order{
			Symbol: r.Symbol, ID: 1, ClientID: r.ClientID, ListID: exchange.NoList, Side: r.Side, Type: r.Type, Status: exchange.Filled,
			Price: r.Price, OriginalQuantity: r.Quantity, ExecutedQuantity: r.Quantity, QuoteQuantity: r.Quantity.Mul(r.Price),
		},
		Fills: []exchange.Fill{{Symbol: r.Symbol, OrderID: 1, TradeID: 1, Side: r.Side, Price: r.Price, Quantity: r.Quantity, Time: b.now}},
	})
	b.want("commit", "send 0-0-s2t-1")
	b.SendFailed(b.now, b.id("0-0-s2t-1"), exchange.ErrRateLimited)
	b.want("commit")
	b.trade(2, "0.4")
	b.want("commit", "send 0-0-s2t-2")
}

// Other books and the user have all five places for stops. The book must take the first one that becomes free.
func TestStopLossTakesThePlaceThatAnotherBookHasFreed(t *testing.T) {
	b := drive(t, buyLots(1))
	s := b.Settings()
	s.StopLoss = d("0.05")
	b.Configure(b.now, s, b.Market())
	b.trade(1, "0.4")
	b.want("commit", "send 0-0-b0-1")
	other := func(id int64, status exchange.Status) exchange.Order {
		return exchange.Order{Symbol: "XRPUSDT", ID: id, ClientID: fmt.Sprint("other", id), Side: exchange.Sell, Type: exchange.StopLoss, Status: status}
	}
	update := func(id int64, status exchange.Status) {
		b.Update(b.now, &exchange.OrderUpdate{Order: other(id, status)})
	}
	asOf := b.now
	b.now += second
	update(11, exchange.New)
	update(12, exchange.Canceled)
	stale := []exchange.Order{other(12, exchange.New), other(13, exchange.New), other(14, exchange.New), other(15, exchange.New), other(16, exchange.New)}
	if err := b.Reconcile(b.now, asOf, stale); err != nil {
		t.Fatal(err)
	}
	r := b.orders["0-0-b0-1"]
	b.Update(b.now, &exchange.OrderUpdate{
		Order: exchange.Order{
			Symbol: r.Symbol, ID: 1, ClientID: r.ClientID, ListID: exchange.NoList, Side: r.Side, Type: r.Type, Status: exchange.Filled,
			Price: r.Price, OriginalQuantity: r.Quantity, ExecutedQuantity: r.Quantity, QuoteQuantity: r.Quantity.Mul(r.Price),
		},
		Fills: []exchange.Fill{{Symbol: r.Symbol, OrderID: 1, TradeID: 1, Side: r.Side, Price: r.Price, Quantity: r.Quantity, Time: b.now}},
	})
	b.want("commit")
	update(12, exchange.Canceled) // again
	b.want()
	update(13, exchange.Filled)
	b.want("commit", "send 0-0-s2t-1")
	b.SendFailed(b.now, b.orders["0-0-s2t-1"].ClientID, &exchange.FilterError{Symbol: "XRPUSDT", Filter: "MAX_NUM_ALGO_ORDERS"})
	if b.Blockers().String() != "" {
		t.Errorf("problem %q, want none if another book has taken the place", b.Blockers().String())
	}
}

// Twenty books wait for a slot, and one becomes free every minute. A request takes a quarter of a second.
func TestBooksThatWaitForASlotDoNotAllTryForIt(t *testing.T) {
	const count, freed, latency = 20, 15, second / 4
	var books []*driver
	announce := func(id int64, status exchange.Status, except *driver) {
		for _, b := range books {
			if b != except {
				b.Update(b.now, &exchange.OrderUpdate{Order: exchange.Order{ID: id, Side: exchange.Sell, Type: exchange.StopLoss, Status: status}})
			}
		}
	}
	for n := range count {
		b := driveSymbol(t, "XRPUSDT", bracketed("1", "0.9", "0", "0"), strategy.BookState{}, func(c *trader.LiveConfig) {
			c.Prefix, c.Market.Symbol.Filters.MaxNumAlgoOrders = trader.Prefix("abcde", 2, "XRPUSDT", fmt.Sprint("book", n)), freed
		})
		b.trade(1, "1")
		b.drain()
		books = append(books, b)
	}
	for id := range int64(freed) {
		announce(100+id, exchange.New, nil)
	}
	for _, b := range books {
		b.filled(entryID)
		b.wantSent()
	}
	rejected := 0
	for id := range int64(freed) {
		announce(100+id, exchange.Filled, nil)
		taken := false
		for at := exchange.Micros(0); at < exchange.Minute; at += latency {
			sent := make([][]string, count)
			for i, b := range books {
				sent[i] = slices.DeleteFunc(strings.Split(b.drain(), ", "), func(action string) bool { return !strings.HasPrefix(action, "send ") })
			}
			for i, b := range books {
				for _, action := range sent[i] {
					if order := strings.TrimPrefix(action, "send "); taken {
						rejected++
						b.SendFailed(b.now, b.id(order), &exchange.FilterError{Symbol: "XRPUSDT", Filter: "MAX_NUM_ALGO_ORDERS"})
					} else {
						taken = true
						b.accepted(order)
						announce(200+id, exchange.New, b)
					}
				}
				b.wait(latency)
			}
			if !taken && at > 9*second {
				t.Fatalf("slot %d stays free", id)
			}
		}
	}
	if rejected > 3*count {
		t.Errorf("%d orders were rejected, want at most three for each book", rejected)
	}
}

// driveManualOCO returns a manual book whose limit sale of 100 at 1.2 rests with a stop at 0.9.
func driveManualOCO(t *testing.T, option func(*trader.LiveConfig)) *driver {
	b := driveManual(t, option)
	b.request(strategy.Request{Side: exchange.Sell, Price: d("1.2")})
	b.drain()
	b.canceled(stopID, "0")
	b.wantSent("0-0-s0-1 100")
	b.accepted("0-0-s0-1")
	b.pairedStop("0-0-s0-1", exchange.New)
	b.drain()
	return b
}

// driveManual returns a manual book that holds 100 at 1, with a stop at 0.9.
func driveManual(t *testing.T, option func(*trader.LiveConfig)) *driver {
	b := driveSymbol(t, "XRPUSDT", &manual.Definition, strategy.BookState{}, option)
	b.set(func(s *strategy.Settings) { s.StopLoss = d("0.1") })
	b.trade(1, "1")
	b.request(strategy.Request{Side: exchange.Buy, Quantity: d("100"), Price: d("1")})
	b.drain()
	b.filled(entryID)
	b.drain()
	b.accepted(stopID)
	return b
}

func (d *driver) request(r strategy.Request) {
	d.t.Helper()
	if _, err := d.Request(d.now, r); err != nil {
		d.t.Fatal(err)
	}
}

// pairedStop reports the status of the stop in the OCO of a limit order.
func (d *driver) pairedStop(limit string, status exchange.Status) {
	for _, o := range d.Positions()[0].Orders {
		if o.Pair == d.id(limit) {
			o.ID, o.Status, o.UpdateTime = 2, status, d.now
			d.Update(d.now, &exchange.OrderUpdate{Order: o.Order})
			return
		}
	}
	d.t.Fatalf("%s has no stop", limit)
}

func TestRateLimitKeepsAnOCOUnlessItWouldSellTooEarly(t *testing.T) {
	for stop, stays := range map[string]bool{"0.05": true, "0.2": false} {
		var delay time.Duration
		b := driveManualOCO(t, func(c *trader.LiveConfig) { c.OrderDelay = func() time.Duration { return delay } })
		delay = 20 * time.Second
		b.set(func(s *strategy.Settings) { s.StopLoss = d(stop) })
		if stays {
			b.want()
			delay = 0
			b.wait(20 * second)
		}
		b.want("commit", "cancel 0-0-s0-1")
		b.canceled("0-0-s0-1", "0")
		b.pairedStop("0-0-s0-1", exchange.Canceled)
		b.wantSent("0-0-s0-2 100")
		b.SendFailed(b.now, b.id("0-0-s0-2"), exchange.ErrRateLimited)
		if got := b.Blockers().String(); !strings.Contains(got, "the position has no stop order") {
			t.Errorf("stop %s: blockers %q, want the missing stop", stop, got)
		}
	}
}

func TestLimitSaleDuringARateLimitLeavesTheStop(t *testing.T) {
	b := driveManual(t, func(c *trader.LiveConfig) { c.OrderDelay = func() time.Duration { return time.Minute } })
	b.request(strategy.Request{Side: exchange.Sell, Price: d("1.2")})
	b.wait(2 * exchange.Minute)
	if actions := b.drain(); strings.Contains(actions, "cancel") || !errors.Is(b.Refusal(), exchange.ErrRateLimited) {
		t.Errorf("actions %q, refusal %v", actions, b.Refusal())
	}
}

// OKX's stop orders lock no coins, so the user can sell them without a cancellation.
func TestSaleElsewhereOfCoinsUnderAStopIsBookedOnceTheCheckConfirmsIt(t *testing.T) {
	b := driveManual(t, func(*trader.LiveConfig) {})
	read := func() {
		sale := exchange.Fill{OrderID: 9, Side: exchange.Sell, Price: d("1.1"), Quantity: d("40"), Time: b.now}
		others := []*strategy.Position{ // neither can have lost these coins
			{Symbol: "XRPETH", Held: d("50")}, {Symbol: "XRPUSDT", Book: "later", Held: d("50"), Since: b.now + 1},
		}
		b.Available(b.now, trader.Coins{Free: d("160"), Missing: d("40"), Sales: []exchange.Fill{sale}, Others: others, UnlockedStops: true})
	}
	read() // the stop may have sold them a moment ago
	b.want()
	b.SetCoins(b.now, true)
	b.want("balance")
	read()
	b.want("commit", "cancel "+stopID)
	b.canceled(stopID, "0")
	b.wantSent("0-0-s2t-2 60")
	if got := b.Positions()[0].Income; !got.Equal(d("44")) {
		t.Errorf("income %s, want 44", got)
	}
}

// The balance is read while the stop still locks the coins, and arrives after its cancellation.
func TestOutdatedBalanceBookedTheUsersSaleOfOtherCoins(t *testing.T) {
	b := driveManual(t, func(*trader.LiveConfig) {})
	b.SetCoins(b.now, true)
	b.want("balance")
	b.set(func(s *strategy.Settings) { s.StopLoss = d("0") })
	b.canceled(stopID, "0")
	sale := exchange.Fill{OrderID: 9, Side: exchange.Sell, Price: d("1.1"), Quantity: d("40"), Time: b.now}
	b.Available(b.now, trader.Coins{Missing: d("40"), Sales: []exchange.Fill{sale}})
	b.wait(10 * second)
	if actions, held := b.drain(), b.Positions()[0].Held; !strings.Contains(actions, "balance") || !held.Equal(d("100")) {
		t.Errorf("the position holds %s, and the actions are %q; want 100 and another read", held, actions)
	}
}

func TestFailedManualSaleIsNotReportedAsAStopOrder(t *testing.T) {
	b := driveManual(t, func(c *trader.LiveConfig) { c.CancelReplace = true })
	b.request(strategy.Request{Side: exchange.Sell})
	b.wantSent("0-0-s0-1 100")
	b.SendFailed(b.now, b.id("0-0-s0-1"), exchange.ErrOrderRejected)
	b.canceled(stopID, "0")
	b.wantSent("0-0-s2t-2 100")
	if !errors.Is(b.Refusal(), exchange.ErrOrderRejected) {
		t.Errorf("a refused sale: %v", b.Refusal())
	}

	b = driveManualOCO(t, func(*trader.LiveConfig) {})
	b.canceled("0-0-s0-1", "0")
	b.pairedStop("0-0-s0-1", exchange.Expired)
	if err := b.Refusal(); err == nil || !strings.HasPrefix(err.Error(), "order "+b.id("0-0-s0-1")) {
		t.Errorf("an ended sale: %v", err)
	}
}

// An unanswered take-profit is repeated only if the exchange cannot execute both copies.
func TestUnansweredTakeProfitWaitsOnlyBesideOtherCoins(t *testing.T) {
	for free, want := range map[string][]string{"100": {"0-0-s2u-2 100"}, "150": nil} {
		b := driveDefinition(t, bracketed("1", "0", "1.1", "0"), strategy.BookState{})
		b.trade(1, "1")
		b.drain()
		b.filled(entryID)
		b.wantSent("0-0-s2u-1 100")
		b.trade(2, "1") // at the deadline
		b.unanswered("0-0-s2u-1")
		b.drain()
		b.QueryFailed(b.now, b.id("0-0-s2u-1"), exchange.ErrUnknownOrder)
		b.want("balance")
		b.Available(b.now, trader.Coins{Free: d(free), Alone: true})
		b.wantSent(want...)
	}
}

// Another book cancels its stop to move it or to sell a part, while this one waits for a slot.
func TestSlotOfACancelledStopIsLeftToItsBook(t *testing.T) {
	for _, replaced := range []bool{true, false} {
		b := driveSymbol(t, "XRPUSDT", bracketed("1", "0.9", "0", "0"), strategy.BookState{}, func(c *trader.LiveConfig) {
			c.Market.Symbol.Filters.MaxNumAlgoOrders = 2
		})
		announce := func(n int, status exchange.Status) exchange.Order {
			id := trader.OrderID{Prefix: trader.Prefix("abcde", 2, "XRPUSDT", "other"), Side: exchange.Sell, Attempt: n}
			o := exchange.Order{ID: int64(100 + n), ClientID: id.String(), Side: exchange.Sell, Type: exchange.StopLoss, Status: status}
			b.Update(b.now, &exchange.OrderUpdate{Order: o})
			return o
		}
		b.trade(1, "1")
		b.drain()
		stays := announce(1, exchange.New)
		announce(2, exchange.New)
		b.filled(entryID)
		announce(2, exchange.Canceled)
		b.wait(2 * second)
		if err := b.Reconcile(b.now, b.now, []exchange.Order{stays}); err != nil {
			t.Fatal(err)
		}
		b.wantSent()
		if replaced {
			announce(3, exchange.New)
			b.wantSent()
			announce(3, exchange.Filled)
		} else {
			_, _, until := b.SkipRange()
			if until > b.now+3*second {
				t.Fatal("the book sets no timer for the slot")
			}
			b.wait(until - b.now)
		}
		if got := b.drain(); !strings.Contains(got, "send 0-0-s2t-1") {
			t.Errorf("replaced %t: %q, want the stop order", replaced, got)
		}
	}
}
