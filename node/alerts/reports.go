package alerts

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy/audit"
)

const (
	// maxIssues bounds the size of the State. Further issues are reported when others are solved, or
	// replace less urgent ones.
	maxIssues = 40
	// maxRecent bounds Reports.Last. Further issues can be repeated within the interval.
	maxRecent = 160
	// maxReasons bounds Issue.Reasons.
	maxReasons = 6
	// settleTime is how long an issue has to be gone before it is solved.
	settleTime = 30 * time.Second
	// detectTime is how long a node that has started can take to detect a critical issue again.
	detectTime = 90 * time.Second
)

// Issue is an issue of the cluster that people know about or will be told.
type Issue struct {
	Severity api.Severity `json:"severity"`
	Kind     string       `json:"kind"`
	Symbol   string       `json:"symbol,omitempty"`
	Node     string       `json:"node,omitempty"`
	Subject  string       `json:"subject,omitempty"`
	// From and To are when the issue was there. To is 0 as long as it is.
	From exchange.Micros `json:"from"`
	To   exchange.Micros `json:"to,omitempty"`
	// Reported is set when people know that the issue is there.
	Reported bool `json:"reported,omitempty"`
	// Texts is how many texts of the issue people know. Earlier releases did not store it.
	Texts int `json:"texts,omitempty"`
	// Reasons has the latest values of api.Issue.Reason since it began. Earlier releases did not store them.
	Reasons []string `json:"reasons,omitempty"`
	// Repeated is set if the issue was reported again within the interval. Then its end waits for the interval instead.
	Repeated bool `json:"repeated,omitempty"`

	sold        bool      // the position of an issue that was not sold is known to have ended
	recovering  bool      // see awaitRecovery
	earliestEnd time.Time // it is not reported as solved before
}

// issueID identifies an issue.
type issueID struct{ kind, symbol, node, subject string }

func idOf(i api.Issue) issueID { return issueID{i.Kind, i.Symbol, i.Node, i.Subject} }
func (i Issue) id() issueID    { return issueID{i.Kind, i.Symbol, i.Node, i.Subject} }
func (i issueID) String() string {
	return strings.Join(strings.Fields(i.kind+" "+i.symbol+" "+i.node), " ")
}

// repeatKey is the same for alerts that repeat each other. It is a hash, to keep the State small.
func (i Issue) repeatKey() string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Append(nil, i.Severity, " ", i.id(), i.Subject)))
}

// settling reports whether the issue is gone, but may still return.
func (i Issue) settling(now time.Time) bool {
	return i.To != 0 && (now.Sub(i.To.Time()) < settleTime || now.Before(i.earliestEnd) || i.recovering)
}

// endLine returns the line about an issue that is gone. A sale is solved only if its position has ended.
func (i Issue) endLine(now time.Time, zone *time.Location) string {
	from, to, layout := i.From.Time().In(zone), i.To.Time().In(zone), "15:04"
	if now.Sub(from) >= 24*time.Hour {
		layout = "Jan 2 15:04"
	}
	what := fmt.Sprintf("%s (%s to %s)", strings.TrimSuffix(i.id().String()+", "+i.Subject, ", "), from.Format(layout), to.Format(layout+" MST"))
	if i.Kind == string(audit.Exits) && !i.sold {
		return "No longer due: " + what + ". The position may still be open: check 'hedgehog positions'."
	}
	return "Solved: " + what
}

// confirmSales finds out whether the positions have ended whose sales are no longer overdue.
func (r *Reports) confirmSales(ctx context.Context, c Cluster) {
	for n := range r.Issues {
		i := &r.Issues[n]
		if i.Kind != string(audit.Exits) || i.To == 0 || i.sold {
			continue
		}
		open, err := c.Positions(ctx, api.PositionsQuery{Symbol: i.Symbol})
		i.sold = err == nil && !slices.ContainsFunc(open, func(p *api.Position) bool {
			return i.Subject == "" || i.Subject == api.PositionSubject(p.Book, p.Number)
		})
	}
}

// Reports has what people have been told about issues.
type Reports struct {
	// Issues has those that are there, and those that are solved but not reported as such.
	Issues []Issue `json:"issues,omitempty"`
	// Last is when the last message about each issue was sent, by repeatKey, if that is less than the interval ago.
	// Release 0.5 has kinds as keys; they match no issue and expire.
	Last map[string]exchange.Micros `json:"last,omitempty"`
}

func (r Reports) clone() Reports { return Reports{slices.Clone(r.Issues), maps.Clone(r.Last)} }

// sentAsCritical reports whether people have received a critical alert about an issue, and no message that it is solved.
func (r Reports) sentAsCritical(id issueID) bool {
	return slices.ContainsFunc(r.Issues, func(i Issue) bool { return i.id() == id && i.Reported && i.Severity == api.Critical })
}

// awaitDetection keeps the critical issues open until a node with this start time would have detected them again.
func (r *Reports) awaitDetection(started time.Time) {
	for n := range r.Issues {
		if i := &r.Issues[n]; i.Severity == api.Critical {
			i.earliestEnd = started.Add(detectTime)
		}
	}
}

// awaitRecovery delays the message that an outage has ended while it has symptoms, or while that of another node is settling.
// The delay ends after recoveryTime.
func (r *Reports) awaitRecovery(now time.Time, symptoms bool) {
	endedWithin := func(i Issue, d time.Duration) bool {
		return i.Kind == api.IssueExchange && i.To != 0 && now.Sub(i.To.Time()) < d
	}
	waits := symptoms || slices.ContainsFunc(r.Issues, func(i Issue) bool { return endedWithin(i, settleTime) })
	for n := range r.Issues {
		r.Issues[n].recovering = waits && endedWithin(r.Issues[n], recoveryTime)
	}
}

// observe updates the issues to those that are there, and returns how many there are above maxIssues.
func (r *Reports) observe(now time.Time, issues []api.Issue) (left int) {
	present := make(map[issueID]api.Severity, len(issues)) // the most urgent one of each issue
	for _, i := range issues {
		if s, exists := present[idOf(i)]; !exists || urgency(i.Severity) < urgency(s) {
			present[idOf(i)] = i.Severity
		}
	}
	for n := range r.Issues {
		i := &r.Issues[n]
		severity, exists := present[i.id()]
		delete(present, i.id())
		switch {
		case exists:
			if urgency(severity) < urgency(i.Severity) {
				i.Reported, i.Repeated = false, false
			}
			i.Severity, i.To = severity, 0
		case i.To == 0:
			i.To = exchange.MicrosOf(now)
		}
	}
	for _, i := range issues {
		severity, isNew := present[idOf(i)]
		if !isNew {
			continue
		}
		added := Issue{
			Kind: i.Kind, Symbol: i.Symbol, Node: i.Node, Subject: i.Subject,
			Severity: severity, From: cmp.Or(i.Since, exchange.MicrosOf(now)),
		}
		if len(r.Issues) < maxIssues {
			r.Issues = append(r.Issues, added)
		} else if replaced := r.leastUrgent(severity); replaced != nil {
			if replaced.To == 0 {
				left++
			}
			*replaced = added
		} else {
			continue
		}
		delete(present, idOf(i))
	}
	r.noteReasons(issues)
	return left + len(present)
}

// noteReasons has an issue reported again if it has a new cause, so that a standing warning hides no other.
func (r *Reports) noteReasons(issues []api.Issue) {
	present := make(map[issueID][]string)
	for _, i := range issues {
		if id := idOf(i); i.Reason != "" && len(present[id]) < maxReasons {
			present[id] = append(present[id], i.Reason)
		}
	}
	for n := range r.Issues {
		i := &r.Issues[n]
		reasons := present[i.id()]
		isNew := func(reason string) bool { return !slices.Contains(i.Reasons, reason) }
		if !slices.ContainsFunc(reasons, isNew) {
			continue
		}
		if len(i.Reasons) > 0 {
			i.Reported, i.Repeated = false, false
		}
		gone := slices.DeleteFunc(slices.Clone(i.Reasons), func(reason string) bool { return slices.Contains(reasons, reason) })
		all := slices.Concat(gone, reasons)
		i.Reasons = all[max(0, len(all)-maxReasons):]
	}
}

// leastUrgent returns the least urgent issue below a severity, a solved one if possible, or nil.
func (r *Reports) leastUrgent(above api.Severity) *Issue {
	var least *Issue
	for n := range r.Issues {
		i := &r.Issues[n]
		if urgency(i.Severity) <= urgency(above) {
			continue
		}
		if least == nil || i.To != 0 && least.To == 0 || (i.To != 0) == (least.To != 0) && urgency(i.Severity) > urgency(least.Severity) {
			least = i
		}
	}
	return least
}

// urgency is lower for more urgent severities.
func urgency(s api.Severity) int {
	return slices.Index([]api.Severity{api.Critical, api.Warning, api.Notice}, s)
}

// take returns the lines of the message that is due, which may be none, and records them as reported.
// linesOf has the lines that describe the issues that are there.
func (r *Reports) take(now time.Time, c Config, linesOf map[issueID][]string) []string {
	maps.DeleteFunc(r.Last, func(_ string, last exchange.Micros) bool { return now.Sub(last.Time()) >= c.Interval })
	var lines, solved []string
	told := make(map[string]exchange.Micros)
	var kept []Issue
	for _, i := range slices.SortedStableFunc(slices.Values(r.Issues), func(a, b Issue) int {
		return cmp.Compare(urgency(a.Severity), urgency(b.Severity))
	}) {
		_, tooSoon := r.Last[i.repeatKey()]
		texts := len(linesOf[i.id()]) // 0 if the issue is gone
		isNew := !i.Reported || texts > max(i.Texts, 1)
		failsAgain := tooSoon && !i.Reported && i.To == 0 && (i.Symbol == "" || i.Subject != "") // people believe that it works
		switch {
		case c.isQuiet(now, i.Severity), tooSoon && (isNew && !failsAgain || i.Repeated), !isNew && i.To == 0, i.settling(now):
			if i.To == 0 {
				i.Texts = min(i.Texts, texts)
			}
			kept = append(kept, i)
			continue
		case i.To == 0:
			lines = append(lines, linesOf[i.id()]...)
			if len(lines) > texts && fitting(lines) < len(lines) { // the next message has it
				kept = append(kept, i)
				continue
			}
			i.Reported, i.Texts, i.Repeated = true, texts, failsAgain
			kept = append(kept, i)
		default:
			if api.IsEvent(i.Kind) && i.Reported {
				continue
			}
			if solved = append(solved, i.endLine(now, c.Location)); i.Reported {
				continue
			}
		}
		if len(r.Last)+len(told) < maxRecent {
			told[i.repeatKey()] = exchange.MicrosOf(now)
		}
	}
	r.Issues = kept
	if r.Last == nil {
		r.Last = told
	} else {
		maps.Copy(r.Last, told)
	}
	return append(lines, solved...)
}
