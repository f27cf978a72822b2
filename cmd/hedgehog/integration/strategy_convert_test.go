package integration_test

import (
	"os"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

const dipStrategy = `from freqtrade.strategy import IStrategy, IntParameter
import talib.abstract as ta
class Dip(IStrategy):
    timeframe = "15m"
    stoploss = -0.1
    minimal_roi = {"0": 0.02}
    buy_rsi = IntParameter(10, 50, default=30)
    def populate_indicators(self, dataframe, metadata):
        dataframe["rsi"] = ta.RSI(dataframe)
        return dataframe
    def populate_entry_trend(self, dataframe, metadata):
        dataframe.loc[dataframe["rsi"] < self.buy_rsi.value, "enter_long"] = 1
        return dataframe
    def populate_exit_trend(self, dataframe, metadata):
        return dataframe
`

const dipConfig = `{"stake_currency": "USDT", "stake_amount": 50, "max_open_trades": 2, "stoploss": -0.07, "fee": 0.002,
	"exchange": {"secret": "SECRET", "pair_whitelist": ["BTC/USDT", "ETH/USDT"]}, "telegram": {"token": "SECRET"}}`

// inDirectoryWith changes to a new directory with some files.
func inDirectoryWith(t *testing.T, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range files {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestConvertAppliesTheBotsFiles(t *testing.T) {
	candles := string(featherCandles(t))
	inDirectoryWith(t, map[string]string{
		"Dip.py": dipStrategy, "config.json": dipConfig, "BTC_USDT-15m.feather": candles, "ETH_USDT-15m.feather": candles,
		"Dip.json": `{"strategy_name": "Dip", "params": {"buy": {"buy_rsi": 23}, "stoploss": {"stoploss": -0.3}}}`,
	})
	output := programtest.MustRun(t, "strategy", "convert", "Dip.py", "config.json", "--json")
	source, err := os.ReadFile("dip.star")
	if s := string(source); err != nil || !strings.Contains(s, `"buy_rsi", 23`) || !strings.Contains(s, "stop_loss = 0.07") {
		t.Errorf("want the parameter file's buy_rsi and the configuration's stop-loss: %v\n%s", err, s)
	}
	if strings.Contains(output+string(source), "SECRET") {
		t.Errorf("a secret is in\n%s%s", output, source)
	}
	var converted struct{ Commands []string }
	commandtest.MustDecode(t, output, &converted)
	programtest.Run(t.Context(), "data", "import", "BTC_USDT-15m.feather", "ETH_USDT-15m.feather") // or else the backtest fails
	r := programtest.Run(t.Context(), strings.Fields(converted.Commands[1])[1:]...)
	if r.Code != program.ExitOK || !strings.Contains(r.Stdout, "share a budget of 100 USDT") {
		t.Errorf("%s: %+v", converted.Commands[1], r)
	}
}

func TestConvertFailsAndKeepsFiles(t *testing.T) {
	inDirectoryWith(t, map[string]string{
		"Dip.py": dipStrategy, "pasted.star": dipStrategy, "dip.star": "mine", "config.txt": dipConfig,
		"Ahead.py":   strings.Replace(dipStrategy, "RSI(dataframe)", "RSI(dataframe).shift(-1)", 1),
		"other.json": `{"strategy_name": "Other", "params": {}}`, "edge.json": `{"edge": {"enabled": true}}`,
		"Slow.py": "from Dip import Dip\nclass Slow(Dip): timeframe = '4h'", "Lost.py": "from Gone import Gone\nclass Lost(Gone): pass",
		"x.pine": "//@version=5\na = true\nb = hl2",
	})
	for _, tt := range []struct {
		args string
		code int
		want string
	}{
		{"strategy convert Dip.py", program.ExitFailure, "dip.star exists already"},
		{"strategy convert Dip.py -o Dip.py --force", program.ExitUsage, "does not end with .star"},
		{"strategy convert pasted.star -o ./pasted.star --force", program.ExitUsage, "is the original"},
		{"strategy convert Dip.py -o trend.star", program.ExitUsage, "built-in"},
		{"strategy convert edge.json Dip.py", program.ExitUsage, "Python file first"},
		{"strategy convert Dip.py --config edge.json", program.ExitUsage, "without a flag"},
		{"strategy convert config.txt", program.ExitFailure, "not a freqtrade strategy"},
		{"strategy convert Dip.py other.json --force", program.ExitFailure, `parameters of "Other"`},
		{"strategy convert Ahead.py -o ahead.star", program.ExitFailure, "Not translated:\n  line 9: "},
		{"strategy convert Slow.py", program.ExitOK, "slow.star written from Slow.py, Dip.py"},
		{"strategy convert Lost.py", program.ExitFailure, "builds on Gone.Gone"},
		{"strategy check ahead.star", program.ExitFailure, "fail"},
		{"strategy convert Dip.py edge.json -o edge.star --json", program.ExitFailure, `"whole": false`},
		{"strategy check edge.star", program.ExitFailure, "fail"},
		{"strategy convert Dip.py -o edge.star --force", program.ExitOK, "hedgehog backtest ETHUSDT --strategy edge.star"},
		{"strategy check edge.star", program.ExitOK, "no errors"},
		{"strategy check Dip.py", program.ExitFailure, "hedgehog strategy convert Dip.py"},
		{"strategy add pasted.star", program.ExitFailure, "hedgehog strategy convert pasted.star"},
		{"backtest BTCUSDT --strategy Dip.py", program.ExitUsage, "hedgehog strategy convert Dip.py"},
		{"strategy check x.pine", program.ExitFailure, "x.pine:3: "},
		{"strategy convert x.pine", program.ExitFailure, "webhook"},
	} {
		r := programtest.Run(t.Context(), strings.Fields(tt.args)...)
		if r.Code != tt.code || !strings.Contains(r.Stdout+r.Stderr, tt.want) {
			t.Errorf("%s: %+v, want code %d and %q", tt.args, r, tt.code, tt.want)
		}
	}
	if kept, err := os.ReadFile("dip.star"); string(kept) != "mine" {
		t.Errorf("dip.star has %q, %v", kept, err)
	}
}
