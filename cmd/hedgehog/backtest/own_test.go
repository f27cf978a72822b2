package backtest_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// hourly returns the flag for a file of hourly candles from 2024-01-01 on, each with one of the prices.
func hourly(t *testing.T, symbol string, prices ...int) string {
	t.Helper()
	return " --file " + flatCandles(t, symbol, 60, 0, len(prices), func(i int) int { return prices[i] })
}

// withFills runs a backtest, and returns its JSON, and its fills as texts such as "03:00 SELL 2 at 104".
func withFills(t *testing.T, line string) (document, fills string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "fills.csv")
	document, _ = mustRunLine(t, line+" --json --fills "+path)
	var all []string
	for row := range strings.Lines(mustRead(t, path)) {
		cells := strings.Split(strings.TrimSpace(row), ",")
		text := fmt.Sprintf("%s %s %s at %s", cells[0][11:16], cells[1], cells[3], cells[2])
		if len(cells) > 6 {
			text += " " + cells[6][:1]
		}
		all = append(all, text)
	}
	return document, strings.Join(all, ", ")
}

func wantFills(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("the fills are %q, want %q", got, want)
	}
}

// wantRefusal fails unless a command line ends with an error that has the text.
func wantRefusal(t *testing.T, line, text string) {
	t.Helper()
	r := programtest.Run(t.Context(), strings.Fields(line)...)
	if r.Code == program.ExitOK || r.Stdout != "" {
		t.Errorf("%s: exit code %d and the output %q, want an error", line, r.Code, r.Stdout)
	}
	wantPhrases(t, r.Stderr, text)
}

func TestATrailingStopSellsOwnCoins(t *testing.T) {
	line := "backtest AAAUSDT --strategy manual --own 2@125 --trailing-stop 5%" + hourly(t, "AAAUSDT", 100, 120, 108, 90)
	document, fills := withFills(t, line)
	wantFills(t, fills, "02:00 SELL 2 at 108")
	// The coins cost 250, and are worth 200, 240, and then 216 less the fee. Holding them ends with 180.
	wantFields(t, document, `{"own": {"quantity": 2, "price": 125, "market_price": 100}, "settings": {"budget": 250}, "earlier_profit": -50,
		"profit": -34.216, "realized": -34.216, "profit_share": -0.136864, "fees": 0.216, "orders": 1, "max_drawdown": 24.216,
		"buy_and_hold": -70, "buy_and_hold_share": -0.28, "buy_and_hold_drawdown_share": 0.25, "flaws": null,
		"positions": [{"entry_price": 125, "exit_price": 108, "reason": "trailing_stop"}]}`)
	full, _ := mustRunLine(t, line)
	wantPhrases(t, full, "own coins 2 of AAAUSDT at the start, at a cost of 125 each; the price was 100", "earlier profit -50")
	wantPhrases(t, onTerminal(t, line), "manual with a budget of 250 USDT", "AAAUSDT begins with own coins: 2 at a cost of 125 each.")
}

func TestOwnCoinsWithoutAnExitAreBuyAndHold(t *testing.T) {
	days := " --file " + flatCandles(t, "AAAUSDT", 1440, 0, 366, func(i int) int { return 100 + i*100/365 })
	var annual [3]string
	for i, price := range []string{"", "@40", "@160"} {
		document, _ := mustRunLine(t, "backtest AAAUSDT --strategy manual --json --own 2"+price+days)
		profit := [...]int{200, 320, 80}[i]
		wantFields(t, document, fmt.Sprintf(`{"profit": %d, "buy_and_hold": %[1]d, "max_drawdown": 0, "fills": 0,
			"time_in_market": 1}`, profit))
		for row := range strings.Lines(document) {
			if strings.Contains(row, `"cagr"`) || strings.Contains(row, `"sharpe"`) {
				annual[i] += row
			}
		}
	}
	if annual[0] == "" || annual[1] != annual[0] || annual[2] != annual[0] {
		t.Errorf("the annual figures are %q, want the same whatever the coins have cost", annual)
	}
}

func TestDCAAveragesOwnCoinsDownAndTheirEarlierLossLeavesItsBudget(t *testing.T) {
	const dca = "backtest AAAUSDT --strategy dca --commission 0 --budget 1300 --set safety_orders=1 --set deviation=10% " +
		"--set volume_scale=1 "
	// The safety order gets the 900 that the coins leave. The target is 20 % above the average of 1300 / 12.
	_, fills := withFills(t, dca+"--own 2@200 --set profit_target=20%"+hourly(t, "AAAUSDT", 100, 89, 131))
	wantMatches(t, fills, `^01:00 BUY 10 at 90, 02:00 SELL 12 at 130(\.0+1)?(,|$)`)

	// The coins lose 200 before the start, and nothing after it. The next deal is then as large as a first one.
	prices := hourly(t, "AAAUSDT", 100, 100, 100, 100)
	_, fresh := withFills(t, dca+"--max-age 1h --max-losses 1"+prices)
	_, fills = withFills(t, dca+"--max-age 1h --max-losses 1 --own 2@200"+prices)
	wantMatches(t, fills, `^01:00 SELL 2 at 100, 02:00 `+strings.Split(fresh, ",")[0][6:])
}

func TestAGridSellsOwnCoinsAtItsLines(t *testing.T) {
	document, fills := withFills(t, "backtest AAAUSDT --strategy grid --commission 0 --budget 1200 --set lower=90 --set upper=110 "+
		"--set levels=10 --own 2@120"+hourly(t, "AAAUSDT", 100, 103, 105))
	wantFills(t, fills, "01:00 SELL 1 at 102, 02:00 SELL 1 at 104")
	// Holding has 2 coins and 960 in cash, which are worth 1160 at the start and gain 5 %. The price has passed 102 when the
	// first one is sold there.
	wantFields(t, document, `{"profit": -34, "earlier_profit": -40, "max_drawdown": 1, "buy_and_hold": 18}`)
}

func TestAPortfolioBuysOnlyWhatItsOwnCoinsLack(t *testing.T) {
	files := hourly(t, "AAAUSDT", 100, 100, 90) + hourly(t, "BBBUSDT", 50, 50, 50)
	// With 400 more than the coins have cost, the portfolio is worth 1400, and each half 700.
	document, fills := withFills(t, "backtest --commission 0 --budget 1000 --weights AAA=50%,BBB=50% --own AAA=8@50"+files)
	wantMatches(t, fills, `^00:00 SELL 1 at 100 A, 0[01]:00 BUY 14 at 50 B$`)
	wantFields(t, document, `{"wallet": 1000, "earlier_profit": 400, "profit": 330, "buy_and_hold": 330, "max_drawdown_share": 0.05}`)

	document, fills = withFills(t, "backtest --commission 0 --budget 1400 --weights AAA=50%,BBB=50% --own AAA=5@180 --own BBB=10"+files)
	wantFills(t, fills, "")
	wantFields(t, document, `{"earlier_profit": -400, "profit": -450, "buy_and_hold": -450, "max_drawdown_share": 0.05}`)
}

func TestOwnCoinsThatABacktestRefuses(t *testing.T) {
	a, b := hourly(t, "AAAUSDT", 100, 101, 102, 103), hourly(t, "BBBUSDT", 50, 50, 50, 50)
	search := "optimize AAAUSDT --data-dir " + t.TempDir() + " --param stop_loss=5%,9% "
	for line, want := range map[string]string{
		"backtest AAAUSDT --strategy dca --own 0" + a:                             `--own "0": want a quantity`,
		"backtest AAAUSDT --strategy dca --own 1@x" + a:                           `--own "1@x": want a quantity`,
		"backtest AAAUSDT --strategy dca --own 1 --own 2" + a:                     "want a quantity",
		"backtest AAAUSDT --strategy dca --own 11" + a:                            "1100 USDT, and the budget of 1000 includes that",
		"backtest AAAUSDT --strategy naive --own 1" + a:                           "naive begins only with cash",
		"backtest AAAUSDT --strategy manual --own 1 --budget 500" + a:             "leave out --budget",
		"backtest AAAUSDT --strategy manual --own 1@120 --stop-loss 10%" + a:      "the stop-loss at 108 would sell them at once",
		"backtest AAAUSDT BBBUSDT --strategy dca --own 1" + a + b:                 "want one symbol and one strategy",
		"backtest AAAUSDT --hold 1 --strategy dca --own 1" + a:                    "a basket with a strategy begins only with cash",
		"backtest AAAUSDT.P --strategy dca --own 1" + hourly(t, "AAAUSDT.P", 100): "a perpetual holds no coins",
		"backtest --weights AAA=50% --own BBB=1" + a:                              "want an asset of --weights",
		"backtest --weights AAA=50% --own 1" + a:                                  "such as BTC=0.05",
		"backtest --weights AAA=50%,BBB=50% --own AAA=6,BBB=10" + a + b:           "want --budget 1100 or more",
		search + "--strategy manual --own 1@90" + a:                               "give only the quantity",
		search + "--strategy dca --own 11" + a:                                    "the budget of 1000 includes that",
	} {
		wantRefusal(t, line, want)
	}
}

func TestASearchBeginsEachPartWithTheOwnCoins(t *testing.T) {
	line := "optimize AAAUSDT --strategy manual --commission 0 --param trailing_stop=5%,50% --split 0.5 --name mine --data-dir " +
		t.TempDir() + hourly(t, "AAAUSDT", 100, 120, 108, 80, 50, 60, 54, 40)
	document, _ := mustRunLine(t, line+" --own 2 --json")
	wantFields(t, document, `{"own": 2, "windows": [{"trials": [{"in_sample": {"profit": 16}, "out_of_sample": {"profit": 8}},
		{"in_sample": {"profit": -40}}, {"in_sample": {"profit": -40}}]}]}`)
	wantRefusal(t, line+" --own 3", "give it another --name")
}
