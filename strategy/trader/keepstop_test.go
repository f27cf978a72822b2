package trader_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// holder drives a book that buys 100 at 1, in a symbol whose band allows sales from 0.9 to 2 times the price.
type holder struct {
	*driver
	sales  []strategy.TargetOrder // the plan after the purchase
	trades int64
}

func driveHolder(t *testing.T, exits strategy.Exits) *holder {
	t.Helper()
	h := &holder{}
	h.driver = drive(t, func(*strategy.Input) []strategy.TargetOrder {
		if h.trades == 1 {
			return []strategy.TargetOrder{{Side: exchange.Buy, Price: d("1"), Quantity: d("100")}}
		}
		return h.sales
	})
	h.setExits(exits)
	h.move("1")
	h.want("commit", "send 0-0-b0-1")
	h.filled("0-0-b0-1")
	return h
}

// driveProtected returns a holder whose stop rests at 0.95.
func driveProtected(t *testing.T) *holder {
	t.Helper()
	h := driveHolder(t, strategy.Exits{StopLoss: d("0.05")})
	h.wantStop("0-0-s2t-1", "0.95")
	return h
}

func (h *holder) setExits(exits strategy.Exits) {
	s, m := h.Settings(), h.Market()
	s.Exits, m.Symbol.Filters.AskMultiplierDown, m.Symbol.Filters.AskMultiplierUp = exits, d("0.9"), d("2")
	h.Configure(h.now, s, m)
}

func (h *holder) move(price string) {
	h.trades++
	h.trade(h.trades, price)
}

// wantStop wants a stop order for all coins, and accepts it.
func (h *holder) wantStop(id, price string) {
	h.t.Helper()
	h.want("commit", "send "+id)
	if o := h.orders[id]; o.StopPrice.String() != price || o.Quantity.String() != "100" {
		h.t.Fatalf("a stop for %s at %s, want 100 at %s", o.Quantity, o.StopPrice, price)
	}
	h.accepted(id)
}

// refuse wants an order, and rejects it.
func (h *holder) refuse(id string) {
	h.t.Helper()
	h.want("commit", "send "+id)
	h.SendFailed(h.now, h.id(id), exchange.ErrOrderRejected)
}

func TestStopBelowTheBandIsPlacedWhenItFits(t *testing.T) {
	for prices, want := range map[string][]string{ // the band of this symbol begins at 0.8 times the average of five minutes
		"1 1 0.51": {"BUY MARKET FILLED"},
		"1 1 " + strings.Repeat("0.126 ", 400) + strings.Repeat("0.11 ", 100): {"BUY MARKET FILLED", "SELL STOP_LOSS NEW stop 0.1"},
		"1 1 0.09 0.09": {"BUY MARKET FILLED", "SELL MARKET FILLED"},
	} {
		if got := ordersOf(t, &once, func(s *strategy.Settings) { s.StopLoss = d("0.9") }, strings.Fields(prices)...); !slices.Equal(got, want) {
			t.Errorf("prices %.20s: orders %q, want %q", prices, got, want)
		}
	}
}

func TestStopRestsAloneIfTheTargetDoesNotFit(t *testing.T) {
	h := driveHolder(t, strategy.Exits{StopLoss: d("0.05"), TakeProfit: d("1.2")})
	h.wantStop("0-0-s2t-1", "0.95")
	h.wantBlockers()
	h.move("2.2")
	h.want("commit", "cancel 0-0-s2t-1")
}

func TestStopRestsAloneIfTheExchangeRefusesTheTarget(t *testing.T) {
	h := driveHolder(t, strategy.Exits{StopLoss: d("0.05"), TakeProfit: d("0.5")})
	h.refuse("0-0-s2u-1") // as an OCO
	h.refuse("0-0-s2u-2")
	h.wantStop("0-0-s2t-1", "0.95")
}

func TestStopStaysUntilItsSuccessorFitsTheBand(t *testing.T) {
	for stopLoss, price := range map[string]string{"0.03": "0.97", "0.07": "0.93"} {
		h := driveProtected(t)
		h.move("1.3")
		h.setExits(strategy.Exits{StopLoss: d(stopLoss)})
		h.want()
		h.move("1.02")
		h.want("cancel 0-0-s2t-1")
		h.canceled("0-0-s2t-1", "0")
		h.wantStop("0-0-s2t-2", price)
	}
}

func TestNodeWatchesAStopAboveTheOneThatStays(t *testing.T) {
	h := driveProtected(t)
	h.move("1.3")
	h.setExits(strategy.Exits{StopLoss: d("0.03")})
	h.move("0.96")
	h.want("commit", "cancel 0-0-s2t-1")
	h.canceled("0-0-s2t-1", "0")
	h.want("commit", "send 0-0-s2s-1")
}

func TestStopThatWouldSellTooEarlyDoesNotStay(t *testing.T) {
	h := driveProtected(t)
	h.setExits(strategy.Exits{StopLoss: d("0.15")})
	h.want("cancel 0-0-s2t-1")
	h.canceled("0-0-s2t-1", "0")
	h.want("commit")
	h.move("0.94")
	h.wantStop("0-0-s2t-2", "0.85")
}

func TestRefusedStopIsReportedAndRetried(t *testing.T) {
	h := driveHolder(t, strategy.Exits{StopLoss: d("0.05")})
	for _, attempt := range "123456789" {
		h.refuse("0-0-s2t-" + string(attempt))
		h.want("commit")
		if got := h.Blockers().String(); !strings.Contains(got, "only the node watches the stop") {
			t.Fatalf("problem %q", got)
		}
		h.now += 31 * second
		h.move("1")
	}
	h.wantStop("0-0-s2t-a", "0.95")
	h.wantBlockers()
}

func TestSaleAgainstTheRulesLeavesTheStop(t *testing.T) {
	for _, sale := range []strategy.TargetOrder{{Quantity: d("1")}, {Price: d("1.5"), Quantity: d("1")}} {
		h := driveProtected(t)
		sale.Side = exchange.Sell
		h.sales = append(h.sales, sale)
		for range 10 {
			h.move("1")
			h.want()
		}
		h.wantBlockers(exchange.ErrOrderRejected)
		if err := h.BlockedSale().Err; err != nil {
			t.Errorf("a sale that could not have filled counts as blocked: %v", err)
		}
		h.setExits(strategy.Exits{StopLoss: d("0.03")})
		h.want("cancel 0-0-s2t-1")
		h.canceled("0-0-s2t-1", "0")
		h.wantStop("0-0-s2t-2", "0.97")
	}
}

func TestStopIsPutBackAfterARefusedSale(t *testing.T) {
	for name, leg := range map[string]string{"strategy": "0", "exit": "2s"} {
		t.Run(name, func(t *testing.T) {
			h := driveProtected(t)
			if name == "exit" {
				h.setExits(strategy.Exits{StopLoss: d("0.05"), MaxAge: strategy.Duration(1e9)})
			} else {
				h.sales = []strategy.TargetOrder{{Side: exchange.Sell}}
			}
			h.move("1")
			h.drain()
			h.canceled("0-0-s2t-1", "0")
			began := h.now
			for _, attempt := range "1234" { // each is half as large
				h.refuse("0-0-s" + leg + "-" + string(attempt))
				h.want("commit")
				h.move("1")
			}
			h.refuse("0-0-s" + leg + "-5")
			h.wantStop("0-0-s2t-2", "0.95")
			h.TimerFired(h.now)
			h.want()
			if b := h.BlockedSale(); name == "strategy" && (b.Err == nil || b.Since != began) {
				t.Errorf("blocked sale %+v, want one since %d", b, began)
			}

			h.move("1")
			h.want("cancel 0-0-s2t-2")
			h.canceled("0-0-s2t-2", "0")
			h.want("commit", "send 0-0-s"+leg+"-6")
			h.filled("0-0-s" + leg + "-6")
			h.wantBlockers()
		})
	}
}

func TestExitLeavesTheStopOfAHaltedSymbol(t *testing.T) {
	h := driveProtected(t)
	rules := h.Market().Symbol
	rules.Status = exchange.StatusCancelOnly
	h.SetRules(h.now, rules)
	h.SetConditions(h.now, strategy.Conditions{Halt: strategy.HaltSell})
	h.want("commit")
	rules.Status = exchange.StatusTrading
	h.SetRules(h.now, rules)
	h.want("cancel 0-0-s2t-1")
}

func TestLimitSaleBelowTheMinimumValueIsRaisedWithoutABand(t *testing.T) {
	b := drive(t, func(in *strategy.Input) []strategy.TargetOrder {
		if len(in.Positions) > 0 && in.Positions[0].Held.IsPositive() {
			return []strategy.TargetOrder{{Side: exchange.Sell, Price: d("0.001")}}
		}
		return buyLots(1)(in)
	})
	b.setRules(func(s *exchange.Symbol) { s.Filters.AskMultiplierDown = d("0") })
	b.trade(1, "1")
	b.want("commit", "send 0-0-b0-1")
	b.filled("0-0-b0-1")
	b.want("commit", "send 0-0-s0-1")
}

func TestShutdownKeepsTheStopOrderOfARefusedExit(t *testing.T) {
	h := driveProtected(t)
	h.setExits(strategy.Exits{StopLoss: d("0.05"), MaxAge: strategy.Duration(1e9)})
	h.move("1")
	h.drain()
	h.canceled("0-0-s2t-1", "0")
	for _, attempt := range "1234" { // each is half as large
		h.refuse("0-0-s2s-" + string(attempt))
		h.want("commit")
		h.move("1")
	}
	h.refuse("0-0-s2s-5")
	h.wantStop("0-0-s2t-2", "0.95")
	if !h.Leave(h.now) {
		t.Fatal("the book stays although its stop order is open")
	}
	for range 20 {
		h.move("1")
		h.want()
	}
}

func TestShutdownDelaysNoOtherSale(t *testing.T) {
	limit := []strategy.TargetOrder{{Side: exchange.Sell, Price: d("1.5")}}
	first := driveProtected(t)
	first.Leave(first.now)
	first.sales = limit
	first.move("1")
	first.want("cancel 0-0-s2t-1")

	withoutStop := driveHolder(t, strategy.Exits{})
	withoutStop.sales = limit
	withoutStop.move("1")
	withoutStop.refuse("0-0-s0-1")
	withoutStop.Leave(withoutStop.now)
	withoutStop.drain()
	withoutStop.move("1")
	withoutStop.want("commit", "send 0-0-s0-2")
}
