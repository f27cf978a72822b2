package trader_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// Losses have left 100 of the budget, and the script asks for a share of that.
func TestBudgetIsUsedUpUntilAPurchaseFits(t *testing.T) {
	var spend decimal.Decimal
	buys := script(func(in *strategy.Input) []strategy.TargetOrder {
		if spend.IsZero() {
			return nil
		}
		return []strategy.TargetOrder{{Side: exchange.Buy, Price: in.Price.Mul(amount("0.9")), Spend: spend}}
	})
	definition := &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buys, nil }}
	hasLost := func(c *trader.LiveConfig) { c.Settings.ReinvestFrom = new(decimal.New(900, 0)) }
	d := driveSymbol(t, "XRPUSDT", definition, strategy.BookState{}, hasLost)
	for i, step := range []struct {
		spend  int64
		usedUp bool
	}{{0, false}, {4, true}, {0, true}, {50, false}} {
		spend = decimal.New(step.spend, 0)
		d.wait(exchange.Minute)
		d.trade(int64(i+1), "1")
		d.drain()
		if d.UsedUp() != step.usedUp {
			t.Errorf("step %d, %+v: used up is %t", i, step, !step.usedUp)
		}
	}
}

// The exchange's minimum is 5, so these coins could not be sold after a fall of a fifth. The script has bought them before its loss too.
func TestSmallLossDoesNotEndAScriptsFixedPurchases(t *testing.T) {
	for _, tt := range []struct {
		name, loss string
		target     strategy.TargetOrder
		usedUp     bool
	}{
		{"amount", "0.06", strategy.TargetOrder{Side: exchange.Buy, Spend: amount("6")}, false},
		{"quantity", "0.06", strategy.TargetOrder{Side: exchange.Buy, Quantity: amount("6")}, false},
		{"amount after a large loss", "900", strategy.TargetOrder{Side: exchange.Buy, Spend: amount("6")}, false},
		{"share below the minimum", "900", strategy.TargetOrder{Side: exchange.Buy, Spend: amount("3")}, true},
		{"most of what is left", "992", strategy.TargetOrder{Side: exchange.Buy, Spend: amount("6")}, true},
		{"nothing is left", "1000", strategy.TargetOrder{Side: exchange.Buy, Spend: amount("6")}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			buys := script(func(*strategy.Input) []strategy.TargetOrder { return []strategy.TargetOrder{tt.target} })
			definition := &strategy.Definition{
				Digest: "script", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buys, nil },
			}
			hasLost := func(c *trader.LiveConfig) { c.Settings.ReinvestFrom = new(amount(tt.loss)) }
			d := driveSymbol(t, "XRPUSDT", definition, strategy.BookState{}, hasLost)
			d.trade(1, "1")
			if ordered := len(d.Positions()) > 0; d.UsedUp() != tt.usedUp || ordered == tt.usedUp {
				t.Errorf("used up: %t, ordered: %t, blockers: %s", d.UsedUp(), ordered, d.Blockers())
			}
		})
	}
}

// Strategies from freqtrade often have a stop-loss of 99 %, at which 300 USDT of coins are below the exchange's minimum of 5.
func TestFarStopDidNotLetAPurchaseShrink(t *testing.T) {
	for _, tt := range []struct {
		name, stop, loss, balance string
		spends                    string // 0: nothing is bought
	}{
		{"small loss", "0.99", "0.5", "", "299.5"},
		{"large loss", "0.99", "294", "", "0"},
		{"loss that costs the stop", "0.9", "270", "", "0"},
		{"small shortage", "0.99", "0", "280", "280"},
		{"shortage that costs the stop", "0.9", "0", "40", "0"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			left := amount("300").Sub(amount(tt.loss))
			buys := script(func(*strategy.Input) []strategy.TargetOrder {
				return []strategy.TargetOrder{{Side: exchange.Buy, Spend: left}}
			})
			create := func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buys, nil }
			definition := &strategy.Definition{AtMarket: true, New: create}
			d := driveSymbol(t, "XRPUSDT", definition, strategy.BookState{}, func(c *trader.LiveConfig) {
				c.Settings.Budget, c.Settings.StopLoss = amount("300"), amount(tt.stop)
				c.Settings.ReinvestFrom = new(amount(tt.loss))
			})
			d.trade(1, "1")
			d.drain()
			order := "0-0-b0-1"
			if tt.balance != "" {
				d.SendFailed(d.now, d.id(order), exchange.ErrInsufficientBalance)
				d.drain()
				d.SetRooms(d.now, d.now, accountWith(tt.balance))
				d.drain()
				order = "1-0-b0-1"
			}
			if got := d.orders[order].QuoteAmount; !got.Equal(amount(tt.spends)) {
				t.Errorf("it spends %s, want %s; blockers: %s", got, tt.spends, d.Blockers())
			}
			if want := tt.spends == "0" && tt.balance == ""; d.UsedUp() != want {
				t.Errorf("used up is %t", !want)
			}
		})
	}
}

// A script's equity is its budget plus its cash, so a result must be in only one of them.
func TestCashOfADecisionLacksWhatTheBudgetIncludes(t *testing.T) {
	for _, tt := range []struct {
		profit, want string
		reinvest     bool
	}{{"50", "50", false}, {"-100", "0", false}, {"50", "0", true}} {
		var seen decimal.Decimal
		watches := script(func(in *strategy.Input) []strategy.TargetOrder {
			seen = in.Cash
			return nil
		})
		definition := &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return watches, nil }}
		state := strategy.BookState{Totals: strategy.Totals{Cash: amount(tt.profit)}}
		d := driveSymbol(t, "XRPUSDT", definition, state, func(c *trader.LiveConfig) {
			c.Settings.ReinvestFrom, c.Settings.Reinvest = new(decimal.Zero), tt.reinvest
		})
		d.trade(1, "1")
		if !seen.Equal(amount(tt.want)) {
			t.Errorf("%+v: the cash is %s", tt, seen)
		}
	}
}

func TestSmallPurchaseOfABuiltInStrategyMustStaySellableAfterLosses(t *testing.T) {
	buys := script(func(*strategy.Input) []strategy.TargetOrder {
		return []strategy.TargetOrder{{Side: exchange.Buy, Spend: amount("6")}}
	})
	create := func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buys, nil }
	hasLost := func(c *trader.LiveConfig) { c.Settings.ReinvestFrom = new(amount("900")) }
	d := driveSymbol(t, "XRPUSDT", &strategy.Definition{AtMarket: true, New: create}, strategy.BookState{}, hasLost)
	d.trade(1, "1")
	if !d.UsedUp() || len(d.Positions()) > 0 {
		t.Errorf("used up: %t, with %d positions; want no purchase", d.UsedUp(), len(d.Positions()))
	}
}
