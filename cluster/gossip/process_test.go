package gossip_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/cluster/gossip"
)

// If asNode is set in the environment, the test binary runs as a node with the
// variable's value as its name, and joins the address in its first argument. The second names the test.
const asNode = "HEDGEHOG_GOSSIP_TEST_NODE"

func TestMain(m *testing.M) {
	if name := os.Getenv(asNode); name != "" {
		if err := runNode(name, os.Args[1], testName(os.Args[2])); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

type testName string

func (n testName) Name() string { return string(n) }

func runNode(name, address string, t test) error {
	g, err := gossip.New(newConfig(t, name), slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*waitLimit) // in case the test does not end it
	defer cancel()
	joined := make(chan error, 1)
	go func() { joined <- g.Join(ctx, []string{address}) }()
	err = g.Run(ctx)
	return errors.Join(err, <-joined)
}

// process is a node in its own process.
type process struct {
	*exec.Cmd
	out io.Reader
}

func startProcess(tb testing.TB, name, address string) process {
	tb.Helper()
	c := exec.Command(os.Args[0], address, tb.Name())
	c.Env = append(os.Environ(), asNode+"="+name)
	c.Stderr = os.Stderr // for a panic
	out, err := c.StdoutPipe()
	if err != nil {
		tb.Fatal(err)
	}
	if err := c.Start(); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		_ = c.Process.Kill()
		_ = c.Wait()
	})
	return process{Cmd: c, out: out}
}

func (p process) signal(tb testing.TB, s syscall.Signal) {
	tb.Helper()
	if err := p.Process.Signal(s); err != nil {
		tb.Fatal(err)
	}
}

func TestAKilledProcessFailsAfterAboutASecond(t *testing.T) {
	n1, n3 := start(t, newConfig(t, "n1")), start(t, newConfig(t, "n3"))
	join(t, n3.Gossip, n1.Address())
	n2 := startProcess(t, "n2", n1.Address())
	sees(t, n1.Gossip, "n1=alive n2=alive n3=alive")
	sees(t, n3.Gossip, "n1=alive n2=alive n3=alive")
	n2.signal(t, syscall.SIGKILL)
	killed := time.Now()
	sees(t, n1.Gossip, "n1=alive n2=failed n3=alive")
	took := time.Since(killed)
	t.Logf("failed after %v", took)
	if took > 10*time.Second { // more than expected, for slow machines
		t.Errorf("failed only after %v", took)
	}
}

// The node is paused until it counts as failed, and another node takes its name. When it
// resumes, it must stop.
func TestAPausedNodeStopsIfItsNameWasTaken(t *testing.T) {
	n2 := start(t, newConfig(t, "n2"))
	paused := startProcess(t, "n1", n2.Address())
	sees(t, n2.Gossip, "n1=alive n2=alive")
	paused.signal(t, syscall.SIGSTOP)
	sees(t, n2.Gossip, "n1=failed n2=alive")
	c := newConfig(t, "n1")
	c.Meta.Started = 2
	n1 := start(t, c)
	join(t, n1.Gossip, n2.Address())
	sees(t, n2.Gossip, "n1=alive n2=alive")
	paused.signal(t, syscall.SIGCONT)
	line, err := bufio.NewReader(paused.out).ReadString('\n')
	if err != nil || !strings.Contains(line, gossip.ErrNameTaken.Error()) || !strings.Contains(line, n1.Address()) {
		t.Errorf("the paused node ended with %q, %v", line, err)
	}
	for _, g := range []node{n1, n2} {
		members := sees(t, g.Gossip, "n1=alive n2=alive")
		if members[0].Address != n1.Address() {
			t.Errorf("n1 is listed at %s, not at %s", members[0].Address, n1.Address())
		}
	}
}

func TestAPausedNodeReturnsWhenItResumes(t *testing.T) {
	n2 := start(t, newConfig(t, "n2"))
	paused := startProcess(t, "n1", n2.Address())
	sees(t, n2.Gossip, "n1=alive n2=alive")
	paused.signal(t, syscall.SIGSTOP)
	sees(t, n2.Gossip, "n1=failed n2=alive")
	paused.signal(t, syscall.SIGCONT)
	sees(t, n2.Gossip, "n1=alive n2=alive")
}
