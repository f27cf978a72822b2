package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// The numbers of problems, and of symbols or nodes for each, that a summary names. One more is stored, to tell that there were others.
const (
	maxProblems = 10
	maxNames    = 3
)

// Problem sums up the issues of one kind for the daily summary.
type Problem struct {
	Kind     string       `json:"kind"`
	Severity api.Severity `json:"severity"`        // the most urgent
	Names    []string     `json:"names,omitempty"` // symbols or nodes
	// From is when it first began, and Seen when that was recorded. To is when it last ended, or 0 while it lasts.
	From exchange.Micros `json:"from"`
	Seen exchange.Micros `json:"seen"`
	To   exchange.Micros `json:"to,omitempty"`
	// Returns is how often it has come back.
	Returns int `json:"returns,omitempty"`
}

// Problems has the most urgent problems first. Its methods return copies, since the committed State shares it.
type Problems []Problem

// after returns the problems without those that the summary of a time has covered. One that lasts is then recorded anew.
func (ps Problems) after(summary exchange.Micros) Problems {
	return slices.DeleteFunc(slices.Clone(ps), func(p Problem) bool { return max(p.Seen, p.To) <= summary })
}

// with returns the problems updated to the current issues. It leaves out notices, and events from before the last summary.
func (ps Problems) with(issues []api.Issue, now, summary exchange.Micros) Problems {
	ps = slices.Clone(ps)
	for n := range ps {
		ps[n].To = cmp.Or(ps[n].To, now)
	}
	for _, i := range issues {
		since := cmp.Or(i.Since, now)
		if i.Severity == api.Notice || api.IsEvent(i.Kind) && since <= summary {
			continue
		}
		n := slices.IndexFunc(ps, func(p Problem) bool { return p.Kind == i.Kind })
		if n < 0 {
			n, ps = len(ps), append(ps, Problem{Kind: i.Kind, Severity: i.Severity, From: since, Seen: now})
		}
		p := &ps[n]
		if p.To != 0 && since.Time().Sub(p.To.Time()) > detectTime { // a new leader may only have needed time to detect it
			p.Returns++
		}
		p.To = 0
		if urgency(i.Severity) < urgency(p.Severity) {
			p.Severity = i.Severity
		}
		if name := cmp.Or(i.Symbol, i.Node); name != "" && len(p.Names) <= maxNames && !slices.Contains(p.Names, name) {
			p.Names = append(slices.Clip(p.Names), name)
		}
	}
	slices.SortStableFunc(ps, func(a, b Problem) int { return cmp.Compare(urgency(a.Severity), urgency(b.Severity)) })
	return ps[:min(len(ps), maxProblems+1)]
}

// lines describes the problems, with times in the zone of now.
func (ps Problems) lines(now time.Time) (lines []string) {
	clock := func(t exchange.Micros) string {
		local := t.Time().In(now.Location())
		if local.YearDay() != now.YearDay() {
			return local.Format("Jan 2 15:04")
		}
		return local.Format("15:04")
	}
	for n, p := range ps {
		if n == maxProblems {
			return append(lines, "There were further problems")
		}
		what := strings.TrimSpace(p.Kind + " " + strings.Join(p.Names[:min(len(p.Names), maxNames)], ", "))
		if len(p.Names) > maxNames {
			what += " and others"
		}
		when := "from " + clock(p.From) + " to " + clock(p.To)
		if api.IsEvent(p.Kind) {
			when = "first at " + clock(p.From)
		} else if p.To == 0 {
			when = "since " + clock(p.From) + ", not solved"
		}
		if p.Returns > 0 {
			when = fmt.Sprintf("%d times, %s", p.Returns+1, when)
		}
		lines = append(lines, fmt.Sprintf("Problem: %s (%s)", what, when))
	}
	return lines
}
