package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/backtest"
	"hedgehog/exchange"
)

const (
	walkStart = 1704067200 * exchange.Second
	walkHours = 300
)

// walkBasket backtests four random walks that share a budget of 1000. The script buys after two rising closes, and sells after a
// falling one. In perpetuals it is also short from two falling closes until it buys, so it turns within a candle. It returns each
// hour's signals by symbol.
func walkBasket(t *testing.T, seed uint64, suffix, flags string) (p backtest.Portfolio, signals [4][walkHours]bool) {
	t.Helper()
	dir, random := t.TempDir(), rand.New(rand.NewPCG(seed, 0))
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	script := "timeframe = \"1h\"\nwarmup = 4\nup, down = close > close.shift(1), close < close.shift(1)\n" +
		"entry = up and up.shift(1)\nexit = down\n"
	if suffix != "" {
		script += "sell_short(entry = down and down.shift(1), exit = entry)\n"
	}
	args := append([]string{"backtest", "--json", "--budget", "1000", "--strategy", write("walk.star", script)}, strings.Fields(flags)...)
	for i, base := range []string{"AAA", "BBB", "CCC", "DDD"} {
		text, open, rose := "time,open,high,low,close,volume\n", 100.0, false
		for hour := range walkHours {
			rises := random.IntN(2) == 0
			c := open * math.Exp(map[bool]float64{true: 1, false: -1}[rises]*(0.001+0.015*random.Float64()))
			text += fmt.Sprintf("%d,%.4f,%.4f,%.4f,%.4f,100000\n", int(walkStart/exchange.Second)+3600*hour, open, max(open, c), min(open, c), c)
			signals[i][hour] = rises == rose && (rises || suffix != "")
			open, rose = c, rises
		}
		args = append(args, "--file", write(base+"USDT"+suffix+"-1h.csv", text))
	}
	r := programtest.Run(t.Context(), append(args, "--symbols", strings.ReplaceAll("AAAUSDT*,BBBUSDT*,CCCUSDT*,DDDUSDT*", "*", suffix))...)
	if r.Code != program.ExitOK {
		t.Fatalf("exit code %d, errors %q", r.Code, r.Stderr)
	}
	commandtest.MustDecode(t, r.Stdout, &p)
	return p, signals
}

func TestSignalsGetFreeSlotsWithinTheBudget(t *testing.T) {
	for seed := range uint64(12) {
		hold, reinvests := 2+int(seed/6), seed%2 == 0
		suffix, flags := "", fmt.Sprintf("--hold %d --reinvest=%t", hold, reinvests)
		if kind := seed / 2 % 3; kind > 0 {
			suffix, flags = ".P", flags+[]string{1: " --commission 0.05%", 2: " --leverage 3 --slippage 0.05%"}[kind]
		}
		t.Run(suffix+" "+flags, func(t *testing.T) {
			p, signals := walkBasket(t, seed, suffix, flags)
			for i := range p.Results {
				if r := &p.Results[i]; r.Refused > 0 && (reinvests || !strings.Contains(r.LastRefusal, "the account has 0.")) {
					t.Errorf("%s: %d orders were refused, the last with %q", r.Symbol, r.Refused, r.LastRefusal)
				}
			}
			for hour := 10; hour < walkHours-1; hour++ {
				at := walkStart + exchange.Micros(hour)*exchange.Hour + exchange.Second // after the orders at the open
				money, cost, open, opened, waiting := 1000.0, 0.0, 0, false, ""
				for i := range p.Results {
					r := &p.Results[i]
					holds := len(r.Open) > 0 && r.Open[0].Since <= at
					if holds {
						cost += r.Open[0].Cost.InexactFloat64()
					}
					for _, c := range r.Positions {
						if c.ExitTime <= at {
							money += c.Profit.InexactFloat64()
						} else if c.EntryTime <= at {
							holds, cost, opened = true, cost+c.Cost.InexactFloat64(), opened || at-c.EntryTime < exchange.Hour
						}
					}
					if holds {
						open++
					} else if signals[i][hour-1] {
						waiting = r.Symbol
					}
				}
				budget := money
				if !reinvests {
					budget = 1000
				}
				if open > hold || open < hold && waiting != "" && min(money, budget)-cost > 10 {
					t.Fatalf("hour %d: %d positions cost %.2f of %.2f, and %q has a signal", hour, open, cost, budget, waiting)
				}
				if opened && cost > budget*1.005 { // slippage and fees come on top
					t.Fatalf("hour %d: the positions cost %.2f of %.2f", hour, cost, budget)
				}
			}
		})
	}
}

func TestSymbolsOfABasketThatReinvestsAreMeasuredAgainstAllItsMoney(t *testing.T) {
	p, _ := walkBasket(t, 1, ".P", "--hold 3 --leverage 10 --reinvest")
	for i := range p.Results {
		r := &p.Results[i]
		if math.Abs(r.ProfitShare.InexactFloat64()*1000-r.Profit.InexactFloat64()) > 0.01 || r.Sharpe != nil || r.Resampled != nil ||
			r.MaxDrawdown.Sign() <= 0 || r.MaxDrawdownShare.InexactFloat64()*1000 > r.MaxDrawdown.InexactFloat64()+0.01 {
			t.Errorf("%s: profit %s (%s), drawdown %s (%s), Sharpe %v", r.Symbol, r.Profit, r.ProfitShare, r.MaxDrawdown, r.MaxDrawdownShare, r.Sharpe)
		}
	}
}
