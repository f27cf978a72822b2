package program_test

import (
	"io"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestUsageErrors(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"ordres", `unknown command "ordres": did you mean orders?; see hedgehog --help`},
		{"help ordres", `unknown command "ordres": did you mean orders?; see hedgehog --help`},
		{"hyperopt", `unknown command "hyperopt": did you mean hedgehog optimize?; see hedgehog --help`},
		{"download-data --days 30", `unknown command "download-data": did you mean hedgehog data download?; see hedgehog --help`},
		{"download", `unknown command "download": did you mean hedgehog data download?; see hedgehog --help`},
		{"finish", `unknown command "finish": did you mean hedgehog trade finish or hedgehog basket finish?; see hedgehog --help`},
		{"pause", `unknown command "pause": did you mean hedgehog halt?; see hedgehog --help`},
		{"unhalt", `unknown command "unhalt": did you mean hedgehog resume?; see hedgehog --help`},
		{"log --kind foo", `--kind "foo": want one of [settings safety orders signals cluster access]; see hedgehog log --help`},
		{"log --since yesterday", `--since "yesterday": want a time such as 2026-03-01, or an age such as 12h; see hedgehog log --help`},
		{"protfolio", `unknown command "protfolio": did you mean portfolio?; see hedgehog --help`},
		{"opt", `unknown command "opt": did you mean optimize?; see hedgehog --help`},
		{"restock", `unknown command "restock"; see hedgehog --help`},
		{"node ls", `unexpected argument "ls": did you mean hedgehog cluster nodes?; see hedgehog node --help`},
		{"token ls", `unknown command "ls": did you mean list?; see hedgehog token --help`},
		{"orders --sell", "unknown flag --sell; see hedgehog orders --help"},
		{"orders --from 2026-01-01", "unknown flag --from; see hedgehog orders --help"},
		{"basket --jsno", "unknown flag --jsno: did you mean --json?; see hedgehog basket --help"},
		{"backtest --stoploss 5%", "unknown flag --stoploss: did you mean --stop-loss?; see hedgehog backtest --help"},
		{"backtest --fee 0", "unknown flag --fee: did you mean --commission?; see hedgehog backtest --help"},
		{"candles XRPETH --timeframe 2m", `--timeframe "2m": want 1m, 5m, 15m, 1h, 4h or 1d; see hedgehog candles --help`},
		{"candles XRPETH --timeframe 5m --minutes 5", "want --timeframe or --minutes, not both; see hedgehog candles --help"},
		{"data download XRPETH --from 2020-01-01 --timeframe 5m --kind trades", "--timeframe downloads candles: leave out --kind trades; see hedgehog data download --help"},
		{"data export fills --timeframe 5m -o -", "--timeframe is only for the kind candles; see hedgehog data export --help"},
		{"Orders", `unknown command "Orders": did you mean orders?; see hedgehog --help`},
		{"trade profit", `unknown command "profit": did you mean hedgehog profit?; see hedgehog trade --help`},
		{"trade help strat", `unknown command "strat": did you mean start?; see hedgehog trade --help`},
		{"weather", `unknown command "weather"; see hedgehog --help`},
		{"stream", "hedgehog stream needs a subcommand: start, stop, list; see hedgehog stream --help"},
		{"stream strat XRPETH", `unknown command "strat": did you mean start?; see hedgehog stream --help`},
		{"orders XRPETH --jso", "unknown flag --jso: did you mean --json?; see hedgehog orders --help"},
		{"orders --node", "no value for flag --node; see hedgehog orders --help"},
		{"orders XRPETH --node", "no value for flag --node; see hedgehog orders --help"},
		{"--node x orders", "unknown flag --node: flags go after the command that they belong to; see hedgehog --help"},
		{"orders A B", "want one symbol, not 2; see hedgehog orders --help"},
		{"orders xrp+eth", `"xrp+eth" is not a symbol, such as XRPUSDT; see hedgehog orders --help`},
		{"orders " + strings.Repeat("X", 51),
			`"` + strings.Repeat("X", 51) + `": want a symbol of at most 50 characters; see hedgehog orders --help`},
		{"orders --limit 0", "--limit 0: want 1 to 10000; see hedgehog orders --help"},
		{"orders --limit many", `--limit "many": want a whole number; see hedgehog orders --help`},
		{"orders --node ftp://x", `node "ftp://x": want an address such as http://127.0.0.1:8080; see hedgehog orders --help`},
		{"candles", "no symbol given; see hedgehog candles --help"},
		{"candles XRPETH --minutes 2", "--minutes 2: want 1, 5, 15, 60, 240 or 1440; see hedgehog candles --help"},
		{"trade start", "no symbol given; see hedgehog trade start --help"},
		{"limits set --asset USDT --daily-loss 5%", `--daily-loss "5%": want an amount or a price, not a percentage: for 5% of a budget of 500, type 25; see hedgehog limits set --help`},
		{"trade settings XRPETH --budget ten", `--budget "ten": want a decimal number such as 0.001; see hedgehog trade settings --help`},
		{"trade settings XRPETH --budget 1e999999999", `--budget "1e999999999": want a decimal number such as 0.001; see hedgehog trade settings --help`},
		{"collect start XRPETH --topic order", `--topic "order": want one of trade_events, orders, ohlc; see hedgehog collect start --help`},
		{"watch", "want one topic, such as TRADE_EVENTS:XRPUSDT; see hedgehog watch --help"},
		{"watch TRADES:XRPETH", `topic "TRADES:XRPETH": want KIND:SYMBOL with one of the kinds TRADE_EVENTS, ORDERS, OHLC, POSITIONS, SETTINGS, RULES; see hedgehog watch --help`},
		{"watch ORDERS:XRPETH --count 0", "--count 0: want 1 or more; see hedgehog watch --help"},
		{"status now", `unexpected argument "now"; see hedgehog status --help`},
		{"status --wait -1s", "--wait -1s: want more than 0; see hedgehog status --help"},
		{"version --jsno", "unknown flag --jsno: did you mean --json?; see hedgehog version --help"},
		{"cluster", "hedgehog cluster needs a subcommand: init, invite, status, nodes, symbols, events, watch, assign, unassign, pin, unpin, drain, undrain, rebalance, upgrade, remove, readmit, transfer-leader, recover, reset, rotate-secret, keygen; see hedgehog cluster --help"},
		{"cluster asign XRPETH", `unknown command "asign": did you mean assign?; see hedgehog cluster --help`},
		{"cluster status n1", `unexpected argument "n1"; see hedgehog cluster status --help`},
		{"cluster symbols XRP[A-Z]", `"XRP[A-Z]" is neither a symbol, such as XRPUSDT, nor a pattern, such as XRP*; see hedgehog cluster symbols --help`},
		{"cluster events --limit 0", "--limit 0: want 1 to 10000; see hedgehog cluster events --help"},
		{"cluster assign", "no symbols given: name them or use --all; see hedgehog cluster assign --help"},
		{"cluster assign XRPETH --all", "want symbols or --all, not both; see hedgehog cluster assign --help"},
		{"cluster assign XRPETH --weight 0", "--weight 0: want 1 or more; see hedgehog cluster assign --help"},
		{"cluster assign XRPETH --node n1 --node n2", "--node n1 and --node n2: want one owner; see hedgehog cluster assign --help"},
		{"cluster assign XRPETH --timeout 5s", "--timeout needs --wait; see hedgehog cluster assign --help"},
		{"cluster assign XRPETH --wait --timeout 0s", "--timeout 0s: want more than 0; see hedgehog cluster assign --help"},
		{"cluster assign XRPETH --wait --dry-run", "want --wait or --dry-run, not both; see hedgehog cluster assign --help"},
		{"cluster pin XRPETH", "no node given: use --node NAME; see hedgehog cluster pin --help"},
		{"cluster pin --node n1", "no symbol given; see hedgehog cluster pin --help"},
		{"cluster drain", "no node given: hedgehog cluster nodes lists them; see hedgehog cluster drain --help"},
		{"cluster drain n1 n2", "want one node, not 2; see hedgehog cluster drain --help"},
		{"cluster remove http://n1:1", `"http://n1:1" is not the name of a node: hedgehog cluster nodes lists them; see hedgehog cluster remove --help`},
		{"cluster rebalance n1", `unexpected argument "n1"; see hedgehog cluster rebalance --help`},
		{"cluster keygen secret", `unexpected argument "secret"; see hedgehog cluster keygen --help`},
		{"node --name ,", `name ",": want 1 to 63 letters, digits, '.', '_' or '-', the first a letter or digit; see hedgehog node --help`},
		{"node --sim-symbols XRPUSDT,x+y", `--sim-symbols: "x+y" is not a symbol, such as XRPUSDT; see hedgehog node --help`},
		{"node --profile fast", `profile "fast": want local, lan or wan; see hedgehog node --help`},
		{"node --join n1:7946,n2", `join address "n2": want HOST:PORT; see hedgehog node --help`},
		{"node --log-level loud", `--log-level "loud": want debug, info, warn or error; see hedgehog node --help`},
		{"node --log-format xml", `--log-format "xml": want auto, text or json; see hedgehog node --help`},
		{"exchange --speed fast", `--speed "fast": want max, lockstep or a factor above 0; see hedgehog exchange --help`},
		{"exchange --speed NaN", `--speed "NaN": want max, lockstep or a factor above 0; see hedgehog exchange --help`},
		{"exchange --times then", `--times "then": want kept or now; see hedgehog exchange --help`},
		{"exchange --symbols XRPNOPE", "--symbols: XRPNOPE: no built-in rules, its name ends with no known quote asset; give an exchange info that lists it; see hedgehog exchange --help"},
		{"exchange --balance USDT", `--balance "USDT": want ASSET=AMOUNT, such as USDT=1000; see hedgehog exchange --help`},
		{"exchange --balance USDT=all", `--balance "all": want a decimal number such as 0.001; see hedgehog exchange --help`},
		{"exchange --commission some", `--commission "some": want a percentage such as 0.5% or a fraction such as 0.005; see hedgehog exchange --help`},
		{"exchange --connection-limit 0", "--connection-limit 0: want 1 or more; see hedgehog exchange --help"},
		{"exchange --weight-limit 0", "--weight-limit 0: want 1 or more; see hedgehog exchange --help"},
		{"exchange --ed25519-key robot", `--ed25519-key "robot": want NAME=FILE; see hedgehog exchange --help`},
	} {
		t.Run(test.args, func(t *testing.T) {
			programtest.CheckFailure(t, programtest.Run(t.Context(), strings.Fields(test.args)...), program.ExitUsage, test.want)
		})
	}
}

func TestEveryCommandHasHelp(t *testing.T) {
	app := program.NewApp(io.Discard, io.Discard)
	var paths [][]string
	for _, command := range app.Commands {
		paths = append(paths, []string{command.Name})
		for _, sub := range command.Subcommands {
			paths = append(paths, []string{command.Name, sub.Name})
		}
	}
	for _, path := range paths {
		name := strings.Join(path, " ")
		t.Run(name, func(t *testing.T) {
			help := programtest.MustRun(t, append(path, "--help")...)
			for _, part := range []string{"NAME:\n   hedgehog " + name + " - ", "USAGE:", "OPTIONS:"} {
				if !strings.Contains(help, part) {
					t.Errorf("help lacks %q:\n%s", part, help)
				}
			}
			if other := programtest.MustRun(t, append([]string{"help"}, path...)...); other != help {
				t.Errorf("hedgehog help %s differs from hedgehog %[1]s --help:\n%s", name, other)
			}
			if len(path) == 2 && programtest.MustRun(t, path[0], "help", path[1]) != help {
				t.Errorf("hedgehog %s help %s differs from hedgehog %s --help", path[0], path[1], name)
			}
		})
	}
}

func TestHelpListsTheExitCodes(t *testing.T) {
	want := "Exit codes: 0 success, 1 failure, 2 wrong usage, 3 no node answers."
	for _, args := range [][]string{nil, {"--help"}, {"help"}} {
		if help := programtest.MustRun(t, args...); !strings.Contains(help, want) {
			t.Errorf("hedgehog %q prints no exit codes:\n%s", args, help)
		}
	}
}
