package simulation_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	chosenRows   = flag.String("row", "", "TestMatrix: only the protections whose whole names match this regular expression")
	chosenFaults = flag.String("fault", "", "TestMatrix: only the faults whose whole names match this regular expression")
	single       = flag.Bool("single", false, "TestMatrix: run one node, with faults of its disk and restarts")
	pairs        = flag.Bool("pairs", false, "TestSeeds: test some protections of the matrix under two of its faults")
)

// TestMatrix tests every protection under every fault. Without -row and -fault it tests a sample. With -logs, it prints the
// timelines.
func TestMatrix(t *testing.T) {
	if *chosenRows == "" && *chosenFaults == "" {
		*chosenRows, *chosenFaults = "(short )?(stop-loss|script exit|daily loss)", "trade stream dead everywhere"
	}
	plans := matrixPlans()
	if len(plans) == 0 {
		t.Fatalf("-row %q and -fault %q match no cell", *chosenRows, *chosenFaults)
	}
	defer func(before int) { *seeds = before }(*seeds)
	if *seeds = len(plans); *worker == "" {
		startWorkers(t)
		return
	}
	debug.SetGCPercent(400)
	var cells, violations int
	for number := range workerSeeds(t) {
		p := plans[number-1]
		r := runWorld(t, 2, nil, func(w *world) error {
			w.setLine(nearby, p.faultNames())
			return p.run(w)
		})
		cells, violations = cells+len(p.rows), violations+len(r.violations)
		if *logged {
			fmt.Print(r.timeline)
		}
		if failed := r.failure(); failed != "" {
			fmt.Printf("%s\n    replay: go test ./node/simulation -run 'TestMatrix$' -v -logs -distance %v -protocol %s -single=%t -deals=%t -grids=%t -fault '%s', and -row NAME for one cell\n",
				failed, *distance, protocol, p.single, *deals, *grids, p.faultNames())
			t.Fail()
		}
	}
	fmt.Printf("%d cells, %d violations\n", cells, violations)
}

// matrixPlans returns the runs for the chosen cells.
func matrixPlans() (plans []matrixPlan) {
	chosen := func(pattern, name string) bool {
		return pattern == "" || regexp.MustCompile("^("+pattern+")$").MatchString(name)
	}
	groups := make([][]protection, 1)
	all, columns := protections, matrixFaults
	if onPerpetuals() {
		all, columns = perpetualRows(), perpetualFaults()
	}
	if withLadders() {
		all, columns = ladderRows(), ladderFaults()
	}
	if withGrids() {
		all, columns = gridRows(), ladderFaults()
	}
	if *single {
		columns = singleFaults
	}
	for _, p := range all {
		switch last := &groups[len(groups)-1]; {
		case !chosen(*chosenRows, p.title()):
		case p.alone && len(*last) > 0 && (*last)[0].name == p.name: // its other direction
			*last = append(*last, p)
		case p.alone:
			groups = append(groups, []protection{p})
		default:
			groups[0] = append(groups[0], p)
		}
	}
	if withGrids() {
		groups = append(slices.Collect(slices.Chunk(groups[0], gridsInRun)), groups[1:]...)
	}
	for _, rows := range groups {
		for _, f := range columns {
			for _, rows := range f.split(rows) {
				if len(rows) > 0 && chosen(*chosenFaults, f.name) {
					plans = append(plans, matrixPlan{rows: rows, columns: []matrixFault{f}, single: *single})
				}
			}
		}
	}
	return plans
}

// rowsPerSeed is the number of rows in a run with -pairs, unless the first needs a run of its own.
const rowsPerSeed = 3

// pairPlan returns the run of a seed with -pairs. Consecutive seeds go through all pairs of faults.
func pairPlan(seed uint64) matrixPlan {
	var all [][]matrixFault
	for i, a := range matrixFaults[1:] {
		for _, b := range matrixFaults[i+2:] {
			all = append(all, []matrixFault{a, b})
		}
	}
	order := rand.New(rand.NewPCG(0, 0)).Perm(len(all)) // so that a few seeds have many faults
	p := matrixPlan{columns: all[order[seed%uint64(len(all))]], varied: true}
	for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(protections)) {
		if row := protections[i]; len(p.rows) == 0 || len(p.rows) < rowsPerSeed && !row.alone && !p.rows[0].alone {
			p.rows = append(p.rows, row)
		}
	}
	return p
}

func TestWaitAfterARestoreDoesNotRestartWhenTheSymbolMoves(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates minutes")
	}
	row := protections[slices.IndexFunc(protections, func(p protection) bool { return p.name == "halt --sell" })]
	restored := matrixFaults[slices.IndexFunc(matrixFaults, func(f matrixFault) bool { return f.name == "older backup restored" })]
	moved := matrixFault{name: "owner killed during the wait", begin: func(r *matrixRun) {
		time.Sleep(45 * time.Second)
		r.kill(r.owner)
	}}
	if failed := runWorld(t, 2, nil, matrixPlan{rows: []protection{row}, columns: []matrixFault{restored, moved}}.run).failure(); failed != "" {
		t.Error(failed)
	}
}

func TestManualListsTheExcusesOfTheMatrix(t *testing.T) {
	table := "\n| fault | what cannot act | why | what you get |\n|---|---|---|---|\n"
	for _, f := range matrixFaults {
		e := f.excused
		if e == nil {
			continue
		}
		rows := slices.Clone(e.rows)
		if rows == nil {
			if rows = []string{"sales by a node"}; !e.onlySales {
				rows = append(rows, "cancelling buy orders")
			}
		}
		table += fmt.Sprintf("| %s | %s | %s | %s |\n", f.name, strings.Join(rows, ", "), e.reason, e.told)
	}
	manual, err := os.ReadFile("../../docs/reference/exits.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(manual), table+"\n") {
		t.Errorf("docs/reference/exits.md lacks this table:%s", table)
	}
}
