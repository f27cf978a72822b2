package app

import (
	"fmt"
	"strings"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// Kinds of issues with the health of a node, besides issueKey, issueExchange and issueDisk.
const (
	issueStream   = "stream"
	issueDatabase = "database"
	issueUnstable = "unstable node"
)

// health returns the health of this node.
func (st *Status) health() cluster.Health { return st.member.Health()[st.member.Name()] }

// Unready returns the reasons why the node cannot do its work.
func (st *Status) Unready() []string {
	reasons := []string{}
	info := st.exchangeStatus()
	if !info.Ready {
		reason := "the exchange's symbols are not known yet"
		if info.Error != "" {
			reason += ": " + info.Error
		}
		reasons = append(reasons, reason)
	}
	for _, f := range st.health().Faults {
		// A node without an API key can be meant only to vote and to answer queries.
		if f.Kind != cluster.FaultAccount && (f.Kind != cluster.FaultExchange || info.Ready) {
			reasons = append(reasons, f.Text)
		}
	}
	if _, member := st.member.State().Members[st.member.Name()]; !member {
		reasons = append(reasons, "the node is not a member of a cluster yet")
	}
	if parts := st.member.Differs(); len(parts) > 0 {
		reasons = append(reasons, "the node "+member.DiffersText(parts))
	}
	if !st.member.Raft().Quorum {
		reasons = append(reasons, member.ErrNoLeader.Error())
	}
	if leader := st.member.Contacts().UnreachableLeader(); leader != "" {
		reasons = append(reasons, "the leader "+leader+" cannot be reached")
	}
	return reasons
}

// takeover returns a sentence on whether healthier nodes take over this node's symbols, or "" if the node has no leader.
func (st *Status) takeover() string {
	if !st.member.Raft().Quorum {
		return ""
	}
	if st.member.HasSuccessor() {
		return " Healthier nodes take over."
	}
	return " No healthier node is available."
}

// healthIssues returns the issues for the faults of this node. The findings of the key check describe the others.
func (st *Status) healthIssues() (issues []api.Issue) {
	node, h := st.member.Name(), st.health()
	for _, f := range h.Faults {
		add := func(severity api.Severity, kind, format string) {
			text := fmt.Sprintf(format, node, strings.TrimSuffix(f.Text, "."))
			issues = append(issues, api.Issue{Severity: severity, Kind: kind, Node: node, Text: text, Since: exchange.MicrosOf(f.Since)})
		}
		switch f.Kind {
		case cluster.FaultExchange:
			add(api.Critical, issueExchange, "Node %s cannot send orders: %s."+st.takeover()+
				" Check its network, and whether the exchange is down or has banned its address.")
		case cluster.FaultStream:
			if h.Rank() < cluster.NoOrders { // otherwise the cause is the same
				add(api.Warning, issueStream, "Node %s misses trades or order updates: %s."+st.takeover()+
					" Check that its firewall and proxy allow websockets.")
			}
		case cluster.FaultStalled:
			add(api.Critical, issueDatabase, "Node %s cannot trade reliably: %s."+st.takeover()+" Check its disk and its load.")
		case cluster.FaultDatabase:
			if !h.Has(cluster.FaultStalled) { // otherwise the cause is the same
				add(api.Critical, issueDatabase, "Node %s cannot store market data: %s."+st.takeover()+" Check its disk.")
			}
		case cluster.FaultDisk:
			add(api.Warning, issueDisk, "Node %s is running out of disk space: %s. Trading continues. Free up disk space.")
		case cluster.FaultUnstable:
			add(api.Warning, issueUnstable, "Node %s is unstable: %s. Check its load, memory and network. A restart ends the wait.")
		case cluster.FaultAccount, cluster.FaultKey:
		}
	}
	return issues
}
