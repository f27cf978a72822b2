package parts

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// fakeParts is a partMaker whose parts only record their starts and ends.
type fakeParts struct {
	t  *testing.T
	mu sync.Mutex
	// log holds "start NAME", "end NAME" and "release NAME" in order; guarded by mu.
	log []string
	// fail replaces the next run of a part by name; guarded by mu.
	fail map[string]func() error
	// changed receives each line of log.
	changed chan string
	// applied receives a value after the group has started or stopped parts.
	applied chan struct{}
}

func newFakeParts(t *testing.T) *fakeParts {
	return &fakeParts{t: t, fail: make(map[string]func() error), changed: make(chan string, 100)}
}

func (s *fakeParts) record(what string) {
	s.mu.Lock()
	s.log = append(s.log, what)
	s.mu.Unlock()
	s.changed <- what
}

func (s *fakeParts) make(name string) *part { return s.makeEpoch(name, 0) }

func (s *fakeParts) makeEpoch(name string, epoch uint64) *part {
	return &part{
		name:  name,
		epoch: epoch,
		run: func(ctx context.Context) error {
			s.record("start " + name)
			s.mu.Lock()
			fail := s.fail[name]
			delete(s.fail, name)
			s.mu.Unlock()
			if fail != nil {
				return fail()
			}
			<-ctx.Done()
			s.record("end " + name)
			return ctx.Err()
		},
		release: func() { s.record("release " + name) },
	}
}

func (s *fakeParts) streamPart(string) *part  { return s.make(partStream) }
func (s *fakeParts) historyPart(string) *part { return s.make(partHistory) }
func (s *fakeParts) tradePart(_, book string, epoch uint64) *part {
	return s.makeEpoch(tradePartName(book), epoch)
}
func (s *fakeParts) ordersPart(string, uint64) *part       { return s.make(partOrders) }
func (s *fakeParts) collectPart(string, []bus.Topic) *part { return s.make(partCollect) }
func (s *fakeParts) aggregatePart(string) *part            { return s.make(partAggregate) }
func (s *fakeParts) await(what string, within time.Duration) {
	s.t.Helper()
	deadline := time.NewTimer(within)
	defer deadline.Stop()
	for {
		select {
		case got := <-s.changed:
			if got == what {
				return
			}
		case <-deadline.C:
			s.t.Fatalf("timed out waiting for %q", what)
		}
	}
}

// events returns the log and clears it.
func (s *fakeParts) events() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	log := s.log
	s.log = nil
	return log
}

func openGroup(t *testing.T, symbol string, s *fakeParts) *group {
	t.Helper()
	changed := make(chan struct{}, 1)
	g := newGroup(context.Background(), symbol, s, func() exchange.Micros { return 1 }, func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	}, slog.New(slog.DiscardHandler))
	s.applied = changed
	t.Cleanup(g.close)
	return g
}

// mustApply sets the desired parts and waits until they run.
func mustApply(t *testing.T, g *group, s *fakeParts, w desired) {
	t.Helper()
	g.setDesired(w)
	deadline := time.NewTimer(10 * time.Second)
	defer deadline.Stop()
	for !g.ready() {
		select {
		case <-s.applied:
		case <-deadline.C:
			t.Fatalf("timed out waiting for %+v to run", w)
		}
	}
}

func all(symbol string) desired {
	return desired{stream: true, books: []string{"naive"}, trade: 7, aggregate: true, topics: []bus.Topic{bus.TradeHistory(symbol), bus.OHLC(symbol)}}
}

func runningParts(g *group) []string {
	var names []string
	for _, p := range g.status() {
		names = append(names, p.Name)
	}
	return names
}

func TestPartsStopInOrder(t *testing.T) {
	s := newFakeParts(t)
	g := openGroup(t, "A", s)
	mustApply(t, g, s, all("A"))
	if got := runningParts(g); !slices.Equal(got, []string{partAggregate, partCollect, partHistory, partOrders, partStream, "trade naive"}) {
		t.Fatalf("running: %v", got)
	}
	for range 6 {
		<-s.changed // all have started
	}
	s.events()
	mustApply(t, g, s, desired{})
	want := []string{
		"end trade naive", "release trade naive", "end orders", "release orders", "end stream", "release stream",
		"end history", "release history",
		"end aggregate", "release aggregate", "end collect", "release collect",
	}
	if got := s.events(); !slices.Equal(got, want) {
		t.Errorf("stopped in the order %v, want %v", got, want)
	}
}

func TestTraderOfANewEpochStartsAfterTheOldOneHasStopped(t *testing.T) {
	s := newFakeParts(t)
	g := openGroup(t, "A", s)
	mustApply(t, g, s, all("A"))
	for range 6 {
		<-s.changed
	}
	s.events()
	if !g.hasTrader(7) || g.hasTrader(6) {
		t.Errorf("trader under epoch 7: %t, under 6: %t, want true and false", g.hasTrader(7), g.hasTrader(6))
	}
	w := all("A")
	w.trade = 8
	mustApply(t, g, s, w)
	s.await("start trade naive", 10*time.Second)
	got := s.events()
	if end, start := slices.Index(got, "release trade naive"), slices.Index(got, "start trade naive"); end < 0 || start < end {
		t.Errorf("events %v, want the old trader's end before the new one's start", got)
	}
	if g.hasTrader(7) {
		t.Error("a trader still runs under the old epoch")
	}
}

func TestUnchangedPartsAreNotRestarted(t *testing.T) {
	s := newFakeParts(t)
	g := openGroup(t, "A", s)
	mustApply(t, g, s, all("A"))
	for range 6 {
		<-s.changed
	}
	s.events()
	mustApply(t, g, s, all("A"))
	if got := s.events(); len(got) != 0 {
		t.Errorf("events %v, want none", got)
	}
}

func TestNewCollectorStartsBeforeTheOldOneStops(t *testing.T) {
	s := newFakeParts(t)
	g := openGroup(t, "A", s)
	mustApply(t, g, s, desired{topics: []bus.Topic{bus.OHLC("A")}})
	s.await("start collect", 10*time.Second)
	s.events()
	mustApply(t, g, s, desired{topics: []bus.Topic{bus.OHLC("A"), bus.Orders("A")}})
	s.await("release collect", 10*time.Second)
	if got := runningParts(g); !slices.Equal(got, []string{partCollect}) {
		t.Errorf("running: %v, want one collector", got)
	}
}

func TestStreamRestartsWhenCollectingIsTurnedOn(t *testing.T) {
	s := newFakeParts(t)
	g := openGroup(t, "A", s)
	mustApply(t, g, s, desired{stream: true})
	s.await("start stream", 10*time.Second)
	mustApply(t, g, s, desired{stream: true, topics: []bus.Topic{bus.TradeHistory("A")}})
	s.await("release stream", 10*time.Second)
	s.await("start stream", 10*time.Second)
}

func TestPanickingPartIsRestartedWithoutAffectingOthers(t *testing.T) {
	for name, fail := range map[string]func() error{
		"panic": func() error { panic("boom") },
		"error": func() error { return errors.New("boom") },
	} {
		t.Run(name, func(t *testing.T) {
			s, other := newFakeParts(t), newFakeParts(t)
			s.fail["trade naive"] = fail
			g, neighbour := openGroup(t, "A", s), openGroup(t, "B", other)
			mustApply(t, neighbour, other, all("B"))
			for range 6 {
				<-other.changed
			}
			other.events()
			mustApply(t, g, s, all("A"))
			s.await("start trade naive", 10*time.Second)
			s.await("start trade naive", 10*time.Second)
			// The supervisor reports a failure only after it has started the part again.
			reported := func(p api.PartStatus) bool { return p.LastError != "" }
			for end := time.Now().Add(10 * time.Second); !slices.ContainsFunc(g.status(), reported) && time.Now().Before(end); {
				runtime.Gosched()
			}
			for _, p := range g.status() {
				failed := p.Restarts == 1 && p.LastError != ""
				if failed != (p.Name == "trade naive") {
					t.Errorf("%s: %d restarts, last error %q", p.Name, p.Restarts, p.LastError)
				}
			}
			if got := other.events(); len(got) != 0 {
				t.Errorf("events of the other symbol: %v, want none", got)
			}
		})
	}
}
