package integration_test

import (
	"os"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/trend"
	"hedgehog/strategy/script/examples"
)

func TestNewStrategyHasNoErrorsAndTrades(t *testing.T) {
	var output string
	t.Run("in another directory", func(t *testing.T) {
		t.Chdir(t.TempDir())
		output = programtest.MustRun(t, "strategy", "new", "cross") + programtest.MustRun(t, "strategy", "check", "cross.star")
		programtest.CheckFailure(t, programtest.Run(t.Context(), "strategy", "new", "cross"), program.ExitFailure, "cross.star exists already: choose another name")
	})
	commandtest.CheckGolden(t, "strategy/new", output)
}

func TestNewStrategyIsTheExampleOfItsName(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, want := range append(examples.All(), strategy.Script{Name: "mine", Source: examples.First}) {
		programtest.MustRun(t, "strategy", "new", want.Name)
		if got, err := os.ReadFile(want.Name + ".star"); err != nil || string(got) != want.Source {
			t.Errorf("%s.star has %q, %v; want %q", want.Name, got, err, want.Source)
		}
	}
}

func TestCheckFindsErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	const head = "timeframe = \"1m\"\nwarmup = 10\n"
	for _, tt := range []struct{ source, want string }{
		{head + "def decide(m):\n    return ta.emma(m.close, 5)", "x.star:4:14: module has no .emma field or method (did you mean .ema?)"},
		{head + "def decide(m):\n    return by()", "x.star:4:12: undefined: by"},
		{head + "def decide(m):\n    if m.price > 52000: return m.close[-20]", "x.star:4:39: numbers index -20 out of range [-10:9]; raise warmup, or the count of candles(…), if the candles do not reach back far enough"},
		{head + "def decide(m):\n    while True: pass", "hedgehog: switched off: x.star:3:1: it runs too long: a decision can have 20 million steps, so look for a loop that does not end"},
	} {
		if err := os.WriteFile("x.star", []byte(tt.source), 0o600); err != nil {
			t.Fatal(err)
		}
		programtest.CheckFailureContains(t, programtest.Run(t.Context(), "strategy", "check", "x.star"), program.ExitFailure, tt.want)
	}
}

func TestCheckFindsBiases(t *testing.T) {
	if testing.Short() {
		t.Skip("takes half a minute with the race detector")
	}
	t.Chdir(t.TempDir())
	const head = "timeframe = \"1h\"\nwarmup = 30\ndef decide(m):\n    "
	for _, tt := range []struct{ source, want string }{
		{"return buy(spend = 10) if m.time > 1704200000 and m.time < 1704800000 else sell()",
			"warning: line 4: it looks ahead, or depends on the date: with the same prices 52 weeks later, 167 of 500 decisions are different\n"},
		{"return buy(spend = 10) if ta.ema(m.close[:], 28)[-1] < m.price else sell()",
			"warning: line 2: it depends on the length of its warm-up: with warmup = 60 instead of 30, 47 of 500 decisions are different; raise warmup until this warning disappears\n"},
		{"return buy(spend = 10) if m.close[0] > m.close[1] else sell()",
			"warning: line 4: [0] is the oldest candle here, and [-1] the latest; write: return buy(spend = 10) if m.close[-1] > m.close[-2] else sell()\n"},
		{"pass\nstoploss = -0.01", "warning: line 5: stoploss has no effect: put all exits into one call; write: exits(stop_loss = 0.01)\n"},
		{"return buy(spend = 10, stop = 0.05)", "warning: on made-up prices, the first position was bought at 51464 with a stop at 0.05: a stop is a price, not a distance, as in close - 2 * atr\n"},
		{"return buy(spend = 10) if ta.ema(m.close, 28)[-1] < m.price else sell()", ""},
		{"return buy(spend = 10) if ta.sma(m.close, 28)[-1] < m.price else sell()", ""},
		{"m.memory[\"since\"] = m.memory.get(\"since\", m.time)\n    return buy(spend = 10) if m.time > m.memory[\"since\"] + 86400 else None", ""},
	} {
		if err := os.WriteFile("x.star", []byte(head+tt.source), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, got, _ := strings.Cut(programtest.MustRun(t, "strategy", "check", "x.star"), "\n"); got != tt.want {
			t.Errorf("%s: warnings\n%s\nwant\n%s", tt.source, got, tt.want)
		}
	}
}

func TestCheckPrintsWhatTheStrategyPrints(t *testing.T) {
	t.Chdir(t.TempDir())
	source := "timeframe = \"1h\"\nwarmup = 10\nbtc = candles(\"1d\", 5, symbol = \"ETHUSDT\")\ndef decide(m):\n    if not m.memory:\n        m.memory[\"seen\"] = True\n        print(len(m.close), len(btc.close))"
	if err := os.WriteFile("x.star", []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := programtest.Run(t.Context(), "strategy", "check", "x.star"); r.Code != program.ExitOK || r.Stderr != "10 5\n" {
		t.Errorf("exit code %d, standard error %q, want the line 10 5", r.Code, r.Stderr)
	}
}

func TestCheckPrintsNoFlood(t *testing.T) {
	t.Chdir(t.TempDir())
	const head = "timeframe = \"1h\"\nwarmup = 10\nprint(\"top\")\ndef decide(m):\n    "
	for body, lines := range map[string]int{"print(m.time)": 21, "print(1)": 3, "return [by(), by(), by()]": 1, "fail(\"x\" * 10000)": 3} {
		if err := os.WriteFile("x.star", []byte(head+body), 0o600); err != nil {
			t.Fatal(err)
		}
		if r := programtest.Run(t.Context(), "strategy", "check", "x.star"); strings.Count(r.Stderr, "\n") != lines || len(r.Stderr) > 1000 {
			t.Errorf("%s: standard error %.2000q, want %d short lines", body, r.Stderr, lines)
		}
	}
}

func TestStrategyOutput(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/strategies/cross"] = api.Strategy{Name: "cross@2", Summary: "Crosses", Source: "def decide(m): pass\n", AddedUS: commandtest.Noon}
	node.Answers["/api/v1/strategies/trend"] = api.Strategy{Name: "trend", Summary: trend.Definition.Summary, Params: trend.Definition.Params}
	for _, test := range []struct{ golden, args string }{
		{"list", "strategy list"}, {"show", "strategy show trend"}, {"show_script", "strategy show cross"},
	} {
		args := append(strings.Fields(test.args), "--node", node.URL)
		commandtest.CheckGolden(t, "strategy/"+test.golden, programtest.MustRun(t, args...))
	}
}

// The scripts in the documentation have no errors, and the first is the example of "strategy new".
func TestDocumentedScripts(t *testing.T) {
	if testing.Short() {
		t.Skip("takes half a minute with the race detector")
	}
	const tutorial = "docs/strategies/script-tutorial.md"
	for page, want := range map[string]int{tutorial: 1, "README.md": 1, "docs/reference/script-language.md": 2, "docs/start/from-freqtrade.md": 2} {
		blocks := strings.Split(read(t, page), "```python\n")[1:]
		for i, block := range blocks {
			source, _, _ := strings.Cut(block, "```")
			if page == tutorial && i == 0 && source != examples.First {
				t.Errorf("the first script is\n%s\nwant\n%s", source, examples.First)
			}
			if !strings.Contains(source, "timeframe") { // a part of a script
				source = examples.First + source
			}
			path := t.TempDir() + "/documented.star"
			if err := os.WriteFile(path, []byte(source), 0o600); err != nil {
				t.Fatal(err)
			}
			programtest.MustRun(t, "strategy", "check", path)
		}
		if len(blocks) < want {
			t.Errorf("%s has %d scripts, want at least %d", page, len(blocks), want)
		}
	}
}

func TestBooksShowTheNamesOfChoices(t *testing.T) {
	node, book := commandtest.NewNode(t), strategy.DefaultSettings("mine")
	book.Strategy, book.Status, book.Params = "mine@2", strategy.On, strategy.Params{"average": decimal.New(1, 0), "period": decimal.New(1, 0)}
	node.Settings["XRPUSDT"] = api.Settings{Symbol: "XRPUSDT", Books: []strategy.Settings{book}}
	node.Answers["/api/v1/strategies/mine@2"] = api.Strategy{Params: []strategy.Param{{Name: "average", Choices: []string{"sma", "ema"}}, {Name: "period"}}}
	node.Answers[openPositions] = []*api.Position{}
	if got := programtest.MustRun(t, "trade", "list", "--node", node.URL); !strings.Contains(got, "average ema, period 1") {
		t.Errorf("no name of the choice in:\n%s", got)
	}
}
