package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/exchangetest"
	"hedgehog/node/web/browsertest"
)

// pageSources is the directory of the page and of the scripts that test it.
const pageSources = "../../../node/web"

// scriptRequest is a request of a test script: kill NODE, start NODE, token ROLE or revoke ROLE. The answer
// to token is the new token. The other answers are empty.
type scriptRequest struct {
	words  []string
	answer chan string
}

// runScript runs a script that tests the page in a browser. It passes information about the cluster to the
// script, executes the script's requests, and logs its output.
func (c *cluster) runScript(script string, about map[string]any) {
	c.t.Helper()
	t := c.t.(*testing.T)
	requests := make(chan scriptRequest)
	control := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request := scriptRequest{strings.Split(strings.Trim(r.URL.Path, "/"), "/"), make(chan string, 1)}
		select {
		case requests <- request:
			select {
			case answer := <-request.answer:
				_, _ = w.Write([]byte(answer)) // the script may have ended
			case <-r.Context().Done():
			}
		case <-r.Context().Done():
		}
	}))
	defer control.Close()
	nodes := make(map[string]string)
	for _, m := range c.running() {
		nodes[m.name] = m.url
	}
	about["nodes"], about["control"] = nodes, control.URL
	argument, err := json.Marshal(about)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	command := browsertest.Script(ctx, t, pageSources, script, string(argument))
	var said bytes.Buffer
	command.Stdout, command.Stderr = &said, &said
	ended := make(chan error, 1)
	go func() { ended <- command.Run() }()
	over := false
	defer func() {
		cancel()
		if !over {
			<-ended
		}
		for line := range strings.Lines(said.String()) {
			t.Log(strings.TrimSuffix(line, "\n"))
		}
	}()
	for !over {
		select {
		case request := <-requests:
			request.answer <- c.handleRequest(request.words)
		case err := <-ended:
			over = true
			if err != nil {
				t.Errorf("%s: %v", script, err)
			}
		}
	}
}

// handleRequest executes a request of a script and returns the answer.
func (c *cluster) handleRequest(words []string) (answer string) {
	c.t.Helper()
	if len(words) != 2 {
		c.t.Fatalf("order %q: want a verb and a name", words)
	}
	name := words[1]
	root := filepath.Join(c.dir, "admin.token")
	token := func(args ...string) {
		args = append([]string{"token"}, append(args, "--node", c.any().url)...)
		if name != "admin" {
			args = append(args, "--token-file", root)
		}
		must(c.t, args...)
	}
	switch words[0] {
	case "kill":
		c.members[name].down = true
		c.members[name].nodeProcess.kill()
	case "start":
		c.start(name)
	case "token":
		file := filepath.Join(c.dir, name+".token")
		token("create", name, "--role", name, "--out", file)
		secret, err := os.ReadFile(file)
		if err != nil {
			c.t.Fatal(err)
		}
		return strings.TrimSpace(string(secret))
	case "revoke":
		token("revoke", name)
	default:
		c.t.Fatalf("order %q: want kill, start, token or revoke", words)
	}
	return ""
}

// openPage starts three nodes that trade all symbols of the exchange except off.
func openPage(t *testing.T) (c *cluster, off string) {
	t.Helper()
	browsertest.Script(t.Context(), t, pageSources, "") // skips the test if the page cannot be tested
	off = "LTCUSDT"
	c = openRandomMarket(t, []string{"BTCUSDT", "ETHUSDT", "BNBUSDT", "SOLUSDT", "XRPUSDT", "DOGEUSDT", off})
	c.symbols = c.symbols[:len(c.symbols)-1]
	c.placeNode = func(m *member) { // fixed addresses, which the page still knows after a restart
		m.bind, m.http = commandtest.NodeAddress(t), commandtest.NodeAddress(t)
	}
	// The usual grids fill the page's lists of the latest fills in seconds, and push out what a step looks for.
	c.naive = "--set profit_target=0.02 --set buy_down_interval=0.005"
	c.startCluster("n1", "n2", "n3")
	c.trade()
	return c, off
}

// TestPage operates a cluster through its page in a browser, at last behind a proxy.
func TestPage(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about a minute")
	}
	c, off := openPage(t)
	c.runScript("cluster.mjs", map[string]any{"proxy": proxyTo(t, c.members["n1"].url), "off": off})
}

// proxyTo starts a reverse proxy that serves a node in a sub-path, and returns the URL of its page. Like most proxies, it
// replaces the header Host. A request outside of the path fails the test.
func proxyTo(t *testing.T, node string) string {
	t.Helper()
	target, err := url.Parse(node)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/bot1/", http.StripPrefix("/bot1", &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.SetXForwarded()
		},
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // the test kills the node
	}))
	mux.HandleFunc("/", func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the page has requested %s", r.URL) })
	proxy := httptest.NewServer(mux)
	t.Cleanup(proxy.Close)
	return proxy.URL + "/bot1/"
}

// runOnNewNode runs a browser script on a single node with one symbol.
func runOnNewNode(t *testing.T, script, symbol string, exchangeFlags ...string) {
	t.Helper()
	browsertest.Script(t.Context(), t, pageSources, "") // skips the test if the page cannot be tested
	c := openRandomMarket(t, []string{symbol}, exchangeFlags...)
	c.startCluster("n1")
	c.runScript(script, map[string]any{})
}

// TestWorkbench writes a strategy in a browser, tests it and trades with it.
func TestWorkbench(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about half a minute")
	}
	runOnNewNode(t, "workbench.mjs", "XRPUSDT")
}

// TestAFirstStrategyStartsFromItsForm uses the start form of a new node in a browser.
func TestAFirstStrategyStartsFromItsForm(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about half a minute")
	}
	runOnNewNode(t, "firststart.mjs", "BTCUSDT")
}

// TestADealShowsItsRiskInAPerpetual starts dca-short in a browser, and reads its position.
func TestADealShowsItsRiskInAPerpetual(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about half a minute")
	}
	browsertest.Script(t.Context(), t, pageSources, "") // skips the test if the page cannot be tested
	c := openRandomMarket(t, []string{"BTCUSDT.P", "BTCUSDT"})
	c.exchange = "binance-futures+" + c.exchange
	c.startCluster("n1")
	c.runScript("dealstart.mjs", map[string]any{})
}

// TestAGridStartsFromItsForm starts a grid with a stop price in a browser, and reads its page.
func TestAGridStartsFromItsForm(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about half a minute")
	}
	info, err := wire.MarshalExchangeInfo(exchangetest.WideMarket(t, "BTCUSDT")) // the stop price is half of the price
	check(t, err)
	runOnNewNode(t, "gridstart.mjs", "BTCUSDT", "--exchange-info", commandtest.WriteFile(t, "info.json", string(info)))
}

// TestDialogsShowEffects changes the settings of held positions in a browser.
func TestDialogsShowEffects(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about twenty seconds")
	}
	browsertest.Script(t.Context(), t, pageSources, "") // skips the test if the page cannot be tested
	c := openRandomMarket(t, []string{"XRPUSDT", "SOLUSDT", "LTCUSDT"})
	c.startCluster("n1")
	c.runScript("effects.mjs", map[string]any{"journal": c.journal})
}

// TestBasketsCanDoWhatStrategiesCan takes both through the same views and actions in a browser. It then stops, sells and removes
// a portfolio on the command line.
func TestBasketsCanDoWhatStrategiesCan(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about a minute")
	}
	browsertest.Script(t.Context(), t, pageSources, "") // skips the test if the page cannot be tested
	c := openRandomMarket(t, []string{"XRPUSDT", "SOLUSDT", "LTCUSDT", "ETHUSDT"})
	c.startCluster("n1")
	c.runScript("parity.mjs", map[string]any{})
	for _, tt := range []struct{ flags, want string }{
		{"--sell --remove --dry-run", "dry run, nothing changed"},
		{"--now", "core is stopped, and its positions keep"},
		{"--sell --remove", `(?s)LTCUSDT: sold \d.*SOLUSDT: sold \d.*core is removed`},
	} {
		r := programtest.Run(t.Context(), strings.Fields("basket stop core "+tt.flags+" --node "+c.members["n1"].url)...)
		if r.Code != 0 || !regexp.MustCompile(tt.want).MatchString(r.Stdout) {
			t.Errorf("basket stop %s: exit code %d, output %q, errors %q; want %q", tt.flags, r.Code, r.Stdout, r.Stderr, tt.want)
		}
	}
}
