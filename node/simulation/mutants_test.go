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

// mutantSeeds is the number of seeds within which the simulation must detect each mutant.
const mutantSeeds = 500

var chosenMutants = flag.String("mutants", "", "test the mutants whose names match this regular expression; empty for none")

// foundMutant describes how a mutant was detected.
type foundMutant struct {
	mutant, rule string
	seed         int
	took         time.Duration
}

func TestEveryMutantIsFound(t *testing.T) {
	mutants := maps.Clone(mutants)
	maps.Copy(mutants, lastingMutants)
	if *chosenMutants == "" {
		mutanttest.Check(t, mutants)
		t.Skip("takes minutes; run it with -mutants .")
	}
	chosen := regexp.MustCompile(*chosenMutants)
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(mutants)), func(name string) bool { return !chosen.MatchString(name) })
	if len(names) == 0 {
		t.Fatalf("-mutants %q matches no mutant", *chosenMutants)
	}
	binary := mutanttest.Build(t, "node/simulation", mutants)
	var (
		mu  sync.Mutex
		all []foundMutant
	)
	t.Run("with", func(t *testing.T) {
		for _, name := range names {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				f := findMutant(t, binary, name)
				mu.Lock()
				defer mu.Unlock()
				all = append(all, f)
			})
		}
	})
	t.Log("\n" + foundTable(all))
	if t.Failed() {
		return
	}
	// The same seeds must pass without a mutant.
	last := make(map[string]int)
	for _, f := range all {
		last[modeOf(f.mutant)] = max(last[modeOf(f.mutant)], f.seed)
	}
	for mode, seeds := range last {
		if output, err := runMutant(t.Context(), binary, "", mode, seeds); err != nil {
			t.Errorf("seeds 1 to %d with %s and without a mutant:  %v\n%s", seeds, mode, err, ending(output))
		}
	}
}

// modeOf returns the flag for the runs that are to find a mutant.
func modeOf(mutant string) string {
	if lastingMutants[mutant] != nil {
		return "-lasting"
	}
	return "-busy"
}

// findMutant runs seeds with the mutant enabled until one of them fails.
func findMutant(t *testing.T, binary mutanttest.Binary, name string) foundMutant {
	began := time.Now()
	output, err := runMutant(t.Context(), binary, name, modeOf(name), mutantSeeds)
	switch exit := (*exec.ExitError)(nil); {
	case err == nil:
		t.Fatalf("not detected in %d seeds", mutantSeeds)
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
	return foundMutant{mutant: name, rule: string(violation[2]), seed: seed, took: time.Since(began)}
}

// runMutant runs the given number of seeds one after the other, until one fails.
func runMutant(ctx context.Context, binary mutanttest.Binary, mutant, mode string, seeds int) ([]byte, error) {
	return binary.Run(ctx, mutant, "-test.run", "^TestSeeds$", "-test.timeout", "20m",
		"-seeds", strconv.Itoa(seeds), "-worker", "1/1", "-first", mode, "-baskets="+strconv.FormatBool(*withBaskets))
}

func ending(output []byte) []byte { return output[max(0, len(output)-4000):] }

func foundTable(all []foundMutant) string {
	slices.SortFunc(all, func(a, b foundMutant) int { return strings.Compare(a.mutant, b.mutant) })
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "mutant\tseed\trule\tseconds")
	for _, f := range all {
		fmt.Fprintf(w, "%s\t%d\t%s\t%.1f\n", f.mutant, f.seed, f.rule, f.took.Seconds())
	}
	_ = w.Flush() // a strings.Builder takes everything
	return text.String()
}
