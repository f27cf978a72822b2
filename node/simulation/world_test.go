package simulation_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/cluster/peer"
	"hedgehog/node"
	"hedgehog/node/checkertest"
	"hedgehog/storage/storagetest"
)

// world is a simulated cluster with its users, its network and an exchange. It runs in
// a synctest bubble, whose clock is the true time. The machines have clocks of their
// own.
type world struct {
	tb     testing.TB
	power  *storagetest.Disk
	seed   uint64
	dir    string // contains the disks of all machines
	began  time.Time
	log    *slog.Logger
	secret peer.Secret

	machines map[string]*machine // by name; not changed after the start
	names    []string            // of the machines, sorted
	symbols  []string            // traded symbols
	lasting  []lastingFault      // with -lasting
	venue    *venue
	raft     *raftGroup
	gossip   *gossipNet
	recorder *recorder
	turns    turns
	history  checkertest.History
	sending  map[requestKind]chan string // each is offered the name of a node that is about to send such a request to the exchange

	forgotExit sync.Once // see checkNextAttempt

	// These are set before the nodes start.
	backups   bool               // the nodes write backups
	configure func(*node.Config) // may be nil
	market    *scriptedMarket    // nil: prices are a random walk
	line      exchangeLine

	// These are set when the run has ended.
	coverage     coverage
	signalCounts map[string]int

	mu           sync.Mutex // guards the following fields, and fields of machines and incarnations
	links        map[link]linkConditions
	interceptors map[requests]interceptor
	heldMessages []*message
	off          map[string]int // by symbol: whether its trading may be off
	lines        []line
	verbose      io.Writer      // receives the timeline while the seed runs; may be nil
	healed       bool           // all faults have ended
	over         bool           // the run has ended: nothing is logged or scheduled any more
	faults       int            // number of injected faults
	recovery     time.Duration  // from the last fault until all symbols were trading
	running      sync.WaitGroup // scheduled functions that are running
}

// link is one direction of the connection between two participants.
type link struct{ from, to string }

// linkConditions are the faults of a link.
type linkConditions struct {
	cut         bool
	stalled     bool          // like cut, but nothing has to be retransmitted
	delay       time.Duration // additional latency
	lossPercent int           // percentage of messages that must be retransmitted
}

// line is a line of the timeline.
type line struct {
	at   time.Duration
	text string
}

// now returns the true time since the start.
func (w *world) now() time.Duration { return time.Since(w.began) }

// randomInt returns a number in [0,n) that depends only on the seed, the virtual time
// and what.
func (w *world) randomInt(what string, n int) int {
	return int(w.hash(what) % uint64(n))
}

// randomDuration returns a duration in [least,most). It has nanosecond resolution, so
// that events rarely happen at the same instant.
func (w *world) randomDuration(what string, least, most time.Duration) time.Duration {
	return least + time.Duration(w.hash(what)%uint64(most-least))
}

// hash returns an FNV-1a hash, with an additional mixing step that makes the low bits
// random.
func (w *world) hash(what string) uint64 {
	h := uint64(14695981039346656037)
	mix := func(b byte) { h = (h ^ uint64(b)) * 1099511628211 }
	for _, v := range []uint64{w.seed, uint64(w.now())} {
		for range 8 {
			mix(byte(v))
			v >>= 8
		}
	}
	for i := range len(what) {
		mix(what[i])
	}
	h ^= h >> 31
	h *= 0x9e3779b97f4a7c15
	return h ^ h>>29
}

// logf adds a line to the timeline.
func (w *world) logf(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.logfLocked(format, args...)
}

func (w *world) logfLocked(format string, args ...any) {
	if w.over {
		return
	}
	l := line{w.now(), fmt.Sprintf(format, args...)}
	w.lines = append(w.lines, l)
	if w.verbose != nil {
		fmt.Fprintln(w.verbose, l)
	}
}

func (l line) String() string { return fmt.Sprintf("%12.6f  %s", l.at.Seconds(), l.text) }

// timelineLog is an io.Writer for a slog handler. It adds log messages to the timeline.
type timelineLog struct{ w *world }

func (l timelineLog) Write(p []byte) (int, error) {
	l.w.logf("log: %s", bytes.TrimSuffix(p, []byte("\n")))
	return len(p), nil
}

// withoutTime removes the time of a log message, which the timeline has already.
func withoutTime(groups []string, a slog.Attr) slog.Attr {
	if len(groups) == 0 && a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
}

// timeline returns the timeline. Lines of the same instant are sorted by text, because
// their order is not deterministic.
func (w *world) timeline() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	slices.SortStableFunc(w.lines, func(a, b line) int {
		if a.at != b.at {
			return int(a.at - b.at)
		}
		return strings.Compare(a.text, b.text)
	})
	var text strings.Builder
	for _, l := range w.lines {
		fmt.Fprintln(&text, l)
	}
	return text.String()
}

// after calls do after d, unless the run has ended by then.
func (w *world) after(d time.Duration, do func()) {
	time.AfterFunc(d, func() {
		w.mu.Lock()
		if w.over {
			w.mu.Unlock()
			return
		}
		w.running.Add(1)
		w.mu.Unlock()
		defer w.running.Done()
		do()
	})
}

// connected reports whether a message between the participants would arrive now.
func (w *world) connected(from, to string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.connectedLocked(from, to)
}

func (w *world) connectedLocked(from, to string) bool {
	return w.runsLocked(from) && w.runsLocked(to) && !w.links[link{from, to}].cut
}

// runsLocked reports whether the participant is running.
func (w *world) runsLocked(name string) bool {
	m := w.machines[name]
	return m == nil || m.running != nil
}

// paused reports whether the node's process is paused.
func (w *world) paused(name string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	m := w.machines[name]
	return m != nil && m.pause != nil
}

var errEnded = errors.New("the node's incarnation has ended")

// waitWhilePaused blocks while the process is paused. It returns an error if ctx is
// canceled or the incarnation has ended.
func (w *world) waitWhilePaused(ctx context.Context, inc *incarnation) error {
	for {
		w.mu.Lock()
		pause := inc.machine.pause
		w.mu.Unlock()
		select {
		case <-inc.ended:
			return errEnded
		default:
		}
		if pause == nil {
			return ctx.Err()
		}
		select {
		case <-pause:
		case <-ctx.Done():
			return ctx.Err()
		case <-inc.ended:
			return errEnded
		}
	}
}

// admitRequest is waitWhilePaused for a request, a response or a stream. Those that have waited
// during a pause continue at slightly different times, or chance would decide their order.
func (w *world) admitRequest(ctx context.Context, inc *incarnation, what string) error {
	if !w.paused(inc.name) {
		return w.waitWhilePaused(ctx, inc)
	}
	if err := w.waitWhilePaused(ctx, inc); err != nil {
		return err
	}
	time.Sleep(w.randomDuration(what+" enters", 0, time.Millisecond))
	return w.waitWhilePaused(ctx, inc)
}

// latency returns how long a message takes, and whether it is lost. The caller adds the
// time for retransmissions.
func (w *world) latency(from, to, what string) (delay time.Duration, lost bool) {
	w.mu.Lock()
	conditions := w.links[link{from, to}]
	if *traced {
		w.logfLocked("message: %s to %s: %s", from, to, printable(what))
	}
	w.mu.Unlock()
	what = from + ">" + to + " " + what
	delay = w.randomDuration(what, 50*time.Microsecond, nearby) + w.lineDelay(from, to, what)
	if conditions.delay > 0 {
		delay += w.randomDuration(what+" extra", conditions.delay/2, 3*conditions.delay/2)
	}
	return delay, conditions.lossPercent > 0 && w.randomInt(what+" lost", 100) < conditions.lossPercent
}

// retransmitDelay returns how long TCP takes to send a lost message again.
func (w *world) retransmitDelay(what string) time.Duration {
	return w.randomDuration(what+" again", 200*time.Millisecond, 600*time.Millisecond)
}

// message is a message on its way.
type message struct {
	link
	what   string
	do     func()        // handles the message at its destination
	sender *incarnation  // nil for the exchange and the operator
	held   time.Duration // when it was held back by a broken link
	lost   bool          // that link was cut
}

// deliver sends a message. do is called when it arrives.
func (w *world) deliver(from, to, what string, sender *incarnation, do func()) {
	delay, lost := w.latency(from, to, what)
	if lost {
		delay += w.retransmitDelay(what)
	}
	p := &message{link: link{from, to}, what: what, do: do, sender: sender}
	w.after(delay, func() { w.arrive(p) })
}

// arrive handles the message, or holds it back while its link is broken.
func (w *world) arrive(p *message) {
	w.mu.Lock()
	if c := w.links[p.link]; c.cut || c.stalled {
		p.held, p.lost = w.now(), c.cut
		w.heldMessages = append(w.heldMessages, p)
		w.mu.Unlock()
		return
	}
	w.mu.Unlock()
	p.do()
}

// networkChanged sends the messages that were held back by links which work again, and
// updates the Raft and gossip models. It must be called after every change of the
// network or of the running nodes.
func (w *world) networkChanged() {
	w.mu.Lock()
	var free []*message
	w.heldMessages = slices.DeleteFunc(w.heldMessages, func(p *message) bool {
		if p.sender != nil && p.sender.hasEnded() {
			return true // the sender's kernel no longer retransmits it
		}
		if c := w.links[p.link]; c.cut || c.stalled {
			return false
		}
		free = append(free, p)
		return true
	})
	w.mu.Unlock()
	for _, p := range free {
		// Include the time in the text, so that equal messages get different delays.
		what := fmt.Sprintf("%s>%s %s, since %v", p.from, p.to, p.what, p.held)
		delay := w.randomDuration(what, 1, nearby)
		if p.lost {
			delay = w.retransmitDelay(what)
		}
		w.after(delay, func() { w.arrive(p) })
	}
	w.raft.networkChanged()
	w.gossip.networkChanged()
}

// setLinks changes the conditions of links.
func (w *world) setLinks(change func(links map[link]linkConditions)) {
	w.mu.Lock()
	change(w.links)
	w.mu.Unlock()
	w.networkChanged()
}

// runningMachines returns the machines whose node is running and not paused.
func (w *world) runningMachines() []*machine {
	w.mu.Lock()
	defer w.mu.Unlock()
	var up []*machine
	for _, name := range w.names {
		if m := w.machines[name]; m.running != nil && m.pause == nil {
			up = append(up, m)
		}
	}
	return up
}

// stopBound is how long the goroutines of a node may go on after it was killed.
const stopBound = 5 * time.Minute

// end kills all nodes, stops the exchange, and waits for all goroutines. The wait is bounded, because a goroutine that
// retries forever would keep the virtual time running, and the run would never report its violations.
func (w *world) end() {
	for _, name := range slices.Sorted(maps.Keys(w.machines)) {
		w.machines[name].resume()
		w.machines[name].crash(killed)
		w.turns.awaitIdle() // until everything that depended on the node has noticed
	}
	w.mu.Lock()
	w.over = true
	w.mu.Unlock()
	w.venue.close()
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		w.running.Wait()
		for _, name := range w.names {
			w.machines[name].stopping.Wait()
		}
	}()
	select {
	case <-stopped:
	case <-time.After(stopBound): // synctest then panics because of the goroutines that are left
		w.recorder.addViolation("stops", "goroutines are still running %v after all nodes were killed", stopBound)
	}
}
