package problems

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange/human/phrase"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/strategy/audit"
)

// startupTime is how long a node has to find the other nodes and the leader before it reports them as missing.
const startupTime = 10 * time.Second

// maintenanceTime is how long a node can be stopped before that is an issue.
const maintenanceTime = 5 * time.Minute

// Members is what a node knows of the others.
type Members struct {
	Self   string
	Uptime time.Duration
	Quorum bool
	Nodes  []member.Node
	// Missing are the names of the nodes that have not answered, and Broken those with which each has no working connection.
	Missing []string
	Broken  map[string][]string
	// These are the results of the methods in package member with the same names.
	Disputed, OlderMajority []string
	UnreachableLeader       string
	Isolation               member.Isolation
	Installing              bool
}

// IsNodeDown reports whether a problem says that a node has failed, was stopped or does not answer.
func IsNodeDown(i api.Issue) bool { return i.Kind == api.IssueNode }

// issues returns the problems with the cluster's members.
func (m *Members) issues(now time.Time) (issues []api.Issue) {
	add := func(severity api.Severity, kind, node, format string, args ...any) {
		issues = append(issues, api.Issue{Severity: severity, Kind: kind, Node: node, Text: fmt.Sprintf(format, args...)})
	}
	started := m.Uptime > startupTime
	for _, n := range m.Nodes {
		switch state := api.NodeState(n.State); {
		case n.Meta.Failure != "":
			add(api.Warning, api.IssueNode, n.Name,
				"Node %s "+phrase.EndedWithError+": %s. Remove the cause, and restart it.", n.Name, n.Meta.Failure)
		case n.State == gossip.Alive && slices.Contains(m.Missing, n.Name):
			add(api.Warning, api.IssueNode, n.Name, "Node %s does not answer: run 'hedgehog doctor' there.", n.Name)
		case len(m.Broken[n.Name]) > 0:
			add(api.Warning, api.IssueNetwork, n.Name,
				"Node %s %s: run 'hedgehog doctor' to check the ports and the network.", n.Name, BrokenText(m.Broken[n.Name]))
		case n.Heard: // its broken link is reported once it has lasted
		case state == api.StateFailed && (n.Meta.Started != 0 || started):
			add(api.Warning, api.IssueNode, n.Name,
				"Node %s has failed: restart it, or remove it with 'hedgehog cluster remove %[1]s'.", n.Name)
		case state == api.StateLeft && now.Sub(n.Since) > maintenanceTime:
			add(api.Warning, api.IssueNode, n.Name,
				"Node %s was stopped more than %s ago: start it, or remove it with 'hedgehog cluster remove %[1]s'.",
				n.Name, maintenanceTime)
		case n.Refused != nil:
			add(api.Warning, api.IssueRefused, n.Name, "Node %s %s.", n.Name, n.Refused)
		case n.Replaced() && !m.Quorum && started:
			add(api.Warning, api.IssueRefused, n.Name, "Node %s %s.", n.Name, ReplacedText)
		}
		if text := restartsText(n.Restarts); text != "" {
			add(api.Warning, api.IssueRestarts, n.Name, "Node %s %s. Check its log, disk and memory.", n.Name, text)
		}
		if len(n.Differs) > 0 {
			add(api.Critical, api.IssueReplica, n.Name, "Node %s %s.", n.Name, member.DiffersText(n.Differs))
		}
	}
	if len(m.Disputed) > 0 {
		add(api.Critical, api.IssueReplica, "", "The nodes %s do not have the same state, and no majority of the voters agrees. "+
			"None is excluded or rebuilt, and a halt that any of them has stays in force. "+
			"Start missing voters, or run 'hedgehog halt', compare each node's positions and limits with your account, "+
			"and rebuild the wrong nodes with 'hedgehog cluster reset'.", strings.Join(m.Disputed, ", "))
	}
	return issues
}

// The numbers of restarts within gossip.RestartWindow that are a problem.
const (
	manyCrashes  = 3
	manyRestarts = 6 // planned ones too: a failing liveness probe ends a node with SIGTERM
)

// restartsText describes a node's restarts if they are a problem, and otherwise returns "". A single one after an error is,
// because a supervisor can restart the node before anyone has seen that it was down.
func restartsText(r gossip.Restarts) (text string) {
	if r.Unplanned < manyCrashes && r.Count < manyRestarts && r.Failure == "" {
		return ""
	}
	text = "has restarted"
	if r.Count > 1 {
		text = fmt.Sprintf("has restarted %d times within %.0f minutes", r.Count, gossip.RestartWindow.Minutes())
	}
	if r.Failure != "" {
		text += ". It had ended with this error: " + r.Failure
	}
	return text
}

// BrokenText says that a node cannot reach others. Like ReplacedText, it continues a sentence about the node.
func BrokenText(others []string) string {
	return "has no working connection with " + strings.Join(others, ", ")
}

// ReplacedText says that member.Node.Replaced is true.
const ReplacedText = "has a new data directory, so its vote counts only after a leader has brought it up to date"

// withoutLeader returns the issues to report, given those derived from the replicated state and those of the node itself.
// Without a leader that state may be outdated, and the node may not know whether the others are down or trade without it.
func (m *Members) withoutLeader(issues, own []api.Issue) []api.Issue {
	self, isolation := m.Self, m.Isolation
	critical := func(kind, node, format string, args ...any) api.Issue {
		return api.Issue{Severity: api.Critical, Kind: kind, Node: node, Text: fmt.Sprintf(format, args...)}
	}
	switch older, unreachable := m.OlderMajority, m.UnreachableLeader; {
	case len(older) > 0:
		return []api.Issue{critical(api.IssueNoLeader, "",
			"Most voters (%s) run an earlier release that cannot share a cluster with this one. They continue "+
				"without this node, so what it shows is outdated. Stop all nodes, install this release on each, and start them again.",
			strings.Join(older, ", "))}
	case unreachable != "":
		return append(issues, critical(api.IssueIsolated, self,
			"Node %s cannot reach the leader %s, which is alive. It owns no symbols and accepts no changes, "+
				"but other nodes can continue. Run 'hedgehog doctor' to check the ports and the network.", self, unreachable))
	case m.Quorum:
		return issues
	case m.Installing: // the node hears the leader, and has the fault "behind"
		return own
	case m.Uptime <= startupTime:
		return append(issues, api.Issue{Severity: api.Notice, Kind: api.IssueNoLeader,
			Text: "Node " + self + " has just started, and has no leader yet."})
	case isolation.Leader != "":
		return append(slices.Clip(own), critical(api.IssueIsolated, self,
			"Node %s is isolated from the leader %s. The other nodes continue without it, "+
				"so what it shows is outdated. Run 'hedgehog doctor' there.", self, isolation.Leader))
	case isolation.Isolated() && isolation.Recent:
		return append(issues, critical(api.IssueNoLeader, "", "Node %s has no leader at the moment, and waits for one.", self))
	case isolation.Isolated():
		return append(doubted(issues, self), critical(api.IssueNoLeader, "",
			"Node %s is isolated: it cannot reach a majority of the voters. If %s are running, "+
				"they continue without it: run 'hedgehog doctor'. If they are down, trading has stopped until you start them.",
			self, strings.Join(isolation.Unheard, " and ")))
	case len(m.Nodes) == 1 && m.Nodes[0].Replaced():
		return append(issues, critical(api.IssueNoLeader, "",
			"Node %s does not trade, because the file raft/directory-id in its data directory is damaged or from another directory. "+
				"Stop the node, run 'hedgehog cluster recover', and start it again.", self))
	default:
		return append(issues, critical(api.IssueNoLeader, "",
			"No majority of the voters works together, so no node trades: start the missing ones, "+
				"and run 'hedgehog doctor' if that does not help. If their data is permanently lost, "+
				"see 'hedgehog cluster recover --help'."))
	}
}

// doubted returns the problems of a node whose state is outdated if other nodes continue. Each of their orders would be a
// difference between its books and the exchange, so all differences become one problem.
func doubted(issues []api.Issue, self string) (kept []api.Issue) {
	var differing []string
	for _, i := range issues {
		switch {
		case i.Kind == string(audit.Orders), i.Kind == string(audit.Coins), i.Kind == string(audit.Positions):
			differing = append(differing, i.Symbol)
			continue
		case i.Symbol != "":
			i.Text += fmt.Sprintf(" Node %s is isolated, so this may be outdated.", self)
		}
		kept = append(kept, i)
	}
	if slices.Sort(differing); len(differing) > 0 {
		kept = append(kept, api.Issue{Severity: api.Critical, Kind: api.IssueNoLeader,
			Text: fmt.Sprintf("The exchange has changed in %s since node %s lost contact. "+
				"That is expected if the other nodes continue; if not, check these positions at the exchange.",
				strings.Join(slices.Compact(differing), ", "), self)})
	}
	return kept
}
