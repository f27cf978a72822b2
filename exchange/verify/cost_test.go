package verify_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/verify"
)

// realAccount is a venue with Binance's rules for Bitcoin, whose user has confirmed the cost.
type realAccount struct {
	*venue
	positions int64           // in the journal; an addition is no new one
	fees      decimal.Decimal // in the journal
}

// serveBitcoin begins at a price of 100,000. move returns the change of each trade, in ticks.
func serveBitcoin(t *testing.T, wallet int64, faults binanceserver.Faults, move func(id int64) int64) *realAccount {
	return serveBitcoinAt(t, "binance-futures", wallet, faults, move)
}

func serveBitcoinAt(t *testing.T, protocol string, wallet int64, faults binanceserver.Faults, move func(id int64) int64) *realAccount {
	return serveBitcoinOver(t, protocol, 100*time.Millisecond, wallet, faults, move)
}

func serveBitcoinOver(
	t *testing.T, protocol string, roundTrip time.Duration, wallet int64, faults binanceserver.Faults, move func(id int64) int64,
) *realAccount {
	a := new(realAccount)
	price := int64(1_000_000)
	a.venue = serveMarket(t, protocol, roundTrip, faults, market{
		idStep: 1,
		price: func(id int64) string {
			price += move(id)
			return decimal.New(price, -1).String()
		},
		configure: func(c *sim.Config) {
			c.Balances[c.Info.Symbols[0].QuoteAsset] = decimal.NewFromInt(wallet)
			c.OnJournalEntry = func(e sim.JournalEntry) {
				a.fees = a.fees.Add(e.Commission)
				if e.Event == sim.JournalFill && !e.ReduceOnly && e.Position.Abs().Equal(e.Quantity) {
					a.positions++
				}
			}
		},
		filters: &exchange.Filters{
			TickSize: decimal.New(1, -1), MinPrice: decimal.New(1, -1), MaxPrice: decimal.New(1, 6),
			StepSize: decimal.New(1, -3), MinQuantity: decimal.New(1, -3), MaxQuantity: decimal.New(1, 3),
			NotionalFilter: "NOTIONAL", MinNotional: decimal.New(50, 0), ApplyMinToMarket: true,
		},
	})
	a.target.Confirmed = new(a.estimate(t))
	return a
}

func (a *realAccount) estimate(t *testing.T) verify.Cost {
	cost, err := verify.EstimateCost(t.Context(), a.target.Exchange, a.symbol)
	must(t, err)
	return cost
}

// check runs the checks, and compares the journal with the warning.
func (a *realAccount) check(t *testing.T) (report string) {
	t.Helper()
	report, err := a.run(t.Context())
	must(t, err)
	a.wantPosition(t, "0")
	warning := a.target.Confirmed.Warning()
	stated := regexp.MustCompile(`(?s)at most (\d+) positions of 0.002 .*at most (\S+) USD[TC] in fees`).FindStringSubmatch(warning)
	if a.positions > decimal.RequireFromString(stated[1]).IntPart() || a.fees.GreaterThan(decimal.RequireFromString(stated[2])) {
		t.Errorf("%d positions for %s USDT after the warning\n%s", a.positions, a.fees, warning)
	}
	return report
}

func (f *venue) passesForGrids() bool {
	return verify.SafetyOrderResult(f.results) == exchange.SafetyOrdersPassed &&
		verify.PartialSaleResult(f.results) == exchange.PartialSalesPassed
}

// feesSoFar returns the fees while the engine runs.
func (a *realAccount) feesSoFar() (sum decimal.Decimal) {
	for _, f := range a.engine.Fills(account, a.symbol, sim.FillQuery{}) {
		sum = sum.Add(f.Commission)
	}
	return sum
}

func steady(ticks int64) func(int64) int64 { return func(int64) int64 { return ticks } }

// quiet trades at the bid or the ask, which jump by up to 5 USDT about every ten seconds.
func quiet(seed uint64) func(int64) int64 {
	random := rand.New(rand.NewPCG(seed, 0))
	var spread int64
	return func(int64) int64 {
		move := -spread
		spread = random.Int64N(2)
		if random.IntN(30) == 0 {
			move += random.Int64N(101) - 50
		}
		return move + spread
	}
}

func TestQuietMarketPassesSoonAndCheaply(t *testing.T) {
	good, complete := 0, 0
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			a := serveBitcoin(t, 250, binanceserver.Faults{}, quiet(seed))
			a.target.Rounds = 20
			began := time.Now()
			modest := false // until the questions about safety orders begin
			a.onResult = func(r verify.Result) {
				if r.Essential() {
					modest = time.Since(began) <= 10*time.Minute && a.feesSoFar().LessThanOrEqual(decimal.New(3, 0))
				}
			}
			a.check(t)
			t.Logf("seed %d: %d positions, %s USDT, %s, failed: %q", seed, a.positions, a.fees, time.Since(began), a.failed)
			if modest && len(a.failed) == 0 {
				good++
			}
			if time.Since(began) <= 15*time.Minute && a.passesForGrids() {
				complete++
			}
		})
	}
	if good < 19 {
		t.Errorf("%d of 20 runs pass within ten minutes and 3 USDT, want 19", good)
	}
	if complete < 19 {
		t.Errorf("%d of 20 runs also pass the questions for dca and grids within 15 minutes, want 19", complete)
	}
}

func TestCostHasItsBoundInEveryMarket(t *testing.T) {
	for name, c := range map[string]struct {
		move      func(int64) int64
		faults    binanceserver.Faults
		failure   string // in the report; empty: it passes
		positions int64
	}{
		"falling":     {move: steady(-1), positions: 14},
		"rising":      {move: steady(1), positions: 16},
		"sales stay":  {move: steady(1), faults: binanceserver.Faults{LimitExits: sim.LimitExitsStay}, positions: 17},
		"still":       {move: steady(0), failure: "has not reached a stop", positions: 6},
		"soaring":     {move: steady(2000), failure: "fees could exceed"},
		"differences": {move: steady(-1), faults: binanceserver.Faults{ExitsBlocked: true}, failure: "DIFFERENT question 5", positions: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := serveBitcoin(t, 125, c.faults, c.move)
				report := a.check(t)
				asExpected := strings.Contains(report, c.failure) && (len(a.failed) == 0) == (c.failure == "")
				if !asExpected || a.positions != c.positions {
					t.Errorf("%d positions, want %d and the failure %q:\n%s", a.positions, c.positions, c.failure, report)
				}
			})
		})
	}
}

func TestPriceThatEvadesStopsEndsAtTheLimitOfPositions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		accounts := make(chan *realAccount, 1)
		var seen *realAccount
		a := serveBitcoin(t, 250, binanceserver.Faults{}, func(id int64) int64 {
			if len(accounts) > 0 {
				seen = <-accounts
			}
			if seen == nil {
				return 0
			}
			away := int64(1)
			isBuyStop := func(o exchange.Order) bool { return o.Type.HasStopPrice() && o.Side == exchange.Buy }
			open, _ := sim.NewClient(seen.engine, account, "test").OpenOrders(t.Context(), perpetual)
			if slices.ContainsFunc(open, isBuyStop) {
				away = -1
			}
			if id%800 == 0 { // after about four minutes, a question gets its answer
				return -200 * away
			}
			return away
		})
		accounts <- a
		report := a.check(t)
		if !strings.Contains(report, "limit of 20 positions") {
			t.Errorf("%d positions after\n%s", a.positions, report)
		}
	})
}

func TestInterruptWhileWaitingLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serveBitcoin(t, 250, binanceserver.Faults{Hide: func(string) time.Duration { return time.Second }}, steady(1))
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		a.target.Progress = func(string) { interrupt() }
		if _, err := a.run(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("error %v, want an interrupt at the first report of progress", err)
		}
		a.wantPosition(t, "0")
	})
}

func TestWalletNeedsTheMarginAndTheFees(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serveBitcoin(t, 114, binanceserver.Faults{}, steady(0))
		_, err := a.run(t.Context())
		if !strings.Contains(fmt.Sprint(err), "less than the 115 USDT") || a.positions > 0 { // (100 + 40 × 0.1) × 1.1
			t.Errorf("error %v after %d positions", err, a.positions)
		}
	})
}

func TestConfirmationCoversOnlyASmallRise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serveBitcoin(t, 250, binanceserver.Faults{}, steady(100)) // 2 % a minute
		for _, want := range []bool{true, false} {
			time.Sleep(time.Minute)
			later := a.estimate(t)
			if a.target.Confirmed.Covers(later) != want || (verify.Cost{}).Covers(later) {
				t.Errorf("want covered: %t, for\n%s", want, later.Warning())
			}
		}
	})
}

// oddData has an unreadable symbol, and changes the trades that are requested by id.
type oddData struct {
	exchange.Exchange
	exchange.FundingSource
	exchange.BillSource
	change func(*exchange.TradeEvent)
}

func (x oddData) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	info, err := x.Exchange.ExchangeInfo(ctx)
	info.Skipped = append(info.Skipped, exchange.SkippedSymbol{Name: "ODDUSDT.P", Reason: errors.New("no tick size")})
	return info, err
}

func (x oddData) TradesFrom(ctx context.Context, symbol string, from int64, limit int) ([]exchange.TradeEvent, error) {
	trades, err := x.Exchange.TradesFrom(ctx, symbol, from, limit)
	if from > 0 && len(trades) > 0 {
		x.change(&trades[0])
	}
	return trades, err
}

func TestOnlyMarketDataThatMattersForbidsOrders(t *testing.T) {
	for passes, change := range map[bool]func(*exchange.TradeEvent){
		true:  func(e *exchange.TradeEvent) { e.Quantity++ },
		false: func(e *exchange.TradeEvent) { e.Price++ },
	} {
		synctest.Test(t, func(t *testing.T) {
			a := serveBitcoin(t, 250, binanceserver.Faults{}, steady(-1))
			x := a.target.Exchange
			a.target.Exchange = oddData{x, x.(exchange.FundingSource), x.(exchange.BillSource), change}
			report := a.check(t)
			asExpected := (len(a.failed) == 0) == passes && (a.positions > 0) == passes
			if !asExpected || !strings.Contains(report, "ODDUSDT.P") {
				t.Errorf("%d positions, want it to pass: %t\n%s", a.positions, passes, report)
			}
		})
	}
}

func TestShortPositionThatCannotBeClosedIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serveBitcoin(t, 250, binanceserver.Faults{}, steady(1))
		a.target.Futures = intercepted{a.target.Futures, func(_ string, params url.Values, send func() ([]byte, error)) ([]byte, error) {
			if params.Has("reduceOnly") && params.Get("side") == "BUY" {
				return nil, &wire.Error{Status: http.StatusBadRequest, Code: -2022, Futures: true}
			}
			return send()
		}}
		_, err := a.run(t.Context())
		if !strings.Contains(fmt.Sprint(err), "close the position") {
			t.Errorf("error %v", err)
		}
		a.wantPosition(t, "-0.002")
	})
}

type noTrades struct{ exchange.Exchange }

func (noTrades) TradesFrom(context.Context, string, int64, int) ([]exchange.TradeEvent, error) {
	return nil, nil
}

func TestSymbolWithoutTradesHasNoCost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveFutures(t, binanceserver.Faults{}, 1)
		_, err := verify.EstimateCost(t.Context(), noTrades{f.target.Exchange}, perpetual)
		if !strings.Contains(fmt.Sprint(err), "choose another symbol") {
			t.Errorf("error %v", err)
		}
	})
}
