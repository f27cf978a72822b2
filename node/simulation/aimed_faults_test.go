package simulation_test

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"hedgehog/cluster/lease"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// aimedFaults is the number of aimed faults.
const aimedFaults = 19

// aimedFault returns the only fault of a run with -aimed. Each brings about a race that random faults need hundreds of seeds
// for. Consecutive seeds have them in turn. Their number is prime, so that each meets the properties that depend on a
// remainder of the seed.
func (f *faultInjector) aimedFault() func() {
	all := [aimedFaults]func(){
		f.ordersOutlastLease,
		f.ordersAreRepeatedAfterLease,
		f.stepsOutlastOwner,
		f.handoverAfterElection,
		f.leaderMissesElection,
		f.stepsOutlastTrader,
		func() { f.handoverDuring(cancellations) },
		func() { f.handoverDuring(orders) },
		f.updatesAreRepeatedLate,
		f.collectorsCrash,
		f.turnOnAsStopEnds,
		func() { f.updatesAreMissed(func() {}) },
		func() { f.updatesAreMissed(f.moveSymbol) },
		f.ordersOutlastDeadline,
		func() { f.restartOwner(); f.handoverDuring(orders) },
		func() { f.restartOwner(); f.handoverDuring(cancellations) },
		func() { f.restartOwner(); f.ordersOutlastLease() },
		f.stallsFollowRequests,
		f.clockIsMeasuredSlowly,
	}
	return all[int(f.w.seed-1)%len(all)]
}

// timing returns that of the nodes' leases.
func (f *faultInjector) timing() lease.Timing { return member.Profiles()[f.w.profile()].Lease }

// ordersOutlastLease delays the answer to the last renewal of an owner. What it sends to the exchange at the end of its lease
// arrives under the next owner, within the receive window.
func (f *faultInjector) ordersOutlastLease() {
	m := f.followingOwner()
	defer f.loseRenewals(m, 2*f.timing().Renew-20*time.Millisecond)()
	time.Sleep(f.timing().Lease + f.timing().Margin - f.timing().RecvWindow)
	f.holdUntilMoved(m, orders, cancellations)
}

// ordersAreRepeatedAfterLease has requests arrive under the next owner, after their receive window. The exchange rejects
// their timestamps, which is a reason to send them again.
func (f *faultInjector) ordersAreRepeatedAfterLease() {
	m := f.followingOwner()
	defer f.loseRenewals(m, 0)()
	time.Sleep(f.timing().RecvWindow)
	f.holdUntilMoved(m, orders, cancellations)
}

// ordersOutlastDeadline delays commits, so that orders are sent shortly before their deadline of one second. They arrive after
// it, but within a full receive window.
func (f *faultInjector) ordersOutlastDeadline() {
	m := f.followingOwner()
	f.w.logf("the proposals and orders of %s are slow", m.name)
	delay := func(d time.Duration) interceptor {
		return func(serve func()) {
			time.Sleep(d)
			serve()
		}
	}
	defer f.intercept(m, proposals, delay(time.Second-f.timing().RecvWindow/2))()
	defer f.intercept(m, orders, delay(f.timing().RecvWindow*3/4))()
	time.Sleep(aimBound)
}

// stallsFollowRequests stalls the line as a request leaves, so that its answer comes after the response timeout.
func (f *faultInjector) stallsFollowRequests() {
	stall := f.drawStall()
	f.disturbLine(stall, aimBound, nil)
	time.Sleep(stall.lasts)
}

// clockIsMeasuredSlowly makes the line slow for one measurement of the clock.
func (f *faultInjector) clockIsMeasuredSlowly() {
	slow := f.drawSlowPeriod(12 * time.Second)
	slow.at, slow.slow = clockReadings, slowLine
	f.disturbLine(slow, aimBound, nil)
	time.Sleep(faultTime)
}

// restartOwner kills an owner, and starts it again before its lease has ended. It does so at the start of a term, when the
// leader waits for each node's first renewal instead of revoking the symbol at once.
func (f *faultInjector) restartOwner() {
	m := f.followingOwner()
	f.makeLeader(f.other(m.name, f.w.raft.leaderName()))
	symbol, log := f.aimedSymbol(), f.w.recorder
	owned, epoch := log.ownerOf(symbol) == m.name, log.epochOf(symbol)
	m.crash(killed)
	time.Sleep(f.randomDuration(time.Millisecond, f.timing().Renew))
	m.start()
	time.Sleep(aimBound)
	if owned && log.epochOf(symbol) == epoch { // the log would still accept steps from before the crash
		log.addViolation("epochs-rise", "%s still has epoch %d after the restart of its owner %s", symbol, epoch, m.name)
	}
}

// stepsOutlastOwner has the last steps of an owner reach the log after the symbol's next assignment.
func (f *faultInjector) stepsOutlastOwner() {
	m := f.followingOwner()
	defer f.loseRenewals(m, 0)()
	f.holdUntilMoved(m, proposals)
}

// handoverAfterElection has a new leader move a symbol whose lease the former leader has granted.
func (f *faultInjector) handoverAfterElection() {
	m := f.followingOwner()
	defer f.loseRenewals(m, 0)()
	next := f.other(m.name, f.w.raft.leaderName())
	f.makeLeader(next)
	f.w.after(f.timing().RecvWindow/2, func() { f.pinAimedSymbol(next) })
	f.holdUntilMoved(m, orders, cancellations)
}

// leaderMissesElection disconnects a leader that owns a symbol, and keeps it from stepping down. It comes back shortly before
// the new leader takes the symbol away.
func (f *faultInjector) leaderMissesElection() {
	w := f.w
	m := w.machines[w.recorder.ownerOf(f.aimedSymbol())]
	f.makeLeader(m.name)
	time.Sleep(f.timing().Renew) // until it grants leases
	defer w.raft.stall(m.name)()
	away := 7 * f.timing().Renew // for three renewals to time out
	f.cutLinks(away, "disconnected from the other nodes, and does not step down", m, 0, func(other string) bool { return other != venueName })
	for _, name := range w.names { // so that the new leader's wait ends just after that
		if name != m.name {
			f.cutLinks(away-f.timing().Lease, "kept from an election", w.machines[name], 1, func(other string) bool { return other != venueName && other != m.name })
		}
	}
	defer f.intercept(m, renewals, func(func()) {})()
	time.Sleep(away)
	f.holdUntilMoved(m, orders, cancellations)
}

// stepsOutlastTrader lets the lease of an owner end although the leader gets its renewals, so that its traders start again in
// the same epoch. The last steps of the former ones are still on their way.
func (f *faultInjector) stepsOutlastTrader() {
	m := f.followingOwner()
	defer f.hold(m, proposals)()
	f.w.logf("the answers to the renewals of %s come too late", m.name)
	end := f.intercept(m, renewals, func(serve func()) {
		serve()
		time.Sleep(f.timing().Lease)
	})
	time.Sleep(f.timing().Lease)
	end()
	time.Sleep(f.timing().Lease)
}

// handoverDuring moves a symbol while requests of its owner are on their way, for most of their receive window.
func (f *faultInjector) handoverDuring(kind requestKind) {
	m := f.w.machines[f.w.recorder.ownerOf(f.aimedSymbol())]
	next := f.other(m.name)
	f.w.logf("the %s of %s and %s are slow, and the first one starts a handover", kind, m.name, next)
	sent := make(chan struct{}, 1)
	slow := func(serve func()) {
		select {
		case sent <- struct{}{}:
		default:
		}
		time.Sleep(f.timing().RecvWindow - 20*time.Millisecond)
		serve()
	}
	defer f.intercept(m, kind, slow)()
	defer f.intercept(f.w.machines[next], kind, slow)() // or its own cancellation of the same order would come first
	select {
	case <-sent:
		f.pinAimedSymbol(next)
		time.Sleep(f.timing().RecvWindow)
	case <-time.After(aimBound):
	}
}

// updatesAreRepeatedLate has the exchange send some order updates again when no later reading of the orders corrects them.
func (f *faultInjector) updatesAreRepeatedLate() {
	f.exchangeFault(time.Second, "will repeat order updates", func(v *venue) { v.repeatAfter = startComparison }, func(v *venue) { v.repeatAfter = 0 })
}

// updatesAreMissed keeps order updates from all nodes for a while, and calls meanwhile. When the nodes then ask for past orders,
// the exchange's answers do not have that time yet.
func (f *faultInjector) updatesAreMissed(meanwhile func()) {
	const silence, lag = 2 * time.Second, 10 * time.Second
	f.serverFault(silence+lag, "answers queries of all orders and fills "+lag.String()+" late",
		func(v *binanceserver.Faults) { v.QueryLag = lag }, func(v *binanceserver.Faults) { v.QueryLag = 0 })
	f.w.breakStreams(orderStreams, false, f.w.names...)
	f.after(silence, func() { f.w.changeVenue(func(v *venue) { clear(v.refused) }) })
	meanwhile()
	time.Sleep(silence + lag)
}

// collectorsCrash crashes three owners of the last symbol, whose missing trades no aggregator fetches. The first could not report
// which trades it has stored, and at the start of a run has never done so. The second could not store its last ones. The
// third loses power before another node has copied what it has reported.
func (f *faultInjector) collectorsCrash() {
	w := f.w
	owner := func() *machine { return w.machines[w.recorder.ownerOf(w.symbols[len(w.symbols)-1])] }
	crashAfter := func(m *machine, d time.Duration, how string) {
		time.Sleep(d)
		m.crash(how)
		time.Sleep(2 * f.timing().Lease)
		m.start()
		time.Sleep(f.timing().Lease)
	}
	m := owner()
	f.cutLinks(f.timing().Lease, "disconnected from the other nodes", m, 0, func(other string) bool { return other != venueName })
	crashAfter(m, f.timing().Lease/2, killed)
	m = owner()
	w.logf("the disk of %s is full", m.name)
	f.diskFault(3*f.timing().Lease, m, func() { m.full = true }, func() { m.full = false })
	crashAfter(m, 2*f.timing().Lease, killed)
	time.Sleep(aimBound) // for the copies that follow a change of members
	crashAfter(owner(), aimBound, powerCut)
}

// turnOnAsStopEnds turns the books of a symbol on while their owner reports that they have stopped.
func (f *faultInjector) turnOnAsStopEnds() {
	m := f.followingOwner()
	leader, a := f.w.machines[f.w.raft.leaderName()], administrator{&client{w: f.w, name: "administrator"}}
	defer f.hold(m, settingsProposals)()
	a.turnOff(leader, f.aimedSymbol(), strategy.Stopping)
	time.Sleep(f.timing().Lease / 2)
	a.turnOn(leader, f.aimedSymbol())
}

// aimedSymbol returns the symbol with the most orders.
func (f *faultInjector) aimedSymbol() string { return f.w.symbols[0] }

func (f *faultInjector) pinAimedSymbol(node string) {
	f.callAPI("/cluster/pin", map[string]any{"symbols": []string{f.aimedSymbol()}, "node": node})
}

// aimBound is how long an aimed fault waits for something that it has brought about.
const aimBound = 3 * time.Second

// await waits until a condition holds, for aimBound at most.
func (f *faultInjector) await(holds func() bool) {
	for end := f.w.now() + aimBound; !holds() && f.w.now() < end; {
		time.Sleep(f.randomDuration(time.Millisecond, 2*time.Millisecond))
	}
}

// other returns the first node that is none of the given ones.
func (f *faultInjector) other(names ...string) string {
	return f.w.names[slices.IndexFunc(f.w.names, func(name string) bool { return !slices.Contains(names, name) })]
}

// makeLeader transfers the leadership to a node, and waits for that.
func (f *faultInjector) makeLeader(node string) {
	if f.w.raft.leaderName() != node {
		f.callAPI("/cluster/transfer-leader", map[string]any{"node": node})
		f.await(func() bool { return f.w.raft.leaderName() == node })
	}
}

// followingOwner returns the owner of the aimed symbol after it has given up the leadership: a leader sends no requests to itself.
func (f *faultInjector) followingOwner() *machine {
	owner := f.w.recorder.ownerOf(f.aimedSymbol())
	if leader := f.w.raft.leaderName(); leader == owner || leader == "" {
		f.makeLeader(f.other(owner))
	}
	return f.w.machines[owner]
}

// loseRenewals lets the next renewal of a node through, with a late answer, and loses the further ones until end is called. It
// returns when the leader has got that renewal.
func (f *faultInjector) loseRenewals(m *machine, late time.Duration) (end func()) {
	last := make(chan struct{}, 1)
	end = f.intercept(m, renewals, func(serve func()) {
		select {
		case last <- struct{}{}:
			serve()
			time.Sleep(late)
		default:
		}
	})
	f.await(func() bool { return len(last) > 0 })
	f.w.logf("the last renewal of %s is answered %v late, and further ones are lost", m.name, late)
	return end
}

// holdUntilMoved holds requests of a node back until the aimed symbol has left it.
func (f *faultInjector) holdUntilMoved(m *machine, kinds ...requestKind) {
	for _, kind := range kinds {
		defer f.hold(m, kind)()
	}
	f.await(func() bool { return f.w.recorder.ownerOf(f.aimedSymbol()) != m.name })
}

// hold holds requests of a node back until release is called.
func (f *faultInjector) hold(m *machine, kind requestKind) (release func()) {
	f.w.logf("the %s of %s are held back", kind, m.name)
	released := make(chan struct{})
	end := f.intercept(m, kind, func(serve func()) {
		<-released
		serve()
	})
	return func() {
		f.w.logf("the %s of %s are released", kind, m.name)
		end()
		close(released)
	}
}

// requestKind is a kind of request that an aimed fault can intercept.
type requestKind string

const (
	renewals          requestKind = "renewals"
	proposals         requestKind = "proposals" // other than settingsProposals
	settingsProposals requestKind = "proposals of settings"
	orders            requestKind = "orders"
	cancellations     requestKind = "cancellations"
	clockReadings     requestKind = "readings of the clock"
	queries           requestKind = "queries" // about orders
)

// kindOf returns the kind of a request, or "" if it has none.
func kindOf(r *http.Request, body []byte) requestKind {
	switch path := r.URL.Path; {
	case path == member.RenewPath:
		return renewals
	case path == member.ProposePath && strings.Contains(string(body), `"settings":`):
		return settingsProposals
	case path == member.ProposePath:
		return proposals
	case r.Method == http.MethodDelete, strings.Contains(path, "/cancel-"):
		return cancellations
	case r.Method == http.MethodPost && strings.Contains(strings.ToLower(path), "order"):
		return orders
	case strings.HasSuffix(path, "/time"):
		return clockReadings
	case strings.Contains(strings.ToLower(path), "order"):
		return queries
	default:
		return ""
	}
}

// requests are the requests of one kind from one node.
type requests struct {
	from string
	kind requestKind
}

// interceptor runs when a request arrives. The request is served when it calls serve, also if the sender has given up by then,
// and answered when it returns. If it does not call serve, the connection is reset.
type interceptor func(serve func())

// intercept passes requests of a node to an interceptor until end is called.
func (f *faultInjector) intercept(m *machine, kind requestKind, i interceptor) (end func()) {
	set := func(i interceptor) {
		f.w.mu.Lock()
		defer f.w.mu.Unlock()
		f.w.interceptors[requests{m.name, kind}] = i
	}
	set(i)
	return func() { set(nil) }
}

// stall keeps a leader from stepping down when it loses its majority, as a hanging disk does, until end is called.
func (g *raftGroup) stall(name string) (end func()) {
	set := func(name string) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.stalled = name
	}
	set(name)
	return func() { set("") }
}
