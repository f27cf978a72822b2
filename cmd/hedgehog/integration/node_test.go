package integration_test

import (
	"context"
	"encoding/json"
	"net"
	"net/http/httptrace"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

func TestNodeTradesOnTheBuiltInExchange(t *testing.T) {
	dir := t.TempDir()
	n := programtest.Start(t, "node", "--name", "alpha", "--data-dir", dir, "--http", "127.0.0.1:0", "--sim-symbols", "xrpusdt,BNBBTC")
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))

	var status api.Status
	commandtest.MustDecode(t, programtest.MustRun(t, "status", "--wait", "20s", "--json"), &status)
	if status.Node != "alpha" || status.DataDir != dir || status.Exchange.Symbols != 3 || len(status.Symbols) != 0 { // with one perpetual
		t.Errorf("status %+v", status)
	}
	programtest.MustRun(t, "collect", "start", "XRPUSDT")
	checkFirstEvents(t)
	commandtest.MustDecode(t, programtest.MustRun(t, "status", "--json"), &status)
	if len(status.Symbols) != 1 || len(status.Symbols[0].Parts) != 5 {
		t.Errorf("status of what runs %+v", status.Symbols)
	}
	if code := n.Stop(); code != program.ExitOK {
		t.Errorf("exit code %d, want %d", code, program.ExitOK)
	}
}

// awaitPrice waits for the simulated exchange's first trade of XRPUSDT. Before that, a start has a note about the missing price.
func awaitPrice(t *testing.T, flags ...string) {
	t.Helper()
	for _, line := range []string{"stream start XRPUSDT", "watch TRADE_EVENTS:XRPUSDT --count 1", "stream stop XRPUSDT"} {
		if r := programtest.Run(t.Context(), append(strings.Fields(line), flags...)...); r.Code != program.ExitOK {
			t.Fatalf("hedgehog %s: %+v", line, r)
		}
	}
}

// checkFirstEvents starts to trade XRPUSDT, and checks that hedgehog watch shows a trade and an order. It watches from before
// the start, because only the first order comes at any price.
func checkFirstEvents(t *testing.T) {
	t.Helper()
	awaitPrice(t)
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, topic := range []string{"TRADE_EVENTS:XRPUSDT", "ORDERS:XRPUSDT"} {
		subscribed, answered := context.WithCancel(ctx)
		watching.Go(func() {
			defer answered()
			traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotFirstResponseByte: answered})
			r := programtest.Run(traced, "watch", topic, "--count", "1", "--json")
			var message api.Message
			if err := json.Unmarshal([]byte(r.Stdout), &message); err != nil || r.Code != program.ExitOK || r.Stderr != "" || message.Topic != topic || message.Event == nil {
				t.Errorf("watch %s: %+v", topic, r)
			}
		})
		<-subscribed.Done()
	}
	mustStart(t, "trade", "start", "XRPUSDT")
	programtest.MustRun(t, "stream", "start", "XRPUSDT")
	watching.Wait()
}

// The name of the host is the default, and that of a container changes whenever it is created again.
func TestNodeKeepsItsNameAfterItsHostWasRenamed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	args := []string{"node", "--data-dir", dir, "--http", "127.0.0.1:0", "--sim-symbols", "XRPUSDT"}
	n := programtest.Start(t, append(args, "--name", "former")...)
	programtest.MustRun(t, "status", "--wait", "20s", "--node", n.Await("node started")["http"].(string))
	n.Stop()

	n = programtest.Start(t, args...)
	url := n.Await("node started")["http"].(string)
	var status api.Status
	commandtest.MustDecode(t, programtest.MustRun(t, "status", "--wait", "20s", "--json", "--node", url), &status)
	if status.Node != "former" {
		t.Errorf("the node's name is %q, want the one that it had before", status.Node)
	}
	awaitPrice(t, "--node", url)
	mustStart(t, "trade", "start", "XRPUSDT", "--node", url)
	if shown := programtest.MustRun(t, "config", "show", "--data-dir", dir); !strings.Contains(shown, "former") {
		t.Errorf("config show does not have the node's name:\n%s", shown)
	}
	n.Stop()

	doctor := programtest.Run(t.Context(), "doctor", "--data-dir", dir, "--name", "other", "--node", url)
	if want := dir + " belongs to the node former: start it with --name former\n"; !strings.Contains(doctor.Stdout, want) {
		t.Errorf("the doctor does not find the other --name:\n%s", doctor.Stdout)
	}
	n = programtest.Start(t, append(args, "--name", "other")...)
	if code := n.ExitCode(); code != program.ExitFailure {
		t.Errorf("with another --name: exit code %d", code)
	}
	n.CheckError(dir, "belongs to the node former", "--name former", "--data-dir")

	// A copy on another machine does not start as the same node by itself.
	if err := os.WriteFile(filepath.Join(dir, "node-name"), []byte("former another-machine\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n = programtest.Start(t, args...)
	if code := n.ExitCode(); code != program.ExitFailure {
		t.Errorf("copy on another machine: exit code %d", code)
	}
	n.CheckError("belongs to the node former on another machine", "--name former")
}

func TestNodeTradesAtOtherAddressesWithAnEd25519Key(t *testing.T) {
	private, public := commandtest.Ed25519Key(t)
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--symbols", "XRPUSDT", "--ed25519-key", "own="+public)
	url := x.Await("simulated exchange listening")["url"].(string)
	t.Setenv("HEDGEHOG_API_KEY", "own")
	t.Setenv("HEDGEHOG_API_SECRET_FILE", commandtest.WriteFile(t, "key.pem", private))
	socket := strings.Replace(url, "http", "ws", 1)
	n := programtest.Start(t, "node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--exchange", "binance-demo",
		"--rest-url", url, "--stream-url", socket, "--ws-api-url", socket+"/ws-api/v3")
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
	programtest.MustRun(t, "status", "--wait", "20s", "--json")
	checkFirstEvents(t)
}

func TestNodeStartupErrors(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	file := commandtest.WriteFile(t, "file", "")
	for _, test := range []struct {
		name string
		env  map[string]string
		args []string
		code int
		want []string
	}{
		{"port in use", nil, []string{"--http", taken.Addr().String()}, program.ExitFailure, []string{"another program uses it", "--http"}},
		{"data directory in a file", nil, []string{"--data-dir", filepath.Join(file, "dir")}, program.ExitFailure, []string{file, "--data-dir"}},
		{"address without a port", nil, []string{"--http", "127.0.0.1"}, program.ExitUsage, []string{`"127.0.0.1"`, "127.0.0.1:8080"}},
		{"gossip port in use", nil, []string{"--bind", taken.Addr().String(), "--peer", "127.0.0.1:0"}, program.ExitFailure, []string{taken.Addr().String(), "--bind"}},
		{"port of a joining node in use", map[string]string{"HEDGEHOG_BIND": taken.Addr().String()}, []string{"--join", "127.0.0.1:1", "--peer", "127.0.0.1:0"}, program.ExitFailure, []string{taken.Addr().String(), "--bind"}},
		{"expected nodes without addresses", nil, []string{"--bootstrap-expect", "3"}, program.ExitUsage, []string{"bootstrap-expect 3", "--join"}},
		{"too many expected nodes", map[string]string{"HEDGEHOG_BOOTSTRAP_EXPECT": "101"}, []string{"--join", "127.0.0.1:1"}, program.ExitUsage, []string{"bootstrap-expect 101", "at most 100"}},
		{"strange exchange", nil, []string{"--exchange", "nasdaq"}, program.ExitUsage, []string{`exchange "nasdaq"`, "binance-testnet"}},
		{"strange exchange of the environment", map[string]string{"HEDGEHOG_EXCHANGE": "nasdaq"}, nil, program.ExitUsage, []string{`exchange "nasdaq"`}},
		{"exchange address without TLS", nil, []string{"--exchange", "binance", "--rest-url", "http://api.binance.com"}, program.ExitUsage, []string{`REST URL "http://api.binance.com"`, "https://api.binance.com"}},
		{"stream address of the environment", map[string]string{"HEDGEHOG_STREAM_URL": "ws://x"}, []string{"--exchange", "binance"}, program.ExitUsage, []string{`stream URL "ws://x"`}},
		{"API address of the environment", map[string]string{"HEDGEHOG_WS_API_URL": "wss://x"}, []string{"--exchange", "binance"}, program.ExitUsage, []string{`WebSocket API URL "wss://x"`}},
		{"wallet without an amount", nil, []string{"--exchange", "paper", "--wallet", "USDT"}, program.ExitUsage, []string{`--wallet "USDT"`, "USDT=1000"}},
		{"seed of the environment", map[string]string{"HEDGEHOG_SIM_SEED": "x"}, nil, program.ExitUsage, []string{"HEDGEHOG_SIM_SEED"}},
		{"clock of the environment", map[string]string{"HEDGEHOG_TEST_CLOCK": "fast"}, nil, program.ExitFailure, []string{"HEDGEHOG_TEST_CLOCK", `"fast"`}},
		{"key without secret", map[string]string{"HEDGEHOG_API_KEY": "k3y"}, nil, program.ExitUsage, []string{"want both or none"}},
		{"secret that is no private key", map[string]string{"HEDGEHOG_API_KEY": "k3y", "HEDGEHOG_API_SECRET": "-----BEGIN PUBLIC KEY-----\nhush"}, []string{"--exchange", "binance-demo"}, program.ExitUsage, []string{"API secret: ", "openssl genpkey -algorithm ed25519"}},
		{"key file that is not there", map[string]string{"HEDGEHOG_API_KEY_FILE": filepath.Join(file, "key")}, nil, program.ExitFailure, []string{"HEDGEHOG_API_KEY_FILE"}},
		{"secret twice", map[string]string{"HEDGEHOG_API_SECRET": "hush", "HEDGEHOG_API_SECRET_FILE": file}, nil, program.ExitFailure, []string{"HEDGEHOG_API_SECRET_FILE are both set: use one"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			for name, value := range test.env {
				t.Setenv(name, value)
			}
			n := programtest.Start(t, append([]string{"node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0"}, test.args...)...)
			if code := n.ExitCode(); code != test.code {
				t.Errorf("exit code %d, want %d", code, test.code)
			}
			told := n.CheckError(test.want...)
			if strings.Contains(told, "hush") || strings.Contains(told, "k3y") {
				t.Errorf("told %q, which shows a secret", told)
			}
		})
	}
}
