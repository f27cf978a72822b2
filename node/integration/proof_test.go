package integration_test

import (
	"testing"

	"hedgehog/node"
	"hedgehog/node/api/access"
)

func TestNodeProvesThatItKnowsAToken(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := startNode(t, func(c *node.Config) { c.SimSymbols = []string{"XRPUSDT"} })
		token := n.createToken(t, "root", "admin")
		for secret, want := range map[access.Secret]bool{token: true, access.NewToken(): false} {
			conn, err := networkOf(t).Dial(t.Context(), "tcp", n.node.Address().String())
			if err != nil {
				t.Fatal(err)
			}
			if s, proven, err := n.withToken(t, secret).Probe(t.Context(), conn); err != nil || proven != want {
				t.Errorf("session %+v, proven %t, %v; want %t", s, proven, err, want)
			}
			_ = conn.Close()
		}
	})
}
