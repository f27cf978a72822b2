package quorum_test

import (
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/cluster/quorum"
)

// viewOf returns a view of the voters, in which each has sent a report. Faults are "a-b" for a broken link, "a:disk" and
// "a:exchange". "a?" takes the report of a away.
func viewOf(voters string, faults ...string) quorum.View {
	v := quorum.View{Voters: strings.Split(voters, ""), Nodes: strings.Split(voters, ""), Reports: make(map[string]quorum.Report)}
	for _, name := range v.Nodes {
		v.Reports[name] = quorum.Report{}
	}
	for _, f := range faults {
		node, r := f[:1], v.Reports[f[:1]]
		switch f[1:] {
		case ":disk":
			r.Stalled = []string{node}
		case ":exchange":
			r.NoOrders = true
		case "?":
			delete(v.Reports, node)
			continue
		default:
			r.Unreachable = append(r.Unreachable, f[2:])
		}
		v.Reports[node] = r
	}
	return v
}

func TestLeaderAndTolerance(t *testing.T) {
	for _, test := range []struct {
		voters, faults     string
		successors, needed string // of the leader a
		tolerance          int
	}{
		{voters: "a", needed: "a"},
		{voters: "a", faults: "a:disk"},
		{voters: "abc", tolerance: 1},
		{voters: "abcde", tolerance: 2},
		{voters: "abc", faults: "a:disk", successors: "bc", needed: "bc"},
		{voters: "abc", faults: "b-a c-a", successors: "bc", needed: "bc"},
		{voters: "abc", faults: "a:disk a-c c?", successors: "bc", needed: "bc"},
		{voters: "abc", faults: "a:disk b? c?", needed: "bc"},
		{voters: "abc", faults: "b? c?", tolerance: 1},
		{voters: "abc", faults: "a:disk b:disk c:disk"},
		{voters: "abc", faults: "a:disk b-c"},
		{voters: "abc", faults: "a-b", needed: "c"},
		{voters: "abc", faults: "b-c", needed: "a"},
		{voters: "abc", faults: "a:exchange", tolerance: 1},
		{voters: "abc", faults: "a:exchange b:exchange", needed: "c"},
		{voters: "abc", faults: "a:exchange b:exchange a-c", successors: "bc", needed: "bc"},
		{voters: "abc", faults: "a:exchange b:exchange c:exchange", tolerance: 1},
		{voters: "abc", faults: "a:exchange c:exchange b-a b-c"},
		{voters: "abcde", faults: "a:disk", successors: "bcde", tolerance: 1},
	} {
		v := viewOf(test.voters, strings.Fields(test.faults)...)
		successors, needed := strings.Join(v.Successors("a"), ""), strings.Join(v.Needed(), "")
		if successors != test.successors || needed != test.needed || v.Tolerance() != test.tolerance {
			t.Errorf("%+v: got the successors %q, the needed nodes %q and the tolerance %d", test, successors, needed, v.Tolerance())
		}
	}
}

func TestNonVoterCanSendTheOrders(t *testing.T) {
	v := viewOf("abcd", "a:exchange", "b:exchange", "c:exchange")
	v.Voters = v.Voters[:3]
	if needed := v.Needed(); !slices.Equal(needed, []string{"d"}) || v.Successors("a") != nil {
		t.Errorf("needed nodes %v and successors %v, want d and none", needed, v.Successors("a"))
	}
}

// The test tries all sets of five voters.
func TestToleranceIsExactAndASuccessorStays(t *testing.T) {
	const voters = "abcde"
	var possible []string
	for i, a := range voters {
		possible = append(possible, fmt.Sprintf("%c:disk", a))
		for _, b := range voters[:i] {
			possible = append(possible, fmt.Sprintf("%c-%c", a, b))
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		faults := rapid.SliceOfN(rapid.SampledFrom(possible), 0, 6).Draw(t, "faults")
		works := func(set uint) bool {
			has := func(node byte) bool { return set>>(node-'a')&1 == 1 }
			return bits.OnesCount(set) >= 3 && !slices.ContainsFunc(faults, func(f string) bool { return has(f[0]) && (f[1] == ':' || has(f[2])) })
		}
		want := len(voters)
		for failed := range uint(32) {
			survives := false
			for set := range uint(32) {
				survives = survives || set&failed == 0 && works(set)
			}
			if !survives {
				want = min(want, max(0, bits.OnesCount(failed)-1))
			}
		}
		v := viewOf(voters, faults...)
		if got := v.Tolerance(); got != want {
			t.Errorf("tolerance %d, want %d", got, want)
		}
		for _, next := range v.Successors("a") {
			if again := v.Successors(next); again != nil {
				t.Errorf("the successor %s hands over to %v", next, again)
			}
		}
	})
}

func TestBrokenLinkIsBlamedOnOneEnd(t *testing.T) {
	for faults, want := range map[string]map[string][]string{
		"":        {},
		"a-b":     {"b": {"a"}},
		"b-c":     {"c": {"b"}},
		"b-a c-a": {"a": {"b", "c"}},
	} {
		if got := viewOf("abc", strings.Fields(faults)...).BrokenLinks("a"); !maps.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%q: %v, want %v", faults, got, want)
		}
	}
}

func TestInvalidReportIsRefused(t *testing.T) {
	check := func(name string) error {
		if name != "a" {
			return errors.New("invalid name")
		}
		return nil
	}
	bad := []string{"\x1b"}
	for _, r := range []quorum.Report{{Leader: bad[0]}, {Unreachable: bad}, {Stalled: bad}, {Silent: bad}, {Silent: slices.Repeat([]string{"a"}, 1001)}} {
		if r.Validate(check) == nil {
			t.Errorf("%.80v is valid", fmt.Sprint(r))
		}
	}
	if err := (quorum.Report{Leader: "a", Stalled: []string{"a"}}).Validate(check); err != nil {
		t.Error(err)
	}
}
