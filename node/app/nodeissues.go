package app

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// startupTime is how long a node has to find the other nodes and the leader before it reports them as missing.
const startupTime = 10 * time.Second

// maintenanceTime is how long a node can be stopped before that is an issue.
const maintenanceTime = 5 * time.Minute

// memberIssues returns the problems with the cluster's members. missing are the names of the nodes that
// have not answered.
func (ov *Overview) memberIssues(missing []string) (issues []api.Issue) {
	add := func(severity api.Severity, kind, node, format string, args ...any) {
		issues = append(issues, api.Issue{Severity: severity, Kind: kind, Node: node, Text: fmt.Sprintf(format, args...)})
	}
	now, quorum := ov.now(), ov.member.Raft().Quorum
	started := now.Sub(ov.started) > startupTime
	broken := ov.member.Contacts().BrokenLinks()
	for _, n := range ov.member.Members() {
		switch state := api.NodeState(n.State); {
		case n.State == gossip.Alive && slices.Contains(missing, n.Name):
			add(api.Warning, issueNode, n.Name, "Node %s does not answer: run 'hedgehog doctor' there.", n.Name)
		case len(broken[n.Name]) > 0:
			add(api.Warning, issueNetwork, n.Name, "Node %s %s: run 'hedgehog doctor' to find the closed port.", n.Name, brokenText(broken[n.Name]))
		case n.Heard: // its broken link is reported once it has lasted
		case state == api.StateFailed && (n.Meta.Started != 0 || started):
			add(api.Warning, issueNode, n.Name, "Node %s has failed: restart it, or remove it with 'hedgehog cluster remove %[1]s'.", n.Name)
		case state == api.StateLeft && now.Sub(n.Since) > maintenanceTime:
			add(api.Warning, issueNode, n.Name, "Node %s was stopped more than %s ago: start it, or remove it with 'hedgehog cluster remove %[1]s'.", n.Name, maintenanceTime)
		case n.Refused != nil:
			add(api.Warning, issueRefused, n.Name, "Node %s %s.", n.Name, n.Refused)
		case n.Replaced() && !quorum && started:
			add(api.Warning, issueRefused, n.Name, "Node %s %s.", n.Name, replacedText)
		}
		if len(n.Differs) > 0 {
			add(api.Critical, issueReplica, n.Name, "Node %s %s.", n.Name, member.DiffersText(n.Differs))
		}
	}
	if disputed := ov.member.Disputed(); len(disputed) > 0 {
		add(api.Critical, issueReplica, "", "The nodes %s do not have the same state, and no majority of the voters agrees. None is excluded or rebuilt, and a halt that any of them has stays in force. "+
			"Start missing voters, or run 'hedgehog halt', compare each node's positions and limits with your account, "+
			"and rebuild the wrong nodes with 'hedgehog cluster reset'.", strings.Join(disputed, ", "))
	}
	return issues
}

func brokenText(others []string) string {
	return "has no working connection with " + strings.Join(others, ", ")
}

const replacedText = "has a new data directory, so its vote counts only after a leader has brought it up to date"

// faultsOf returns why a node cannot do all of its work, and whether it is excluded from the quorum. broken are the nodes with
// which it has no working connection, and silent is true if it does not answer the leader.
func faultsOf(n member.Node, health cluster.Health, broken []string, silent bool) (faults []api.NodeFault, excluded bool) {
	if n.State != gossip.Alive && !n.Heard {
		return nil, false
	}
	switch {
	case n.Refused != nil:
		faults = append(faults, api.NodeFault{Kind: "refused", Text: "it " + n.Refused.Error()})
	case n.Replaced():
		faults = append(faults, api.NodeFault{Kind: "rejoining", Text: "it " + replacedText})
	case len(n.Differs) > 0:
		faults = append(faults, api.NodeFault{Kind: "replica", Text: "it " + member.DiffersText(n.Differs)})
	}
	if len(faults) > 0 {
		return faults, true // it gets no lease, so its health is outdated
	}
	if len(broken) > 0 {
		faults = append(faults, api.NodeFault{Kind: issueNetwork, Text: "it " + brokenText(broken)})
	}
	if silent {
		faults = append(faults, api.NodeFault{Kind: "silent", Text: "it does not confirm the leader's log entries, so its vote does not count"})
	}
	for _, f := range health.Faults {
		faults = append(faults, api.NodeFault{Kind: string(f.Kind), Text: f.Text})
	}
	return faults, silent
}
