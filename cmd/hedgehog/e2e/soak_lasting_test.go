//go:build linux

package e2e_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/node/api"
	"hedgehog/strategy"
)

var (
	lastingTime  = flag.Duration("lasting", 0, "how long TestLastingFaults draws faults; 0: it is skipped")
	lastingMatch = flag.String("fault", "", "TestLastingFaults runs each fault whose name matches this regular expression once, and no others")
)

// TestLastingFaults runs a cluster with the profile lan, and injects one or two faults at a time. They stay until the rules Progress
// and Truth have been checked. At the end it checks the stored data like TestSoak.
func TestLastingFaults(t *testing.T) {
	if *lastingTime == 0 {
		t.Skip("make lasting and make faults run it")
	}
	checkNodesFlag(t)
	plan := rand.New(rand.NewPCG(*soakSeed, 4))
	all := drawLasting(plan)
	chosen := matching(t, all, *lastingMatch)
	needNamespaces(t)
	defer func() {
		if t.Failed() {
			t.Logf("the same faults again: make lasting MINUTES=%d NODES=%d SEED=%d FAULT='%s'",
				int((*lastingTime+time.Minute-1)/time.Minute), *soakNodes, *soakSeed, *lastingMatch)
		}
	}()
	l := startLasting(t, *soakNodes, *soakSeed)
	if *lastingMatch != "" {
		for _, f := range chosen {
			l.run(plan, f)
		}
	} else {
		for i, until := 0, time.Now().Add(*lastingTime); time.Now().Before(until); i++ {
			faults := []lastingFault{all[i%len(all)]}
			if plan.IntN(8) < len(l.names)-1 { // a quarter with three nodes, half with five
				faults = append(faults, newLastingFault(plan, lastingKinds[plan.IntN(len(lastingKinds))], false))
			}
			l.run(plan, faults...)
		}
	}
	l.setHalt(l.names[0], "halt", api.Halt{Level: strategy.HaltBuying}) // lets the replicas come to rest
	l.c.compareReplicas()
	l.stopWatching()
	l.c.finish()
}

// matching returns the faults whose names match a regular expression. There must be one.
func matching(t *testing.T, all []lastingFault, expression string) (chosen []lastingFault) {
	t.Helper()
	pattern, err := regexp.Compile(expression)
	check(t, err)
	var names []string
	for _, f := range all {
		if names = append(names, f.name()); pattern.MatchString(f.name()) {
			chosen = append(chosen, f)
		}
	}
	if len(chosen) == 0 {
		slices.Sort(names)
		t.Fatalf("-fault %q matches none of:\n%s", expression, strings.Join(names, "\n"))
	}
	return chosen
}

// lasting is a run of TestLastingFaults.
type lasting struct {
	*soak
	disks        map[string]loopDisk
	clients      map[string]*api.Client // they outlast restarts
	inbox        inbox
	journal      journalTail
	stopWatching func()
	turn         int // selects the nodes for the next manual orders

	damage  damage    // the current faults
	killed  []*daemon // since the current faults began
	results []string  // of the current faults, for the log
}

// startLasting starts a cluster that trades. Each node has a disk of its own, and a receiver of alerts that no fault affects.
func startLasting(t *testing.T, nodes int, seed uint64) *lasting {
	t.Helper()
	l := &lasting{soak: newSoak(t, nodes, simulatedSymbols, seed), disks: make(map[string]loopDisk), clients: make(map[string]*api.Client)}
	l.c.profile, l.c.okx, l.c.more, l.rate = "lan", false, l.c.more[:2], 15
	l.c.placeNode = func(m *member) {
		l.placeNode(m)
		m.at.env = []string{"HEDGEHOG_ALERT_URLS=" + l.inbox.receiveAlerts(l.lan, m.name)}
		disk, err := mountLoopDisk(l.t, m.dir)
		check(l.t, err)
		l.disks[m.name] = disk
	}
	l.journal = journalTail{t: l.t, path: l.c.journal, openBuys: make(map[string]bool)}
	l.startAll()
	l.c.trade()
	for name, m := range l.c.members {
		l.clients[name] = m.client
	}
	l.operator = newOperator(l.soak)
	l.stopWatching = l.c.watchReplicas()
	l.awaitHealth()
	return l
}

// run injects faults into the healthy cluster, checks the rules, and waits until the cluster has recovered.
func (l *lasting) run(plan *rand.Rand, faults ...lastingFault) {
	l.t.Helper()
	r := rand.New(rand.NewPCG(plan.Uint64(), 0)) // so that the next faults do not depend on what happens now
	aim(r, faults, l.names, l.c.leader())
	l.damage, l.results = damage{l.names, faults}, nil
	l.t.Logf("%s: %v, majority %v", time.Now().Format(time.TimeOnly), faults, l.damage.majority())
	l.journal.forget()
	defer l.inbox.watchIssues(l.t.Context(), l.clients)()
	ended := l.underFaults(r)
	l.awaitHealth()
	l.checkReported()
	l.checkMessages(ended)
	l.c.checkJournal()
	l.t.Logf("    %s", strings.Join(l.results, "; "))
}

// underFaults checks the rules while the faults last, and returns when they ended.
func (l *lasting) underFaults(r *rand.Rand) time.Time {
	l.t.Helper()
	l.c.collectOwnership()
	defer l.restartNodes()
	for _, f := range l.damage.faults {
		defer l.inject(f)() // also after a fatal error: a node with a frozen disk cannot be killed
	}
	began := time.Now()
	l.superviseUntil(began.Add(ruleTime))
	tolerance, by := l.claimedTolerance()
	l.checkProgress(began)
	l.checkTolerance(r, tolerance, by)
	return time.Now()
}

// inject starts a fault and returns the function that ends it. restartNodes must follow that.
func (l *lasting) inject(f lastingFault) (undo func()) {
	l.t.Helper()
	m, self := l.c.members[f.victim], []string{f.victim}
	// The harness sends no requests to a node that is down. One with such a disk may never answer.
	stalled := func(undo func()) func() {
		m.down = true
		return undo
	}
	switch f.kind {
	case diskHung:
		return stalled(l.disks[f.victim].hang())
	case diskSlow:
		return stalled(l.disks[f.victim].slowDown(f.stall))
	case diskFull:
		return l.fillDisk(m)
	case logBlocked:
		return l.blockLog(m)
	case logDamaged:
		return l.damageLog(m)
	case writesFail:
		return l.failWrites(m)
	case gossipIn:
		return l.lan.closePort(gossipPort, l.routes(l.names, self)...)
	case gossipOut:
		return l.lan.closePort(gossipPort, l.routes(self, l.names)...)
	case peerIn:
		return l.lan.closePort(peerPort, l.routes(l.names, self)...)
	case peerOut:
		return l.lan.closePort(peerPort, l.routes(self, l.names)...)
	case requestsLost:
		return l.cutOff([]route{{f.victim, exchangeMachine}})
	case answersLost:
		return l.cutOff([]route{{exchangeMachine, f.victim}})
	case bridged:
		return l.cutOff([]route{{f.victim, f.other}, {f.other, f.victim}})
	case killed:
		l.kill(f.victim)
		return func() {}
	case paused:
		l.c.pause(f.victim)
		return func() { _ = m.command.Process.Signal(syscall.SIGCONT) } // it may have been killed since
	default:
		return l.injectNetwork(fault{kind: f.kind}, f.victim)
	}
}

// kill kills nodes. It does not wait for their end, which a frozen disk delays.
func (l *lasting) kill(names ...string) {
	l.t.Helper()
	l.c.collectOwnership()
	for _, name := range names {
		m := l.c.members[name]
		m.down = true
		_ = m.command.Process.Kill() // a full disk may have ended it
		l.killed = append(l.killed, m.daemon)
	}
}

// restartNodes starts the nodes that were killed, or that a full disk has ended. superviseUntil reports any other that has ended.
func (l *lasting) restartNodes() {
	l.t.Helper()
	for _, name := range l.names {
		m := l.c.members[name]
		if m.down = false; slices.Contains(l.killed, m.daemon) {
			m.exit()
			l.c.start(name)
		}
	}
	l.killed = nil
	l.superviseUntil(time.Now())
}

// awaitHealth waits until every node sees all voters, and all symbols are traded and distributed.
func (l *lasting) awaitHealth() {
	l.t.Helper()
	since := time.Now()
	for _, name := range l.names {
		eventuallyEvery(l.t, 100*time.Millisecond, fmt.Sprintf("%s to see %d healthy voters", name, len(l.names)), func() bool {
			status, err := l.clients[name].Cluster(l.t.Context())
			alive, _ := status.Voters()
			return err == nil && alive == len(l.names) && status.FailureTolerance == len(l.names)/2
		})
	}
	l.operator.retry("the end of a halt whose outcome was unknown", func(ctx context.Context, client *api.Client) error {
		_, err := client.Halt(ctx, api.Halt{})
		return err
	})
	if idle := l.idleSymbols(time.Now(), since.Add(ruleTime)); len(idle) > 0 {
		l.violate("Progress", "%v are not traded %s after the faults have ended", idle, ruleTime)
	}
	// The rules set no time for this. It only lets the next fault hit an owner.
	eventuallyWithin(l.t, 4*timeout, 200*time.Millisecond, "all nodes to have their share", func() bool { return l.isShared(l.c.owners()) })
	l.note("healthy after %.1f s", time.Since(since).Seconds())
}

func (l *lasting) note(format string, args ...any) {
	l.results = append(l.results, fmt.Sprintf(format, args...))
}

func (l *lasting) violate(rule, format string, args ...any) {
	l.t.Helper()
	l.t.Errorf("%s: violation of %s under %v: %s", time.Now().Format(time.TimeOnly), rule, l.damage.faults, fmt.Sprintf(format, args...))
}
