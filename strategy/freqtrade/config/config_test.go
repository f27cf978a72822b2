package config_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/strategy/freqtrade"
	"hedgehog/strategy/freqtrade/config"
)

// load writes texts to 0.json, 1.json and so on, and loads the first n.
func load(t *testing.T, n int, texts ...string) (*config.Config, error) {
	t.Helper()
	dir := t.TempDir()
	var paths []string
	for i, text := range texts {
		paths = append(paths, filepath.Join(dir, fmt.Sprint(i, ".json")))
		if err := os.WriteFile(paths[i], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return config.Load(paths[:n]...)
}

const bot = "\ufeff" + `{ // a "comment
	"stake_currency": "USDT", "stake_amount": 100, "dry_run_wallet": 0, /* another,
	one */ "db_url": "postgres://anna:SECRET@host/*\"",
	"exchange": {"key": "SECRET", "pair_whitelist": ["BTC/USDT", "eth/usdt", "SOL/USDT", "BTC/USDT", /* last */ ],},
	"telegram": {"token": "SECRET"},
}`

const parameters = `{"strategy_name": "Dip", "params": {"buy": {"fast": 5}, "sell": {"on": true}, "roi": {"0": 0.3, "9": 0},
	"stoploss": {"stoploss": -0.3}, "trailing": {"trailing_stop": true}, "max_open_trades": {"max_open_trades": 4}}}`

func TestOverridesHaveFreqtradesPrecedence(t *testing.T) {
	c, err := load(t, 3,
		`{"timeframe": "1m", "minimal_roi": {"0": 0.1}, "stake_amount": 1}`,
		`{"add_config_files": ["3.json"], "ticker_interval": "5m", "minimal_roi": {"60": 0.2}, "ask_strategy": {"use_sell_signal": false}}`,
		parameters,
		`{"timeframe": "1h", "stake_amount": 2, "trailing_stop": false}`)
	if err != nil {
		t.Fatal(err)
	}
	const want = "map[max_open_trades:4 minimal_roi:map[0:0.1 60:0.2] stake_amount:2 stoploss:-0.3 timeframe:5m trailing_stop:false use_exit_signal:false] map[buy:map[fast:5] sell:map[on:true]]"
	if got := fmt.Sprint(c.Options().Settings, c.Options().Params); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestBasketTradesLikeTheBot(t *testing.T) {
	const three = "--symbols BTCUSDT,ETHUSDT,SOLUSDT "
	for _, tt := range []struct {
		change       string
		slots        int
		flags, named string
	}{
		{``, 2, three + "--budget 200 --hold 2", ""},
		{``, -1, three + "--budget 300 --hold 3", ""},
		{``, 10, three + "--budget 300 --hold 3", ""},
		{`"available_capital": 250, "fee": 0.00075`, 3, three + "--budget 200 --hold 2 --wallet 250 --commission 0.00075", ""},
		{`"stake_amount": "unlimited", "available_capital": 1000`, 5, three + "--reinvest --budget 600 --hold 3", ""},
		{`"stake_amount": "unlimited", "dry_run_wallet": {"USDT": 500}`, 2, three + "--reinvest --budget 495 --hold 2", "unlimited"},
		{`"unfilledtimeout": {"entry": 90, "unit": "seconds"}`, 1, three + "--budget 100 --hold 1", "unfilledtimeout"},
		{`"exchange": {"pair_blacklist": ["(btc|SOL)/.*", "ETH"]}`, 2, "--symbols ETHUSDT --budget 100 --hold 1", ""},
		{`"exchange": {"pair_whitelist": [".*/USDT", "ETH/BTC", "A;B/USDT", "XRP/USDT"]}`, 1, "--symbols XRPUSDT --budget 100 --hold 1", ".*/USDT ETH/BTC A;B"},
		{`"trading_mode": "futures", "margin_mode": "cross", "exchange": {"pair_whitelist": ["BTC/USDT:USDT"]}`, 1, "--symbols BTCUSDT.P --budget 100 --hold 1", "cross"},
		{`"pairlists": [{"method": "VolumePairList", "number_assets": 30}, {"method": "SpreadFilter"}], "exchange": {"pair_blacklist": ["(BNB|PAXG)/.*", "ETH/BTC", ".*UP/USDT"]}`,
			4, "--top 30 --quote USDT --without BNB,PAXG --budget 400 --hold 4 --from 90d", "SpreadFilter VolumePairList .*UP"},
		{`"dry_run": true, "edge": {"enabled": true}, "bid_strategy": {"check_depth_of_market": {"enabled": true}}`,
			1, three + "--budget 100 --hold 1", "edge check_depth_of_market dry_run entry_pricing"},
		{`"pairlists": [{"method": "RemotePairList", "bearer_token": "SECRET"}]`, 1, "", "RemotePairList"},
		{`"exchange": {"name": "kraken"}`, 1, three + "--budget 100 --hold 1", "exchange"},
		{`"dry_run_wallet": 250`, -1, three + "--budget 300 --hold 3", "dry_run_wallet"},
		{`"tradable_balance_ratio": 0.5`, 3, three + "--budget 300 --hold 3", "tradable_balance_ratio"},
		{`"pairlists": [{"method": "VolumePairList", "number_assets": 9, "max_value": 1e6}]`,
			1, "--top 9 --quote USDT --budget 100 --hold 1 --from 90d", "VolumePairList max_value"},
		{`"max_open_trades": 0`, 0, "", "max_open_trades"},
		{`"stake_amount": {}`, 1, "", "stake_amount"},
		{`"stake_amount": 1e300`, 1, "", "stake_amount"},
		{`"stake_currency": "$(x)"`, 1, "", "stake_currency"},
	} {
		c, err := load(t, 2, bot, "{"+tt.change+"}")
		if err != nil {
			t.Fatalf("%s: %v", tt.change, err)
		}
		b := c.Basket(tt.slots)
		if got := strings.Join(append(b.Flags, b.Backtest...), " "); got != tt.flags {
			t.Errorf("%s:\n got %s\nwant %s", tt.change, got, tt.flags)
		}
		findings := append(c.Options().Findings, b.Findings...)
		names := func(f freqtrade.Finding, setting string) bool { return strings.Contains(f.Text, setting) }
		if !slices.EqualFunc(findings, strings.Fields(tt.named), names) {
			t.Errorf("%s: findings %v, want those about %q", tt.change, findings, tt.named)
		}
		if kept := fmt.Sprint(*c, b); strings.Contains(kept, "SECRET") {
			t.Errorf("%s: a secret is kept in %s", tt.change, kept)
		}
	}
}

func TestFilesReachTheStrategyAsInFreqtrade(t *testing.T) {
	const source = `from freqtrade.strategy import *
class Dip(IStrategy):
 timeframe, stoploss, level = "5m", -0.1, IntParameter(1, 9, default=2, space="buy")
 def populate_entry_trend(self, d, metadata): return d.assign(enter_long=d.low > self.level.value)
`
	for _, tt := range []struct{ file, more, want string }{
		{`{"strategy": "Tight"}`, "class Tight(Dip): stoploss = -0.02", "stop_loss = 0.02"},
		{`{"strategy": "Other"}`, "", "is for another strategy"},
		{`{"protections": []}`, " @property\n def protections(self): return [{'method': 'MaxDrawdown'}]", "MaxDrawdown"},
		{`{"protections": [{"method": "MaxDrawdown"}]}`, "", "MaxDrawdown"},
		{`{}`, " max_open_trades = 3.0", "3 slots"},
		{`{}`, " import os\n max_open_trades = int(os.getenv('SLOTS'))", "max_open_trades is not"},
		{`{"strategy_name": "Dip", "params": {"max_open_trades": {"max_open_trades": Infinity}}}`, " max_open_trades = 3", "\n0 slots"},
		{`{"strategy_name": "Dip", "params": {"buy": {"level": 5}, "sell": {"level": 7}}}`, "", `"level", 5,`},
	} {
		c, err := load(t, 1, tt.file)
		if err != nil {
			t.Errorf("%s: %v", tt.file, err)
			continue
		}
		options := c.Options()
		options.File = "Dip.py"
		r, err := freqtrade.Convert([]byte(source+tt.more), options)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(r.Script, r.MaxOpenTrades, " slots"); !strings.Contains(got, tt.want) {
			t.Errorf("%s %q: want %q in\n%s", tt.file, tt.more, tt.want, got)
		}
	}
}

func TestErrorsQuoteNoValues(t *testing.T) {
	for text, want := range map[string]string{
		"{/*\n*/\n\"key\": SECRET}": "0.json: line 3 is not valid JSON",
		`{"key": "SECRET`:           "line 1 is not valid JSON",
		`{} /* SECRET`:              "line 1 is not valid JSON",
		``:                          "line 1 is not valid JSON",
		`"SECRET"`:                  "want a JSON object",
		`{"exchange": {"pair_whitelist": "SECRET"}}`: "0.json: exchange.pair_whitelist has a value of the wrong type",
		`{"add_config_files": ["0.json"]}`:           "look for a loop",
		`{"params": {}}`:                             "needs a strategy_name",
		strings.Repeat("[", 100_000):                 "not valid JSON",
		strings.Repeat(" ", 2<<20):                   "larger than",
	} {
		if _, err := load(t, 1, text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%.50q: error %v, want %q", text, err, want)
		}
	}
}

func FuzzLoad(f *testing.F) {
	f.Add(bot, 2)
	f.Add(parameters, -1)
	f.Add(`{"pairlists": [{"method": "VolumePairList", "number_assets": 3}], "exchange": {"pair_blacklist": ["(A|B)/.*"]}}`, 1)
	f.Fuzz(func(t *testing.T, text string, slots int) {
		c, err := load(t, 2, bot, text)
		if err != nil {
			return
		}
		b := c.Basket(slots)
		for _, flag := range append(b.Flags, b.Backtest...) {
			if flag == "" || strings.ContainsAny(flag, " \n\"'`$&|;<>()*?\\") {
				t.Errorf("the flag %q needs quotes", flag)
			}
		}
	})
}
