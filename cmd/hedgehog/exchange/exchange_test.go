package exchange_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/exchangetest"
)

// get returns the response to an unsigned request.
func get(t testing.TB, url string) []byte {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: status %s, %v: %s", url, response.Status, err, body)
	}
	return body
}

func TestExchangeReplaysADump(t *testing.T) {
	dump := commandtest.WriteFile(t, "XRPETH-trades-2019-10-11.csv", commandtest.FewTrades)
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--replay", dump, "--speed", "max", "--start", "now")
	url := x.Await("simulated exchange listening")["url"].(string)
	x.Await("replay ended")

	var trades []struct {
		ID    int64  `json:"id"`
		Price string `json:"price"`
		Time  int64  `json:"time"`
	}
	commandtest.MustDecode(t, string(get(t, url+"/api/v3/trades?symbol=XRPETH")), &trades)
	if len(trades) != 4 || trades[0].ID != 1 || trades[3].ID != 4 || trades[3].Time != 1570752003000 {
		t.Errorf("trades %+v, want the four of the dump with their own times", trades)
	}
	if got := get(t, url+"/api/v5/market/trades?instId=XRP-ETH&limit=1"); !bytes.Contains(got, []byte(`"tradeId":"4"`)) {
		t.Errorf("OKX's protocol has the trades %s, want the same", got)
	}
	if code := x.Stop(); code != program.ExitOK {
		t.Errorf("exit code %d, want %d", code, program.ExitOK)
	}
}

func TestExchangeFlagsForSymbolsAndLimits(t *testing.T) {
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--symbols", "xrpusdt,BNBBTC", "--symbols", "ETHBTC", "--rate", "50",
		"--weight-limit", "77", "--order-limit", "8")
	line := x.Await("simulated exchange listening")
	if got := fmt.Sprint(line["walking"]); got != "[XRPUSDT BNBBTC ETHBTC]" {
		t.Errorf("walking %s", got)
	}
	info, err := wire.ParseExchangeInfo(get(t, line["url"].(string)+"/api/v3/exchangeInfo"))
	if err != nil {
		t.Fatal(err)
	}
	if names := info.Names(); len(names) != 3 {
		t.Errorf("symbols %q, want the three of the flags", names)
	}
	limits := make(map[string]int)
	for _, l := range info.RateLimits {
		limits[fmt.Sprintf("%s %d %s", l.Type, l.IntervalNum, l.Interval)] = l.Limit
	}
	if limits["REQUEST_WEIGHT 1 MINUTE"] != 77 || limits["ORDERS 10 SECOND"] != 8 || limits["ORDERS 1 DAY"] != 200_000 || len(limits) != 4 {
		t.Errorf("limits %v", limits)
	}
}

func TestExchangePublishesItsLimitOfMarketOrders(t *testing.T) {
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--symbols", "XRPUSDT", "--market-limit", "1000")
	url := x.Await("simulated exchange listening")["url"].(string)
	if got := string(get(t, url+"/api/v5/public/instruments?instType=SPOT")); !strings.Contains(got, `"maxMktAmt":"1000"`) {
		t.Errorf("instruments %s", got)
	}
}

func TestExchangeReadsAnInfoFile(t *testing.T) {
	info := exchangetest.Info2021.File(t)
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--exchange-info", info, "--symbols", "XRPETH")
	if n := x.Await("simulated exchange listening")["symbols"]; n != 1500.0 {
		t.Errorf("%v symbols, want 1500", n)
	}
}

func TestExchangeLogsSkippedSymbols(t *testing.T) {
	const good = `{"symbol":"币安人生USDT","status":"TRADING","baseAsset":"币安人生","quoteAsset":"USDT","filters":[]}`
	info := commandtest.WriteFile(t, "info.json", `{"symbols":[`+good+`,`+strings.Replace(good, "币安人生USDT", "A/B", 1)+`]}`)
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--exchange-info", info, "--symbols", "币安人生usdt")
	line := x.Await("symbol skipped: its exchange info is invalid")
	if line["symbol"] != "A/B" || line["reason"] != `symbol "A/B": not a valid name` {
		t.Errorf("%v", line)
	}
	if n := x.Await("simulated exchange listening")["symbols"]; n != 1.0 {
		t.Errorf("%v symbols, want 1", n)
	}
}

func TestExchangeCausesFaults(t *testing.T) {
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--weight-limit", "1000000", "--fault", "halt=10ms", "--fault", "lagging-queries")
	url := x.Await("simulated exchange listening")["url"].(string)
	for _, want := range []string{"HALT", "TRADING"} {
		for status := ""; status != want; {
			info, err := wire.ParseExchangeInfo(get(t, url+"/api/v3/exchangeInfo?symbol=XRPUSDT"))
			if err != nil {
				t.Fatal(err)
			}
			status = info.Symbols[0].Status
		}
	}
}

func TestExchangeStartupErrors(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	good := commandtest.WriteFile(t, "XRPETH-trades-2019-10-11.csv", commandtest.FewTrades)
	bad := commandtest.WriteFile(t, "XRPETH-trades-2019-10-12.csv", commandtest.FewTrades+"5,nothing,6,0.0084,1570752004000,False,True\n")
	cut := commandtest.WriteFile(t, "XRPETH-trades-2019-10-13.csv", commandtest.FewTrades+"5,0.0014")
	file := commandtest.WriteFile(t, "file", "")
	for _, test := range []struct {
		name string
		args []string
		code int
		want []string
	}{
		{"port in use", []string{"--listen", taken.Addr().String()}, program.ExitFailure, []string{"address already in use", "--listen"}},
		{"no such dump", []string{"--replay", "XRPETH-none.csv"}, program.ExitFailure, []string{"XRPETH-none.csv", "no such file"}},
		{"empty dump", []string{"--replay", file}, program.ExitFailure, []string{"the file has no rows"}},
		{"bad line", []string{"--replay", bad, "--speed", "max", "--start", "now"}, program.ExitFailure, []string{"line 5", `"nothing"`, "--skip-bad"}},
		{"truncated line", []string{"--replay", cut, "--speed", "max", "--start", "now"}, program.ExitFailure, []string{"line 5", "--skip-bad"}},
		{"data directory is a file", []string{"--data-dir", file}, program.ExitFailure, []string{file}},
		{"journal in no directory", []string{"--journal", filepath.Join(file, "journal")}, program.ExitFailure, []string{"journal"}},
		{"info is no info", []string{"--exchange-info", good}, program.ExitFailure, []string{"--exchange-info: " + good}},
		{"key is no key", []string{"--ed25519-key", "robot=" + good}, program.ExitFailure, []string{"--ed25519-key robot", "PUBLIC KEY"}},
		{"prices from two places", []string{"--replay", good, "--symbols", "XRPETH"}, program.ExitUsage, []string{"XRPETH is in --symbols and in --replay"}},
		{"symbol that walks twice", []string{"--symbols", "XRPETH,XRPETH"}, program.ExitUsage, []string{"XRPETH is listed twice"}},
		{"strange start", []string{"--replay", good, "--start", "later"}, program.ExitUsage, []string{`"later": want subscriber or now`}},
		{"unknown fault", []string{"--fault", "earthquake"}, program.ExitUsage, []string{`--fault "earthquake": no such fault`}},
		{"fault without end", []string{"--fault", "halt=0s"}, program.ExitUsage, []string{"want a duration above 0, such as halt=30s"}},
		{"commission of all", []string{"--commission", "1"}, program.ExitUsage, []string{"Commission 1: want at least 0 and less than 1"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			x := programtest.Start(t, append([]string{"exchange", "--listen", "127.0.0.1:0"}, test.args...)...)
			if code := x.ExitCode(); code != test.code {
				t.Errorf("exit code %d, want %d", code, test.code)
			}
			x.CheckError(test.want...)
		})
	}
}

func TestExchangeSkipsBadLines(t *testing.T) {
	dump := commandtest.WriteFile(t, "XRPETH-trades-2019-10-11.csv", "rubbish\n"+commandtest.FewTrades)
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--replay", dump, "--speed", "max", "--start", "now", "--skip-bad")
	if trades := x.Await("replay ended")["trades"]; trades != 4.0 {
		t.Errorf("%v trades, want 4", trades)
	}
}

func TestSignalsStopTheProgramGracefully(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // if the tests run under nohup, the program must not inherit its effect
	defer signal.Stop(hangups)
	for _, signal := range []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP} {
		t.Run(signal.String(), func(t *testing.T) {
			command := exec.CommandContext(t.Context(), self, "exchange", "--listen", "127.0.0.1:0")
			command.Env = append(os.Environ(), "HEDGEHOG_TEST_AS_PROGRAM=1")
			stderr, err := command.StderrPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := command.Start(); err != nil {
				t.Fatal(err)
			}
			var line struct{ Msg string }
			decoder := json.NewDecoder(stderr)
			if err := decoder.Decode(&line); err != nil || line.Msg != "simulated exchange listening" {
				t.Errorf("first line %+v, %v", line, err)
			}
			if err := command.Process.Signal(signal); err != nil {
				t.Error(err)
			}
			rest, err := io.ReadAll(stderr)
			if err != nil || bytes.Contains(rest, []byte("hedgehog: ")) {
				t.Errorf("told %q, %v", rest, err)
			}
			if err := command.Wait(); err != nil {
				t.Errorf("ended with %v, want exit code 0", err)
			}
		})
	}
}
