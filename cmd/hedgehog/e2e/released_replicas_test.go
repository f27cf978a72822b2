package e2e_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/node/api"
)

// TestReleasedAndNewNodesNoticeADivergingReplica edits the database of a follower whose leader runs the other release. With only
// two nodes, the difference is found only if both compute a checksum at the leader's checkpoint.
func TestReleasedAndNewNodesNoticeADivergingReplica(t *testing.T) {
	if *releasedProgram == "" {
		t.Skip("make upgrade-check runs it, with the program of a release")
	}
	for role, upgraded := range map[string]string{"released leader": "n2", "released follower": "n1"} {
		t.Run(role, func(t *testing.T) {
			c := openMarket(t, simulatedSymbols)
			c.placeNode = func(m *member) {
				m.bind = commandtest.NodeAddress(t)
				m.http = commandtest.NodeAddress(t)
				m.at = runs(*releasedProgram) // a cluster that a new node has founded would refuse the release
			}
			c.startCluster("n1", "n2") // n1 is the only voter
			c.stop(upgraded)
			c.members[upgraded].at = environment{}
			c.start(upgraded)
			c.awaitMembers(2)
			c.trade()
			reported := func() bool {
				overview, err := c.members["n1"].client.Overview(t.Context())
				return err == nil && slices.ContainsFunc(overview.Issues, func(issue api.Issue) bool {
					return strings.HasPrefix(issue.Text, "Node n2 differs") || strings.HasPrefix(issue.Text, "Node n2 has been rebuilt")
				})
			}
			if reported() {
				t.Fatal("the replicas differ before the edit")
			}
			const edit = `UPDATE books SET settings = json_set(settings, '$.budget', '777')`
			if _, err := openDatabase(t, c.members["n2"].database()).ExecContext(t.Context(), edit); err != nil {
				t.Fatal(err)
			}
			eventuallyWithin(t, 2*timeout, 100*time.Millisecond, "n1 to report the difference", reported)
		})
	}
}
