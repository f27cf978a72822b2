package top

import (
	"io"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/top/toptest"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

// singleScreen returns a screen whose cluster has one member, after a change of that cluster.
func singleScreen(t *testing.T, change func(*api.ClusterStatus)) *screen {
	s, c := newScreen(t, nowhere, 80, 24), toptest.Cluster()
	s.sendAll()
	c.Nodes = c.Nodes[:1]
	change(&c)
	s.send(frame(api.LiveCluster, c, 0), frame(api.LiveEvents, []api.ClusterEvent{{TimeUS: toptest.Noon, Kind: "rules", Symbol: "BTCUSDT", Text: "is halted"}}, 0))
	return s
}

// printed returns the text of the screen's snapshot for a terminal of the width, or for a pipe if that is 0.
func printed(t *testing.T, s *screen, width int) string {
	out := &command.Screen{Width: width}
	if err := command.Write(out, false, nil, func(w io.Writer) { s.snapshot().Write(w, time.UTC) }); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestSingleNodeHidesTheCluster(t *testing.T) {
	s := singleScreen(t, func(*api.ClusterStatus) {})
	s.press("down", "tab", "d")
	commandtest.CheckGolden(t, "single", s.text())
	all := s.text() + printed(t, s, 80)
	for _, key := range []string{"e", "?"} {
		s.press(key)
		all += s.text()
	}
	for _, word := range []string{"leader", "quorum", "NODE", "term ", "epoch", "drain", "assign", "cluster"} {
		if strings.Contains(all, word) {
			t.Errorf("%q is shown in\n%s", word, all)
		}
	}
	if text := printed(t, s, 0); text != printed(t, s, 300) {
		t.Errorf("a pipe gets\n%s\nand a wide terminal\n%s", text, printed(t, s, 300))
	}
}

func TestClusterReturnsWithASecondMemberOrAProblem(t *testing.T) {
	for name, change := range map[string]func(*api.ClusterStatus){
		"alive": func(c *api.ClusterStatus) {
			c.Nodes = append(c.Nodes, api.ClusterNode{Name: "n2", State: api.StateAlive})
		},
		"dead":      func(c *api.ClusterStatus) { c.Nodes = append(c.Nodes, api.ClusterNode{Name: "n2", State: "failed"}) },
		"no quorum": func(c *api.ClusterStatus) { c.Quorum = false },
		"drained":   func(c *api.ClusterStatus) { c.Nodes[0].Draining = true },
	} {
		s := singleScreen(t, change)
		for _, text := range []string{s.text(), printed(t, s, 80)} {
			if !strings.Contains(text, "voters") || !strings.Contains(text, "ROLE") || !strings.Contains(text, "leads term 4") {
				t.Errorf("%s: the cluster is hidden:\n%s", name, text)
			}
		}
	}
}

func TestLargeProfitAndStopLossAreShownWhole(t *testing.T) {
	s, profits := newScreen(t, nowhere, 60, 24), toptest.Profits()
	s.sendAll()
	profits[0].Realized, profits[0].Unrealized = decimal.RequireFromString("-123456789.25"), new(decimal.Zero)
	s.send(profitsMsg(profits[:1]))
	if text := s.text(); !strings.Contains(text, "-123456789.25  UNPROTECTED") {
		t.Errorf("want the whole profit and the missing protection in\n%s", text)
	}
}
