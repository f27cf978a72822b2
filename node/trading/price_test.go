package trading_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/data/bus"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// poll passes the trader a polled price, and waits for all that follows at once.
func (f *fixture) poll(price string, missed bool) {
	now := exchange.MicrosOf(time.Now())
	f.trader.Prompt(streamer.Quote{Price: exchange.MustParseUnits(price), Time: now, Traded: now, Polled: true, Missed: missed})
	synctest.Wait()
}

// holding returns a trader that buys once at its first price.
func holding(t *testing.T) *fixture {
	return start(t, func(f *fixture) {
		f.definition = &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buyOnce{}, nil }}
	})
}

type buyOnce struct{}

func (buyOnce) Decide(in *strategy.Input) (plan strategy.Plan, err error) {
	if in.Cash.IsZero() {
		plan.Orders = []strategy.TargetOrder{{Side: exchange.Buy, Quantity: decimal.New(50, 0)}}
	}
	return plan, nil
}

func TestTrailingStopCountsMissedHighs(t *testing.T) {
	for _, tt := range []struct {
		name   string
		events []string // prices that the trader gets, or misses (in brackets), and pauses
		high   string
		sold   bool
	}{
		{"in the minute of the purchase", []string{"trail", "1", "[1.4]", "restart", "1.3"}, "1.4", false},
		{"beyond the stop", []string{"trail", "1", "2m", "[1.4]", "2m", "restart", "1.2"}, "1.4", true},
		{"a day ago", []string{"trail", "1", "1h", "[1.4]", "[1.3]", "24h", "restart", "1.3"}, "1.4", false},
		{"in a gap of the stream", []string{"trail", "1", "2m", "[1.4]", "1.3"}, "1.4", false},
		{"before the purchase", []string{"trail", "[1.4]", "1", "restart", "1"}, "1", false},
		{"before the stop was set", []string{"1", "2m", "1.4", "1.1", "trail", "restart", "1.1"}, "1.1", false},
		{"before it was set without a trader", []string{"1", "2m", "1.4", "1.1", "trail unseen", "restart", "1.1"}, "1.1", false},
		{"newer than the book's price", []string{"trail", "1", "restart", "[1]", "1", "[1]", "1", "[1.4]", "2m", "1.39"}, "1.4", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, s := holding(t), strategy.DefaultSettings("naive")
				s.Status = strategy.On
				stop := func() {
					if err := f.stop(); !errors.Is(err, errStop) {
						t.Errorf("run: %v", err)
					}
				}
				for _, e := range tt.events {
					time.Sleep(2 * time.Second)
					switch pause, err := time.ParseDuration(e); {
					case err == nil:
						time.Sleep(pause)
					case e == "trail":
						s.TrailingStop = decimal.New(1, -1)
						if err := f.bus.Publish(t.Context(), bus.Settings("XRPUSDT"), new(s)); err != nil {
							t.Error(err)
						}
					case e == "trail unseen":
						s.TrailingStop = decimal.New(1, -1)
					case e == "restart":
						stop()
						f.run(s, f.log.steps[len(f.log.steps)-1].BookState, f.log.last(t).Clone())
					case e[0] == '[':
						f.miss(e[1 : len(e)-1])
					default:
						f.trade(e)
					}
				}
				stop()
				if p := f.log.last(t); p.High.String() != tt.high || (p.Exit == strategy.ExitTrailingStop) != tt.sold {
					t.Errorf("high %s and exit %q, want high %s and sold %t", p.High, p.Exit, tt.high, tt.sold)
				}
			})
		})
	}
}

// peakStop keeps a stop 10 % below the high, as a script does with m.peak.
type peakStop struct{}

func (peakStop) Decide(in *strategy.Input) (strategy.Plan, error) {
	plan := strategy.Plan{Wake: strategy.Wake{High: true}}
	for _, p := range in.Positions {
		plan.Stops = append(plan.Stops, strategy.Stop{Price: p.High.Mul(decimal.New(9, -1))})
	}
	return plan, nil
}

func TestStrategySeesMissedHighs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, s := holding(t), strategy.DefaultSettings("naive")
		f.trade("1")
		time.Sleep(2 * time.Minute)
		_ = f.stop()
		f.miss("1.4")
		s.Status = strategy.On
		f.definition.New = func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return peakStop{}, nil }
		f.run(s, f.log.steps[len(f.log.steps)-1].BookState, f.log.last(t).Clone())
		for range 3 {
			time.Sleep(time.Second)
			f.trade("1.3")
		}
		_ = f.stop()
		if p := f.log.last(t); p.Stop.String() != "1.26" {
			t.Errorf("stop %s, want 1.26", p.Stop)
		}
	})
}

func TestUnreadableCandlesCountAsABlockedSale(t *testing.T) {
	for _, reader := range []string{"trailing stop", "strategy"} {
		t.Run(reader, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, s := holding(t), strategy.DefaultSettings("naive")
				f.trade("1")
				time.Sleep(5 * time.Second)
				_ = f.stop()
				if s.Status = strategy.On; reader == "strategy" {
					f.definition.Series = func(strategy.Params) []strategy.Series { return []strategy.Series{{Minutes: 1, Count: 1}} }
				} else {
					s.TrailingStop = decimal.New(1, -1)
				}
				f.client.noCandlesUntil = time.Now().Add(55 * time.Second)
				f.run(s, f.log.steps[len(f.log.steps)-1].BookState, f.log.last(t).Clone())
				for i, want := range []bool{false, true, false} {
					for range 25 {
						time.Sleep(time.Second)
						f.trade("1")
					}
					if err := f.trader.Status().BlockedSale.Err; errors.Is(err, exchange.ErrUnavailable) != want {
						t.Errorf("after %d s: error %v, want one: %t", 25*(i+1), err, want)
					}
				}
				_ = f.stop()
			})
		})
	}
}

func TestCandlesCloseOnceWithoutAStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var closes []float64
		f := start(t, func(f *fixture) {
			f.definition = &strategy.Definition{
				Series: func(strategy.Params) []strategy.Series { return []strategy.Series{{Minutes: 1, Count: 1}} },
				New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) {
					return watching(func(in *strategy.Input) {
						if prices := in.Candles[0].Close; in.Event.Kind == strategy.CandleClosed {
							closes = append(closes, prices[len(prices)-1])
						}
					}), nil
				},
			}
		})
		f.trade("0.4")
		for _, price := range []string{"0.5", "0.6", "0.7"} {
			for range 12 {
				f.miss(price)
				f.poll(price, true)
				time.Sleep(5 * time.Second)
			}
		}
		if err := f.stop(); !errors.Is(err, errStop) || !slices.Equal(closes, []float64{0.5, 0.6}) {
			t.Errorf("candles closed at %v, want 0.5 and 0.6; run: %v", closes, err)
		}
	})
}

// watchCloses returns a trader whose strategy buys once, and the close of each candle when it first decides on that.
func watchCloses(t *testing.T) (*fixture, *[]float64) {
	var closes []float64
	return start(t, func(f *fixture) {
		f.definition = &strategy.Definition{
			Series: func(strategy.Params) []strategy.Series { return []strategy.Series{{Minutes: 1, Count: 1}} },
			New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) {
				return &closeWatcher{closes: &closes}, nil
			},
		}
	}), &closes
}

func TestInterruptedStrategyIsCreatedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, closes := watchCloses(t)
		f.trade("0.4")
		_ = f.stop()
		time.Sleep(time.Minute)
		create, until := f.definition.New, time.Now().Add(5*time.Second)
		f.definition.New = func(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
			if time.Now().Before(until) {
				return nil, strategy.ErrInterrupted
			}
			return create(m, p)
		}
		settings := strategy.DefaultSettings("naive")
		settings.Status = strategy.On
		f.run(settings, strategy.BookState{})
		for range 10 {
			f.trade("0.5")
			time.Sleep(time.Second)
		}
		if err := f.stop(); !errors.Is(err, errStop) || !slices.Equal(*closes, []float64{0.4}) {
			t.Errorf("decided on the closes %v, want 0.4; run: %v", *closes, err)
		}
	})
}

type closeWatcher struct {
	closes *[]float64
	latest exchange.Micros
}

func (w *closeWatcher) Decide(in *strategy.Input) (strategy.Plan, error) {
	if c := in.Candles[0]; c.Time != w.latest {
		*w.closes, w.latest = append(*w.closes, c.Close[len(c.Close)-1]), c.Time
	}
	return buyOnce{}.Decide(in)
}

// A poll cannot tell that a trade was missed before the stream's latest start, but its price shows it.
func TestCandleDoesNotCloseAtAPriceThatAPollHasDisproved(t *testing.T) {
	for streamOff, want := range map[bool][]float64{false: {0.4, 0.5, 0.5}, true: {0.4, 0.5}} {
		synctest.Test(t, func(t *testing.T) {
			f, closes := watchCloses(t)
			f.trade("0.4")
			time.Sleep(time.Minute)
			f.trade("0.4")
			time.Sleep(10 * time.Second)
			f.miss("0.5")
			for range 26 {
				time.Sleep(5 * time.Second)
				f.trader.Prompt(streamer.Quote{Price: exchange.MustParseUnits("0.5"), Time: exchange.MicrosOf(time.Now()), Polled: true, StreamOff: streamOff})
				synctest.Wait()
			}
			if blocked := f.trader.Status().BlockedSale.Err; (blocked != nil) != streamOff {
				t.Errorf("streaming is off: %t, and sales are blocked by %v", streamOff, blocked)
			}
			f.trade("0.5")
			f.poll("0.5", false)
			if blocked := f.trader.Status().BlockedSale.Err; blocked != nil {
				t.Errorf("sales are blocked by %v after the stream has returned", blocked)
			}
			if _ = f.stop(); !slices.Equal(*closes, want) {
				t.Errorf("streaming is off: %t, and candles closed at %v, want %v", streamOff, *closes, want)
			}
		})
	}
}

func TestSalesCountAsBlockedWhileTheExchangeHasTooFewCandles(t *testing.T) {
	for _, status := range []strategy.Status{strategy.On, strategy.Shutdown} {
		synctest.Test(t, func(t *testing.T) {
			f, _ := watchCloses(t)
			f.trade("0.4")
			time.Sleep(time.Minute)
			f.trade("0.4")
			held := f.trader.Status().Positions
			if _ = f.stop(); len(held) != 1 {
				t.Fatalf("positions %+v, want one", held)
			}
			f.definition.Series = func(strategy.Params) []strategy.Series { return []strategy.Series{{Minutes: 1, Count: 4}} }
			settings := strategy.DefaultSettings("naive")
			settings.Status = status
			f.run(settings, strategy.BookState{NextNumber: 1}, held...)
			for minute, want := range []bool{false, true, true, false} {
				f.trade("0.4")
				if blocked := f.trader.Status().BlockedSale.Err; (blocked != nil) != want {
					t.Errorf("%s, minute %d: sales are blocked by %v, want blocked: %t", status, minute, blocked, want)
				}
				time.Sleep(time.Minute)
			}
			_ = f.stop()
		})
	}
}

func TestCandlesAreReadAgainWhenStreamingResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, closes := watchCloses(t)
		f.trade("0.4")
		time.Sleep(time.Minute)
		f.trade("0.4")
		f.miss("0.5")
		time.Sleep(time.Minute)
		f.miss("0.4") // so no poll shows that the price has moved
		f.trader.Prompt(streamer.Quote{Price: exchange.MustParseUnits("0.4"), Time: exchange.MicrosOf(time.Now()), Polled: true, StreamOff: true})
		time.Sleep(10 * time.Second)
		f.poll("0.4", false)
		if err := f.stop(); !errors.Is(err, errStop) || !slices.Equal(*closes, []float64{0.4, 0.5}) {
			t.Errorf("candles closed at %v, want 0.4 and 0.5; run: %v", *closes, err)
		}
	})
}
