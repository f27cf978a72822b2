package monitor

import (
	"hedgehog/cluster"
	"hedgehog/node/member"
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
