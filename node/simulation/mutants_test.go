package simulation_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"hedgehog/strategy/mutanttest"
)

const (
	// mutantSeeds is the number of seeds within which the simulation must detect each mutant.
	mutantSeeds = 100
	// detectionsFile has a line for each mutant outside the matrix, with the columns of detectionsHeader.
	detectionsFile   = "testdata/mutants.tsv"
	detectionsHeader = "mutant\tkind of run\tseed\trule\n"
)

var (
	chosenMutants = flag.String("mutants", "", "test the mutants whose names match this regular expression; empty for none")
	update        = flag.Bool("update", false, "with -mutants: write the runs that detect them to "+detectionsFile)
)

// mutantLists has the mutants that seeds detect, with the flags for the kinds of run that are searched.
var mutantLists = []struct {
	mutants mutanttest.Mutants
	kinds   []string
}{
	{mutants, []string{"-busy", "-aimed"}},
	{lastingMutants, []string{"-lasting"}},
	{signalMutants, []string{"-signals"}},
	{chartMutants, []string{"-chart"}},
	{perpetualMutants, []string{"-protocol=paper-okx"}},
	{futuresMutants, []string{"-protocol=binance-futures"}},
	{ladderMutants, []string{"-deals,-protocol=binance-futures"}},
	{futuresOwnerMutants, []string{"-owner,-protocol=binance-futures"}},
	{ownerMutants, []string{"-owner"}},
	{dealMutants, []string{"-owner,-deals"}},
	{controlMutants, []string{"-owner,-control"}},
	{forecastMutants, []string{"-owner,-patient"}},
}

// seedRun is a run of the simulation: the flags that choose its kind, with commas between them, and its seed.
type seedRun struct {
	kind string
	seed int
}

// detection is a run that detects a mutant, and the rule that the mutant breaks in it.
type detection struct {
	seedRun
	rule string
}

func TestEveryMutantIsFound(t *testing.T) {
	all, kinds := maps.Clone(matrixMutants), make(map[string][]string)
	for _, list := range mutantLists {
		for name, mutations := range list.mutants {
			all[name], kinds[name] = mutations, list.kinds
		}
	}
	mutanttest.Check(t, all)
	recorded := readDetections(t)
	if !*update {
		checkDetections(t, recorded, kinds)
	}
	if *chosenMutants == "" {
		t.Skip("takes minutes; run it with -mutants .")
	}
	chosen := regexp.MustCompile(*chosenMutants)
	maps.DeleteFunc(all, func(name string, _ []mutanttest.Mutation) bool { return !chosen.MatchString(name) }) // less to compile
	if len(all) == 0 {
		t.Fatalf("-mutants %q matches no mutant", *chosenMutants)
	}
	binary := mutanttest.Build(t, "node/simulation", all)
	t.Setenv("GODEBUG", "asyncpreemptoff=1") // like startWorker, so that a seed is the same run each time
	var mu sync.Mutex
	found := make(map[string]detection)
	t.Run("with", func(t *testing.T) {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				if matrixMutants[name] != nil {
					findInMatrix(t, binary, name)
					return
				}
				d := findMutant(t, binary, name, kinds[name], recorded[name])
				t.Logf("breaks %s with %s -seed %d", d.rule, d.kind, d.seed)
				mu.Lock()
				defer mu.Unlock()
				found[name] = d
			})
		}
	})
	t.Run("without", func(t *testing.T) { passWithoutMutants(t, binary, found) })
	if *update {
		maps.Copy(recorded, found)
		maps.DeleteFunc(recorded, func(name string, _ detection) bool { return kinds[name] == nil })
		writeDetections(t, recorded)
	}
}

// findMutant tries the recorded run of a mutant, and then searches the seeds of its kind. Only the recorded rule counts, so that
// no rule loses its mutant unnoticed. A mutant without a record may break any rule, in any of the kinds.
func findMutant(t *testing.T, binary mutanttest.Binary, name string, kinds []string, recorded detection) detection {
	if recorded.rule != "" {
		if slices.Contains(brokenRules(t, binary, name, recorded.seedRun), recorded.rule) {
			return recorded
		}
		t.Logf("seed %d does not detect it any more; -update records another", recorded.seed)
		kinds = []string{recorded.kind}
	}
	others := make(map[string]bool)
	for seed := 1; seed <= mutantSeeds; seed++ {
		for _, kind := range kinds {
			run := seedRun{kind, seed}
			for _, rule := range brokenRules(t, binary, name, run) {
				if recorded.rule == "" || rule == recorded.rule {
					return detection{run, rule}
				}
				others[rule] = true
			}
		}
	}
	if len(others) > 0 {
		t.Logf("it breaks %q; to accept that, delete its line in %s and run with -update", slices.Sorted(maps.Keys(others)), detectionsFile)
	}
	t.Fatalf("no seed up to %d with %s breaks %s", mutantSeeds, strings.Join(kinds, " or "), cmp.Or(recorded.rule, "a rule"))
	return detection{}
}

// passWithoutMutants checks that the runs that have detected mutants break no rule without them.
func passWithoutMutants(t *testing.T, binary mutanttest.Binary, found map[string]detection) {
	runs := make(map[seedRun]bool)
	for _, d := range found {
		runs[d.seedRun] = true
	}
	for run := range runs {
		t.Run(fmt.Sprint(run.kind, " ", run.seed), func(t *testing.T) {
			t.Parallel()
			if output, err := runMutant(t, binary, "", run); err != nil {
				t.Errorf("%v\n%s", err, ending(output))
			}
		})
	}
}

// violatedRule matches the rule of each violation in result.failure.
var violatedRule = regexp.MustCompile(`(?m)^(?:violation: seed \d+: |    )([a-z-]+): `)

// brokenRules returns the rules that a mutant breaks in a run, in the order of their violations.
func brokenRules(t *testing.T, binary mutanttest.Binary, mutant string, run seedRun) (rules []string) {
	output, err := runMutant(t, binary, mutant, run)
	if err == nil {
		return nil
	}
	violations, _, found := strings.Cut(string(output), "    replay: ")
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || !found {
		t.Fatalf("%s -seed %d: %v, but no violation was printed:\n%s", run.kind, run.seed, err, ending(output))
	}
	for _, m := range violatedRule.FindAllStringSubmatch(violations, -1) {
		rules = append(rules, m[1])
	}
	return rules
}

func runMutant(t *testing.T, binary mutanttest.Binary, mutant string, run seedRun) ([]byte, error) {
	seed := strconv.Itoa(run.seed)
	return binary.Run(t.Context(), mutant, append(strings.Split(run.kind, ","), "-test.run", "^TestSeeds$", "-test.timeout", "10m",
		"-seeds", seed, "-worker", seed+"/1", "-shrink=false", "-baskets="+strconv.FormatBool(*withBaskets))...)
}

func ending(output []byte) []byte { return output[max(0, len(output)-4000):] }

// readDetections returns the recorded detections by mutant.
func readDetections(t *testing.T) map[string]detection {
	text, err := os.ReadFile(detectionsFile)
	if err != nil {
		t.Fatal(err)
	}
	all := make(map[string]detection)
	for line := range strings.Lines(strings.TrimPrefix(string(text), detectionsHeader)) {
		name, rest, _ := strings.Cut(line, "\t")
		var d detection
		if _, err := fmt.Sscan(rest, &d.kind, &d.seed, &d.rule); err != nil {
			t.Fatalf("%s: line %q: %v", detectionsFile, line, err)
		}
		all[name] = d
	}
	return all
}

// checkDetections fails unless the file has exactly the mutants of kinds, each with a run that the search could find.
func checkDetections(t *testing.T, recorded map[string]detection, kinds map[string][]string) {
	for name := range kinds {
		if _, ok := recorded[name]; !ok {
			t.Errorf("%s lacks %q; add it with -mutants NAME -update", detectionsFile, name)
		}
	}
	for name, d := range recorded {
		if !slices.Contains(kinds[name], d.kind) || d.seed > mutantSeeds {
			t.Errorf("%s: delete the line of %q: want a mutant of %s, and a seed up to %d", detectionsFile, name, d.kind, mutantSeeds)
		}
	}
}

func writeDetections(t *testing.T, all map[string]detection) {
	text := []byte(detectionsHeader)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		text = fmt.Appendf(text, "%s\t%s\t%d\t%s\n", name, all[name].kind, all[name].seed, all[name].rule)
	}
	if err := os.WriteFile(detectionsFile, text, 0o644); err != nil {
		t.Fatal(err)
	}
}
