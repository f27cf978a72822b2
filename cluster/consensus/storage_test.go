package consensus_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
)

func TestErrorsOfADamagedDirectorySayWhatToDo(t *testing.T) {
	garbage := func(path string) error { return os.WriteFile(path, []byte(strings.Repeat("garbage ", 4096)), 0o600) }
	half := func(path string) error {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		return os.Truncate(path, info.Size()/2)
	}
	for _, c := range []struct {
		name, file string
		damage     func(path string) error
	}{
		{"the index is garbage", "log/wal-meta.db", garbage},
		{"the index is empty", "log/wal-meta.db", func(path string) error { return os.Truncate(path, 0) }},
		{"the index is cut short", "log/wal-meta.db", half},
		{"the log is garbage", "log/*.wal", garbage},
		{"the log is lost", "log/*.wal", os.Remove},
		{"the directory is lost", ".", os.RemoveAll},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t, newNetwork(), "n1").founding().start(t)
				leader(t, n).propose(t, "x")
				if err := n.stop(t); err != nil {
					t.Fatal(err)
				}
				files, err := filepath.Glob(filepath.Join(n.dir, "raft", c.file))
				if err != nil || len(files) != 1 {
					t.Fatalf("files %v, %v", files, err)
				}
				if err := c.damage(files[0]); err != nil {
					t.Fatal(err)
				}
				err = n.start(t).wait(t)
				if !errors.Is(err, consensus.ErrCorrupt) || !strings.Contains(err.Error(), filepath.Join(n.dir, "raft")) || !strings.Contains(err.Error(), "join") {
					t.Fatalf("got %v", err)
				}
			})
		})
	}
}

func TestADirectoryCanBeUsedByOneNodeOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, newNetwork(), "n1").founding().start(t)
		leader(t, n)
		second := newNode(t, newNetwork(), "n1", func(c *consensus.Config) { c.Dir = n.dir })
		if err := second.start(t).wait(t); !errors.Is(err, consensus.ErrInUse) || errors.Is(err, consensus.ErrCorrupt) {
			t.Fatalf("got %v", err)
		}
		if err := consensus.Recover(n.dir, newTestFSM(t), parseServers("n1*")); !errors.Is(err, consensus.ErrInUse) {
			t.Fatalf("recover: %v", err)
		}
		n.propose(t, "undisturbed")
	})
}

func TestAFailingStateMachineStopsTheNodeWithoutLosingCommands(t *testing.T) {
	full := errors.New("disk is full")
	for _, at := range []int{0, 1} {
		t.Run(fmt.Sprintf("at node %d of which 0 leads", at), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, nodes := newCluster(t, 3)
				nodes[0].propose(t, "a")
				sick := nodes[at]
				sick.fsm.waitFor(t, []string{"a"})
				sick.fsm.failWith(full)
				_, err := nodes[0].Propose(timeout(t), []byte("b"))
				if sick == nodes[0] {
					if !errors.Is(err, consensus.ErrUnknownOutcome) || !errors.Is(err, full) {
						t.Fatalf("propose: %v", err)
					}
				} else if err != nil {
					t.Fatal(err)
				}
				if err := sick.wait(t); !errors.Is(err, consensus.ErrApply) || !errors.Is(err, full) {
					t.Fatalf("run: %v", err)
				}
				rest := without(nodes, sick)
				leader(t, rest...).propose(t, "c")
				sick.fsm.failWith(nil)
				sick.fsm.waitFor(t, []string{"a"})

				sick.startAt(t, sick.address())
				for _, n := range nodes {
					n.fsm.waitFor(t, []string{"a", "b", "c"})
				}
			})
		})
	}
}

// frequentSnapshots configures frequent snapshots and a short log.
func frequentSnapshots(c *consensus.Config) {
	c.SnapshotThreshold, c.SnapshotInterval, c.TrailingLogs = 20, 10*time.Millisecond, 5
}

// proposeUntilTwoSnapshots proposes commands until the node has two snapshots, so that
// its log has been truncated at least once. It returns the commands.
func proposeUntilTwoSnapshots(t *testing.T, n *node) []string {
	t.Helper()
	var commands []string
	eventually(t, "two snapshots", func() bool {
		for range 10 {
			commands = append(commands, fmt.Sprint(len(commands)))
			n.propose(t, commands[len(commands)-1])
		}
		complete, err := filepath.Glob(filepath.Join(n.dir, "raft", "snapshots", "*[0-9]", "state.bin"))
		return err == nil && len(complete) >= 2 && len(commands) > 2*int(n.config.SnapshotThreshold)
	})
	return commands
}

func TestANewNodeReceivesASnapshotAndTheLogAfterIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := newNetwork()
		n1 := leader(t, newNode(t, network, "n1", frequentSnapshots).founding().start(t))
		var want []string
		for i := range 24 { // enough for several log files, because only whole files are deleted
			want = append(want, strings.Repeat(string(rune('a'+i)), 400<<10))
			n1.propose(t, want[i])
		}
		want = append(want, proposeUntilTwoSnapshots(t, n1)...)
		n2 := newNode(t, network, "n2", frequentSnapshots).start(t)
		if err := n1.SetServers(timeout(t), []consensus.Server{n1.server(true), n2.server(false)}); err != nil {
			t.Fatal(err)
		}
		n1.propose(t, "last")
		n2.fsm.waitFor(t, append(want, "last"))
		if n2.fsm.restores == 0 {
			t.Fatal("no snapshot was restored")
		}
	})
}

// Without a snapshot, a new member would have to apply the whole log before it answers.
func TestANodeThatRunsForHalfAMinuteTakesTheSnapshotThatIsDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := leader(t, newNode(t, newNetwork(), "n1", func(c *consensus.Config) { c.SnapshotThreshold = 2 }).founding().start(t))
		n.propose(t, "one")
		n.propose(t, "two")
		time.Sleep(30 * time.Second)
		taken, err := filepath.Glob(filepath.Join(n.dir, "raft", "snapshots", "*[0-9]", "state.bin"))
		if len(taken) != 1 {
			t.Errorf("snapshots %q, want one: %v", taken, err)
		}
	})
}

func TestOnlyAStateOlderThanTheSnapshotIsRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := leader(t, newNode(t, newNetwork(), "n1", frequentSnapshots).founding().start(t))
		want := proposeUntilTwoSnapshots(t, n)
		if err := n.stop(t); err != nil {
			t.Fatal(err)
		}
		leader(t, n.start(t)).propose(t, "more")
		n.fsm.waitFor(t, append(want, "more"))
		if n.fsm.restores != 0 {
			t.Fatalf("%d restores of an up-to-date state", n.fsm.restores)
		}
		if err := n.stop(t); err != nil {
			t.Fatal(err)
		}
		n.fsm = newTestFSM(t) // the database was lost
		leader(t, n.start(t)).propose(t, "and more")
		n.fsm.waitFor(t, append(want, "more", "and more"))
		if n.fsm.restores != 1 {
			t.Fatalf("%d restores of a lost state", n.fsm.restores)
		}
	})
}

func TestRecoverRebuildsTheGroupFromOneNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 3, frequentSnapshots)
		want := proposeUntilTwoSnapshots(t, nodes[0])
		last := nodes[2]
		last.fsm.waitFor(t, want)
		nodes[0].kill(t, nodes[1:]...)
		nodes[1].kill(t, last)
		if err := last.stop(t); err != nil {
			t.Fatal(err)
		}
		if err := consensus.Recover(last.dir, last.fsm, []consensus.Server{last.server(true)}); err != nil {
			t.Fatal(err)
		}
		last.fsm.waitFor(t, want)
		leader(t, last.start(t)).propose(t, "on")
		network.heal()

		fresh := newNode(t, network, "n1", frequentSnapshots).start(t)
		if err := last.SetServers(timeout(t), []consensus.Server{last.server(true), fresh.server(false)}); err != nil {
			t.Fatal(err)
		}
		fresh.fsm.waitFor(t, append(want, "on"))
	})
}

func TestRecoverErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if err := consensus.Recover(t.TempDir(), newTestFSM(t), parseServers("n1*")); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("an empty directory: %v", err)
		}
		n := leader(t, newNode(t, newNetwork(), "n1").founding().start(t))
		n.propose(t, "x")
		if err := n.stop(t); err != nil {
			t.Fatal(err)
		}
		if err := consensus.Recover(n.dir, n.fsm, parseServers("n1")); err == nil {
			t.Error("Recover accepts a group without voters")
		}
		broken := newTestFSM(t)
		broken.failWith(errors.New("disk is full"))
		if err := consensus.Recover(n.dir, broken, parseServers("n1*")); !errors.Is(err, consensus.ErrApply) || errors.Is(err, consensus.ErrCorrupt) {
			t.Errorf("a state machine that fails: %v", err)
		}
		lost := newTestFSM(t)
		if err := consensus.Recover(n.dir, lost, parseServers("n1*")); err != nil {
			t.Fatal(err)
		}
		lost.waitFor(t, []string{"x"})
	})
}

func TestInterruptedSnapshotIsRemovedAtTheNextStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := leader(t, newNode(t, newNetwork(), "n1").founding().start(t))
		unfinished := filepath.Join(n.dir, "raft", "snapshots", "2-9-1700000000000.tmp")
		if err := errors.Join(os.Mkdir(unfinished, 0o700), os.WriteFile(filepath.Join(unfinished, "state.bin"), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		n.restart(t)
		if _, err := os.Stat(unfinished); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the folder is still there: %v", err)
		}
	})
}
