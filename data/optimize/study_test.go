package optimize_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy/builtin/naive"
)

func d(s string) decimal.Decimal { return decimal.RequireFromString(s) }

// config returns a configuration for XRPUSDT that varies the parameters.
func config(tb testing.TB, parameters ...string) optimize.Config {
	tb.Helper()
	symbol, err := sim.SymbolFor("XRPUSDT")
	if err != nil {
		tb.Fatal(err)
	}
	c := optimize.DefaultConfig(backtest.DefaultConfig(symbol, &naive.Definition))
	c.Jobs = 2
	for _, text := range parameters {
		p, err := optimize.ParseParameter(&naive.Definition, text)
		if err != nil {
			tb.Fatal(err)
		}
		c.Parameters = append(c.Parameters, p)
	}
	return c
}

// waves returns n trades, one per second, whose price oscillates.
func waves(tb testing.TB, n int) *optimize.Trades {
	tb.Helper()
	trades := optimize.NewTrades(1 << 30)
	all := make([]exchange.Trade, n)
	for i := range all {
		price := 5000 + i*7%31 - i*3%17 + i/40%25 // several wavelengths, so that no two settings have the same result
		all[i] = exchange.Trade{ID: int64(i) + 1, Time: 1e15 + exchange.Micros(i)*1e6, Price: exchange.Units(price) * 1e4, Quantity: 1e10}
	}
	if err := trades.Add(all); err != nil {
		tb.Fatal(err)
	}
	return trades
}

// memoryStore is a Store in memory.
type memoryStore struct {
	kept   []optimize.Trial
	onKeep func(n int) error // returns the error of the n-th call of Keep; nil: no call fails
}

func (m *memoryStore) Trials(context.Context) ([]optimize.Trial, error) {
	return slices.Clone(m.kept), nil
}

func (m *memoryStore) Keep(_ context.Context, t optimize.Trial) error {
	m.kept = append(m.kept, t)
	if m.onKeep != nil {
		return m.onKeep(len(m.kept))
	}
	return nil
}

// markets returns the market of a configuration.
func markets(c optimize.Config, trades *optimize.Trades) []optimize.Market {
	return []optimize.Market{optimize.MarketOf(c.Backtest, trades)}
}

func mustStudy(tb testing.TB, c optimize.Config, trades *optimize.Trades, store optimize.Store) *optimize.Study {
	tb.Helper()
	windows, err := optimize.Windows(markets(c, trades), c.Windows, c.Split)
	if err != nil {
		tb.Fatal(err)
	}
	study, err := optimize.New(c, markets(c, trades), windows, store)
	if err != nil {
		tb.Fatal(err)
	}
	return study
}

func mustRun(tb testing.TB, c optimize.Config, trades *optimize.Trades) optimize.Report {
	tb.Helper()
	report, err := mustStudy(tb, c, trades, &memoryStore{}).Run(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	return report
}

// targets returns the profit targets of the window's trials, best first.
func targets(w optimize.WindowReport) []string {
	var all []string
	for _, t := range w.Trials {
		all = append(all, t.Settings.Params["profit_target"].String())
	}
	return all
}

func TestTrialHasTheResultsOfItsBacktests(t *testing.T) {
	trades := waves(t, 1000)
	c := config(t, "profit_target=0.0005:0.002:4", "chunks=1,3")
	c.Windows, c.Objective = 2, "realized"
	report := mustRun(t, c, trades)
	if len(report.Windows) != 2 {
		t.Fatalf("%d windows, want 2", len(report.Windows))
	}
	for i, w := range report.Windows {
		if len(w.Trials) != 9 { // 4 × 2 and the base settings
			t.Fatalf("window %d: %d trials, want 9", i, len(w.Trials))
		}
		for n, trial := range w.Trials {
			alone := c.Backtest
			alone.Settings = trial.Settings
			for part, want := range map[string]struct {
				from, to exchange.Micros
				got      optimize.Figures
			}{"in sample": {w.From, w.Split, trial.In}, "out of sample": {w.Split, w.To, trial.Out}} {
				result, err := backtest.Run(t.Context(), alone, backtest.Memory(slices.Concat(trades.Between(want.from, want.to)...)))
				if err != nil {
					t.Fatal(err)
				}
				if got := want.got; !got.Profit.Equal(result.Profit) || !got.Realized.Equal(result.Realized) || got.Trades != result.Trades || got.From < want.from || got.To >= want.to {
					t.Errorf("window %d, %s: %+v, want the results of the backtest %+v", i, part, got, result)
				}
			}
			if n > 0 && trial.In.Realized.GreaterThan(w.Trials[n-1].In.Realized) {
				t.Errorf("window %d: a trial with %s realized is ranked after one with %s", i, trial.In.Realized, w.Trials[n-1].In.Realized)
			}
		}
		if w.Base == nil || !reflect.DeepEqual(w.Base.Settings, report.Base) {
			t.Errorf("window %d: base %+v, want the trial of the base settings", i, w.Base)
		}
	}
}

func TestWindowsAreConsecutiveAndSplitByTime(t *testing.T) {
	trades := waves(t, 1000)
	windows, err := optimize.Windows(markets(config(t), trades), 4, d("0.6"))
	if err != nil {
		t.Fatal(err)
	}
	next := exchange.Micros(1e15)
	for i, w := range windows {
		if w.From != next || w.Split-w.From < 149e6 || w.Split-w.From > 151e6 || w.To-w.Split < 99e6 || w.To-w.Split > 101e6 {
			t.Errorf("window %d: %+v, want parts of 150 s and 100 s from %d on", i, w, next)
		}
		next = w.To
	}
	if next != trades.Last().Time+1 {
		t.Errorf("the last window ends at %d, want the time after the last trade, %d", next, trades.Last().Time)
	}
	if _, err := optimize.Windows(markets(config(t), waves(t, 5)), 4, d("0.6")); !errors.Is(err, optimize.ErrTooFewTrades) {
		t.Errorf("four windows of five trades: %v, want ErrTooFewTrades", err)
	}
}

// The out-of-sample results must not influence the ranking.
func TestRankingIgnoresOutOfSampleResults(t *testing.T) {
	for _, method := range []optimize.Method{optimize.Grid, optimize.TPE} {
		c := config(t, "profit_target=0.0002:0.01:50")
		c.Method, c.Trials = method, 40
		calm, wild := mustRun(t, c, swinging(t, 5)).Windows[0], mustRun(t, c, swinging(t, 60)).Windows[0]
		if a, b := targets(calm), targets(wild); !slices.Equal(a, b) {
			t.Errorf("%s: with other out-of-sample trades the ranking is\n%q\nwant\n%q", method, b, a)
		}
		if a, b := calm.Trials[0].Out.Profit, wild.Trials[0].Out.Profit; a.Equal(b) {
			t.Errorf("%s: the out-of-sample profit is %s with both sets of trades, want a difference", method, a)
		}
	}
}

// swinging returns trades that are those of waves in sample. Out of sample, the price alternates between
// two values that differ by the given number of ticks. Low profit targets perform best if the difference is
// small, high ones if it is large.
func swinging(tb testing.TB, ticks int) *optimize.Trades {
	tb.Helper()
	const n = 300
	trades := optimize.NewTrades(1 << 20)
	for _, batch := range waves(tb, n).Between(0, 1<<62) {
		batch = slices.Clone(batch)
		for i := n*7/10 + 1; i < n; i++ {
			batch[i].Price = exchange.Units(5000+i%2*ticks) * 1e4
		}
		if err := trades.Add(batch); err != nil {
			tb.Fatal(err)
		}
	}
	return trades
}

func TestReportDoesNotDependOnTheNumberOfJobs(t *testing.T) {
	trades := waves(t, 150)
	for _, method := range []optimize.Method{optimize.Grid, optimize.Random, optimize.TPE} {
		t.Run(string(method), func(t *testing.T) {
			c := config(t, "profit_target=0.0005:0.003:6", "buy_down_interval=0,0.0005,0.001", "chunks=1,2,5")
			c.Method, c.Trials, c.Windows = method, 40, 2
			c.Jobs = 1
			one := mustRun(t, c, trades)
			c.Jobs = 7
			if many := mustRun(t, c, trades); !reflect.DeepEqual(one, many) {
				t.Errorf("the report of 7 jobs is\n%v\nthat of 1 job is\n%v", many, one)
			}
			perWindow := 41
			if method == optimize.Grid {
				perWindow = 55
			}
			if n := len(one.Windows[0].Trials); n != perWindow {
				t.Errorf("%d trials in a window, want %d", n, perWindow)
			}
			c.Seed = 2
			if other := mustRun(t, c, trades); method != optimize.Grid && reflect.DeepEqual(one, other) {
				t.Error("the report is the same with another seed")
			}
		})
	}
}

func TestInterruptedStudyIsContinued(t *testing.T) {
	trades := waves(t, 100)
	for _, method := range []optimize.Method{optimize.Grid, optimize.Random, optimize.TPE} {
		t.Run(string(method), func(t *testing.T) {
			c := config(t, "profit_target=0.0005:0.003:6", "chunks=1:10:10")
			c.Method, c.Trials = method, 50
			whole := mustRun(t, c, trades)

			ctx, cancel := context.WithCancelCause(t.Context())
			stopped := errors.New("stopped")
			store := &memoryStore{onKeep: func(n int) error {
				if n == 20 {
					cancel(stopped)
				}
				return nil
			}}
			study := mustStudy(t, c, trades, store)
			if _, err := study.Run(ctx); !errors.Is(err, stopped) {
				t.Fatalf("run: %v, want the cause of the cancellation", err)
			}
			kept := len(store.kept)
			if done := study.Progress().Done; kept < 20 || kept > 21 || done != kept {
				t.Fatalf("%d trials stored, %d done, want 20, or 21 if another one was finishing", kept, done)
			}

			store.onKeep = nil
			study = mustStudy(t, c, trades, store)
			report, err := study.Run(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			all := len(whole.Windows[0].Trials)
			if len(store.kept) != all {
				t.Errorf("%d trials run after %d of %d were stored, want the rest", len(store.kept)-kept, kept, all)
			}
			if !reflect.DeepEqual(report, whole) {
				t.Errorf("the report is\n%v\nwithout the interruption it is\n%v", report, whole)
			}
			if p := study.Progress(); p.Trials != all || p.Done != all || p.Kept != kept || p.Best == nil {
				t.Errorf("progress %+v, want %d of %[2]d trials, %d of them from the store", p, all, kept)
			}
		})
	}
}

func TestErrorEndsTheStudy(t *testing.T) {
	trades := waves(t, 300)
	c := config(t, "profit_target=0.001,0.002")
	full := errors.New("the disk is full")
	store := &memoryStore{onKeep: func(int) error { return full }}
	if _, err := mustStudy(t, c, trades, store).Run(t.Context()); !errors.Is(err, full) {
		t.Errorf("run: %v, want the store's error", err)
	}
	gap := optimize.NewTrades(1 << 20)
	if err := gap.Add([]exchange.Trade{{ID: 1, Time: 1, Price: 1, Quantity: 1}, {ID: 3, Time: 2, Price: 1, Quantity: 1}, {ID: 4, Time: 9, Price: 1, Quantity: 1}}); err != nil {
		t.Fatal(err)
	}
	var missing *backtest.HoleError
	if _, err := mustStudy(t, c, gap, &memoryStore{}).Run(t.Context()); !errors.As(err, &missing) {
		t.Errorf("run: %v, want a HoleError", err)
	}
}

func TestTrialsWithEqualScoresAreRankedByTheirSettings(t *testing.T) {
	c := config(t, "profit_target=0.003,0.001,0.002", "chunks=2,1")
	flat := optimize.NewTrades(1 << 20) // without price changes no settings make a profit
	for id := range int64(50) {
		if err := flat.Add([]exchange.Trade{{ID: id + 1, Time: 1e15 + exchange.Micros(id)*1e6, Price: 5e7, Quantity: 1e10}}); err != nil {
			t.Fatal(err)
		}
	}
	report := mustRun(t, c, flat)
	var got []string
	for _, trial := range report.Windows[0].Trials {
		got = append(got, fmt.Sprintf("%s %s", trial.Settings.Params["chunks"], trial.Settings.Params["profit_target"]))
	}
	want := []string{"1 0.001", "1 0.002", "1 0.003", "2 0.001", "2 0.002", "2 0.003", "5 0.002"}
	if !slices.Equal(got, want) {
		t.Errorf("ranked %q, want %q", got, want)
	}
}

func TestInvalidConfig(t *testing.T) {
	for want, change := range map[string]func(*optimize.Config){
		"parameter profit_target 150%": func(c *optimize.Config) {
			c.Parameters[0].Values = []decimal.Decimal{d("0.001"), d("1.5")}
		},
		"parameter chunks 101": func(c *optimize.Config) {
			c.Parameters[0] = optimize.Parameter{Name: "chunks", Values: []decimal.Decimal{d("101")}}
		},
		"parameter chunks 1.5: want a whole number": func(c *optimize.Config) {
			c.Parameters[0] = optimize.Parameter{Name: "chunks", Values: []decimal.Decimal{d("1.5")}}
		},
		"parameter profit_target is given twice": func(c *optimize.Config) { c.Parameters = append(c.Parameters, c.Parameters[0]) },
		"parameter profit_target has no":         func(c *optimize.Config) { c.Parameters[0].Values = nil },
		"no parameter to vary":                   func(c *optimize.Config) { c.Parameters = nil },
		`method "guess"`:                         func(c *optimize.Config) { c.Method = "guess" },
		"trials 0":                               func(c *optimize.Config) { c.Method, c.Trials = optimize.TPE, 0 },
		`objective "luck"`:                       func(c *optimize.Config) { c.Objective = "luck" },
		"windows 0":                              func(c *optimize.Config) { c.Windows = 0 },
		"split 1":                                func(c *optimize.Config) { c.Split = d("1") },
		"jobs 0":                                 func(c *optimize.Config) { c.Jobs = 0 },
		"commission 2":                           func(c *optimize.Config) { c.Backtest.Commission = d("2") },
		"ask for more than 1000000 trials": func(c *optimize.Config) {
			c.Windows, c.Parameters = 600, config(t, "profit_target=0.0001:0.5:2000").Parameters
		},
		"ask for more than 1000000 trials: ": func(c *optimize.Config) {
			c.Method, c.Trials = optimize.Random, 1e9
			c.Parameters = config(t, "profit_target=0.0001:0.5:9000", "rebuy_interval=0.0001:0.5:9000").Parameters
		},
	} {
		c := config(t, "profit_target=0.001:0.002:2")
		change(&c)
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
	}
}

func TestTrialOfSeveralSymbolsHasTheirSum(t *testing.T) {
	c := config(t, "profit_target=0.001,0.002")
	all := slices.Concat(markets(c, waves(t, 1000)), markets(c, swinging(t, 60)))
	all[1].Symbol.Name, all[1].Commission = "ADAUSDT", d("0.0001")
	windows, err := optimize.Windows(all, 1, c.Split)
	if err != nil || windows[0].To != all[1].Trades.Last().Time+1 {
		t.Fatalf("windows %+v, error %v; want them to end with the shorter trades", windows, err)
	}
	best := func(markets []optimize.Market) optimize.Figures {
		study, err := optimize.New(c, markets, windows, &memoryStore{})
		if err != nil {
			t.Fatal(err)
		}
		report, err := study.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return report.Windows[0].Base.Out
	}
	a, b, both := best(all[:1]), best(all[1:]), best(all)
	profit := a.Profit.Add(b.Profit)
	share := profit.DivRound(c.Backtest.Settings.Budget.Mul(d("2")), 8)
	if a.Profit.Equal(b.Profit) || !both.Profit.Equal(profit) || !both.ProfitShare.Equal(share) || both.Cycles != a.Cycles+b.Cycles || both.Trades != a.Trades+b.Trades {
		t.Errorf("together %+v\nwant the sum of %+v\nand %+v", both, a, b)
	}
}
