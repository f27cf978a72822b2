//go:build linux

package e2e_test

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"
)

// runStorm injects the faults of a storm while the operator makes changes. It returns when all faults have
// ended.
func (s *soak) runStorm(w storm) {
	s.t.Helper()
	victims := make([]string, len(w.victims))
	for i, number := range w.victims {
		if number == currentLeader {
			victims[i] = s.leader()
		} else {
			victims[i] = s.names[number]
		}
	}
	type step struct {
		at time.Duration
		do func()
	}
	var steps []step
	for _, f := range w.faults {
		var undo func()
		steps = append(steps, step{f.at, func() {
			undo = s.inject(f, victims)
			s.faults[f.kind]++
		}}, step{f.at + f.hold, func() { undo() }})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	defer s.operator.start()()
	began := time.Now()
	for _, next := range steps {
		s.superviseUntil(began.Add(next.at))
		next.do()
	}
}

// superviseUntil waits until the time, and fails the test if a process ends unexpectedly.
func (s *soak) superviseUntil(end time.Time) {
	s.t.Helper()
	timer := time.NewTimer(time.Until(end))
	defer timer.Stop()
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for {
		for _, m := range s.c.running() {
			select {
			case <-m.ended:
				m.down = true
				if !m.failing {
					s.t.Errorf("%s has ended by itself with code %d: %s", m.name, m.exit(), lastLine(m.lines()))
					s.c.start(m.name)
				}
			default:
			}
		}
		select {
		case <-timer.C:
			return
		case <-ticker.C:
		}
	}
}

func lastLine(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return lines[len(lines)-1]
}

// inject starts a fault and returns the function that ends it.
func (s *soak) inject(f fault, victims []string) (undo func()) {
	s.t.Helper()
	switch f.kind {
	case exchangeKilled:
		s.c.market.kill()
		return s.openExchange
	case exchangePaused:
		s.signalExchange(syscall.SIGSTOP)
		return func() { s.signalExchange(syscall.SIGCONT) }
	case mostKilled:
		for _, name := range victims {
			s.c.kill(name)
		}
		return func() {
			for _, name := range victims {
				s.c.start(name)
			}
		}
	case allApart:
		return s.cutOff(s.routes(s.names, s.names))
	case splitOff:
		return s.splitOff(victims)
	}
	name := victims[f.victim]
	if f.ofProcess() {
		return s.injectProcess(f, name)
	}
	return s.injectNetwork(f, name)
}

func (s *soak) signalExchange(signal os.Signal) {
	s.t.Helper()
	if err := s.c.market.command.Process.Signal(signal); err != nil {
		s.t.Fatal(err)
	}
}

func (s *soak) injectProcess(f fault, name string) (undo func()) {
	s.t.Helper()
	m := s.c.members[name]
	again := func() {
		m.ahead = f.ahead
		s.c.start(name)
	}
	switch f.kind {
	case killed:
		s.c.kill(name)
		return again
	case paused:
		s.c.pause(name)
		return func() { s.c.resume(name) }
	case diskFull:
		return s.fillDisk(m)
	default:
		s.c.collectOwnership()
		m.down = true
		s.c.signal(name, syscall.SIGTERM)
		return func() {
			if code := m.exit(); code != 0 {
				s.t.Errorf("exit code %d of %s after SIGTERM, want 0: %s", code, name, lastLine(m.lines()))
			}
			again()
		}
	}
}

// fillDisk fills the node's disk. When there is space again, the node continues, or is restarted
// if it has exited because it could not store a decision of the cluster or change its Raft log.
func (s *soak) fillDisk(m *member) (undo func()) {
	s.t.Helper()
	s.c.collectOwnership()
	m.failing = true
	since, path := time.Now(), filepath.Join(m.dir, "filler")
	fill(s.t, path)
	return func() {
		if err := os.Remove(path); err != nil {
			s.t.Fatal(err)
		}
		s.superviseUntil(time.Now().Add(100 * time.Millisecond)) // by then, errors caused by the full disk are in the log
		if len(m.logged("committed changes not applied", since))+len(m.logged("raft log not writable", since)) > 0 {
			if code := m.exit(); code != 1 {
				s.t.Errorf("exit code %d of %s after its disk was full, want 1: %s", code, m.name, lastLine(m.lines()))
			}
			m.ahead = 0
			s.c.start(m.name)
		}
		m.failing = false
	}
}

// fill writes to a file until the disk is full.
func fill(t testing.TB, path string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for block := make([]byte, 1<<20); len(block) > 0; {
		if _, err := f.Write(block); errors.Is(err, syscall.ENOSPC) {
			block = block[:len(block)/2]
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func (s *soak) injectNetwork(f fault, name string) (undo func()) {
	s.t.Helper()
	self := []string{name}
	switch f.kind {
	case isolated:
		return s.cutOff(append(s.routes(self, s.names), s.routes(s.names, self)...))
	case deaf:
		return s.cutOff(s.routes(s.names, self))
	case mute:
		return s.cutOff(s.routes(self, s.names))
	case bridged:
		other := s.names[f.other]
		if other == name { // the victim is the leader, which was not known when the storm was planned
			other = s.names[(f.other+1)%len(s.names)]
		}
		return s.cutOff([]route{{name, other}, {other, name}})
	case noExchange:
		return s.cutOff([]route{{name, exchangeMachine}, {exchangeMachine, name}})
	default:
		s.lan.setLink(name, f.link)
		return func() { s.lan.setLink(name, link{}) }
	}
}

// routes returns the routes from each machine in from to each other machine in to.
func (s *soak) routes(from, to []string) []route {
	var ways []route
	for _, a := range from {
		for _, b := range to {
			if a != b {
				ways = append(ways, route{a, b})
			}
		}
	}
	return ways
}

// splitOff disconnects some nodes from the others, and returns the function that reconnects them.
func (s *soak) splitOff(some []string) (undo func()) {
	rest := without(s.names, some...)
	return s.cutOff(append(s.routes(some, rest), s.routes(rest, some)...))
}

// cutOff disconnects the routes and returns the function that reconnects them.
func (s *soak) cutOff(ways []route) (undo func()) {
	s.lan.disconnect(ways...)
	return func() { s.lan.reconnect(ways...) }
}
