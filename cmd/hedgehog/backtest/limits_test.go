package backtest_test

import (
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestRiskLimitsDoNotSpoilABacktestUnnoticed(t *testing.T) {
	dir, random := t.TempDir(), rand.New(rand.NewPCG(1, 1))
	mustRunLine(t, "data import --data-dir "+dir+" "+fallingHours(t, random, "LTCUSDT")+" "+fallingHours(t, random, "ETHUSDT"))
	node := programtest.Start(t, "node", "--data-dir", dir, "--http", "127.0.0.1:0", "--sim-symbols", "LTCUSDT,ETHUSDT", "--profile", "local")
	url := node.Await("node started")["http"].(string)
	mustRunLine(t, "status --wait 1m --node "+url)
	mustRunLine(t, "limits set --asset USDT --budget 300 --symbol-budget 180 --node "+url)

	for flags, fits := range map[string]string{
		"LTCUSDT --strategy dca":                  "180",
		"LTCUSDT --strategy dca,grid":             "90",
		"LTCUSDT ETHUSDT --strategy dca":          "150",
		"LTCUSDT ETHUSDT --strategy dca --hold 1": "180",
		"LTCUSDT ETHUSDT --strategy dca --hold 2": "300",
		"--weights LTC=80%,ETH=20%":               "225",
	} {
		line := "backtest " + flags + " --candles --data-dir " + dir
		text, _ := mustRunLine(t, line)
		wantMatches(t, text, "The default budget is "+fits+" USDT")
		if strings.Contains(text, "exceeds your") || strings.Contains(text, "refused its orders") {
			t.Errorf("%s with the default budget:\n%s", flags, text)
		}
		for _, budget := range []string{fits + ".01", "100000"} {
			path := filepath.Join(t.TempDir(), "report.html")
			text, _ = mustRunLine(t, line+" --budget "+budget+" --html "+path)
			page, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if top, _, _ := strings.Cut(string(page), "<svg"); !strings.Contains(top, "the budget exceeds") {
				t.Errorf("%s: the page has no warning above its charts", flags)
			}
			wantMatches(t, text, "^Warning: the budget exceeds your risk limit [^.]* a budget of "+fits+" USDT")
			if strings.Contains(text, "limits set") {
				t.Errorf("%s advises changing a limit:\n%s", flags, text)
			}
		}
	}

	const period = `"from_us":1704067200000000,"to_us":1704931200000000}`
	for _, tt := range []struct{ path, body, want string }{
		{"previews", `{"symbol":"LTCUSDT","candles":true,"settings":{"budget":"1000"},` + period, `"message": ?"the budget exceeds`},
		{"previews", `{"symbol":"LTCUSDT","symbols":["LTCUSDT","ETHUSDT"],"hold":2,"candles":true,` +
			`"settings":{"strategy":"dca","budget":"300"},` + period, `"open_positions": ?2\b`},
		{"previews/weights", `{"trading":{"budget":"1000"},"weights":{"LTC":"0.6","ETH":"0.4"}}`, "300 USDT fits.*could not be placed"},
	} {
		answer, err := http.Post(url+"/api/v1/"+tt.path, "application/json", strings.NewReader(tt.body))
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		wantMatches(t, string(text), tt.want)
	}
}
