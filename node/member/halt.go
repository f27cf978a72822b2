package member

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hedgehog/cluster"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// Halts remembers the latest halt or resume outside the replicated state, and commits a halt again if a replica has lost it.
// Its exported methods are safe for concurrent use.
type Halts struct {
	self, dataDir string
	lease         time.Duration
	db            *replicated.DB
	calls         *rpc
	cluster       func() (id string)
	peers         func() []cluster.Peer
	propose       proposer
	awaitApplied  func(ctx context.Context, index uint64) error
	log           *slog.Logger

	known atomic.Pointer[knownHalt]
}

// HaltRequest asks a node for its HaltReport.
type HaltRequest struct {
	// Index is the log index that the node has to apply first.
	Index uint64 `json:"index"`
}

// HaltReport is what a node knows of halts.
type HaltReport struct {
	Latest  replicated.Halt `json:"latest"`  // see Halts.Latest
	Replica replicated.Halt `json:"replica"` // the one in its replicated state
	Index   uint64          `json:"index"`   // of the last command that it has applied
}

// AnswerHalt blocks until this node has applied the log up to the index, and returns its report.
func (hs *Halts) AnswerHalt(ctx context.Context, r HaltRequest) (HaltReport, error) {
	if err := hs.awaitApplied(ctx, r.Index); err != nil {
		return HaltReport{}, err
	}
	halt, index, err := hs.db.Halt(ctx)
	return HaltReport{Latest: hs.Latest(), Replica: halt, Index: index}, err
}

// reports returns the reports of the nodes that answer within a lease, by name.
func (hs *Halts) reports(ctx context.Context, index uint64) map[string]HaltReport {
	ctx, cancel := context.WithTimeout(ctx, hs.lease)
	defer cancel()
	nodes, request := []string{hs.self}, HaltRequest{Index: index}
	for _, p := range hs.peers() {
		if p.Name != hs.self {
			nodes = append(nodes, p.Name)
		}
	}
	answers, errs := AskAll(nodes, func(node string) (report HaltReport, err error) {
		if node == hs.self {
			return hs.AnswerHalt(ctx, request)
		}
		err = hs.calls.Query(ctx, node, HaltPath, request, &report)
		return report, err
	})
	reports := make(map[string]HaltReport)
	for i, node := range nodes {
		if errs[i] != nil {
			hs.log.Debug("node does not report its halt", "peer", node, "error", errs[i])
			continue
		}
		reports[node] = answers[i]
	}
	return reports
}

// restore commits a halt again if it is the latest halt or resume in the reports, and a replica lacks it.
func (hs *Halts) restore(ctx context.Context, reports map[string]HaltReport) error {
	suspected, lost := lostHalt(reports)
	if !lost {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	// A replica may merely be behind. After a new entry, it has all that was committed before the reports.
	barrier, err := hs.propose(ctx, replicated.Command{Checkpoint: new(replicated.Checkpoint)})
	if err != nil {
		return fmt.Errorf("restore a halt: %w", err)
	}
	halt, lost := lostHalt(hs.reports(ctx, barrier.Index))
	if !lost || halt.Time != suspected.Time {
		return nil
	}
	if _, err := hs.propose(ctx, replicated.Command{Halt: &halt}); err != nil {
		return fmt.Errorf("restore a halt: %w", err)
	}
	hs.log.Warn("trading halted", "halt", halt.Level, "by", halt.By, "reason", halt.Reason)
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
