package integration_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

func TestCandidates(t *testing.T) {
	cluster := commandtest.NewCluster(t)
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/cluster"] = cluster.Status
	t.Setenv("HEDGEHOG_NODE", node.URL)
	for _, test := range []struct{ typed, want string }{
		{"tra", "trade trades"},
		{"trade s", "start stop settings"},
		{"trade start ", "BNBBTC XRPETH"},
		{"trade start x", "XRPETH"},
		{"trade start BNBBTC --js", "--json"},
		{"trade start -- X", "XRPETH"},
		{"trade settings XRPETH --b", "--book --budget --buy-timeout"},
		{"trade start XRPETH --strategy ", "dca dca-short grid grid-long grid-short naive reversion trend"},
		{"trade start XRPETH --set=pro", "--set=profit_target="},
		{"trade start XRPETH --set chu", "chunks="},
		{"strategy show g", "grid grid-long grid-short"},
		{"strategy check ", ":files"},
		{"trade settings --budget ", ""},
		{"cluster drain ", "n1 n2 n3"},
		{"cluster drain --wait n2", "n2"},
		{"cluster assign X --node n", "n1 n2 n3"},
		{"status --node http://127.0.0.1:808", "http://127.0.0.1:8081 http://127.0.0.1:8082 http://127.0.0.1:8083"},
		{"status --node=http://127.0.0.1:8082", "--node=http://127.0.0.1:8082"},
		{"status --token-file ", ":files"},
		{"node --data-dir ", ":dirs"},
		{"node --profile l", "local lan"},
		{"node --exchange binance-", "binance-demo binance-testnet binance-futures binance-futures-demo"},
		{"node --profile=w", "--profile=wan"},
		{"node --log-format ", "auto text json"},
		{"data export trades --format ", "csv parquet"},
		{"data import ", ":files"},
		{"exchange --symbols BNBBTC,x", "BNBBTC,XRPETH"},
		{"collect start --topic o", "orders ohlc"},
		{"watch o", "ORDERS: OHLC:"},
		{"watch orders:x", "ORDERS:XRPETH"},
		{"token create x --role ", "read trade admin"},
		{"nonsense ", ""},
		{"nonsense --node ", ""},
		{"status --nonsense ", ""},
		{"version now ", ""},
		{"__c", ""},
	} {
		if got := candidates(t, test.typed); got != test.want {
			t.Errorf("%q goes on with %q, want %q", test.typed, got, test.want)
		}
	}
	if got := programtest.MustRun(t, "__complete"); got != "" {
		t.Errorf("no word at all goes on with %q", got)
	}
	if got := programtest.MustRun(t, "__complete", "--", "status", "--w"); got != "--wait\twait up to TIME until the node is ready\n" {
		t.Errorf("a flag goes on with %q", got)
	}
}

// candidates returns the candidates for the last word, without descriptions.
func candidates(t *testing.T, typed string) string {
	t.Helper()
	var found []string
	for line := range strings.Lines(programtest.MustRun(t, append([]string{"__complete", "--"}, strings.Split(typed, " ")...)...)) {
		word, _, _ := strings.Cut(strings.TrimSpace(line), "\t")
		found = append(found, word)
	}
	return strings.Join(found, " ")
}

func TestCompletionWithoutANode(t *testing.T) {
	t.Setenv("HEDGEHOG_NODE", commandtest.ClosedAddress(t))
	for _, typed := range []string{"trade start ", "cluster drain n", "status --node http", "watch ORDERS:X"} {
		if got := candidates(t, typed); got != "" {
			t.Errorf("%q goes on with %q", typed, got)
		}
	}
	t.Setenv("HEDGEHOG_NODE", "ftp://nowhere")
	if got := candidates(t, "trade start "); got != "" {
		t.Errorf("with a wrong address it goes on with %q", got)
	}
}

func TestCompletionUsesTheNodeOfTheCommandLine(t *testing.T) {
	node := commandtest.NewNode(t)
	if got := candidates(t, "trade start --node "+node.URL+" XRP"); got != "XRPETH" {
		t.Errorf("it goes on with %q", got)
	}
}

func TestCompletionForUnknownShells(t *testing.T) {
	programtest.CheckFailure(t, programtest.Run(t.Context(), "completion"), program.ExitUsage, "want one shell of bash, zsh, fish; see hedgehog completion --help")
	programtest.CheckFailure(t, programtest.Run(t.Context(), "completion", "csh"), program.ExitUsage, `shell "csh": want one of bash, zsh, fish; see hedgehog completion --help`)
}

// going is an incomplete command line and the expected candidates in alphabetical order.
type going struct{ typed, want string }

// checkShell checks completions in a shell. The code in defines must define try, which prints the
// candidates for its argument. There are a program hedgehog and a file dump.csv.
func checkShell(t *testing.T, shell []string, load string, lines []going) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts the command for every word that is completed")
	}
	path, err := exec.LookPath(shell[0])
	if err != nil {
		t.Skipf("%s is not installed", shell[0])
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/cluster"] = api.ClusterStatus{Nodes: []api.ClusterNode{{Name: "n1", HTTP: "127.0.0.1:8081"}}}
	for _, line := range lines {
		load += "\ntry '" + line.typed + "'; echo '=='"
	}
	dir := t.TempDir()
	for name, content := range map[string]string{
		"hedgehog": "#!/bin/sh\nHEDGEHOG_TEST_AS_PROGRAM=1 exec '" + program + "' \"$@\"\n",
		"script":   programtest.MustRun(t, "completion", shell[0]),
		"dump.csv": "",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	command := exec.CommandContext(t.Context(), path, append(shell[1:], "-c", load)...)
	command.Dir = dir
	command.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "HOME="+dir, "HEDGEHOG_NODE="+node.URL)
	out, err := command.CombinedOutput()
	printed := strings.Split(string(out), "==\n")
	if err != nil || len(printed) != len(lines)+1 {
		t.Fatalf("%v: %s", err, out)
	}
	for i, line := range lines {
		words := strings.Fields(printed[i])
		slices.Sort(words)
		if got := strings.Join(words, " "); got != line.want {
			t.Errorf("%q goes on with %q, want %q", line.typed, got, line.want)
		}
	}
}

func TestCompletionInBash(t *testing.T) {
	checkShell(t, []string{"bash", "--norc"}, `
source ./script
complete -p hedgehog >/dev/null || exit 1
compopt() { echo "$2"; }
try() { COMP_LINE=$1; COMP_POINT=${#1}; COMPREPLY=(); _hedgehog hedgehog; printf '%s\n' "${COMPREPLY[@]}"; }
`, []going{
		{"hedgehog trade fi", "finish"},
		{"hedgehog candles --timeframe 4", "4h"},
		{"hedgehog portf", "portfolio"},
		{"hedgehog trade start ", "BNBBTC XRPETH"},
		{"hedgehog trade start --js", "--json"},
		{"hedgehog watch ORDERS:X", "XRPETH"}, // behind the colon
		{"hedgehog watch ORD", "ORDERS: nospace"},
		{"hedgehog node --profile=la", "lan"},
		{"hedgehog data import ", "default"},
		{"hedgehog node --data-dir ", "dirnames"},
		{"hedgehog status --node http://127.0.0.1:80", "8081"},
	})
}

func TestCompletionInZsh(t *testing.T) {
	checkShell(t, []string{"zsh", "-f"}, `
compdef() { [ "$*" = "_hedgehog hedgehog" ] || exit 1; }
_files() { echo files "$@"; }
_describe() { printf '%s\n' "${(@P)2}"; }
source ./script
try() { words=("${(@s: :)1}"); CURRENT=$#words; _hedgehog; }
`, []going{
		{"hedgehog trade start X", "XRPETH"},
		{"hedgehog trade start --json ", "BNBBTC XRPETH"},
		{"hedgehog cluster drain n", "n1:http://127.0.0.1:8081"},
		{"hedgehog watch OR", `ORDERS\:`},
		{"hedgehog data import ", "files"},
		{"hedgehog node --data-dir ", "-/ files"},
	})
}

func TestCompletionInFish(t *testing.T) {
	checkShell(t, []string{"fish", "--no-config"}, `
source script
function try; complete -C "$argv[1]"; end
`, []going{
		{"hedgehog trade start X", "XRPETH"},
		{"hedgehog trade start XRPETH --js", "--json JSON print"},
		{"hedgehog data import d", "dump.csv"},
		{"hedgehog watch ORDERS:X", "ORDERS:XRPETH"},
	})
}
