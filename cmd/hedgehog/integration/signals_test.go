package integration_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/api"
)

var (
	commandLine = regexp.MustCompile(`(?m)^    hedgehog ([^#\n]+)`)
	messageLine = regexp.MustCompile(`(?m)^    (\{".+\})$`)
	pythonBlock = regexp.MustCompile("(?s)```python\n(.+?)```")
)

// commandsIn returns the arguments of the commands in a page of the manual that have one of the names.
func commandsIn(page string, names ...string) (all [][]string) {
	for _, line := range commandLine.FindAllStringSubmatch(page, -1) {
		if args := strings.Fields(line[1]); slices.Contains(names, args[0]) {
			all = append(all, args)
		}
	}
	return all
}

// python runs the nth program of a page, and returns what it prints.
func python(t *testing.T, page string, n int, env ...string) string {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("python3 is not installed")
	}
	cmd := exec.CommandContext(t.Context(), "python3", "-c", pythonBlock.FindAllStringSubmatch(page, -1)[n][1])
	cmd.Env = slices.Concat(os.Environ(), env, []string{"no_proxy=*"})
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

// inDirectoryWithCandles changes to a new directory with 120 daily candles of three symbols, which rise and fall in turn.
func inDirectoryWithCandles(t *testing.T) (files []string) {
	t.Chdir(t.TempDir())
	for i, asset := range []string{"BTC", "ETH", "SOL"} {
		price := func(day int) float64 {
			return math.Round(1000/float64(i+1)*(1+0.3*math.Sin(float64(day)/15+2*float64(i)))*100) / 100
		}
		text := "date,open,high,low,close,volume\n"
		for day := range 120 {
			open, end := price(day), price(day+1)
			text += fmt.Sprintf("%s,%g,%g,%g,%g,1000\n", time.Date(2025, 1, 1+day, 0, 0, 0, 0, time.UTC).Format(time.DateOnly), open, max(open, end), min(open, end), end)
		}
		if files = append(files, asset+"USDT.csv"); os.WriteFile(files[i], []byte(text), 0o600) != nil {
			t.Fatal("write the candles")
		}
	}
	return files
}

func TestBacktestsOfTheManualOnWeights(t *testing.T) {
	commands := commandsIn(read(t, "docs/trading/portfolios.md"), "backtest")
	var text string
	t.Run("run", func(t *testing.T) {
		files := inDirectoryWithCandles(t)
		t.Setenv("HEDGEHOG_DATA_DIR", "data")
		programtest.MustRun(t, append([]string{"data", "import"}, files...)...)
		for _, args := range commands {
			text += programtest.Run(t.Context(), args...).Stdout
		}
	})
	commandtest.CheckGolden(t, "basket/backtests", text)
}

func TestRotationOfTheManual(t *testing.T) {
	page := read(t, "docs/trading/webhooks.md")
	inDirectoryWithCandles(t)
	python(t, page, 1)
	r := programtest.Run(t.Context(), append(commandsIn(page, "backtest")[0], "--json")...)
	var p backtest.Portfolio
	if err := json.Unmarshal([]byte(r.Stdout), &p); err != nil {
		t.Fatalf("%v: %s", err, r.Stderr)
	}
	if len(p.Followed.Signals) != 13 || len(p.Flaws) > 0 || slices.ContainsFunc(p.Results, func(r backtest.Result) bool { return r.Orders == 0 }) {
		t.Errorf("%d signals, want 13 that trade each symbol: %s", len(p.Followed.Signals), r.Stdout)
	}
}

func TestBacktestOfWeightsSaysWhatIsWrong(t *testing.T) {
	inDirectoryWithCandles(t)
	if err := os.WriteFile("past.csv", []byte("time,BTC,USDT,XRP\n2025-02-01,0.4,0.1,0.5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for flags, want := range map[string]string{
		"--drift 5%":                        "--weights BTC=60%,ETH=40% or --symbols",
		"--symbols BTC":                     "nothing would be bought",
		"--weights BTC=60% --strategy grid": "--strategy does not apply to a portfolio",
		"--weights BTC=60%,ETH=50%":         "add up to 110 %",
		"--weights BTC=60% --add 5":         "--every day",
		"--weights BTC=60% --hold 0":        "--hold",
	} {
		programtest.CheckFailureContains(t, programtest.Run(t.Context(), strings.Fields("backtest --file BTCUSDT.csv "+flags)...), program.ExitUsage, want)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), strings.Fields("backtest --file BTCUSDT.csv --symbols BTC --signals past.csv")...),
		program.ExitFailure, "the signal of 2025-02-01T00:00:00Z: XRP is not among the basket's symbols")
}

func TestMessagesOfTheManualAreSignals(t *testing.T) {
	filled := strings.NewReplacer("{{timenow}}", "2026-03-01T12:00:00Z", "{{ticker}}", "BTCUSDT", "{{strategy.market_position}}", "flat", `{{plot("Stop")}}`, "95000.5",
		"{{strategy.prev_market_position}}", "long")
	messages := messageLine.FindAllStringSubmatch(read(t, "docs/trading/webhooks.md")+read(t, "docs/reference/signals.md"), -1)
	page := read(t, "node/web/src/signals/alert.ts")
	for _, m := range messages {
		s, err := api.ReadSignal([]byte(filled.Replace(m[1])))
		if err != nil {
			t.Errorf("%s: %v", m[1], err)
		}
		if isOfStrategy := strings.Contains(m[1], "{{strategy."); isOfStrategy && (s.Previous != "long" || !strings.Contains(page, m[1])) {
			t.Errorf("%s lacks the previous position, or the web UI shows another message", m[1])
		}
	}
	if len(messages) < 4 {
		t.Errorf("%d messages found", len(messages))
	}
}

// startPatientNode runs a node on the directory data until the test ends. It waits a minute for the commit of a signal.
// After the usual 2.5 seconds, which a busy machine can miss, a sender tries again and gets the answer for a duplicate.
func startPatientNode(t *testing.T) (apiURL, signalURL string) {
	t.Helper()
	config := node.DefaultConfig()
	config.Name, config.DataDir, config.HTTP, config.SignalHTTP = "n1", "data", "127.0.0.1:0", "127.0.0.1:0"
	config.SimSymbols = []string{"BTCUSDT", "ETHUSDT", "SOLUSDT"}
	config.Wallet = map[string]decimal.Decimal{"USDT": decimal.New(100_000, 0)}
	var urls []string // of the API, and then for signals
	env := node.DefaultEnvironment()
	listen := env.ListenAPI
	env.SignalTimeout = time.Minute
	env.ListenAPI = func(ctx context.Context, address string) (net.Listener, error) {
		l, err := listen(ctx, address)
		if err == nil {
			urls = append(urls, "http://"+l.Addr().String())
		}
		return l, err
	}
	n, err := node.New(env, config, slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := n.Run(t.Context()); err != nil {
			t.Errorf("run the node: %v", err)
		}
	}()
	t.Cleanup(func() { <-ended })
	select {
	case <-n.Started():
	case <-ended:
		t.FailNow()
	}
	return urls[0], urls[1]
}

func TestSignalHTTPOpensAPortForSignals(t *testing.T) {
	started := programtest.Start(t, "node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--signal-http", "127.0.0.1:0").Await("node started")
	programtest.MustRun(t, "status", "--wait", "60s", "--node", started["http"].(string))
	address, _ := started["signal_http"].(string)
	answer, err := http.Post(address+"/signals/model", "application/json", strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }()
	if address == started["http"] || answer.StatusCode != http.StatusUnauthorized {
		t.Errorf("status %d at %s for a signal without a secret, want 401 at another address than the API's", answer.StatusCode, address)
	}
}

func TestCommandsAndProgramOfTheManualOnSignals(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs a node and Python")
	}
	page, weights := read(t, "docs/trading/webhooks.md"), read(t, "docs/trading/portfolios.md")
	programtest.MustRun(t, append([]string{"data", "import", "--data-dir", "data"}, inDirectoryWithCandles(t)[:2]...)...)
	apiURL, signalURL := startPatientNode(t)
	t.Setenv("HEDGEHOG_NODE", apiURL)
	programtest.MustRun(t, "status", "--wait", "60s")
	checkPreviewOfWeights(t, apiURL)
	secret := ""
	for _, args := range commandsIn(weights+page, "portfolio", "signal") {
		r := programtest.Run(t.Context(), args...)
		if t.Logf("hedgehog %s\n%s%s", strings.Join(args, " "), r.Stdout, r.Stderr); r.Code != 0 {
			t.Fatalf("exit code %d", r.Code)
		}
		secret = strings.TrimSpace(r.Stdout) // of the last one
	}

	dead := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer dead.Close()
	page = strings.Replace(page, "time.gmtime()", "time.gmtime(0)", 1) // midnight may come between two runs
	page = strings.Replace(page, "timeout=5)", "timeout=120)", 1)      // see startPatientNode
	env := []string{"SIGNAL_NODES=" + dead.URL + " " + signalURL, "SIGNAL_SECRET=" + secret}
	first, again := strings.Fields(python(t, page, 0, env...)), strings.Fields(python(t, page, 0, env...))
	if first[1] != "accepted" && first[1] != "done" || first[2] != "False" || again[0] != first[0] || again[2] != "True" {
		t.Errorf("the program prints %q and then %q, want an accepted signal and its duplicate", first, again)
	}
}

// checkPreviewOfWeights checks the backtest that the page shows, on a node with candles of BTC and ETH.
func checkPreviewOfWeights(t *testing.T, node string) {
	t.Helper()
	preview := func(weights string) (p api.WeightsPreview) {
		answer, err := http.Post(node+"/api/v1/previews/weights", "application/json",
			strings.NewReader(`{"weights":`+weights+`,"drift":"5%","trading":{"budget":"5000"}}`))
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		if text, _ := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK || json.Unmarshal(text, &p) != nil {
			t.Fatalf("preview of %s: %s", weights, text)
		}
		return p
	}
	if p := preview(`{"BTC":"60%","ETH":"40%"}`); p.Orders < 4 || len(p.Curve) < 100 || p.PutIn.String() != "5000" {
		t.Errorf("preview %+v", p)
	}
	if p := preview(`{"BTC":"60%","SOL":"40%"}`); p.Missing != "SOLUSDT" {
		t.Errorf("preview without candles of SOL: %+v", p)
	}
}

func TestBacktestOfShortSignals(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"BTCUSDT.P.csv": "time,open,high,low,close,volume\n2025-01-01 01:00,100,100,100,100,1000\n2025-01-01 02:00,100,100,90,90,1000\n" +
			"2025-01-01 03:00,90,99,90,99,1000\n2025-01-01 04:00,99,99,99,99,1000\n",
		"table.csv": "time,BTC\n2025-01-01T02:00:00Z,-100%\n2025-01-01T03:00:00Z,1\n2025-01-01T04:00:00Z,0\n",
		"alerts.json": `{"time":"2025-01-01T02:00:00Z","ticker":"BTCUSDT.P","position":"short"}
			{"time":"2025-01-01T03:00:00Z","ticker":"BTCUSDT.P","action":"enter_long"}
			{"time":"2025-01-01T03:00:00Z","ticker":"BTCUSDT.P","action":"exit_short"}
			{"time":"2025-01-01T04:00:00Z","ticker":"BTCUSDT.P","action":"exit_long"}`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const short = 20 * (10 - 0.0005*(100+90)) // 1001 pay for the margin and fee of 20 BTC
	const long = (1001 + short) / (90 * 0.5005) * (9 - 0.0005*(90+99))
	for _, file := range []string{"table.csv", "alerts.json"} {
		r := programtest.Run(t.Context(), strings.Fields("backtest --json --budget 1001 --leverage 2 --symbols BTCUSDT.P --file BTCUSDT.P.csv --signals "+file)...)
		var p backtest.Portfolio
		if err := json.Unmarshal([]byte(r.Stdout), &p); err != nil || math.Abs(p.Profit.InexactFloat64()-short-long) > 1e-4 {
			t.Errorf("%s: profit %s, want %.4f; %v %s", file, p.Profit, short+long, err, r.Stderr)
		}
	}
}
