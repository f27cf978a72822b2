package program_test

import (
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

// withoutNode has the commands that use no node: they set up this machine, or work on its files.
var withoutNode = []string{
	"alerts test", "cluster init", "cluster keygen", "cluster recover", "cluster reset", "completion", "config", "exchange", "join", "man", "node",
	"optimize list", "optimize show", "restore", "setup", "strategy check", "strategy convert", "strategy new", "version",
}

// refusingNode counts the requests that it gets, and refuses them.
func refusingNode(t *testing.T) (url string, requests *atomic.Int64) {
	requests = new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		commandtest.Answer(w, http.StatusForbidden, api.Problem{Error: "refused"})
	}))
	t.Cleanup(server.Close)
	return server.URL, requests
}

func hasFlag(c *cli.Command, name string) bool {
	return slices.ContainsFunc(c.Flags, func(f cli.Flag) bool { return f.Names()[0] == name })
}

// Each command runs its first example, beside a default directory that would let it succeed without a node.
func TestAllCommandsChooseTheSameNode(t *testing.T) {
	other := commandtest.MustStore(t, commandtest.PastTrades(10))
	// With its lock taken, a command that wrongly uses the directory downloads nothing.
	defer commandtest.MustClose(t, commandtest.MustOpenDatabase(t, other))
	t.Chdir(t.TempDir())
	if err := os.Symlink(other, ".hedgehog"); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"cross.star", "XRPETH-trades-2019-10-*.zip"} {
		if err := os.WriteFile(name, []byte("entry = close > 1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	right, toRight := refusingNode(t)
	wrong, toWrong := refusingNode(t)
	lines := map[string]string{ // in place of examples that wait, or use other addresses
		"hedgehog halt": "hedgehog halt", "hedgehog status": "hedgehog status", "hedgehog top": "hedgehog top --once", "hedgehog cluster status": "hedgehog cluster status",
		"hedgehog doctor": "hedgehog doctor --http " + commandtest.NodeAddress(t) + " --bind " + commandtest.NodeAddress(t),
	}
	for _, test := range []struct{ name, flag, variable, directory, file string }{
		{name: "variable", variable: right},
		{name: "flag before variables", flag: right, variable: wrong, directory: other},
		{name: "file", file: "node: " + right},
		{name: "variable before file", variable: right, file: "node: " + wrong + "\ndata-dir: " + other},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv("HEDGEHOG_NODE", test.variable)
			t.Setenv("HEDGEHOG_DATA_DIR", test.directory)
			t.Setenv("HEDGEHOG_CONFIG", commandtest.WriteFile(t, "hedgehog.yaml", test.file))
			for _, name := range []string{"HEDGEHOG_NODE", "HEDGEHOG_DATA_DIR"} {
				if os.Getenv(name) == "" {
					_ = os.Unsetenv(name)
				}
			}
			programtest.EachCommand(program.NewApp(io.Discard, io.Discard).Commands, "hedgehog", func(name string, c *cli.Command) {
				if c.Hidden || test.flag != "" && !hasFlag(c, "node") ||
					slices.ContainsFunc(withoutNode, func(prefix string) bool { return strings.HasPrefix(name+" ", "hedgehog "+prefix+" ") }) {
					return
				}
				args := shellWords(t, cmp.Or(lines[name], programtest.Examples(c.Description)[0]))[1:]
				if slices.ContainsFunc(args, func(arg string) bool { return strings.Contains(arg, "://") }) {
					t.Fatalf("%q names an address: add the command to lines", args)
				}
				if test.flag != "" {
					args = append(args, "--node", test.flag)
				}
				toRight.Store(0)
				toWrong.Store(0)
				if r := programtest.Run(t.Context(), args...); toRight.Load() == 0 || toWrong.Load() > 0 || r.Code == program.ExitOK {
					t.Errorf("%q: %d requests to the right node, %d to the wrong one: %+v", args, toRight.Load(), toWrong.Load(), r)
				}
			})
		})
	}
}

func TestDirectoryAndFilesKeepTheirMeaningBesideANode(t *testing.T) {
	trades := commandtest.PastTrades(100)
	dir, dump := commandtest.MustStore(t, trades), commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", trades)
	url, requests := refusingNode(t)
	t.Setenv("HEDGEHOG_NODE", url)
	t.Chdir(t.TempDir())
	check := func(line, source string) {
		t.Helper()
		if r := programtest.Run(t.Context(), strings.Fields(line)...); r.Code != program.ExitOK || requests.Load() > 0 || !strings.Contains(r.Stdout+r.Stderr, source) {
			t.Errorf("%s: %d requests, %+v; want none, and the source %s", line, requests.Load(), r, source)
		}
	}
	check("backtest XRPETH --file "+dump, "Data: XRPETH-trades-2019-10-11.csv.")
	for _, line := range []string{"backtest XRP", "optimize XRPETH --param chunks=1,2", "data export trades XRP --force -o trades.csv"} {
		check(line+" --data-dir "+dir, "the directory "+dir)
	}
	t.Setenv("HEDGEHOG_DATA_DIR", dir)
	for _, line := range []string{"backtest XRPETH --csv", "optimize XRPETH --param chunks=1,2 --json", "data export trades -o -"} {
		check(line, "note: the data is from the directory "+dir)
	}
}

func TestBacktestReadsTheDirectoryOfItsNode(t *testing.T) {
	other, history := commandtest.MustStore(t, commandtest.PastTrades(10)), commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(100))
	home := t.TempDir()
	n := programtest.Start(t, "node", "--data-dir", home+"/.hedgehog", "--name", "n1", "--http", commandtest.NodeAddress(t), "--bind", "127.0.0.1:0", "--sim-symbols", "XRPUSDT", "--profile", "local")
	url := n.Await("node started")["http"].(string)
	t.Setenv("HEDGEHOG_NODE", url)
	programtest.MustRun(t, "status", "--wait", "1m")
	programtest.MustRun(t, "data", "import", history, "--node", url)

	t.Chdir(t.TempDir())
	if err := os.Symlink(other, ".hedgehog"); err != nil {
		t.Fatal(err)
	}
	if got := programtest.MustRun(t, "data", "export", "trades", "-o", "a.csv"); got != "100 trades exported to a.csv from node n1 at "+url+"\n" {
		t.Errorf("export: %q", got)
	}
	if r := programtest.Run(t.Context(), "backtest", "XRPETH"); !strings.Contains(r.Stdout, "Data: node n1's directory "+home+"/.hedgehog.") {
		t.Errorf("backtest: %+v", r)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "data", "prune", "--before", "7d"), program.ExitFailure, "needs the directory of a stopped node")

	// A stopped node can be read in its own directory, but no other directory stands in for it.
	n.Stop()
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "data", "export", "trades", "-o", "b.csv"), program.ExitUnreachable, url)
	t.Chdir(home)
	if got := programtest.MustRun(t, "data", "export", "trades", "-o", "b.csv"); got != "100 trades exported to b.csv from node n1's directory .hedgehog\n" {
		t.Errorf("export after the stop: %q", got)
	}
}
