package integration_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hedgehog/node/api"
)

func TestEveryNodeListsEveryElection(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, "XRPUSDT"), "n1", "n2", "n3")
		var want []string
		note := func() {
			s, err := c.nodes["n2"].Cluster(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			want = append(want, fmt.Sprintf("%s leads term %d", s.Leader, s.Term))
		}
		transfer := func(to string) {
			if _, err := c.nodes["n2"].ChangeNode(t.Context(), "transfer-leader", api.NodeRequest{Node: to}); err != nil {
				t.Fatal(err)
			}
			note()
		}
		note()
		time.Sleep(3 * time.Second) // until all vote
		c.stop("n3")
		transfer("n2")
		transfer("n1")
		transfer("n2")
		for _, name := range []string{"n3", "n1"} { // then n1 has forgotten what it saw
			if c.nodes[name] != nil {
				c.stop(name)
			}
			c.start(name)
			time.Sleep(3 * time.Second)
		}
		for name, n := range c.nodes {
			events, err := n.ClusterEvents(t.Context(), 100, api.Page{})
			var got []string
			for _, e := range events {
				if e.Kind == "leader" {
					got = append(got, e.Node+" "+e.Text)
				}
			}
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("%s lists %q, %v; want %q", name, got, err, want)
			}
		}
	})
}
