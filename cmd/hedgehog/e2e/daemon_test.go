package e2e_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hedgehog/node/api"
)

// timeout is the longest time that a test waits for anything.
const timeout = 30 * time.Second

// program returns a command that runs hedgehog. It executes the test binary, in which TestMain runs the
// program, so that -race also detects data races in the process.
func program(ctx context.Context, t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(ctx, self, args...)
	ours := func(variable string) bool { return strings.HasPrefix(variable, "HEDGEHOG_") }
	command.Env = append(slices.DeleteFunc(os.Environ(), ours), "HEDGEHOG_TEST_AS_PROGRAM=1",
		"GORACE=atexit_sleep_ms=0") // otherwise a process built with -race takes another second to exit
	if _, isBenchmark := t.(*testing.B); !isBenchmark {
		// The Makefile sets GOGC for tests. A node that inherited it would not pace its collector as a user's node does.
		command.Env = append(command.Env, "GOGC=")
	}
	return command
}

// outcome is the result of a process that has exited.
type outcome struct {
	code           int
	stdout, stderr string
}

// run runs hedgehog and waits until it exits.
func run(t testing.TB, args ...string) outcome {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	command := program(ctx, t, args...)
	command.Stdout, command.Stderr = &stdout, &stderr
	var exit *exec.ExitError
	if err := command.Run(); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return outcome{command.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

// must runs hedgehog and returns its output. It fails the test if the command fails or prints errors.
func must(t testing.TB, args ...string) string {
	t.Helper()
	return mustWithNote(t, "", args...)
}

// aboutToTrade matches the note that a change gets if it meets a strategy just before an order. In a moving market, any change can.
var aboutToTrade = regexp.MustCompile(`(?m)^note: .* may trade at once: it was about to trade anyway, and the change can come first\n`)

// mustWithNote is must for a command that may begin with a line about its forecast. note is a regular expression for that line.
func mustWithNote(t testing.TB, note string, args ...string) string {
	t.Helper()
	o := run(t, args...)
	o.stderr = regexp.MustCompile("^"+note).ReplaceAllString(o.stderr, "")
	o.stderr = aboutToTrade.ReplaceAllString(o.stderr, "")
	// Most tests trade without a stop-loss.
	if o.code != 0 || o.stderr != "" && (strings.Count(o.stderr, "\n") > 1 || !strings.Contains(o.stderr, " has no stop-loss, ")) {
		t.Fatalf("hedgehog %s: exit code %d, errors %q", strings.Join(args, " "), o.code, o.stderr)
	}
	return o.stdout
}

// daemon is a process that runs in the background of a test.
type daemon struct {
	t       testing.TB
	command *exec.Cmd
	ended   chan struct{} // closed when the process has ended and its log was read
	pipe    *os.File      // from which the log is read
	reading sync.Mutex    // locking it keeps the log from being read

	mu    sync.Mutex
	log   []string      // lines of its standard error stream; guarded by mu
	grown chan struct{} // closed with the next line; guarded by mu
	seen  int           // lines that await has passed; guarded by mu
}

// environment describes how to start a process. The zero value is the default.
type environment struct {
	start func(*exec.Cmd) error // starts the process; nil for (*exec.Cmd).Start
	env   []string              // additional environment variables
	log   io.Writer             // receives the log; if nil, the end of the log is printed when the test fails
}

// launch starts a process, and kills it when the test ends.
func launch(t testing.TB, args ...string) *daemon {
	t.Helper()
	return launchAt(t, environment{}, args...)
}

func launchAt(t testing.TB, at environment, args ...string) *daemon {
	t.Helper()
	return launchCommand(t, at, program(t.Context(), t, args...))
}

func launchCommand(t testing.TB, at environment, command *exec.Cmd) *daemon {
	t.Helper()
	d := &daemon{t: t, command: command, ended: make(chan struct{}), grown: make(chan struct{})}
	d.command.Env = append(d.command.Env, at.env...)
	stderr, err := d.command.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	d.pipe = stderr.(*os.File)
	start := at.start
	if start == nil {
		start = (*exec.Cmd).Start
	}
	if err := start(d.command); err != nil {
		t.Fatal(err)
	}
	var source io.Reader = stderr
	if at.log != nil {
		source = io.TeeReader(stderr, at.log)
	}
	go func() {
		defer close(d.ended)
		lines := bufio.NewScanner(source)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			d.reading.Lock()
			d.mu.Lock()
			d.log = append(d.log, lines.Text())
			close(d.grown)
			d.grown = make(chan struct{})
			d.mu.Unlock()
			d.reading.Unlock()
		}
		_ = d.command.Wait() // exit returns the exit code
	}()
	t.Cleanup(func() {
		<-d.ended
		if t.Failed() && at.log == nil {
			t.Logf("%s logged:\n%s", strings.Join(command.Args, " "), strings.Join(d.log[max(0, len(d.log)-40):], "\n"))
		}
	})
	return d
}

// await waits for the next log line with the message and returns its fields. It skips all lines before it.
func (d *daemon) await(message string) map[string]any {
	d.t.Helper()
	late := time.NewTimer(timeout)
	defer late.Stop()
	for {
		// Check for the end before reading the log: once the process has ended, the log is complete.
		var over bool
		select {
		case <-d.ended:
			over = true
		default:
		}
		d.mu.Lock()
		grown := d.grown
		for d.seen < len(d.log) {
			var line map[string]any
			_ = json.Unmarshal([]byte(d.log[d.seen]), &line) // a line that is not JSON has no message
			d.seen++
			if line["msg"] == message {
				d.mu.Unlock()
				return line
			}
		}
		d.mu.Unlock()
		if over {
			d.t.Fatalf("the process ended without %q on its log", message)
		}
		select {
		case <-grown:
		case <-d.ended:
		case <-late.C:
			d.t.Fatalf("no %q on the log", message)
		}
	}
}

// exit waits until the process ends and returns its exit code, -1 if a signal killed it.
func (d *daemon) exit() int {
	d.t.Helper()
	select {
	case <-d.ended:
		return d.command.ProcessState.ExitCode()
	case <-time.After(timeout):
		// On SIGQUIT the process prints the stacks of all goroutines.
		if err := d.command.Process.Signal(syscall.SIGQUIT); err == nil {
			<-d.ended
		}
		d.t.Fatalf("%s does not end:\n%s", strings.Join(d.command.Args, " "), strings.Join(d.log[max(0, len(d.log)-1500):], "\n"))
		return -1
	}
}

// end sends the signal and checks that the process ends gracefully.
func (d *daemon) end(signal os.Signal) {
	d.t.Helper()
	if err := d.command.Process.Signal(signal); err != nil {
		d.t.Fatal(err)
	}
	if code := d.exit(); code != 0 {
		d.t.Errorf("exit code %d after %s, want 0", code, signal)
	}
}

// kill kills the process, as a power failure would.
func (d *daemon) kill() {
	d.t.Helper()
	if err := d.command.Process.Kill(); err != nil {
		d.t.Fatal(err)
	}
	if code := d.exit(); code != -1 {
		d.t.Errorf("exit code %d: the process had ended before it was killed", code)
	}
}

// lines returns the log of a process that has ended.
func (d *daemon) lines() []string {
	d.t.Helper()
	d.exit()
	return d.log
}

// exchangeProcess is a running simulated exchange.
type exchangeProcess struct {
	*daemon
	url string
}

func launchExchange(t testing.TB, args ...string) exchangeProcess {
	t.Helper()
	d := launch(t, append([]string{"exchange"}, args...)...)
	return exchangeProcess{d, d.await("simulated exchange listening")["url"].(string)}
}

// newestTrade returns the id of the exchange's latest trade, or 0 before the first.
func (m exchangeProcess) newestTrade() int64 {
	m.t.Helper()
	response, err := http.Get(m.url + "/api/v3/trades?limit=1&symbol=" + symbol)
	if err != nil {
		m.t.Fatal(err)
	}
	defer response.Body.Close()
	var trades []struct{ ID int64 }
	if err := json.NewDecoder(response.Body).Decode(&trades); err != nil || len(trades) > 1 {
		m.t.Fatalf("the exchange has the trades %v, %v", trades, err)
	}
	if len(trades) == 0 {
		return 0
	}
	return trades[0].ID
}

// nodeProcess is a running node.
type nodeProcess struct {
	*daemon
	url    string
	client *api.Client
}

// launchNode starts a node named e2e and waits until it answers.
func launchNode(t testing.TB, dir, exchange string) nodeProcess {
	t.Helper()
	d := launch(t, "node", "--name", "e2e", "--data-dir", dir, "--exchange", exchange, "--http", "127.0.0.1:0")
	url := d.await("node started")["http"].(string)
	client, err := api.NewClient(url)
	if err != nil {
		t.Fatal(err)
	}
	return nodeProcess{d, url, client}
}

// status returns the node's status of the symbol, and false if it has none.
func (p nodeProcess) status() (api.SymbolStatus, bool) {
	s, err := p.client.Status(p.t.Context())
	if err != nil || len(s.Symbols) == 0 {
		return api.SymbolStatus{}, false
	}
	return s.Symbols[0], true
}

// positions returns the node's positions, including closed ones.
func (p nodeProcess) positions() []*api.Position {
	p.t.Helper()
	var list []*api.Position
	if err := json.Unmarshal([]byte(must(p.t, "trade", "positions", symbol, "--all", "--json", "--node", p.url)), &list); err != nil {
		p.t.Fatal(err)
	}
	return list
}

// eventually polls until holds returns true.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	eventuallyEvery(t, 5*time.Millisecond, what, holds)
}

func eventuallyEvery(t testing.TB, pause time.Duration, what string, holds func() bool) {
	t.Helper()
	eventuallyWithin(t, timeout, pause, what, holds)
}

func eventuallyWithin(t testing.TB, limit, pause time.Duration, what string, holds func() bool) {
	t.Helper()
	late := time.NewTimer(limit)
	defer late.Stop()
	ticker := time.NewTicker(pause)
	defer ticker.Stop()
	for !holds() {
		select {
		case <-ticker.C:
		case <-late.C:
			t.Fatalf("waited in vain for %s", what)
		}
	}
}
