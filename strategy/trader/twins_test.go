package trader_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	stories       = flag.Uint64("stories", 1000, "number of stories of TestTwinsAgree; a tenth with -short")
	chosenDetours = flag.String("detour", "", "TestTwinsAgree: only the detours that match this regular expression")
	distance      = flag.Duration("distance", 0, "TestTwinsAgree: the round trip to the exchange, such as 350ms; 0: each story draws one")
	printTraces   = flag.Bool("traces", false, "TestTwinsAgree: print what has happened in a story and in its twin if they differ")
)

// maxExempt is the share of the twins whose comparison may end by an exemption.
const maxExempt = 0.03

// TestTwinsAgree runs each story without a detour, and then with each detour that fits. After each minute, the exchange must have the
// same orders and money for both. So it needs no rule for each feature. A failure prints the story without what it does not need.
func TestTwinsAgree(t *testing.T) { compareTwins(t, *stories, drawStory) }

func compareTwins(t *testing.T, count uint64, draw func(seed uint64) story) {
	chosen := regexp.MustCompile(*chosenDetours)
	if testing.Short() {
		count /= 10
	}
	twins, exempt, found := 0, make(map[string]int), make(map[string]int)
	for seed := *first; seed < *first+count; seed++ {
		s := draw(seed)
		original := tell(t, s, twin{})
		for _, tw := range twinsOf(s) {
			if !chosen.MatchString(tw.detour.name) {
				continue
			}
			v := judge(original, tell(t, s, tw))
			if twins++; v.exempt {
				exempt[v.what]++
			} else if v.what != "" {
				kind := fmt.Sprintf("%s, %s: %s", s.book, tw.detour.name, v.what)
				if found[kind]++; found[kind] == 1 && len(found) <= *most {
					t.Errorf("%s\n%s", kind, describeTwin(t, s, tw, v))
				}
				break // the other twins are likely to show the same
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("%d stories: %s", found[kind], kind)
	}
	all := 0
	for _, reason := range slices.Sorted(maps.Keys(exempt)) {
		all += exempt[reason]
		t.Logf("%d of %d twins are exempt: %s", exempt[reason], twins, reason)
	}
	if *chosenDetours == "" && count >= 100 && float64(all) > maxExempt*float64(twins) {
		t.Errorf("%d of %d twins are exempt, want at most %.0f %%", all, twins, 100*maxExempt)
	}
}

func twinsOf(s story) (twins []twin) {
	r := rand.New(rand.NewPCG(s.seed, 2))
	minutes, variant := r.Uint(), r.IntN(6)
	for _, d := range detours {
		if d.fits == nil || d.fits(s) {
			twins = append(twins, twin{detour: d, minutes: minutes, variant: variant})
		}
	}
	return twins
}

// verdict is the first fault of a run, or the first difference between two. The zero value is none.
type verdict struct {
	minute int
	what   string
	exempt bool // what is the reason why the runs may differ
}

func judge(original, other *storyRun) verdict {
	for n, got := range other.outcomes {
		want := original.outcomes[n]
		if faults := slices.Concat(want.faults, got.faults); len(faults) > 0 {
			return verdict{minute: n, what: faults[0]}
		}
		what := want.difference(got)
		if what == "" {
			continue
		}
		if reason := exemption(original, other, n); reason != "" {
			return verdict{minute: n, what: reason, exempt: true}
		}
		return verdict{minute: n, what: "other " + what}
	}
	return verdict{}
}

// exemption returns why two runs may differ after a minute, or "".
func exemption(original, other *storyRun, n int) string {
	want, got, before := original.outcomes[n], other.outcomes[n], original.outcomes[max(n-1, 0)]
	what, book, inParts := want.difference(got), other.story.book, other.detour.name == "fills in parts"
	step := other.story.minutes[n].step.kind
	onlyExits := what == string(stopOrder) || what == string(limitSale)
	switch {
	case want.told != "" || got.told != "", before.told != "", other.detour.spelling == quantityForAll && other.warned(n):
		return "the user sees an error or a problem"
	case want.filling || got.filling || before.filling, (inParts || step == touchStep) && want.purchases > before.purchases:
		return "a purchase is partly filled"
	case (book == "naive" || book == "dca") && !onlyExits && (other.detour.cancelsBuys || original.settings.BuyTimeout > 0):
		return "a new entry starts from the present price"
	case book == "dca" && what == string(limitPurchase) && want.selling:
		return "dca cancels its purchases only at its next decision after a partial sale"
	case max(want.stops(), got.stops(), before.stops()) >= other.symbol.Filters.MaxNumAlgoOrders:
		return "all stop orders are in use"
	case other.detour.spelling == saleSaidOnce && step == cancelStep:
		return "the user cancels a sale that the script no longer repeats"
	case slices.ContainsFunc(original.outcomes[:n+1], func(o outcome) bool { return o.refusedPurchase }):
		return "the story itself has a refused purchase, which delays others and is retried"
	case (want.justChanged || got.justChanged) && other.story.hasDeadline():
		return "a deadline passes just before the comparison in one run"
	case other.story.buysAndSellsAtOnce(n):
		return "a script's market purchase depends on whether its market sale is faster"
	case other.detour.cancelsBuys && other.story.changesOwnExits(n):
		return "a new stop or target counts only when the buy order is placed again"
	case what == string(stopOrder) && other.story.overridesPurchaseStop(n):
		return "a script's buy order raises the user's stop if it is placed again"
	case other.detour.inSteps && original.filledIn(n, changesSeveral):
		return "a setting sells before the next one is given"
	case want.atLimit && what == string(stopOrder):
		return "a limit sale at the present price cannot form an OCO"
	case original.filledIn(n, touchesSharedPrice):
		return "a small trade fills one of several orders at the same price"
	case book == "grid" && what == string(limitPurchase) && step == touchStep && want.held < smallQuantity && want.fills > before.fills:
		return "a grid follows the small trade that has sold its last coins only if it hears of the fill before the next trade"
	case want.selling && want.held < smallQuantity/2 || got.selling && got.held < smallQuantity/2:
		return "the rest of a limit sale is below the minimum order, so it cannot be placed again"
	case book == "naive" && what == string(limitPurchase) && want.stopped > 0:
		return "naive adds a chunk only if it sees the trade that triggers its stop before the stop's fill"
	default:
		return ""
	}
}

func touchesSharedPrice(s step, o outcome) bool { return s.kind == touchStep && o.sharedPrice }
func changesSeveral(s step, _ outcome) bool     { return len(s.settings) > 1 }

// filledIn reports whether an order has filled in a minute of some kind, up to the last one.
func (r *storyRun) filledIn(last int, kind func(step, outcome) bool) bool {
	for n := 1; n <= last; n++ {
		if kind(r.story.minutes[n].step, r.outcomes[n]) && r.outcomes[n].fills > r.outcomes[n-1].fills {
			return true
		}
	}
	return false
}

// warned reports whether the user has seen a problem in a minute up to the last one.
func (r *storyRun) warned(last int) bool {
	return slices.ContainsFunc(r.outcomes[:last+1], func(o outcome) bool { return o.told != "" })
}

// shorten leaves out the parts of a story and the detours that a verdict does not need.
func shorten(tb testing.TB, s story, t twin, v verdict) (story, twin) {
	keeps := func(shorter story, other twin) bool {
		now := judge(tell(tb, shorter, twin{}), tell(tb, shorter, other))
		if now.what != v.what {
			return false
		}
		s, t = shorter, other
		s.minutes = s.minutes[:now.minute+1]
		return true
	}
	keeps(s, t)
	for n := range s.minutes {
		keeps(s, twin{detour: t.detour, minutes: t.minutes &^ (1 << n), variant: t.variant})
	}
	for again := true; again; {
		again = slices.ContainsFunc(s.shorter(), func(shorter story) bool { return keeps(shorter, t) })
	}
	return s, t
}

func describeTwin(tb testing.TB, s story, t twin, v verdict) string {
	s, t = shorten(tb, s, t, v)
	var text strings.Builder
	if s.moving != nil {
		text.WriteString(s.moving.source())
	}
	for n, m := range s.minutes {
		parts := []string{m.step.String()}
		if len(m.calls) > 0 {
			parts = slices.Insert(parts, 0, fmt.Sprint(m.calls))
		}
		if t.minutes&(1<<n) != 0 {
			parts = append(parts, fmt.Sprintf("<detour, variant %d>", t.variant))
		}
		if line := strings.TrimSpace(strings.Join(parts, " ")); line != "" {
			fmt.Fprintf(&text, "minute %d: %s\n", n, line)
		}
	}
	original, other, last := tell(tb, s, twin{}), tell(tb, s, t), len(s.minutes)-1
	fmt.Fprintf(&text, "story: %s\ntwin:  %s\n", original.outcomes[last], other.outcomes[last])
	fmt.Fprintf(&text, "repeat: go test ./strategy/trader -run Twins -first %d -stories 1 -distance %v -detour '%s' -traces",
		s.seed, s.roundTrip(), t.detour.name)
	if *printTraces {
		fmt.Fprint(&text, "\nthe story:\n", strings.Join(original.trace, "\n"), "\nthe twin:\n", strings.Join(other.trace, "\n"))
	}
	return text.String()
}
