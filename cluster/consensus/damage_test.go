package consensus_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
)

// damage overwrites the last occurrence of a text in each matching file of the node's Raft directory.
func (n *node) damage(t *testing.T, pattern, text, with string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(n.dir, "raft", pattern))
	if err != nil || len(paths) == 0 {
		t.Fatalf("files %v, %v", paths, err)
	}
	for _, path := range paths {
		content, readErr := os.ReadFile(path)
		file, openErr := os.OpenFile(path, os.O_WRONLY, 0)
		_, writeErr := file.WriteAt([]byte(with), int64(bytes.LastIndex(content, []byte(text))))
		if err := errors.Join(readErr, openErr, writeErr, file.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// restart stops the only voter, and waits until it leads again.
func (n *node) restart(t *testing.T) {
	t.Helper()
	if err := n.stop(t); err != nil {
		t.Fatal(err)
	}
	leader(t, n.startAt(t, n.address()))
}

// proposeStop proposes "stop 0.97", and enough commands after it that the node has to read it from its disk.
func proposeStop(t *testing.T, n *node) (commands []string) {
	t.Helper()
	for i := range 20 {
		commands = append(commands, fmt.Sprint("stop 0.", 97-i))
		n.propose(t, commands[i])
	}
	return commands
}

func TestDamageIsRepairedAndReachesNoOtherNode(t *testing.T) {
	for _, c := range []struct{ name, file, text, with string }{
		{"an entry", "log/*.wal", "stop 0.97", "stop 0.17"},
		{"the length of an entry", "log/*.wal", "\x09stop 0.97", "\x7f"},
		{"a snapshot", "snapshots/*/state.bin", "stop 0.97", "stop 0.17"},
		{"the size of a snapshot", "snapshots/*/meta.json", `"Size":`, `"Sizf":`},
	} {
		for _, when := range []string{"stopped", "running"} {
			t.Run(c.name+" while "+when, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					n1, snapshots := newNode(t, newNetwork(), "n1"), c.file != "log/*.wal"
					if snapshots {
						frequentSnapshots(&n1.config)
					}
					want := proposeStop(t, leader(t, n1.founding().start(t)))
					if snapshots {
						want = append(want, proposeUntilTwoSnapshots(t, n1)...)
						n1.config.SnapshotInterval = time.Hour // no regular snapshot may replace the damaged one
						n1.restart(t)
					}
					n1.damage(t, c.file, c.text, c.with)
					n2 := newNode(t, n1.net, "n2").start(t)
					group := []consensus.Server{n1.server(true), n2.server(false)}
					if when == "stopped" {
						n1.restart(t)
					}
					if err := n1.SetServers(timeout(t), group); err != nil {
						t.Fatal(err)
					}
					n2.fsm.waitFor(t, want)
					n1.restart(t) // the repaired directory opens
					n1.propose(t, "last")
					for _, n := range []*node{n1, n2} {
						n.fsm.waitFor(t, append(want, "last"))
						if _, err := os.Stat(filepath.Join(n.dir, consensus.DamageFile)); (err == nil) != (n == n1) {
							t.Errorf("the note of damage on %s: %v", n.name, err)
						}
					}
				})
			})
		}
	}
}

func TestADamagedEntryIsNotApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 3)
		n := nodes[2]
		n.fsm.waitFor(t, proposeStop(t, nodes[0]))
		n.kill(t, nodes[:2]...)
		n.fsm = newTestFSM(t) // as after a loss of power, the node has to apply its log again
		n.startAt(t, n.address())
		synctest.Wait()
		n.damage(t, "log/*.wal", "stop 0.97", "stop 0.17")
		network.heal()
		if err := n.wait(t); !errors.Is(err, consensus.ErrCorrupt) {
			t.Errorf("the running node: %v", err)
		}
		if err := n.start(t).wait(t); !errors.Is(err, consensus.ErrCorrupt) {
			t.Errorf("the next start: %v", err)
		}
		if err := consensus.Recover(n.dir, n.fsm, []consensus.Server{n.server(true)}); !errors.Is(err, consensus.ErrCorrupt) {
			t.Errorf("recover: %v", err)
		}
		n.fsm.waitFor(t, nil)
	})
}

// With an earlier configuration, the node could take itself for a quorum.
func TestOnlyRecoverReplacesADamagedConfiguration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, nodes := newCluster(t, 2)
		n := nodes[0]
		want := proposeStop(t, n)
		n.kill(t, nodes[1])
		n.damage(t, "log/*.wal", "n2/d2", "n7")
		if err := n.start(t).wait(t); !errors.Is(err, consensus.ErrCorrupt) {
			t.Fatalf("got %v", err)
		}
		if err := consensus.Recover(n.dir, n.fsm, []consensus.Server{n.server(true)}); err != nil {
			t.Fatal(err)
		}
		leader(t, n.start(t)).propose(t, "last")
		n.fsm.waitFor(t, append(want, "last"))
	})
}

func TestDamagedMembersOfASnapshotAreNeitherSentNorUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 3, frequentSnapshots)
		n1, n3 := nodes[0], nodes[2]
		network.split([]string{"n3"}, names(nodes[:2]))
		want := proposeUntilTwoSnapshots(t, n1)
		time.Sleep(time.Second) // for the last snapshot
		n1.damage(t, "snapshots/*/meta.json", "n2/d2", "n7")
		network.heal()
		n3.fsm.waitFor(t, want)
		time.Sleep(time.Second)
		if got := n3.Servers(); !slices.Equal(got, n1.Servers()) {
			t.Fatalf("n3 has the members %v", got)
		}

		n3.kill(t, nodes[:2]...)
		n3.damage(t, "snapshots/*/meta.json", "n2/d2", "n7")
		if err := n3.start(t).wait(t); !errors.Is(err, consensus.ErrCorrupt) {
			t.Fatalf("got %v", err)
		}
		if err := consensus.Recover(n3.dir, n3.fsm, []consensus.Server{n3.server(true)}); err != nil {
			t.Fatal(err)
		}
		leader(t, n3.start(t)).propose(t, "last")
		n3.fsm.waitFor(t, append(want, "last"))
	})
}

func TestLeaderReplacesASnapshotThatItCannotList(t *testing.T) {
	for text, with := range map[string]string{`"Term":`: "\x00", `"Term":2`: `"Term":7`} {
		t.Run(text, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n1 := leader(t, newNode(t, newNetwork(), "n1", frequentSnapshots).founding().start(t))
				want := proposeUntilTwoSnapshots(t, n1)
				n1.config.SnapshotInterval = time.Hour // no regular snapshot may replace the damaged one
				n1.restart(t)
				n1.damage(t, "snapshots/*/meta.json", text, with)
				n2 := newNode(t, n1.net, "n2").start(t)
				if err := n1.SetServers(timeout(t), []consensus.Server{n1.server(true), n2.server(false)}); err != nil {
					t.Fatal(err)
				}
				n2.fsm.waitFor(t, want)
				n1.restart(t)
			})
		})
	}
}
