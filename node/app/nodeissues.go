package app

import (
	"fmt"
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

// memberIssues returns the problems with the cluster's members and their quorum. missing are the names of the nodes that
// have not answered.
func (ov *Overview) memberIssues(missing []string) (issues []api.Issue) {
	add := func(severity api.Severity, kind, node, format string, args ...any) {
		issues = append(issues, api.Issue{Severity: severity, Kind: kind, Node: node, Text: fmt.Sprintf(format, args...)})
	}
	now, quorum := ov.now(), ov.member.Raft().Quorum
	started := now.Sub(ov.started) > startupTime
	if !quorum && started {
		add(api.Critical, issueNoLeader, "", "No majority of the voters can be reached, so no node trades: start the missing ones, "+
			"and run 'hedgehog doctor' if that does not help. If their data is permanently lost, see 'hedgehog cluster recover --help'.")
	}
	for _, name := range missing {
		add(api.Warning, issueNode, name, "Node %s does not answer: run 'hedgehog doctor' there.", name)
	}
	for _, n := range ov.member.Members() {
		switch state := api.NodeState(n.State); {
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
		add(api.Critical, issueReplica, "", "The nodes %s do not have the same state, and no majority of the voters agrees. Trading continues, exits included. "+
			"Start missing voters, or run 'hedgehog halt', compare each node's positions and limits with your account, "+
			"and rebuild the wrong nodes with 'hedgehog cluster reset'.", strings.Join(disputed, ", "))
	}
	return issues
}

func olderMajorityIssue(voters []string) api.Issue {
	return api.Issue{Severity: api.Critical, Kind: issueNoLeader, Text: fmt.Sprintf("Most voters (%s) run an earlier release that cannot share a cluster "+
		"with this one. They continue without this node, so what it shows is outdated. Stop all nodes, install this release on each, and start them again.",
		strings.Join(voters, ", "))}
}

const replacedText = "has a new data directory, so its vote counts only after a leader has brought it up to date"

// faultsOf returns why a node cannot do all of its work, and whether it is excluded from the quorum.
func faultsOf(n member.Node, health cluster.Health) (faults []api.NodeFault, excluded bool) {
	if n.State != gossip.Alive {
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
	for _, f := range health.Faults {
		faults = append(faults, api.NodeFault{Kind: string(f.Kind), Text: f.Text})
	}
	return faults, false
}
