//go:build linux

package e2e_test

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"hedgehog/strategy/risk"
)

// report has the measurements of a soak test.
type report struct {
	faults map[faultKind]int
	// recoveries are the times until all symbols were trading after a storm. leaders and followers are the
	// failover times after a single kill -9 of a leader or a follower. returns are the times until the killed
	// node traded its share again.
	recoveries, leaders, followers, returns []time.Duration
	// rebuilds are the times until a node that had lost data voted and traded again. reliefs are those until the symbols
	// of a node without the exchange had working owners.
	rebuilds, reliefs []time.Duration
	samples           map[string][]sample // by node, taken between storms
}

// sample is the resource usage of a process.
type sample struct {
	memory     int // resident set size in bytes
	files      int // number of open file descriptors
	goroutines int
	database   int // size of the database file in bytes
	rows       int // number of stored trades, orders, fills, candles and positions
}

// takeSamples takes a sample of each node and logs the progress of the test.
func (s *soak) takeSamples() {
	s.t.Helper()
	s.c.checkJournal()
	for _, name := range s.names {
		s.samples[name] = append(s.samples[name], sampleOf(s.t, s.c.members[name]))
	}
	faults := 0
	for _, count := range s.faults {
		faults += count
	}
	n := s.c.verifier.Counts()
	verdict := "no violation"
	if s.t.Failed() {
		verdict = "VIOLATIONS"
	}
	s.t.Logf("%5.0f s: %d faults, %d orders, %d cycles, %d changes acknowledged and %d not, %s",
		time.Since(s.began).Seconds(), faults, n.Orders, n.Cycles, s.operator.acknowledged, s.operator.unanswered, verdict)
}

func sampleOf(t testing.TB, m *member) (s sample) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), operatorPatience)
	defer cancel()
	status, err := m.client.Status(ctx)
	if err != nil {
		t.Fatal(err)
	}
	s.goroutines = status.Goroutines
	process := filepath.Join("/proc", strconv.Itoa(m.command.Process.Pid))
	files, err := os.ReadDir(filepath.Join(process, "fd"))
	if err != nil {
		t.Fatal(err)
	}
	s.files = len(files)
	pages, err := os.ReadFile(filepath.Join(process, "statm"))
	if err != nil {
		t.Fatal(err)
	}
	resident, err := strconv.Atoi(strings.Fields(string(pages))[1])
	if err != nil {
		t.Fatal(err)
	}
	s.memory = resident * os.Getpagesize()
	info, err := os.Stat(m.database())
	if err != nil {
		t.Fatal(err)
	}
	s.database = int(info.Size())
	db := openDatabase(t, m.database())
	defer db.Close()
	for _, rows := range []string{"coalesce(sum(last_id - first_id + 1), 0) FROM trades", "count(*) FROM orders", "count(*) FROM fills", "coalesce(sum(count), 0) FROM candle_blocks", "count(*) FROM positions"} {
		for _, count := range query(t, db, "SELECT "+rows, func(row *sql.Rows, n *int) error { return row.Scan(n) }) {
			s.rows += count
		}
	}
	return s
}

// medianOfThird returns the medians of the first, second or last third of the samples.
func medianOfThird(samples []sample, which int) sample {
	n := len(samples)
	part := samples[which*n/3 : max((which+1)*n/3, which*n/3+1)]
	middle := func(of func(sample) int) int {
		values := make([]int, 0, len(part))
		for _, s := range part {
			values = append(values, of(s))
		}
		slices.Sort(values)
		return values[len(values)/2]
	}
	return sample{
		memory:     middle(func(s sample) int { return s.memory }),
		files:      middle(func(s sample) int { return s.files }),
		goroutines: middle(func(s sample) int { return s.goroutines }),
		database:   middle(func(s sample) int { return s.database }),
		rows:       middle(func(s sample) int { return s.rows }),
	}
}

// The maximum growth from the median of the first third of the samples to that of the last third. Memory,
// file descriptors and goroutines may grow by a constant plus moreShare of the first median.
const (
	moreMemory     = 24 << 20
	moreFiles      = 16
	moreGoroutines = 40
	moreShare      = 0.15
	bytesPerRow    = 400 // allowed file size for each new row, including its indexes
	moreDatabase   = 4 << 20
)

// checkResources checks that the resource usage of the first node, which is never killed, has not grown, and
// that no database file has grown more than its new rows explain.
func (s *soak) checkResources() {
	s.t.Helper()
	if len(s.samples[s.names[0]]) < 6 {
		return // too short to show anything
	}
	early, late := medianOfThird(s.samples[s.names[0]], 0), medianOfThird(s.samples[s.names[0]], 2)
	for _, r := range []struct {
		what              string
		early, late, more int
	}{
		{"bytes of memory", early.memory, late.memory, moreMemory},
		{"file descriptors", early.files, late.files, moreFiles},
		{"goroutines", early.goroutines, late.goroutines, moreGoroutines},
	} {
		if limit := r.early + r.more + int(moreShare*float64(r.early)); r.late > limit {
			s.t.Errorf("%s: %d %s in the last third, %d in the first: want at most %d", s.names[0], r.late, r.what, r.early, limit)
		}
	}
	for _, name := range s.names {
		early, late := medianOfThird(s.samples[name], 0), medianOfThird(s.samples[name], 2)
		if grown, rows := late.database-early.database, late.rows-early.rows; grown > rows*bytesPerRow+moreDatabase {
			s.t.Errorf("%s: the database has grown by %d bytes for %d rows", name, grown, rows)
		}
	}
}

// maxTakeover is the maximum duration of a failover on any machine.
const maxTakeover = 6 * time.Second

// The promised failover times of a healthy cluster with the profile local. They are checked only if at least
// minFailovers were measured.
const (
	failoverMedian = 2 * time.Second
	failoverP99    = 3 * time.Second
	minFailovers   = 20
)

// checkFailovers checks that no failover took longer than maxTakeover, and checks the promised times.
func (s *soak) checkFailovers() {
	s.t.Helper()
	for what, took := range map[string][]time.Duration{"a follower": s.followers, "the leader": s.leaders} {
		slices.Sort(took)
		if len(took) == 0 || took[len(took)-1] > maxTakeover {
			s.t.Errorf("failovers after kill -9 of %s took %v, want at most %s", what, took, maxTakeover)
		}
		if len(took) < minFailovers || s.c.profile != "local" {
			continue
		}
		if median, p99 := quantile(took, 0.5), quantile(took, 0.99); median > failoverMedian || p99 > failoverP99 {
			s.t.Errorf("failovers after kill -9 of %s: median %s and 99th percentile %s, want at most %s and %s", what, median, p99, failoverMedian, failoverP99)
		}
	}
}

// print prints the tables of the report.
func (s *soak) print() {
	s.t.Helper()
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "seed %d, profile %s, distance %s, %d nodes, %d symbols, %.0f s\n\n",
		s.seed, s.c.profile, s.distance, len(s.names), len(s.c.symbols), time.Since(s.began).Seconds())
	total := 0
	for _, kind := range slices.SortedFunc(maps.Keys(s.faults), func(a, b faultKind) int { return cmp.Compare(a, b) }) {
		fmt.Fprintf(w, "%s\t%d\n", kind, s.faults[kind])
		total += s.faults[kind]
	}
	n := s.c.verifier.Counts()
	fmt.Fprintf(w, "faults in all\t%d\norders\t%d\ncycles\t%d\nchanges acknowledged\t%d\nchanges refused or unanswered\t%d\n",
		total, n.Orders, n.Cycles, s.operator.acknowledged, s.operator.unanswered)
	refusals := s.refusals()
	for _, kind := range risk.Kinds() {
		if n := refusals[kind]; n > 0 {
			fmt.Fprintf(w, "orders refused by the limit %s\t%d\n", kind, n)
		}
	}
	fmt.Fprintf(w, "\nseconds\tn\tmin\tmedian\tp99\tmax\n")
	for _, r := range []struct {
		what string
		took []time.Duration
	}{{"failover after kill -9 of a follower", s.followers}, {"failover after kill -9 of the leader", s.leaders}, {"a killed node has its share again", s.returns}, {"all traded after a storm", s.recoveries},
		{"a node that lost data votes again", s.rebuilds}, {"working owners after the loss of the exchange", s.reliefs}} {
		slices.Sort(r.took)
		fmt.Fprintf(w, "%s\t%d", r.what, len(r.took))
		for _, share := range []float64{0, 0.5, 0.99, 1} {
			fmt.Fprintf(w, "\t%.2f", quantile(r.took, share).Seconds())
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintf(w, "\nmedians of first and last third\tMiB resident\tfiles\tgoroutines\tMiB database\trows\n")
	for _, name := range s.names {
		early, late := medianOfThird(s.samples[name], 0), medianOfThird(s.samples[name], 2)
		fmt.Fprintf(w, "%s\t%d → %d\t%d → %d\t%d → %d\t%.1f → %.1f\t%d → %d\n", name, early.memory>>20, late.memory>>20, early.files, late.files,
			early.goroutines, late.goroutines, float64(early.database)/(1<<20), float64(late.database)/(1<<20), early.rows, late.rows)
	}
	violations := "none"
	if s.t.Failed() {
		violations = "listed below"
	}
	fmt.Fprintf(w, "\nviolations: %s\n", violations)
	if err := w.Flush(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Logf("\n%s", text.String())
}

// quantile returns the quantile of sorted durations.
func quantile(sorted []time.Duration, share float64) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	i := int(math.Ceil(share*float64(len(sorted)))) - 1
	return sorted[max(0, i)]
}
