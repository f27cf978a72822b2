package member

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// HaltRequest asks a node for its HaltReport.
type HaltRequest struct {
	// Index is the log index that the node has to apply first.
	Index uint64 `json:"index"`
}

// HaltReport is what a node knows of halts.
type HaltReport struct {
	Latest  replicated.Halt `json:"latest"`  // see Member.LatestHalt
	Replica replicated.Halt `json:"replica"` // the one in its replicated state
	Index   uint64          `json:"index"`   // of the last command that it has applied
}

// AnswerHalt blocks until this node has applied the log up to the index, and returns its report.
func (m *Member) AnswerHalt(ctx context.Context, r HaltRequest) (HaltReport, error) {
	if err := m.AwaitApplied(ctx, r.Index); err != nil {
		return HaltReport{}, err
	}
	halt, index, err := m.db.Halt(ctx)
	return HaltReport{Latest: m.LatestHalt(), Replica: halt, Index: index}, err
}

// haltReports returns the reports of the nodes that answer within a lease, by name.
func (m *Member) haltReports(ctx context.Context, index uint64) map[string]HaltReport {
	ctx, cancel := context.WithTimeout(ctx, m.config.Timings.Lease.Lease)
	defer cancel()
	nodes, request := []string{m.config.Name}, HaltRequest{Index: index}
	for _, p := range m.Peers() {
		if p.Name != m.config.Name {
			nodes = append(nodes, p.Name)
		}
	}
	answers, errs := AskAll(nodes, func(node string) (report HaltReport, err error) {
		if node == m.config.Name {
			return m.AnswerHalt(ctx, request)
		}
		err = m.Query(ctx, node, HaltPath, request, &report)
		return report, err
	})
	reports := make(map[string]HaltReport)
	for i, node := range nodes {
		if errs[i] != nil {
			m.log.Debug("node does not report its halt", "peer", node, "error", errs[i])
			continue
		}
		reports[node] = answers[i]
	}
	return reports
}

// restoreHalt commits a halt again if it is the latest halt or resume in the reports, and a replica lacks it.
func (m *Member) restoreHalt(ctx context.Context, reports map[string]HaltReport) error {
	suspected, lost := lostHalt(reports)
	if !lost {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	// A replica may merely be behind. After a new entry, it has all that was committed before the reports.
	barrier, err := m.Propose(ctx, replicated.Command{Checkpoint: new(replicated.Checkpoint)})
	if err != nil {
		return fmt.Errorf("restore a halt: %w", err)
	}
	halt, lost := lostHalt(m.haltReports(ctx, barrier.Index))
	if !lost || halt.Time != suspected.Time {
		return nil
	}
	if _, err := m.Propose(ctx, replicated.Command{Halt: &halt}); err != nil {
		return fmt.Errorf("restore a halt: %w", err)
	}
	m.log.Warn("trading halted", "halt", halt.Level, "by", halt.By, "reason", halt.Reason)
	return nil
}

// restoredMark begins the reason of a halt that was committed again.
const restoredMark = "restored from node "

// lostHalt returns the halt to commit if the latest halt or resume in the reports is a halt, and a replica allows trading. It
// keeps its time, so that any later resume supersedes it.
func lostHalt(reports map[string]HaltReport) (halt replicated.Halt, lost bool) {
	var witness string
	selling := false
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		r := reports[node]
		for _, h := range []replicated.Halt{r.Latest, r.Replica} {
			if supersedes(h, halt) {
				halt, witness = h, node
			}
		}
		lost = lost || r.Replica.Level == strategy.NotHalted
		selling = selling || r.Replica.Level == strategy.HaltSell
	}
	if !lost || halt.Level == strategy.NotHalted {
		return replicated.Halt{}, false
	}
	reason := restoredMark + witness
	if halt.Level == strategy.HaltSell && !selling { // the positions may have been opened long after it
		halt.Level, reason = strategy.HaltBuying, reason+" without its sale"
	} else if strings.HasPrefix(halt.Reason, restoredMark) {
		return halt, true
	}
	reason += ", because another node had lost it and no later resume is known"
	if halt.Reason != "" {
		reason += "; " + halt.Reason
	}
	halt.Reason = strings.ToValidUTF8(reason[:min(len(reason), replicated.MaxReason)], "")
	return halt, true
}
