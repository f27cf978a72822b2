package admin

import (
	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/node/api"
	"hedgehog/node/app/problems"
	"hedgehog/node/member"
)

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
		faults = append(faults, api.NodeFault{Kind: "rejoining", Text: "it " + problems.ReplacedText})
	case len(n.Differs) > 0:
		faults = append(faults, api.NodeFault{Kind: "replica", Text: "it " + member.DiffersText(n.Differs)})
	}
	if len(faults) > 0 {
		return faults, true // it gets no lease, so its health is outdated
	}
	if len(broken) > 0 {
		faults = append(faults, api.NodeFault{Kind: "network", Text: "it " + problems.BrokenText(broken)})
	}
	if silent {
		faults = append(faults, api.NodeFault{Kind: "silent", Text: "it does not confirm the leader's log entries, so its vote does not count"})
	}
	for _, f := range health.Faults {
		faults = append(faults, api.NodeFault{Kind: string(f.Kind), Text: f.Text})
	}
	return faults, silent
}
