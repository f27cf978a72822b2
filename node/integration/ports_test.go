package integration_test

import (
	"testing"

	"hedgehog/node/api"
)

func TestNodesTryThePortsOfAllOthers(t *testing.T) {
	t.Parallel()
	c := startRealCluster(t, newExchange(t), "n1", "n2")
	ports, err := c.nodes["n1"].Ports(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if len(ports) != 6 {
		t.Errorf("%d ports, want 3 in each direction: %+v", len(ports), ports)
	}
	from := make(map[string]int)
	for _, p := range ports {
		if from[p.From]++; !p.Open || p.From == p.To {
			t.Errorf("%+v, want an open port of another node", p)
		}
	}
	if ports[0].RoundTripUS <= 0 || ports[0].Profile != "wan" {
		t.Errorf("%+v, want a round trip and the profile wan", ports[0])
	}
	if from["n1"] != 3 || from["n2"] != 3 {
		t.Errorf("tried by %v", from)
	}

	c.stop("n2")
	waitFor(t, "n2 to have left", func() ([]api.PortCheck, bool) {
		ports, err := c.nodes["n1"].Ports(t.Context())
		return ports, err == nil && len(ports) == 0
	})
}
