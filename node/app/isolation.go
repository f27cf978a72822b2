package app

import (
	"fmt"
	"slices"
	"strings"

	"hedgehog/node/api"
	"hedgehog/strategy/audit"
)

// withoutLeader returns the issues to report, given those derived from the replicated state and those of the node itself.
// Without a leader that state may be outdated, and the node may not know whether the others are down or trade without it.
func (ov *Overview) withoutLeader(issues, own []api.Issue) []api.Issue {
	self, isolation := ov.member.Name(), ov.member.Contacts().Isolation()
	critical := func(kind, node, format string, args ...any) api.Issue {
		return api.Issue{Severity: api.Critical, Kind: kind, Node: node, Text: fmt.Sprintf(format, args...)}
	}
	switch older, unreachable := ov.member.OlderMajority(), ov.member.Contacts().UnreachableLeader(); {
	case len(older) > 0:
		return []api.Issue{critical(issueNoLeader, "", "Most voters (%s) run an earlier release that cannot share a cluster with this one. They continue "+
			"without this node, so what it shows is outdated. Stop all nodes, install this release on each, and start them again.", strings.Join(older, ", "))}
	case unreachable != "":
		return append(issues, critical(issueIsolated, self, "Node %s cannot reach the leader %s, which is alive. It owns no symbols and accepts no changes, "+
			"but other nodes can continue. Run 'hedgehog doctor' to find the closed port.", self, unreachable))
	case ov.member.Raft().Quorum:
		return issues
	case ov.now().Sub(ov.started) <= startupTime:
		return append(issues, api.Issue{Severity: api.Notice, Kind: issueNoLeader, Text: "Node " + self + " has just started, and has no leader yet."})
	case isolation.Leader != "":
		return append(slices.Clip(own), critical(issueIsolated, self, "Node %s is isolated from the leader %s. The other nodes continue without it, "+
			"so what it shows is outdated. Run 'hedgehog doctor' there.", self, isolation.Leader))
	case isolation.Isolated() && isolation.Recent:
		return append(issues, critical(issueNoLeader, "", "Node %s has no leader at the moment, and waits for one.", self))
	case isolation.Isolated():
		return append(doubted(issues, self), critical(issueNoLeader, "", "Node %s is isolated: it cannot reach a majority of the voters. If %s are running, "+
			"they continue without it: run 'hedgehog doctor'. If they are down, trading has stopped until you start them.", self, strings.Join(isolation.Unheard, " and ")))
	default:
		return append(issues, critical(issueNoLeader, "", "No majority of the voters works together, so no node trades: start the missing ones, "+
			"and run 'hedgehog doctor' if that does not help. If their data is permanently lost, see 'hedgehog cluster recover --help'."))
	}
}

// doubted returns the problems of a node whose state is outdated if other nodes continue. Each of their orders would be a
// difference between its books and the exchange, so all differences become one problem.
func doubted(issues []api.Issue, self string) (kept []api.Issue) {
	var differing []string
	for _, i := range issues {
		switch {
		case i.Kind == string(audit.Orders), i.Kind == string(audit.Coins):
			differing = append(differing, i.Symbol)
			continue
		case i.Symbol != "":
			i.Text += fmt.Sprintf(" Node %s is isolated, so this may be outdated.", self)
		}
		kept = append(kept, i)
	}
	if slices.Sort(differing); len(differing) > 0 {
		kept = append(kept, api.Issue{Severity: api.Critical, Kind: issueNoLeader, Text: fmt.Sprintf("The exchange has changed in %s since node %s lost contact. "+
			"That is expected if the other nodes continue; if not, check these positions at the exchange.", strings.Join(slices.Compact(differing), ", "), self)})
	}
	return kept
}
