//go:build linux

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/storage/storagetest"
)

const (
	// heartbeat is the path of heartbeats, and their source in an inbox.
	heartbeat = "heartbeat"
	// noticeTime is how long a node may need to notice a fault of its disk.
	noticeTime = 10 * time.Second
	// restartPause is systemd's.
	restartPause = 3 * time.Second
)

// singleSoak is a run of TestSoak with one node.
type singleSoak struct {
	*soak
	node  *member
	disk  loopDisk
	inbox inbox
}

// runSingle gives a single node a full disk, a slow disk, a locked database and repeated restarts, each at least once. Under each fault,
// the node must keep trading, send a critical alert or end its heartbeats. At the end, the books must match the account.
func (s *soak) runSingle(d time.Duration) {
	s.t.Helper()
	one := &singleSoak{soak: s}
	s.rate, s.c.placeNode = 15, one.place
	s.startAll()
	s.setLimits()
	s.c.trade()
	faults := []func(){one.fullDisk, one.slowDisk, one.lockedDatabase, one.restarts}
	for i, until := 0, time.Now().Add(d); i < len(faults) || time.Now().Before(until); i++ {
		if i%len(faults) == 0 {
			s.planner.random.Shuffle(len(faults), func(a, b int) { faults[a], faults[b] = faults[b], faults[a] })
		}
		s.superviseUntil(time.Now().Add(s.planner.between(5*time.Second, 15*time.Second)))
		s.c.checkJournal()
		one.inbox.take()
		faults[i%len(faults)]()
		s.c.awaitMembers(1)
		s.c.awaitTrading(s.c.symbols...)
	}
	eventuallyWithin(s.t, 3*time.Minute, time.Second, "a heartbeat after the faults", func() bool {
		return slices.ContainsFunc(one.inbox.take(), isHeartbeat)
	})
	s.c.checkOrders()
	s.reconcile()
	s.c.finish()
}

func isHeartbeat(m message) bool { return m.source == heartbeat }

func (s *singleSoak) place(m *member) {
	s.placeNode(m)
	url := s.inbox.receiveAlerts(s.lan, m.name)
	m.at.env = []string{"HEDGEHOG_ALERT_URLS=" + url, "HEDGEHOG_HEARTBEAT_URL=" + strings.TrimPrefix(url, "generic+") + heartbeat}
	disk, err := mountLoopDisk(s.t, m.dir)
	check(s.t, err)
	s.node, s.disk = m, disk
}

func (s *singleSoak) fullDisk() {
	path := filepath.Join(s.node.dir, "filler")
	fill(s.t, path)
	s.endure("disk full", func() { check(s.t, os.Remove(path)) })
}

func (s *singleSoak) slowDisk() {
	s.endure("disk slow", s.disk.slowDown(s.planner.between(1100*time.Millisecond, 2*time.Second)))
}

func (s *singleSoak) lockedDatabase() {
	unlock := storagetest.Lock(s.t, s.node.database())
	since := exchange.MicrosOf(time.Now().Add(newsTime))
	s.endure("database locked", func() {
		defer unlock()
		for _, e := range s.c.entries() {
			if e.Time > since && e.Event == sim.JournalCancel && e.Type.HasStopPrice() {
				s.t.Errorf("the stop order %s was cancelled while nothing could be committed", e.ClientOrderID)
			}
		}
	})
}

func (s *singleSoak) restarts() {
	for i := range 4 {
		s.c.kill(s.node.name)
		time.Sleep(restartPause)
		if slices.ContainsFunc(s.inbox.take(), isHeartbeat) && i > 0 {
			s.t.Error("a node that keeps restarting has sent a heartbeat")
		}
		s.c.start(s.node.name)
		s.superviseUntil(time.Now().Add(s.planner.between(100*time.Millisecond, 8*time.Second)))
	}
	s.t.Log("repeated restarts")
}

// endure keeps a fault until the user has had an alert about it or has missed a heartbeat, and then calls undo.
func (s *singleSoak) endure(fault string, undo func()) {
	s.t.Helper()
	noticed := time.Now().Add(noticeTime)
	var alert string
	var beats, exits, lastAlerts int
	for time.Since(noticed) < noticeTime || alert == "" && time.Since(noticed) < time.Minute {
		exits += s.supervise()
		for _, m := range s.inbox.take() {
			switch {
			case isHeartbeat(m) && m.at.After(noticed):
				beats++
			case strings.HasPrefix(m.text, "CRITICAL: node down"):
				alert, lastAlerts = m.text, lastAlerts+1
			case strings.HasPrefix(m.text, "CRITICAL: database"):
				alert = m.text
			}
		}
	}
	orders := len(s.c.ordersOf(s.node.name, time.Now().Add(-time.Minute/2)))
	undo()
	s.t.Logf("%s: %d exits, %d heartbeats, alert %q", fault, exits, beats, alert)
	if alert == "" && beats > 0 && orders == 0 {
		s.t.Errorf("%s: the node has stopped trading without an alert, and its heartbeats continue", fault)
	}
	if lastAlerts > 1 {
		s.t.Errorf("%s: %d alerts about the node's end, want at most one", fault, lastAlerts)
	}
	s.supervise() // the node may still be ending
}

// supervise waits for restartPause, and restarts the node if it has ended by then. It returns the number of restarts.
func (s *singleSoak) supervise() int {
	time.Sleep(restartPause)
	select {
	case <-s.node.ended:
		s.node.daemon = launchAt(s.t, s.node.at, s.node.command.Args[1:]...)
		return 1
	default:
		return 0
	}
}
