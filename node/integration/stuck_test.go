package integration_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/node/member"
)

// now is the node's clock. A trader that reads it hangs while tradersHang is set.
func (f *nodeFaults) now() time.Time {
	for f.tradersHang.Load() && bytes.Contains(debug.Stack(), []byte("(*Trader).Run(")) {
		time.Sleep(time.Second)
	}
	return time.Now()
}

type faultyRaft struct {
	member.Consensus
	faults  *nodeFaults
	crashed context.Context
}

func (r faultyRaft) Run(ctx context.Context, start consensus.Start) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.crashed, cancel)()
	err := r.Consensus.Run(ctx, start)
	return errors.Join(err, context.Cause(r.crashed))
}

func (r faultyRaft) Ping(ctx context.Context) error {
	if r.faults.raftHangs.Load() {
		<-ctx.Done()
		return ctx.Err()
	}
	return r.Consensus.Ping(ctx)
}

// entryLoser is a listener for Raft whose connections break when they carry a command, while loses is set.
type entryLoser struct {
	net.Listener
	loses *atomic.Bool
}

func (l entryLoser) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return entryLosingConn{c, l.loses}, err
}

type entryLosingConn struct {
	net.Conn
	loses *atomic.Bool
}

func (c entryLosingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.loses.Load() && bytes.Contains(p[:n], []byte(`{"`)) {
		time.Sleep(time.Second)
		return 0, syscall.ETIMEDOUT
	}
	return n, err
}

func tradersHang(hang bool) step {
	return func(r *problemRun) {
		r.faults["n1"].tradersHang.Store(hang)
		r.t.Cleanup(func() { r.faults["n1"].tradersHang.Store(false) })
	}
}

func entriesAreLost(lost bool) step {
	return func(r *problemRun) { r.faults["n3"].entriesLost.Store(lost) }
}

// directoryMoves changes the suffix of n1's data directory.
func directoryMoves(from, to string) step {
	return func(r *problemRun) { r.must(os.Rename(r.dirs["n1"]+from, r.dirs["n1"]+to)) }
}

// fileIsDeleted deletes the file in n1's data directory that matches a pattern.
func fileIsDeleted(pattern string) step {
	return func(r *problemRun) {
		time.Sleep(3 * time.Second) // the node has seen its files
		paths, err := filepath.Glob(filepath.Join(r.dirs["n1"], pattern))
		r.must(err)
		r.must(os.Remove(paths[0]))
	}
}

// otherLogFileRemains deletes a file of n1's Raft log, but not the only one in its directory.
func otherLogFileRemains(r *problemRun) {
	writeFile(r.t, filepath.Join(r.dirs["n1"], "raft", "log", "00000000000000099999-00000000000000ff.wal"), "")
	fileIsDeleted("raft/log/*.wal")(r)
}

// pageIsDamaged overwrites the table of scripts in n1's database, which no command of the log reads.
func pageIsDamaged(r *problemRun) {
	r.editDatabase("n1", `UPDATE sqlite_dbpage SET data = zeroblob(length(data))
		WHERE pgno IN (SELECT rootpage FROM sqlite_schema WHERE tbl_name = 'scripts')`)
	time.Sleep(10 * time.Second) // until the next comparison
}

// diskErrorEnds lets a node end with an error of its disk.
func diskErrorEnds(name string) step {
	return func(r *problemRun) {
		r.faults[name].crash(syscall.EIO)
		time.Sleep(3 * time.Second) // as systemd waits before a restart
		if err := r.nodes[name].stop(); !errors.Is(err, syscall.EIO) {
			r.t.Fatalf("%s has ended with %v", name, err)
		}
		delete(r.nodes, name)
	}
}

func TestNodeWithoutProgressLosesItsSymbolsAndItsLeadership(t *testing.T) {
	parallelIfThreads(t)
	for name, test := range map[string]struct {
		cause              step
		node, fault, issue string
	}{
		"trader":    {tradersHang(true), "n1", "stuck", "stuck"},
		"raft":      {func(r *problemRun) { r.faults["n1"].raftHangs.Store(true) }, "n1", "stuck", "stuck"},
		"directory": {directoryMoves("", ".moved"), "n1", "directory", "data directory"},
		"log file":  {fileIsDeleted("raft/log/*.wal"), "n1", "directory", "data directory"},
		"log part":  {otherLogFileRemains, "n1", "directory", "data directory"},
		"log index": {fileIsDeleted("raft/log/*.db"), "n1", "directory", "data directory"},
		"page":      {pageIsDamaged, "n1", "directory", "data directory"},
		"entries":   {entriesAreLost(true), "n3", "behind", "behind"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{nodes: 3, configure: onLAN})
				steps{userSends("POST /cluster/assign", `{"symbols":["XRPUSDT"],"node":"`+test.node+`"}`), withTrailing.run}.run(r)
				steps{test.cause, timePasses(recoveryTime + orderTime), priceMoves("0.45")}.run(r)
				sales := r.accepted(exchange.Sell)
				if len(sales) != 1 || strings.Contains(sales[0].UserAgent, test.node) {
					t.Errorf("sales %+v, want one by another node than %s", sales, test.node)
				}
				if status := r.nodes["n2"].clusterStatus(t); status.Leader == test.node || status.FailureTolerance != 0 {
					t.Errorf("%s leads, and %d nodes may fail", status.Leader, status.FailureTolerance)
				}
				r.wantFault(test.node, test.fault, test.issue)
			})
		})
	}
}

func TestFailureIsReportedWithItsReason(t *testing.T) {
	parallelIfThreads(t)
	for _, name := range []string{"n1", "n2"} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{nodes: 3, configure: onLAN})
				deadline := time.Now().Add(12 * time.Second)
				diskErrorEnds(name)(r)
				r.await("WARNING: node down "+name+": Node "+name+" has ended with an error: "+syscall.EIO.Error(), deadline)
				r.start(name)
				r.await("WARNING: restarts "+name+": Node "+name+" has restarted. It had ended with this error: "+syscall.EIO.Error(),
					time.Now().Add(12*time.Second))
			})
		})
	}
}

func TestRestartedNodeIsReadyOnlyWhenItHasCaughtUp(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3})
		steps{nodeStops("n3"), entriesAreLost(true), userBuys, nodeStarts("n3"), timePasses(5 * time.Second)}.run(r)
		if _, body := r.nodes["n3"].fetch(t, "/readyz", ""); !strings.Contains(body, "has not caught up") {
			t.Errorf("readiness %q", body)
		}
		steps{entriesAreLost(false), timePasses(recoveryTime)}.run(r)
		r.wantHealthy("n3")
	})
}

func TestNodeStaysBehindWithoutALeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3, configure: onLAN})
		steps{entriesAreLost(true), timePasses(30 * time.Second), nodeStops("n2"), nodeStops("n1"), timePasses(recoveryTime)}.run(r)
		if _, body := r.nodes["n3"].fetch(t, "/metrics", ""); !strings.Contains(body, `hedgehog_fault{kind="behind"} 1`) {
			t.Error("the fault has ended, although the node has not caught up")
		}
		steps{entriesAreLost(false), nodeStarts("n1"), nodeStarts("n2"), timePasses(time.Minute)}.run(r)
		r.wantHealthy("n3")
	})
}
