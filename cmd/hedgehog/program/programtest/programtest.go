// Package programtest runs the hedgehog program in tests: to its end with Run, beside
// the test with Start, or as a process of its own through Main.
package programtest

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/node/process/worker"
	"hedgehog/strategy/script"
)

// asProgram is the environment variable that makes a test binary run as hedgehog.
const asProgram = "HEDGEHOG_TEST_AS_PROGRAM"

// Main is the TestMain of packages that run the program. Where the environment has
// HEDGEHOG_TEST_AS_PROGRAM the test binary is the program: tests start it as a process
// of its own. Otherwise it is commandtest.Main.
func Main(m *testing.M) {
	script.Main() // for nodes and commands in the test's process
	worker.Main(worker.Normal)
	if os.Getenv(asProgram) != "" {
		program.Main()
	}
	commandtest.Main(m)
}

// Result is the outcome of a run of the program.
type Result struct {
	Code           int
	Stdout, Stderr string
}

// Run runs the program until it ends.
func Run(ctx context.Context, args ...string) Result {
	var stdout, stderr bytes.Buffer
	code := program.Run(ctx, &stdout, &stderr, args)
	return Result{code, stdout.String(), stderr.String()}
}

// MustRun runs the program, which must succeed without a warning, and returns its output.
func MustRun(t testing.TB, args ...string) string {
	t.Helper()
	r := Run(t.Context(), args...)
	if r.Code != program.ExitOK || r.Stderr != "" {
		t.Fatalf("hedgehog %s: exit code %d, errors %q", strings.Join(args, " "), r.Code, r.Stderr)
	}
	return r.Stdout
}

// RunOnTerminal runs the program as a process on a terminal on which somebody types the text.
func RunOnTerminal(t testing.TB, typed string, args ...string) (output string, code int) {
	t.Helper()
	return runOnTerminal(t, nil, typed, args)
}

// MustRunInWindow runs the program, which must succeed, on a terminal of the width. It returns the output with plain line ends.
func MustRunInWindow(t testing.TB, width int, args ...string) string {
	t.Helper()
	output, code := RunInWindow(t, width, args...)
	if code != program.ExitOK {
		t.Fatalf("hedgehog %s: exit code %d, output %q", strings.Join(args, " "), code, output)
	}
	return output
}

// RunInWindow is MustRunInWindow for a program that may fail.
func RunInWindow(t testing.TB, width int, args ...string) (output string, code int) {
	t.Helper()
	output, code = runOnTerminal(t, &pty.Winsize{Rows: 24, Cols: uint16(width)}, "", args)
	return strings.ReplaceAll(output, "\r\n", "\n"), code
}

func runOnTerminal(t testing.TB, size *pty.Winsize, typed string, args []string) (output string, code int) {
	t.Helper()
	test, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), test, args...)
	c.Env = append(os.Environ(), asProgram+"=1")
	terminal, err := pty.StartWithSize(c, size)
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	if _, err := io.WriteString(terminal, typed); err != nil {
		t.Fatal(err)
	}
	text, _ := io.ReadAll(terminal) // Linux returns an error at the end
	_ = c.Wait()
	return string(text), c.ProcessState.ExitCode()
}

// CheckFailure checks that a run failed with the exit code and exactly this error.
func CheckFailure(t testing.TB, r Result, code int, text string) {
	t.Helper()
	if r.Code != code {
		t.Errorf("exit code %d, want %d", r.Code, code)
	}
	if want := "hedgehog: " + text + "\n"; r.Stderr != want {
		t.Errorf("standard error\n got %q\nwant %q", r.Stderr, want)
	}
	if r.Stdout != "" {
		t.Errorf("standard output %q, want nothing", r.Stdout)
	}
}

// CheckFailureContains checks that a run failed with the exit code and an error that
// contains the text.
func CheckFailureContains(t testing.TB, r Result, code int, text string) {
	t.Helper()
	if r.Code != code || !strings.Contains(r.Stderr, text) || r.Stdout != "" {
		t.Errorf("exit code %d, output %q, errors %q; want %d and %q", r.Code, r.Stdout, r.Stderr, code, text)
	}
}

// Process is a run of the program in a goroutine beside the test.
type Process struct {
	t     testing.TB
	stop  context.CancelFunc
	lines chan map[string]any // of the log
	code  chan int
}

// Start starts the program, which logs as JSON, and stops it when the test ends.
func Start(t testing.TB, args ...string) *Process {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	p := &Process{t: t, stop: stop, lines: make(chan map[string]any, 10_000), code: make(chan int, 1)}
	read, write := io.Pipe()
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		defer close(p.lines)
		for scanner := bufio.NewScanner(read); scanner.Scan(); {
			var line map[string]any
			if json.Unmarshal(scanner.Bytes(), &line) != nil {
				line = map[string]any{"msg": scanner.Text()}
			}
			p.lines <- line
		}
	}()
	go func() {
		p.code <- program.Run(ctx, io.Discard, write, args)
		write.Close()
	}()
	t.Cleanup(func() {
		stop()
		<-drained
	})
	return p
}

// Await waits for the next log line with the message and returns it.
func (p *Process) Await(message string) map[string]any {
	p.t.Helper()
	var seen []any
	for {
		select {
		case line, more := <-p.lines:
			if !more {
				p.t.Fatalf("the log ended without %q, after %q", message, seen)
			}
			if line["msg"] == message {
				return line
			}
			seen = append(seen, line["msg"])
		case <-time.After(20 * time.Second):
			p.t.Fatalf("no %q in the log, only %q", message, seen)
		}
	}
}

// Stop interrupts the program and returns its exit code.
func (p *Process) Stop() int {
	p.t.Helper()
	p.stop()
	return p.ExitCode()
}

// ExitCode waits until the program ends by itself and returns its exit code.
func (p *Process) ExitCode() int {
	p.t.Helper()
	select {
	case code := <-p.code:
		return code
	case <-time.After(20 * time.Second):
		p.t.Fatal("the program does not end")
		return -1
	}
}

// CheckError checks that the program, which has ended, printed one error that contains
// all words, and returns it.
func (p *Process) CheckError(words ...string) string {
	p.t.Helper()
	var errors []string
	for line := range p.lines {
		if text := line["msg"].(string); strings.HasPrefix(text, "hedgehog: ") {
			errors = append(errors, text)
		}
	}
	if len(errors) != 1 {
		p.t.Fatalf("errors %q, want one", errors)
	}
	for _, word := range words {
		if !strings.Contains(errors[0], word) {
			p.t.Errorf("error %q, want %q in it", errors[0], word)
		}
	}
	return errors[0]
}
