package app

import (
	"testing"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

func TestOnlyALastingSilenceOfALivingNodeIsWorthAnAlert(t *testing.T) {
	var s silence
	for _, look := range []struct {
		second, started int64
		state           gossip.State
		alert           bool
	}{
		{1, 1, gossip.Alive, false},
		{6, 2, gossip.Alive, false}, // it has restarted
		{11, 2, gossip.Alive, true},
		{12, 3, gossip.Failed, true},
	} {
		members := []member.Node{{Member: gossip.Member{Name: "n2", State: look.state, Meta: gossip.Meta{Started: look.started}}}}
		issues := s.withoutBrief([]api.Issue{{Kind: "node down", Node: "n2"}}, members, time.Unix(look.second, 0))
		if (len(issues) > 0) != look.alert {
			t.Errorf("%+v: issues %v", look, issues)
		}
	}
}
