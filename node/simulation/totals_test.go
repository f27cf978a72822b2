package simulation_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"hedgehog/node/checkertest"
)

// totals are the counts that are judged over the seeds of all workers.
type totals struct {
	Seeds             int
	Possible, Covered int // see coverage
	Rules             map[checkertest.Rule]checkertest.RuleUsage
}

const (
	// totalsPrefix begins the line with a worker's totals.
	totalsPrefix = "totals: "
	// coverageSeeds is the number of seeds from which the coverage of stop-losses says something.
	coverageSeeds = 100
	// usageSeeds is the number of seeds within which every rule must have applied.
	usageSeeds = 40
)

func (s *totals) add(other totals) {
	s.Seeds, s.Possible, s.Covered = s.Seeds+other.Seeds, s.Possible+other.Possible, s.Covered+other.Covered
	if s.Rules == nil {
		s.Rules = make(map[checkertest.Rule]checkertest.RuleUsage)
	}
	for rule, u := range other.Rules {
		s.Rules[rule] = checkertest.RuleUsage{Checked: s.Rules[rule].Checked + u.Checked, Exempt: s.Rules[rule].Exempt + u.Exempt}
	}
}

func (s *totals) line() string {
	text, _ := json.Marshal(s) // it has only numbers
	return totalsPrefix + string(text)
}

// take adds the totals in a worker's output, and returns the rest of it.
func (s *totals) take(t *testing.T, output string) string {
	before, rest, found := strings.Cut(output, totalsPrefix)
	text, after, _ := strings.Cut(rest, "\n")
	var other totals
	if err := json.Unmarshal([]byte(text), &other); found && err != nil {
		t.Errorf("totals of a worker: %v", err)
	}
	s.add(other)
	return strings.TrimSpace(before + after)
}

// usage describes how often the rules have applied.
func (s *totals) usage() string {
	var rules []string
	for _, rule := range slices.Sorted(maps.Keys(s.Rules)) {
		rules = append(rules, fmt.Sprintf("%s %d/%d", rule, s.Rules[rule].Checked, s.Rules[rule].Exempt))
	}
	return "checks/exemptions: " + strings.Join(rules, ", ")
}

// forecasts returns the number of accepted commands that have a forecast, and how many of these were compared with the journal.
func (s *totals) forecasts() (compared, all int) {
	u := s.Rules[forecastHolds]
	return u.Checked, u.Checked + u.Exempt
}

// failures returns what the seeds have failed to show.
func (s *totals) failures(rules []checkertest.Rule) (all []string) {
	if !*lasting && s.Seeds >= coverageSeeds && s.Covered*100 < s.Possible*99 {
		all = append(all, fmt.Sprintf("stop-losses were at the exchange in %d of %d looks, want 99 %%", s.Covered, s.Possible))
	}
	if compared, commands := s.forecasts(); *patient && s.Seeds >= usageSeeds && compared*100 < commands*80 {
		all = append(all, fmt.Sprintf("the forecasts of %d of %d commands were compared, want 80 %%", compared, commands))
	}
	for _, rule := range rules {
		if s.Seeds >= usageSeeds && s.Rules[rule].Checked == 0 {
			all = append(all, fmt.Sprintf("the rule %s never applied in %d seeds", rule, s.Seeds))
		}
	}
	return all
}

// expectedRules returns the rules that the chosen kind of run is made for.
func expectedRules() []checkertest.Rule {
	switch {
	case *crashSize > 0:
		return crashRules
	case *withCharts:
		return chartRules
	case withGrids():
		return gridSeedRules()
	case *owner && *patient:
		return []checkertest.Rule{forecastHolds, forecastHolds + " (orders in flight)", concernsComplete, dryRunIsDry}
	case *owner && *ownCoins:
		return append([]checkertest.Rule{stopsHold, dueIsSold, boughtAsAsked, figuresTrue, soldAsAsked, shownRests}, giftRules...)
	case *owner && *control:
		return controlCounts
	case *owner && withLadders():
		rules := []checkertest.Rule{stopsHold, dueIsSold, boughtAsAsked, figuresTrue, soldAsAsked, shownRests, "profit"}
		return slices.Concat(rules, ladderRules, planRules)
	case *owner && onFutures():
		withoutLimitOrders := slices.DeleteFunc(slices.Clone(ownerRules), func(r checkertest.Rule) bool { return r == ordersStay })
		rules := append(withoutLimitOrders, lessIsLess, stopFirst, stopEnds, passedExits, entersListed, askedLeverage, "profit")
		if atOKX() {
			rules = append(rules, editsEnd)
		}
		return rules
	case *owner && *grids:
		return []checkertest.Rule{stopsHold, dueIsSold, boughtAsAsked, figuresTrue, soldAsAsked, shownRests, endHolds}
	case *owner && *deals:
		return slices.Concat(ownerRules, planRules, []checkertest.Rule{editsEnd})
	case *owner:
		return append(slices.Clone(ownerRules), editsEnd)
	case withLadders():
		return ladderSeedRules()
	case onFutures():
		return futuresRules
	case onPerpetuals():
		return perpetualRules()
	case *pairs, *aimed: // a cell fails by itself unless it is triggered, and aimed faults have their mutants
		return nil
	case *lasting:
		return []checkertest.Rule{"sold", "sold-or-told", "shown-unprotected", "no-buy-orders", "no-false-alarm", nextAttempt}
	case *withSignals:
		return []checkertest.Rule{"executed-once", "signal-ends", "within-cash", "stays-out", "reaches-weights", "traded-adds-up"}
	default:
		return append(checkertest.Rules(), "protected", "no-buy-orders", "no-false-alarm", "one-writer", "sellable", refusalCounts, nextAttempt)
	}
}

// applies counts a case of a rule, and returns !exempt.
func (w *world) applies(rule checkertest.Rule, exempt bool) bool {
	return w.recorder.checker.Applies(rule, exempt)
}

// checks counts a case of a rule that has no exemption.
func (w *world) checks(rule checkertest.Rule) { w.applies(rule, false) }

func TestTotalsAreJudgedOverAllWorkers(t *testing.T) {
	half := totals{Seeds: coverageSeeds / 2, Possible: 100, Covered: 98, Rules: map[checkertest.Rule]checkertest.RuleUsage{"a": {Checked: 1}, "b": {Exempt: 1}}}
	var all totals
	for range 2 {
		all.take(t, half.line()+"\nPASS\n")
	}
	want := []string{"stop-losses were at the exchange in 196 of 200 looks, want 99 %", "the rule b never applied in 100 seeds"}
	if got := all.failures([]checkertest.Rule{"a", "b"}); !slices.Equal(got, want) {
		t.Errorf("failures %q, want %q", got, want)
	}
}
