package backtest_test

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/backtest"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/storage/replicated"
)

// inCase runs a command whose arguments name files of a directory in testdata/cases, and returns what it prints with single
// spaces.
func inCase(t *testing.T, name, command string, more ...string) string {
	t.Helper()
	args := strings.Fields(command)
	for i, arg := range args {
		if ext := filepath.Ext(arg); ext == ".csv" || ext == ".star" {
			args[i] = filepath.Join("testdata", "cases", name, arg)
		}
	}
	r := programtest.Run(t.Context(), append(args, more...)...)
	if isInvalid := strings.HasPrefix(r.Stdout, meaningless); (r.Code == program.ExitOK) == isInvalid {
		t.Fatalf("%s: exit code %d, errors %s", command, r.Code, r.Stderr)
	}
	return strings.Join(strings.Fields(r.Stdout), " ")
}

func TestGuessedRulesAndALateStartChangedTheResult(t *testing.T) {
	for _, test := range []struct {
		name, files, args string
		want              []string
	}{
		{"cannot-sell", "PEPEUSDT-1d.csv", "PEPEUSDT --strategy swing.star", []string{"profit 21.10 USDT", "UTC 0.00000821 ", "UTC 0.0000084 "}},
		{"cannot-sell", "BTCTRY-1d.csv", "BTCTRY --strategy grid --budget 50000", []string{"profit 181.67 TRY", "positions won 2 of 2"}},
		{"guessed-step", "BTC-USD.csv", "BTCUSD --strategy swing.star", []string{"profit 185.54 USD", "positions won 2 of 2", "UTC 800.5 "}},
		{"guessed-tick", "FALLUSDT-1d.csv", "FALLUSDT --strategy late.star --stop-loss 2%", []string{"profit -22.99 USDT", "0.0512 stop-loss"}},
		{"quote-asset", "BTC-USD.csv BNB-USD.csv", "BTCUSD BNBUSD --strategy hold.star", []string{"profit 126.70 USD ", "Rules of BNBUSD: assumed; BNB for USD,"}},
		{"warm-up", "ABCUSDT-1d.csv", "ABCUSDT --strategy slow.star --from 2024-01-22", []string{"profit 73.30 USDT", "2024-01-22 00:00:00 UTC 8.25551608 121.01"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			inCase(t, test.name, "data import "+test.files, "--data-dir", dir)
			stored := inCase(t, test.name, "backtest "+test.args, "--candles", "--data-dir", dir)
			if file := inCase(t, test.name, "backtest "+test.args+" --file "+strings.ReplaceAll(test.files, " ", " --file ")); withoutSource(file) != withoutSource(stored) {
				t.Errorf("from files: %s\nfrom the database: %s", file, stored)
			}
			for _, want := range test.want {
				if !strings.Contains(stored, want) {
					t.Errorf("no %q in %s", want, stored)
				}
			}
		})
	}
}

func TestASearchHadNoOrdersOutOfSample(t *testing.T) {
	dir := t.TempDir()
	inCase(t, "warm-up", "data import ABCUSDT-1d.csv", "--data-dir", dir)
	for _, period := range []string{"--split 0.4", "--from 2024-01-21 --split 0.1"} { // both are split on January 22
		var o backtest.Outcome
		commandtest.MustDecode(t, inCase(t, "warm-up", "optimize ABCUSDT --candles --strategy slow.star --param n=10,15 --json "+period, "--data-dir", dir), &o)
		if trials := o.Windows[0].Trials; len(trials) != 2 || trials[0].Out.Profit.StringFixed(2) != "73.30" || !trials[1].Out.Profit.Equal(trials[0].Out.Profit) {
			t.Errorf("%q: trials %+v, want two with 73.30 out of sample", period, trials)
		}
	}
}

var releasedBinary = flag.String("released-binary", "", "take the orders of TestOrdersAreThoseOfTheRelease from the program at `PATH`; use it with -update")

// The rules are given, and there is no history. The golden file has the orders of release 0.16.
func TestOrdersAreThoseOfTheRelease(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	var trades, candles strings.Builder
	candles.WriteString("time,open,high,low,close,volume\n")
	random, price := rand.NewPCG(1, 2), uint64(500_000)
	for minute := range 1200 {
		var prices [3]uint64
		for i := range prices {
			price += random.Uint64()%2001 - 1000
			prices[i] = price
			fmt.Fprintf(&trades, "%d,%d,50,%d,%d,true,true\n", 3*minute+i+1, price, 50*price, 1704067200000+minute*60_000+i*20_000)
		}
		fmt.Fprintf(&candles, "%d,%d,%d,%d,%d,150\n", 1704067200+minute*60, prices[0], max(prices[0], prices[1], prices[2]), min(prices[0], prices[1], prices[2]), price)
	}
	const info = `{"symbols":[{"symbol":%q,"status":"TRADING","baseAsset":"ABC","quoteAsset":"USDT",
		"baseAssetPrecision":8,"quoteAssetPrecision":8,"filters":[
		{"filterType":"PRICE_FILTER","minPrice":"1","maxPrice":"9000000","tickSize":"1"},
		{"filterType":"LOT_SIZE","minQty":"0.000001","maxQty":"9000","stepSize":"0.000001"},
		{"filterType":"NOTIONAL","minNotional":"5","applyMinToMarket":true}]}]}`
	write("average.star", "timeframe = \"5m\"\nwarmup = 40\ndef decide(m):\n    if m.close[-1] < ta.ema(m.close, 10)[-1]:\n        return sell()\n"+
		"    if not m.held:\n        return buy(spend = m.budget)\n")
	write("breakout.star", "timeframe = \"1m\"\nwarmup = 21\ndef decide(m):\n    if m.close[-1] < min(m.low[-11:-1]):\n        return sell()\n"+
		"    if not m.held and m.close[-1] > max(m.high[:-1]):\n        return buy(spend = m.budget)\n")
	write("names.star", "timeframe, warmup = \"1m\", 30\nentry, exit, stop, close, size = 12, 6, 0.004, -1, 0.5\ndef sum(x): return x[close]\n"+
		"def decide(m):\n    high, low = sum(ta.max(m.high[:close], entry)), sum(ta.min(m.low[:close], exit))\n"+
		"    if m.held:\n        return sell() if m.close[close] < max(low, m.entry * (1 - stop)) else None\n"+
		"    if m.close[close] > high:\n        return buy(spend = m.budget * size)\n")

	write("signals.csv", "time,symbol,action,min_profit\n2024-01-01 01:00,ABC,enter_long,\n2024-01-01 03:00,ABC,exit_long,1%\n"+
		"2024-01-01 06:00,ABC,exit_long,\n2024-01-01 09:00,ABC,enter_long,\n2024-01-01 15:00,ABC,enter_long,\n")

	var got strings.Builder
	for _, strategy := range []string{
		"naive", "grid --set width=0.03", "dca --set deviation=0.004 --set profit_target=0.003", "trend --set minutes=1",
		"trend --set minutes=5 --stop-loss 0.5%", "reversion --set minutes=1",
		"average.star", "breakout.star", "names.star",
		"dca",
		"dca --set deviation=0.4% --set profit_target=0.5% --set trail=0.1% --set first_scale=0.5",
		"dca --set deviation=0.3% --set safety_orders=8 --set step_scale=1.1 --set volume_scale=1.2 --set profit_target=0.3%",
		"dca --set deviation=0.4% --set profit_target=0.3% --set rsi_below=35 --set rsi_period=7 --set rsi_minutes=1",
		"dca --set deviation=0.2% --set safety_orders=2 --set profit_target=0.3% --stop-loss 1%",
		"dca --set deviation=0.4% --take-profit 0.5%",
		"dca --set deviation=0.2% --trailing-stop 0.8%",
		"dca --set deviation=0.4% --set profit_target=0.3% --leverage 3",
		"dca-short --set deviation=0.4% --set profit_target=0.3% --leverage 3",
		"dca-short --set deviation=0.4% --set profit_target=0.5% --set trail=0.1% --leverage 3",
		"grid --set lower=480000 --set upper=520000 --set buy_above=true",
		"grid --set lower=490000 --set upper=520000 --set buy_above=true --stop-price 485000",
		"grid --set lower=480000 --set upper=520000 --set levels=20 --set spacing=geometric --take-profit-price 515000",
		"grid --set lower=470000 --set upper=490000 --set trail_up=true",
		"grid --set width=0.03 --stop-loss 1%",
		"trend --set minutes=1 --reinvest --wallet 100000",
		"dca --set deviation=0.4% --set profit_target=0.3% --pause 30m",
		"dca --set deviation=0.4% --set profit_target=0.3% --signals signals.csv",
		"dca --set deviation=0.4% --set profit_target=2% --own 0.005@495000",
		"dca --set deviation=0.4% --set profit_target=0.3% --own 0.005@510000",
		"grid --set lower=480000 --set upper=520000 --own 0.006@400000",
		"grid --set lower=480000 --set upper=520000 --own 0.006@600000",
		"grid --set width=0.01 --set levels=4 --stop-price 2%",
		"grid-long --set lower=480000 --set upper=520000 --stop-price 3% --leverage 3",
		"grid-short --set lower=480000 --set upper=520000 --stop-price 3% --leverage 3",
	} {
		symbol := "ABCUSDT"
		if strings.Contains(strategy, "--leverage") {
			symbol += ".P"
		}
		rules := write("rules.json", fmt.Sprintf(info, symbol))
		for _, file := range []string{write(symbol+"-trades-2024-01-01.csv", trades.String()), write(symbol+"-1m.csv", candles.String())} {
			orders := filepath.Join(dir, "orders.txt")
			args := []string{"backtest", symbol, "--file", file, "--exchange-info", rules, "--orders", orders, "--budget", "10000", "--strategy"}
			words := strings.Fields(strategy)
			for i, word := range words {
				if strings.HasSuffix(word, ".star") || strings.HasSuffix(word, ".csv") {
					words[i] = filepath.Join(dir, word)
				}
			}
			args = append(args, words...)
			if stored := storedExits[strategy]; stored != "" {
				data := t.TempDir()
				change := replicated.SettingsChange{Symbols: []string{symbol}, Book: words[0], Trading: []byte(stored)}
				applyTo(t, data, replicated.Command{Seed: []string{symbol}}, replicated.Command{Settings: &change})
				args = append(args, "--data-dir", data)
			}
			if *releasedBinary != "" {
				if said, err := exec.CommandContext(t.Context(), *releasedBinary, args...).CombinedOutput(); err != nil {
					t.Fatalf("%s: %v: %s", strategy, err, said)
				}
			} else if r := programtest.Run(t.Context(), args...); r.Code != program.ExitOK {
				t.Fatalf("%s: exit code %d, errors %s", strategy, r.Code, r.Stderr)
			}
			text, err := os.ReadFile(orders)
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprintf(&got, "%s, %s: %d orders, SHA-256 %.8x\n", strategy, filepath.Base(file), strings.Count(string(text), "\n"), sha256.Sum256(text))
		}
	}
	commandtest.CheckGolden(t, "released/25d8b00-orders", got.String())
}

// storedExits has the exits that only a stored book can have, by the flags that repeat them.
var storedExits = map[string]string{
	"dca --set deviation=0.4% --take-profit 0.5%": `{"take_profit":"0.005"}`,
	"grid --set width=0.03 --stop-loss 1%":        `{"stop_loss":"0.01"}`,
}
