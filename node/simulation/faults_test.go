package simulation_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"
)

// faultInjector decides which faults happen and when. It uses a single goroutine, so
// that its random choices are deterministic.
type faultInjector struct {
	w      *world
	random *rand.Rand
	undo   []func() // end the present faults
}

func (f *faultInjector) oneIn(n int) bool { return f.random.IntN(n) == 0 }

func (f *faultInjector) randomDuration(least, most time.Duration) time.Duration {
	return least + time.Duration(f.random.Int64N(int64(most-least)))
}

func (f *faultInjector) randomMachine() *machine {
	return f.w.machines[f.w.names[f.random.IntN(len(f.w.names))]]
}

// pickVictim returns a random machine, with a preference for the leader and the owners
// of symbols.
func (f *faultInjector) pickVictim() *machine {
	switch f.random.IntN(4) {
	case 0:
		if m := f.w.machines[f.w.raft.leaderName()]; m != nil {
			return m
		}
	case 1:
		if m := f.w.machines[f.w.recorder.ownerOf(f.w.symbols[f.random.IntN(len(f.w.symbols))])]; m != nil {
			return m
		}
	}
	return f.randomMachine()
}

// run injects faults for the duration d.
func (f *faultInjector) run(d time.Duration) {
	end := f.w.now() + d
	faults := f.faults()
	f.w.recorder.disturbUntil("", end) // heal adds the rest
	if *aimed {
		f.acceptLateFor(d, 5, usualLateness)
	}
	for f.w.now() < end && !f.w.endsEarly() {
		faults[f.random.IntN(len(faults))]()
		f.w.faults++
		time.Sleep(f.randomDuration(50*time.Millisecond, 1500*time.Millisecond))
	}
}

// after calls mend after d, or when heal is called, whichever comes first.
func (f *faultInjector) after(d time.Duration, mend func()) {
	done := false
	f.undo = append(f.undo, func() {
		if !done {
			done = true
			mend()
		}
	})
	undo := f.undo[len(f.undo)-1]
	f.w.after(d, undo)
}

// heal ends all faults and starts the nodes that are not running.
func (f *faultInjector) heal() {
	w := f.w
	w.logf("end of all faults")
	w.recorder.clearHooks()
	w.recorder.disturbUntil("", w.now())
	w.mu.Lock()
	w.venue.slow, w.venue.errorPercent, w.venue.reorder = 0, 0, false
	w.healed = true
	clear(w.links)
	for _, m := range w.machines {
		m.slow, m.full = 0, false
	}
	w.mu.Unlock()
	for _, name := range w.names {
		w.machines[name].resume()
		w.machines[name].start()
	}
	for _, undo := range f.undo {
		undo()
	}
	w.networkChanged()
}

// mayStopNode reports whether another node may be stopped. Mostly this requires that a
// majority remains.
func (f *faultInjector) mayStopNode() bool {
	return len(f.w.runningMachines()) > len(f.w.names)/2+1 || f.oneIn(8)
}

// faults returns the possible faults. Each is chosen as often as it is listed.
func (f *faultInjector) faults() []func() {
	if *aimed {
		return []func(){f.aimedFault()}
	}
	list := []func(){
		f.crash, f.crash, f.stopAtOrder, f.stopAtOrder, f.stopAtOrder, f.moveSymbol, f.isolateLeader, f.isolateLeader, f.slowTakeover, f.pause, f.pause, f.restart,
		f.isolateNode, f.isolateNode, f.isolateNode, f.cutPair, f.cutFromExchange, f.cutFromExchange,
		f.slowLinks, f.lossyLinks, f.stallLine, f.stallLine, f.slowLine, f.vanishConnections,
		f.slowExchange, f.failingExchange, f.failingExchange, f.dropStreams, f.reorderUpdates,
		f.refuseOrders, f.expireOrders, f.acceptLate, f.acceptLate, f.hideOrders, f.lagQueries, f.haltSymbol, f.coarsenFilters, f.sellByHand,
		f.setClock, f.slowDisk, f.fullDisk, f.drain, f.transfer,
	}
	if *busy {
		list = append(list, f.delayLeases, f.delayLeases, f.delayLeases, f.delayLeases)
	}
	if atOKX() {
		list = append(list, f.cancelLate, f.cancelLate, f.cancelLate, f.forgetCanceled, f.repeatFrames, f.upgradeExchange, f.upgradeExchange)
	}
	return list
}

func (f *faultInjector) crash() {
	m := f.pickVictim()
	how, down := killed, f.randomDuration(10*time.Millisecond, 4*time.Second)
	if f.oneIn(2) {
		how = powerCut
	}
	if !f.mayStopNode() {
		return
	}
	m.crash(how)
	f.after(down, m.start)
}

// stopAtOrder kills or pauses a node between two steps of the protocol: right after the log has
// one of its orders, or right after the exchange has accepted one.
func (f *faultInjector) stopAtOrder() {
	m, kind := f.pickVictim(), []hookKind{orderCommitted, orderAccepted}[f.random.IntN(2)]
	after, down := f.randomDuration(0, 3*time.Millisecond), f.randomDuration(10*time.Millisecond, 3*time.Second)
	how := []string{killed, powerCut, "is paused"}[f.random.IntN(3)]
	if !f.mayStopNode() {
		return
	}
	f.w.logf("%s %s after its next order is %s", m.name, how, []string{"committed", "accepted"}[kind])
	f.w.recorder.onNext(hook{m.name, kind}, func() {
		f.w.after(after, func() {
			if how == killed || how == powerCut {
				m.crash(how)
				f.w.after(down, m.start)
			} else {
				m.stopProcess()
				f.w.after(down, m.resume)
			}
		})
	})
}

// moveSymbol moves a symbol from node to node every few hundred milliseconds.
func (f *faultInjector) moveSymbol() {
	symbol, moves := f.randomSymbol(), 3+f.random.IntN(5)
	f.w.logf("%s moves %d times", symbol, moves)
	var at time.Duration
	for range moves {
		at += f.randomDuration(100*time.Millisecond, time.Second)
		target := f.randomMachine().name
		f.w.after(at, func() { f.callAPI("/cluster/pin", map[string]any{"symbols": []string{symbol}, "node": target}) })
	}
}

// isolateLeader disconnects the leader from the other nodes but not from the exchange.
// In half of the cases it is paused as well.
func (f *faultInjector) isolateLeader() {
	m, d, paused := f.w.machines[f.w.raft.leaderName()], f.randomDuration(time.Second, 6*time.Second), f.oneIn(2)
	if m == nil || !f.mayStopNode() {
		return
	}
	f.cutLinks(d, "disconnected from the other nodes", m, f.random.IntN(3), func(other string) bool { return other != venueName })
	if paused {
		m.stopProcess()
		f.after(d-f.randomDuration(0, d/2), m.resume)
	}
}

// slowTakeover slows the exchange down while a node loses its symbols.
func (f *faultInjector) slowTakeover() {
	m := f.randomMachine()
	f.slowExchange()
	switch f.random.IntN(3) {
	case 0:
		f.cutLinks(f.randomDuration(time.Second, 3*time.Second), "disconnected from the other nodes", m, f.random.IntN(3), func(other string) bool { return other != venueName })
	case 1:
		f.callAPI("/cluster/drain", map[string]any{"node": m.name})
		f.after(f.randomDuration(500*time.Millisecond, 3*time.Second), func() { f.callAPI("/cluster/undrain", map[string]any{"node": m.name}) })
	case 2:
		if f.mayStopNode() {
			m.crash(killed)
			f.after(f.randomDuration(10*time.Millisecond, 600*time.Millisecond), m.start)
		}
	}
}

// delayLeases disconnects an owner after its last lease was delayed, while its requests
// to the exchange are slow. Orders that it sends shortly before the lease ends arrive
// after it.
func (f *faultInjector) delayLeases() {
	m := f.w.machines[f.w.recorder.ownerOf(f.w.symbols[f.random.IntN(len(f.w.symbols))])]
	if m == nil {
		return
	}
	late, slow := f.randomDuration(150*time.Millisecond, 330*time.Millisecond), f.randomDuration(200*time.Millisecond, 390*time.Millisecond)
	d := f.randomDuration(1500*time.Millisecond, 3*time.Second)
	f.w.logf("messages from the other nodes to %s are delayed by %v, for %v", m.name, late, d)
	var links []link
	for _, other := range f.w.names {
		if other != m.name {
			links = append(links, link{other, m.name})
		}
	}
	f.changeLinks(d, links, func(v *linkConditions) { v.delay = late }, func(v *linkConditions) { v.delay = 0 })
	time.Sleep(f.randomDuration(600*time.Millisecond, 1200*time.Millisecond))
	f.w.logf("messages from %s to the exchange are delayed by %v, for %v", m.name, slow, d)
	f.changeLinks(d, []link{{m.name, venueName}}, func(v *linkConditions) { v.delay = slow }, func(v *linkConditions) { v.delay = 0 })
	f.cutLinks(d, "disconnected from the other nodes", m, f.random.IntN(2), func(other string) bool { return other != venueName })
}

func (f *faultInjector) pause() {
	m, d := f.pickVictim(), f.randomDuration(20*time.Millisecond, time.Second)
	if f.oneIn(2) {
		d = f.randomDuration(time.Second, 5*time.Second)
	}
	if !f.mayStopNode() {
		return
	}
	m.stopProcess()
	f.after(d, m.resume)
}

func (f *faultInjector) restart() {
	m, down := f.pickVictim(), f.randomDuration(10*time.Millisecond, 2*time.Second)
	if !f.mayStopNode() {
		return
	}
	m.shutdown()
	f.after(down, m.start)
}

// isolateNode disconnects a node from the others in one or both directions, and in a
// third of the cases from the exchange as well.
func (f *faultInjector) isolateNode() {
	m, way, exchange, d := f.pickVictim(), f.random.IntN(3), f.oneIn(3), f.randomDuration(100*time.Millisecond, 5*time.Second)
	f.cutLinks(d, "disconnected from the other nodes", m, way, func(other string) bool { return other != venueName || exchange })
}

func (f *faultInjector) cutPair() {
	m, other, way, d := f.pickVictim(), f.randomMachine(), f.random.IntN(3), f.randomDuration(100*time.Millisecond, 5*time.Second)
	f.cutLinks(d, "disconnected from "+other.name, m, way, func(name string) bool { return name == other.name })
}

func (f *faultInjector) cutFromExchange() {
	m, way, d := f.pickVictim(), f.random.IntN(3), f.randomDuration(50*time.Millisecond, 4*time.Second)
	f.cutLinks(d, "disconnected from the exchange", m, way, func(other string) bool { return other == venueName })
}

// cutLinks breaks links of a machine for the duration d. The direction way is 0 for
// both, 1 for outgoing, 2 for incoming.
func (f *faultInjector) cutLinks(d time.Duration, what string, m *machine, way int, chosen func(other string) bool) {
	var links []link
	for _, other := range append(slices.Clone(f.w.names), venueName) {
		if other == m.name || !chosen(other) {
			continue
		}
		if way != 2 {
			links = append(links, link{m.name, other})
		}
		if way != 1 {
			links = append(links, link{other, m.name})
		}
	}
	f.w.logf("%s is %s, %s, for %v", m.name, what, []string{"in both directions", "outgoing", "incoming"}[way], d)
	f.changeLinks(d, links, func(v *linkConditions) { v.cut = true }, func(v *linkConditions) { v.cut = false })
}

// linksOf returns all links of a machine in both directions.
func (f *faultInjector) linksOf(m *machine) []link {
	var links []link
	for _, other := range append(slices.Clone(f.w.names), venueName) {
		if other != m.name {
			links = append(links, link{m.name, other}, link{other, m.name})
		}
	}
	return links
}

// changeLinks changes the conditions of the links for the duration d.
func (f *faultInjector) changeLinks(d time.Duration, links []link, begin, end func(*linkConditions)) {
	change := func(how func(*linkConditions)) func() {
		return func() {
			f.w.setLinks(func(all map[link]linkConditions) {
				for _, l := range links {
					v := all[l]
					how(&v)
					all[l] = v
				}
			})
		}
	}
	change(begin)()
	f.after(d, change(end))
}

func (f *faultInjector) slowLinks() {
	m, extra, d := f.pickVictim(), f.randomDuration(10*time.Millisecond, 400*time.Millisecond), f.randomDuration(500*time.Millisecond, 5*time.Second)
	f.w.logf("messages of %s are delayed by %v, for %v", m.name, extra, d)
	f.changeLinks(d, f.linksOf(m), func(v *linkConditions) { v.delay = extra }, func(v *linkConditions) { v.delay = 0 })
}

func (f *faultInjector) lossyLinks() {
	m, loss, d := f.pickVictim(), 3+f.random.IntN(30), f.randomDuration(500*time.Millisecond, 5*time.Second)
	f.w.logf("%s loses %d %% of its messages, for %v", m.name, loss, d)
	f.changeLinks(d, f.linksOf(m), func(v *linkConditions) { v.lossPercent = loss }, func(v *linkConditions) { v.lossPercent = 0 })
}

func (f *faultInjector) setClock() {
	m, by := f.pickVictim(), f.randomDuration(-3*time.Minute, 3*time.Minute)
	if f.oneIn(2) {
		by = f.randomDuration(-2*time.Second, 2*time.Second)
	}
	f.w.logf("the time of day of %s changes by %v", m.name, by)
	f.w.mu.Lock()
	defer f.w.mu.Unlock()
	m.clock.offset += by
}

func (f *faultInjector) slowDisk() {
	m, slow, d := f.pickVictim(), f.randomDuration(5*time.Millisecond, 300*time.Millisecond), f.randomDuration(500*time.Millisecond, 4*time.Second)
	f.w.logf("writes to the disk of %s take up to %v, for %v", m.name, slow, d)
	f.diskFault(d, m, func() { m.slow = slow }, func() { m.slow = 0 })
}

func (f *faultInjector) fullDisk() {
	m, d := f.pickVictim(), f.randomDuration(100*time.Millisecond, 3*time.Second)
	f.w.logf("the disk of %s is full, for %v", m.name, d)
	f.diskFault(d, m, func() { m.full = true }, func() { m.full = false })
}

func (f *faultInjector) diskFault(d time.Duration, m *machine, begin, end func()) {
	change := func(how func()) {
		m.w.mu.Lock()
		defer m.w.mu.Unlock()
		how()
	}
	change(begin)
	f.after(d, func() { change(end) })
}

func (f *faultInjector) drain() {
	m, d := f.pickVictim(), f.randomDuration(500*time.Millisecond, 4*time.Second)
	f.w.logf("%s is drained, for %v", m.name, d)
	f.callAPI("/cluster/drain", map[string]any{"node": m.name})
	f.after(d, func() { f.callAPI("/cluster/undrain", map[string]any{"node": m.name}) })
}

func (f *faultInjector) transfer() {
	f.callAPI("/cluster/transfer-leader", map[string]any{"node": f.randomMachine().name})
}

// callAPI sends a request to some running node. It does not wait for the response, which may be
// an error.
func (f *faultInjector) callAPI(path string, body map[string]any) {
	up := f.w.runningMachines()
	if len(up) == 0 {
		return
	}
	m := up[f.w.randomInt(fmt.Sprint(path, body), len(up))]
	f.w.after(time.Microsecond, func() {
		err := f.w.callAPI(context.Background(), m, http.MethodPost, path, body, nil)
		f.w.logf("operator: POST %s %v at %s: %s", path, body, m.name, outcome(err))
	})
}

// leaderName returns the leader of the latest term, or "" if there is none.
func (g *raftGroup) leaderName() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	leader, term := "", uint64(0)
	for _, name := range g.names {
		if n := g.node(name); n != nil && n.leads && n.term > term {
			leader, term = name, n.term
		}
	}
	return leader
}
