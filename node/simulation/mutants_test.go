package simulation_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"hedgehog/strategy/mutanttest"
)

// mutantSeeds is the number of seeds within which the simulation must detect each mutant, unless firstRuns has a later one.
const mutantSeeds = 500

var chosenMutants = flag.String("mutants", "", "test the mutants whose names match this regular expression; empty for none")

// seedRun is a run of the simulation: the flag that chooses its kind, and its seed.
type seedRun struct {
	mode string
	seed int
}

// foundMutant describes how a mutant was detected.
type foundMutant struct {
	seedRun
	mutant, rule string
	took         time.Duration
}

func TestEveryMutantIsFound(t *testing.T) {
	mutants := maps.Clone(mutants)
	maps.Copy(mutants, lastingMutants)
	maps.Copy(mutants, signalMutants)
	maps.Copy(mutants, perpetualMutants)
	maps.Copy(mutants, futuresMutants)
	maps.Copy(mutants, matrixMutants)
	maps.Copy(mutants, ownerMutants)
	for name := range firstRuns {
		if mutants[name] == nil {
			t.Errorf("firstRuns has %q, which is no mutant", name)
		}
	}
	if mutanttest.Check(t, mutants); *chosenMutants == "" {
		t.Skip("takes minutes; run it with -mutants .")
	}
	chosen := regexp.MustCompile(*chosenMutants)
	maps.DeleteFunc(mutants, func(name string, _ []mutanttest.Mutation) bool { return !chosen.MatchString(name) }) // less to compile
	names := slices.Sorted(maps.Keys(mutants))
	if len(names) == 0 {
		t.Fatalf("-mutants %q matches no mutant", *chosenMutants)
	}
	binary := mutanttest.Build(t, "node/simulation", mutants)
	t.Setenv("GODEBUG", "asyncpreemptoff=1") // like startWorker, so that a seed is the same run each time
	var (
		mu  sync.Mutex
		all []foundMutant
	)
	t.Run("with", func(t *testing.T) {
		for _, name := range names {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				if matrixMutants[name] != nil {
					findInMatrix(t, binary, name)
					return
				}
				f := findMutant(t, binary, name)
				t.Logf("found by seed %d with %s", f.seed, f.mode)
				mu.Lock()
				defer mu.Unlock()
				all = append(all, f)
			})
		}
	})
	t.Log("\n" + foundTable(all))
	// What has found a mutant must pass without it.
	t.Run("without", func(t *testing.T) {
		checked := make(map[seedRun]bool)
		for _, f := range all {
			if checked[f.seedRun] {
				continue
			}
			checked[f.seedRun] = true
			t.Run(fmt.Sprint(f.mode, " ", f.seed), func(t *testing.T) {
				t.Parallel()
				if output, err := runMutant(t.Context(), binary, "", f.seedRun, f.seed); err != nil {
					t.Errorf("%v\n%s", err, ending(output))
				}
			})
		}
	})
}

// findMutant runs seeds with the mutant enabled until one of them fails: that of firstRuns, and then all of its kind.
func findMutant(t *testing.T, binary mutanttest.Binary, name string) foundMutant {
	began, mode := time.Now(), "-busy"
	if lastingMutants[name] != nil {
		mode = "-lasting"
	}
	if signalMutants[name] != nil {
		mode = "-signals"
	}
	if perpetualMutants[name] != nil {
		mode = "-perpetuals"
	}
	if futuresMutants[name] != nil {
		mode = "-futures"
	}
	if ownerMutants[name] != nil {
		mode = "-owner"
	}
	var (
		output []byte
		err    error
	)
	if first, ok := firstRuns[name]; ok {
		mode = first.mode
		if output, err = runMutant(t.Context(), binary, name, first, first.seed); err == nil {
			t.Logf("seed %d does not find it any more; update firstRuns", first.seed)
		}
	}
	if err == nil {
		output, err = runMutant(t.Context(), binary, name, seedRun{mode, 1}, mutantSeeds)
	}
	switch exit := (*exec.ExitError)(nil); {
	case err == nil:
		t.Fatalf("not detected in %d seeds with %s", mutantSeeds, mode)
	case !errors.As(err, &exit):
		t.Fatalf("run the simulation: %v", err)
	}
	violation := regexp.MustCompile(`violation: seed (\d+): ([^:\n]+): `).FindSubmatch(output)
	if violation == nil {
		t.Fatalf("%v, but no violation was printed:\n%s", err, ending(output))
	}
	seed, err := strconv.Atoi(string(violation[1]))
	if err != nil {
		t.Fatal(err)
	}
	return foundMutant{seedRun: seedRun{mode, seed}, mutant: name, rule: string(violation[2]), took: time.Since(began)}
}

// runMutant runs the seeds from that of first to last, one after the other, until one fails.
func runMutant(ctx context.Context, binary mutanttest.Binary, mutant string, first seedRun, last int) ([]byte, error) {
	return binary.Run(ctx, mutant, "-test.run", "^TestSeeds$", "-test.timeout", "1h",
		"-seeds", strconv.Itoa(last), "-worker", fmt.Sprint(first.seed, "/1"), "-first", "-shrink=false", first.mode, "-baskets="+strconv.FormatBool(*withBaskets))
}

func ending(output []byte) []byte { return output[max(0, len(output)-4000):] }

func foundTable(all []foundMutant) string {
	slices.SortFunc(all, func(a, b foundMutant) int { return strings.Compare(a.mutant, b.mutant) })
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "mutant\tflag\tseed\trule\tseconds")
	for _, f := range all {
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%.1f\n", f.mutant, f.mode, f.seed, f.rule, f.took.Seconds())
	}
	_ = w.Flush() // a strings.Builder takes everything
	return text.String()
}

// firstRuns has the run that is tried first for a mutant, unless that is seed 1 of its kind. It saves time, and
// names the mutants that need -aimed. A change of the nodes or of the simulation can make a seed another run.
var firstRuns = map[string]seedRun{
	"lease counted from the answer":                         {"-aimed", 1},
	"receive window not checked":                            {"-aimed", 1},
	"leader does not note what it grants":                   {"-aimed", 7},
	"late request sent again unguarded":                     {"-aimed", 2},
	"step of a former owner accepted":                       {"-aimed", 3},
	"no wait after an election":                             {"-aimed", 4},
	"renewal answered without verifying":                    {"-aimed", 5},
	"restarted trader does not supersede its earlier steps": {"-aimed", 6},
	"stopped trader leaves its cancellation behind":         {"-aimed", 7},
	"symbol taken as soon as it is revoked":                 {"-aimed", 7},
	"latest news believed, whatever they say":               {"-aimed", 9},
	"first trades stored before the cluster knows":          {"-aimed", 10},
	"watermark of what was not stored yet":                  {"-aimed", 10},
	"end of a shutdown turns off what was turned on":        {"-aimed", 11},
	"first answer about past orders believed":               {"-aimed", 12},
	"receive window ends after the deadline":                {"-aimed", 14},
	"new life goes on under the old one's epoch":            {"-aimed", 15},
	"new owner does not ask for the open orders":            {"-busy", 5},
	"orders of the former owner not stored":                 {"-busy", 2},
	"traders are not told that their book is stopped":       {"-busy", 4},
	"places for stops that other books free stay taken":     {"-busy", 8},
	"batch dropped when its write fails":                    {"-busy", 8},
	"assignment of an old epoch accepted":                   {"-busy", 27},
	"watermark ignored":                                     {"-busy", 6},
	"watermark of what a power cut takes away":              {"-aimed", 10},
	"halt ignored by the log":                               {"-busy", 2},
	"release told before the trader stopped":                {"-busy", 9},
	"revoked symbol still covered":                          {"-busy", 9},
	"stopped part not waited for":                           {"-busy", 9},
	"stopped trader leaves its request behind":              {"-busy", 57},
	"order sent again after a time-out":                     {"-busy", 2},
	"stop-loss that is set later is not placed":             {"-busy", 2},
	"basket has any number of places":                       {"-busy", 3},
	"basket has any budget":                                 {"-busy", 189},
	"backfill begins one too late":                          {"-busy", 16},
	"reconnect forgets where it was":                        {"-busy", 16},
	"lasting: order updates are trusted":                    {"-lasting", 4},
	"lasting: every finding is a problem":                   {"-lasting", 5},
	"lasting: exits wait for trades":                        {"-lasting", 5},
	"lasting: sale above the maximum is not divided":        {"-lasting", 6},
	"lasting: rejected sale is not halved":                  {"-lasting", 7},
	"lasting: locked coins are not reported":                {"-lasting", 8},
	"lasting: lowered basket leaves buy orders":             {"-lasting", 9},
	"lasting: evidence never expires":                       {"-lasting", 10},
	"lasting: lowered limit leaves buy orders":              {"-lasting", 22},

	"owner: former stop order counts":                  {"-owner", 3},
	"owner: restore raises an alarm":                   {"-owner", 4},
	"owner: changed stop waits for further fills":      {"-owner", 9508},
	"owner: coins sold elsewhere are bought again":     {"-owner", 5},
	"owner: candle waits for a trade":                  {"-owner", 11},
	"owner: flag with the script's value is forgotten": {"-owner", 11},
	"owner: switched-off script only warns":            {"-owner", 32},
	"owner: looser stop has no warning":                {"-owner", 36},
	"owner: losses are not reinvested":                 {"-owner", 43},
	"owner: sale of all is quiet about coins":          {"-owner", 76},
	"owner: restore does not halt":                     {"-owner", 81},
	"owner: alerts have no subject":                    {"-owner", 86},
	"owner: unsold coins count as solved":              {"-owner", 111},
	"owner: second loss limit is forgotten":            {"-owner", 112},
	"owner: price of a sale elsewhere is ignored":      {"-owner", 133},
	"owner: losses start no pause":                     {"-owner", 183},
	"owner: write-off counts as a transfer":            {"-owner", 195},
	"owner: basket starts again without a warning":     {"-owner", 213},
	"owner: purchase ends the trailing stop":           {"-owner", 541},
	"owner: reopened perpetual has new exits":          {"-owner", 642},
	"owner: settings start a basket":                   {"-owner", 716},
	"owner: solved problem returns quietly":            {"-owner", 1015},
	"owner: candle waits after missed trades":          {"-owner", 2010},
	"owner: take-profit does not grow":                 {"-owner", 1559},
	"owner: market sale is not stored":                 {"-owner", 1875},
	"owner: stop that cannot be moved is quiet":        {"-owner", 2835},
	"owner: stop is quiet about a basket":              {"-owner", 13180},
	"owner: restored book spends its budget again":     {"-owner", 14179},
	"owner: start abandons a failed member":            {"-owner", 16562},
	"owner: stop without answers is quiet":             {"-owner", 21010},
	"owner: restore compares two clocks":               {"-owner", 32514},
	"owner: failed stop is retried at once":            {"-owner", 39149},
}
