//go:build linux

package e2e_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// faultKind is the name of a kind of fault in the report.
type faultKind string

// Faults of a node's process.
const (
	killed    faultKind = "kill -9"
	paused    faultKind = "SIGSTOP"
	restarted faultKind = "SIGTERM and start"
	clockSet  faultKind = "start with a wrong clock"
	diskFull  faultKind = "disk full"
)

// Faults of a node's network.
const (
	isolated   faultKind = "cut off from all nodes"
	deaf       faultKind = "hears no node"
	mute       faultKind = "heard by no node"
	bridged    faultKind = "cut off from one node"
	noExchange faultKind = "cut off from the exchange"
	delayed    faultKind = "slow link"
	lossy      faultKind = "lossy link"
	scrambled  faultKind = "link repeats and reorders"
)

// Faults of the exchange and of the whole cluster.
const (
	splitOff       faultKind = "minority split off"
	exchangeKilled faultKind = "exchange: kill -9"
	exchangePaused faultKind = "exchange: SIGSTOP"
	allApart       faultKind = "quorum lost: all nodes apart"
	mostKilled     faultKind = "quorum lost: majority killed"
)

// Losses of a single node. They are not part of storms.
const (
	wiped           faultKind = "wiped"
	wipedVoter      faultKind = "wiped, and reaches only outdated nodes"
	rolledBack      faultKind = "rolled back"
	exchangeRefuses faultKind = "loses the exchange: refused"
	exchangeSilent  faultKind = "loses the exchange: silent"
)

var lossKinds = []faultKind{wiped, wipedVoter, rolledBack, exchangeRefuses, exchangeSilent}

// loss is a fault in which a node loses its data or the exchange.
type loss struct {
	kind  faultKind
	pick  int           // chooses the victim among those that are possible
	leads bool          // the victim is made the leader first
	hold  time.Duration // how long a wiped node is down, or apart from the current nodes
}

// currentLeader stands for the leader at the beginning of the storm, in storm.victims.
const currentLeader = -1

// storm is a set of overlapping faults. Only its victims are affected. They are a minority of the
// nodes, unless the storm is meant to lose the quorum.
type storm struct {
	victims []int   // node numbers, starting at 0, or currentLeader
	faults  []fault // sorted by start
	lost    bool    // the cluster is meant to lose its quorum
}

// fault is a single fault and its duration.
type fault struct {
	kind     faultKind
	victim   int           // index in storm.victims, or -1 if the fault does not affect a single victim
	at, hold time.Duration // start, relative to that of the storm, and duration
	link     link          // quality of the link, for faults that change it
	ahead    time.Duration // how far the clock is ahead, for clockSet
	other    int           // number of the node that the victim cannot reach, for bridged
}

const (
	// stormLength is the latest start of a fault in a storm.
	stormLength = 12 * time.Second
	// quorumLossInterval is n if every n-th storm makes the cluster lose its quorum.
	quorumLossInterval = 4
)

// planner generates storms and losses. The same seed gives the same ones.
type planner struct {
	random *rand.Rand
	nodes  int
	drawn  int

	lossRandom *rand.Rand
	due        []faultKind // the kinds of the next losses
}

func newPlanner(seed uint64, nodes int) *planner {
	return &planner{random: rand.New(rand.NewPCG(seed, 0)), nodes: nodes, lossRandom: rand.New(rand.NewPCG(seed, 3))}
}

// loss returns the next loss. Each kind comes once before any comes again.
func (f *planner) loss() loss {
	r := f.lossRandom
	if len(f.due) == 0 {
		f.due = slices.Clone(lossKinds)
		r.Shuffle(len(f.due), func(i, j int) { f.due[i], f.due[j] = f.due[j], f.due[i] })
	}
	l := loss{kind: f.due[0], pick: r.IntN(1 << 16), leads: r.IntN(2) == 0, hold: time.Duration(r.Int64N(int64(3 * time.Second)))}
	f.due = f.due[1:]
	return l
}

// storm returns the next storm. It never kills node 0, so that the resource usage of that process can be
// observed during the whole test. Only the last node, which has a small disk, gets the fault diskFull.
func (f *planner) storm() storm {
	f.drawn++
	if f.drawn%quorumLossInterval == 0 {
		return f.quorumLoss()
	}
	var s storm
	numbers := f.random.Perm(f.nodes)
	for range 1 + f.random.IntN((f.nodes-1)/2) {
		s.victims = append(s.victims, numbers[len(s.victims)])
	}
	if len(s.victims) == 1 && f.random.IntN(2) == 0 {
		s.victims[0] = currentLeader
	}
	for v := range s.victims {
		s.faults = append(s.faults, f.sequence(v, func() fault { return f.processFault(s.victims[v]) })...)
		s.faults = append(s.faults, f.sequence(v, func() fault { return f.networkFault(s.victims[v], len(s.victims)) })...)
	}
	if f.random.IntN(3) == 0 {
		kind := []faultKind{exchangeKilled, exchangePaused}[f.random.IntN(2)]
		s.faults = append(s.faults, fault{kind: kind, victim: -1, at: f.between(0, stormLength), hold: f.between(500*time.Millisecond, 5*time.Second)})
	}
	slices.SortStableFunc(s.faults, func(a, b fault) int { return cmp.Compare(a.at, b.at) })
	return s
}

// quorumLoss returns a storm that loses the quorum once.
func (f *planner) quorumLoss() storm {
	s := storm{lost: true}
	kind := []faultKind{allApart, mostKilled}[f.random.IntN(2)]
	for n := (f.nodes - 1) / 2; n < f.nodes; n++ {
		s.victims = append(s.victims, n)
	}
	s.faults = []fault{{kind: kind, victim: -1, hold: f.between(2*time.Second, 6*time.Second)}}
	return s
}

// sequence returns consecutive faults of one victim.
func (f *planner) sequence(victim int, draw func() fault) []fault {
	var faults []fault
	for at := f.between(0, 2*time.Second); at < stormLength; {
		next := draw()
		next.victim, next.at = victim, at
		faults = append(faults, next)
		at += next.hold + f.between(500*time.Millisecond, 2500*time.Millisecond)
	}
	return faults
}

func (f *planner) processFault(node int) fault {
	kinds := []faultKind{killed, killed, paused, paused, restarted, clockSet}
	switch node {
	case 0:
		kinds = []faultKind{paused}
	case f.nodes - 1:
		kinds = append(kinds, diskFull)
	}
	d := fault{kind: kinds[f.random.IntN(len(kinds))]}
	switch d.kind {
	case killed:
		d.hold = f.between(100*time.Millisecond, 4*time.Second)
	case paused:
		d.hold = f.between(500*time.Millisecond, 10*time.Second)
	case restarted:
		d.hold = f.between(500*time.Millisecond, 4*time.Second)
	case clockSet:
		d.hold = f.between(500*time.Millisecond, 2*time.Second)
		d.ahead = f.between(-10*time.Minute, 10*time.Minute).Round(time.Millisecond)
	case diskFull:
		d.hold = f.between(2*time.Second, 6*time.Second)
	}
	return d
}

func (f *planner) networkFault(node, victims int) fault {
	kinds := []faultKind{isolated, deaf, mute, bridged, noExchange, delayed, lossy, scrambled}
	if victims > 1 {
		kinds = append(kinds, splitOff)
	}
	d := fault{kind: kinds[f.random.IntN(len(kinds))], hold: f.between(500*time.Millisecond, 5*time.Second)}
	switch d.kind {
	case bridged:
		d.other = f.random.IntN(f.nodes - 1)
		if d.other >= node {
			d.other++ // a node cannot be cut off from itself
		}
	case delayed:
		d.link.delay = f.between(10*time.Millisecond, 200*time.Millisecond)
		d.link.jitter = d.link.delay / 4
	case lossy:
		d.link.loss = 0.01 + 0.19*f.random.Float64()
	case scrambled:
		d.link.duplicate, d.link.late = 0.2*f.random.Float64(), 0.2*f.random.Float64()
	}
	return d
}

func (f *planner) between(low, high time.Duration) time.Duration {
	return low + time.Duration(f.random.Int64N(int64(high-low)))
}

// ofProcess reports whether the fault affects the process. A node has only one such fault at a
// time.
func (d fault) ofProcess() bool {
	return slices.Contains([]faultKind{killed, paused, restarted, clockSet, diskFull}, d.kind)
}

func TestStormsKeepTheQuorumUnlessPlanned(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seed, nodes := rapid.Uint64().Draw(t, "seed"), rapid.SampledFrom([]int{3, 5}).Draw(t, "nodes")
		f, again := newPlanner(seed, nodes), newPlanner(seed, nodes)
		kinds := make(map[faultKind]bool)
		for range 2 * quorumLossInterval {
			s := f.storm()
			if other := again.storm(); !slices.Equal(s.faults, other.faults) || !slices.Equal(s.victims, other.victims) {
				t.Fatalf("the same seed gives %+v and %+v", s, other)
			}
			if minority := (nodes - 1) / 2; (len(s.victims) > minority) != s.lost {
				t.Fatalf("victims %v of %d nodes, quorum to be lost: %t", s.victims, nodes, s.lost)
			}
			ends := make(map[int]time.Duration) // of the latest process fault, by victim
			for i, d := range s.faults {
				kinds[d.kind] = true
				if i > 0 && d.at < s.faults[i-1].at {
					t.Fatalf("faults out of order: %+v", s.faults)
				}
				if d.ofProcess() && d.kind != paused && s.victims[d.victim] == 0 {
					t.Fatalf("the first node is ended: %+v", d)
				}
				if !d.ofProcess() {
					continue
				}
				if d.at < ends[d.victim] {
					t.Fatalf("%+v begins before the fault before it ends", d)
				}
				ends[d.victim] = d.at + d.hold
			}
		}
		if len(kinds) < 4 {
			t.Fatalf("only the kinds %v in %d storms", kinds, 2*quorumLossInterval)
		}
	})
}
