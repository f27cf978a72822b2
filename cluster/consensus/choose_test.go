package consensus_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/cluster/consensus"
)

// parseServers parses a list of servers such as "a* b", where a is a voter and b is
// not. The address of a is at-a.
func parseServers(text string) []consensus.Server {
	var servers []consensus.Server
	for _, word := range strings.Fields(text) {
		name, voter := strings.CutSuffix(word, "*")
		servers = append(servers, consensus.Server{Name: name, Address: "at-" + name, Voter: voter})
	}
	return servers
}

func formatServers(servers []consensus.Server) string {
	words := make([]string, len(servers))
	for i, s := range servers {
		words[i] = s.Name
		if s.Voter {
			words[i] += "*"
		}
	}
	return strings.Join(words, " ")
}

func set(text string) map[string]bool {
	m := make(map[string]bool)
	for _, name := range strings.Fields(text) {
		m[name] = true
	}
	return m
}

func addresses(text string) map[string]string {
	m := make(map[string]string)
	for _, name := range strings.Fields(text) {
		m[name] = "at-" + name
	}
	return m
}

// online returns the nodes with the addresses, by name.
func online(addresses map[string]string) (nodes []consensus.Node) {
	for name, address := range addresses {
		nodes = append(nodes, consensus.Node{Name: name, Address: address})
	}
	return nodes
}

func TestChooseServers(t *testing.T) {
	for _, c := range []struct{ name, current, alive, gone, leader, want string }{
		{"a single node is a voter", "a*", "a", "", "a", "a*"},
		{"one of two nodes is a voter", "a*", "a b", "", "a", "a* b"},
		{"three nodes are voters", "a* b", "a b c", "", "a", "a* b* c*"},
		{"three of four nodes are voters", "a* b* c*", "a b c d", "", "a", "a* b* c* d"},
		{"five nodes are voters", "a* b* c* d", "a b c d e", "", "a", "a* b* c* d* e*"},
		{"at most five nodes are voters", "a* b* c* d* e*", "a b c d e f g", "", "a", "a* b* c* d* e* f g"},
		{"an online non-voter replaces an offline voter", "a* b* c* d", "a b d", "", "a", "a* b* c d*"},
		{"members are preferred to new nodes", "a* b* c* d", "a b d aa", "", "a", "a* aa b* c d*"},
		{"an offline voter keeps its vote without a replacement", "a* b* c*", "a b", "", "a", "a* b* c*"},
		{"two offline voters of five keep their votes", "a* b* c* d* e*", "a b c", "", "a", "a* b* c* d* e*"},
		{"one of two offline voters is replaced", "a* b* c* d* e*", "a b c f", "", "a", "a* b* c* d* e f*"},
		{"a returning node is a non-voter if there are five voters", "a* b* c* d* e* f", "a b c d e f", "", "a", "a* b* c* d* e* f"},
		{"a returning node becomes a voter again", "a* b* c", "a b c", "", "a", "a* b* c*"},
		{"a gone node is removed", "a* b* c*", "a b", "c", "a", "a* b"},
		{"a gone node is removed even if it is online", "a* b* c*", "a b c", "c", "b", "a b*"},
		{"the leader keeps its vote", "a* b* c* d*", "a b c d", "", "d", "a* b* c d*"},
		{"an offline non-voter is kept", "a* b", "a", "", "a", "a* b"},
		{"the number of voters is made odd", "a* b*", "a b", "", "b", "a b*"},
		{"nothing changes if nobody can vote", "a* b*", "", "a b", "a", "a* b*"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := consensus.ChooseServers(parseServers(c.current), online(addresses(c.alive)), set(c.gone), c.leader)
			if formatServers(got) != c.want {
				t.Fatalf("got %s, want %s", formatServers(got), c.want)
			}
		})
	}
}

// parseNodes parses a list such as "a b:east c- d! e+". b is in the zone east, c is draining, d must not vote, and e has
// a new directory.
func parseNodes(text string) (nodes []consensus.Node) {
	for _, word := range strings.Fields(text) {
		name, zone, _ := strings.Cut(strings.TrimRight(word, "-!+"), ":")
		n := consensus.Node{Name: name, Address: "at-" + name, Zone: zone, Draining: strings.HasSuffix(word, "-"), Ineligible: strings.HasSuffix(word, "!")}
		if strings.HasSuffix(word, "+") {
			n.Directory = "new"
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func TestChooseServersConsidersZonesDrainsAndDirectories(t *testing.T) {
	for _, c := range []struct{ name, current, online, want string }{
		{"no zone has a majority", "a* b* c* d* e* f g", "a:x b:x c:x d:y e:y f:z g:z", "a* b* c d* e* f* g"},
		{"three voters are in three zones", "a* b* c* d", "a:x b:x c:y d:z", "a* b c* d*"},
		{"an online node in a full zone is better than an offline voter", "a* b* c* d", "a:x b:x d:x", "a* b* c d*"},
		{"the only voter hands over its vote", "a* b", "a- b", "a b*"},
		{"a draining voter is not needed by the other two", "a* b* c*", "a- b c", "a* b* c*"},
		{"a spare node replaces a draining voter", "a* b* c* d", "a b- c d", "a* b c* d*"},
		{"the node that stays gets the quorum", "a* b* c*", "a- b- c", "a b c*"},
		{"the quorum does not depend on a draining node while one is offline", "a* b* c*", "a b-", "a* b c"},
		{"nothing changes if all are draining", "a* b* c*", "a- b- c-", "a* b* c*"},
		{"a draining node replaces an offline voter", "a* b* c* d", "a b d-", "a* b* c d*"},
		{"an ineligible node loses its vote to a spare node", "a* b* c* d", "a b! c d", "a* b c* d*"},
		{"an ineligible leader loses its vote without a replacement", "a* b* c*", "a! b c", "a b* c"},
		{"a node with a new directory is a newcomer", "a* b* c* d", "a b+ c d", "a* b c* d*"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := consensus.ChooseServers(parseServers(c.current), parseNodes(c.online), nil, "a")
			if formatServers(got) != c.want {
				t.Fatalf("got %s, want %s", formatServers(got), c.want)
			}
			if again := consensus.ChooseServers(got, parseNodes(c.online), nil, "a"); !slices.Equal(again, got) {
				t.Fatalf("%s changes to %s", formatServers(got), formatServers(again))
			}
		})
	}
}

func TestChooseServersPrefersAddressesOfOnlineNodes(t *testing.T) {
	current := parseServers("a* b* c*")
	alive := map[string]string{"a": "at-a", "b": "moved", "d": "at-c"}
	got := consensus.ChooseServers(current, online(alive), nil, "a")
	want := []consensus.Server{{Name: "a", Address: "at-a", Voter: true}, {Name: "b", Address: "moved", Voter: true}, {Name: "d", Address: "at-c", Voter: true}}
	if !slices.Equal(got, want) {
		t.Fatalf("got %+v, want %+v: c is offline and d has its address", got, want)
	}
}

// situation is the input of ChooseServers.
type situation struct {
	current []consensus.Server
	alive   map[string]string
	gone    map[string]bool
	leader  string
}

func drawSituation(t *rapid.T) situation {
	s := situation{alive: make(map[string]string), gone: make(map[string]bool)}
	names := rapid.Permutation(strings.Split("abcdefgh", "")).Draw(t, "names")
	for i, name := range names[:rapid.IntRange(1, len(names)).Draw(t, "size")] {
		switch rapid.SampledFrom([]string{"voter", "follower", "new"}).Draw(t, name) {
		case "voter":
			s.current = append(s.current, consensus.Server{Name: name, Address: "at-" + name, Voter: true})
		case "follower":
			s.current = append(s.current, consensus.Server{Name: name, Address: "at-" + name})
		}
		if rapid.Bool().Draw(t, name+" alive") {
			s.alive[name] = fmt.Sprintf("now-%d", i)
		}
		if rapid.IntRange(0, 4).Draw(t, name+" gone") == 0 {
			s.gone[name] = true
		}
	}
	for _, m := range s.current {
		if m.Voter && s.alive[m.Name] != "" && !s.gone[m.Name] {
			s.leader = m.Name
		}
	}
	return s
}

func TestChooseServersKeepsQuorumLeaderAndMembers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawSituation(t)
		got := consensus.ChooseServers(s.current, online(s.alive), s.gone, s.leader)
		if s.leader == "" {
			return // no voter is online
		}
		if err := consensus.ValidateServers(got); err != nil {
			t.Fatal(err)
		}
		voters, alive, seatsWithout := 0, 0, 0
		for _, g := range got {
			if s.gone[g.Name] {
				t.Fatalf("%s should be removed", g.Name)
			}
			if at := s.alive[g.Name]; at != "" && at != g.Address {
				t.Fatalf("%s is at %s", g.Name, at)
			}
			switch {
			case g.Voter && s.alive[g.Name] != "":
				voters, alive = voters+1, alive+1
			case g.Voter:
				voters, seatsWithout = voters+1, seatsWithout+1
			case s.alive[g.Name] != "" && seatsWithout > 0:
				t.Fatalf("%s could replace an offline voter", g.Name)
			}
			if g.Name == s.leader && !g.Voter {
				t.Fatalf("the leader %s lost its vote", g.Name)
			}
		}
		if voters%2 != 1 || voters > consensus.MaxVoters {
			t.Fatalf("%d voters", voters)
		}
		if had, of := quorumOf(s.current, s.alive, s.gone); had > of/2 && alive <= voters/2 {
			t.Fatalf("%d of %d voters are online, before %d of %d", alive, voters, had, of)
		}
		for _, m := range s.current {
			if !s.gone[m.Name] && !slices.ContainsFunc(got, func(g consensus.Server) bool { return g.Name == m.Name }) {
				t.Fatalf("%s was dropped", m.Name)
			}
		}
	})
}

// quorumOf returns the number of voters that are online and not to be removed, and of
// all voters.
func quorumOf(servers []consensus.Server, alive map[string]string, gone map[string]bool) (there, all int) {
	for _, s := range servers {
		if s.Voter {
			all++
			if alive[s.Name] != "" && !gone[s.Name] {
				there++
			}
		}
	}
	return there, all
}

func TestChooseServersIsIdempotent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawSituation(t)
		once := consensus.ChooseServers(s.current, online(s.alive), s.gone, s.leader)
		twice := consensus.ChooseServers(once, online(s.alive), s.gone, s.leader)
		if s.leader != "" && !slices.Equal(once, twice) {
			t.Fatalf("%s, then %s", formatServers(once), formatServers(twice))
		}
		shuffled := rapid.Permutation(s.current).Draw(t, "order")
		if other := consensus.ChooseServers(shuffled, online(s.alive), s.gone, s.leader); s.leader != "" && !slices.Equal(once, other) {
			t.Fatalf("%s, in another order %s", formatServers(once), formatServers(other))
		}
	})
}

// apply makes a step, as the library would.
func apply(t *rapid.T, servers []consensus.Server, kind string, s consensus.Server) []consensus.Server {
	servers = slices.Clone(servers)
	at := slices.IndexFunc(servers, func(o consensus.Server) bool { return o.Name == s.Name })
	switch {
	case kind == "add" && at < 0:
		servers = append(servers, consensus.Server{Name: s.Name, Directory: s.Directory, Address: s.Address})
	case at >= 0 && servers[at].Directory != s.Directory:
		t.Fatalf("%s %+v, which has another directory in %+v", kind, s, servers)
	case kind == "add" && !servers[at].Voter:
		servers[at].Address = s.Address
	case kind == "promote" && at >= 0:
		servers[at] = consensus.Server{Name: s.Name, Directory: s.Directory, Address: s.Address, Voter: true}
	case kind == "demote" && at >= 0:
		servers[at].Voter = false
	case kind == "remove" && at >= 0 && !servers[at].Voter:
		servers = slices.Delete(servers, at, at+1)
	default:
		t.Fatalf("%s %+v in %+v", kind, s, servers)
	}
	if err := consensus.ValidateServers(servers); err != nil {
		t.Fatalf("%s %+v: %v", kind, s, err)
	}
	return servers
}

func drawGroup(t *rapid.T, label string) []consensus.Server {
	names := rapid.Permutation(strings.Split("abcdef", "")).Draw(t, label)
	at := rapid.Permutation(strings.Split("123456", "")).Draw(t, label+" addresses")
	group := make([]consensus.Server, rapid.IntRange(1, len(names)).Draw(t, label+" size"))
	for i := range group {
		group[i] = consensus.Server{Name: names[i], Address: at[i], Voter: i == 0 || rapid.Bool().Draw(t, "vote")}
	}
	return group
}

func TestMembershipStepsReachTheWantedGroup(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		current, want := drawGroup(t, "current"), drawGroup(t, "want")
		leader := current[0].Name
		healthy := set("a b c d e f")
		for range 100 {
			kind, s := consensus.NextStep(current, want, leader, healthy)
			if kind == "transfer leadership to" {
				leader = s.Name
				continue
			}
			if kind == "done" {
				byName := func(a, b consensus.Server) int { return cmp.Compare(a.Name, b.Name) }
				slices.SortFunc(current, byName)
				slices.SortFunc(want, byName)
				if !slices.Equal(current, want) {
					t.Fatalf("finished with %+v, want %+v", current, want)
				}
				return
			}
			if kind == "wait for" && leaderBlocksAddress(leader, current, want) {
				return // the leader must be removed first
			}
			current = apply(t, current, kind, s)
		}
		t.Fatalf("not finished after 100 steps: %+v, want %+v", current, want)
	})
}

// leaderBlocksAddress reports whether the leader is to be removed while another server
// needs its address.
func leaderBlocksAddress(leader string, current, want []consensus.Server) bool {
	has := func(list []consensus.Server, ok func(consensus.Server) bool) bool {
		return slices.ContainsFunc(list, ok)
	}
	return !has(want, func(w consensus.Server) bool { return w.Name == leader }) &&
		has(current, func(s consensus.Server) bool {
			return s.Name == leader && has(want, func(w consensus.Server) bool { return w.Address == s.Address })
		})
}

func TestMembershipStepsNeverLoseTheQuorum(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		current, want := drawGroup(t, "current"), drawGroup(t, "want")
		leader := current[0].Name
		healthy := map[string]bool{leader: true}
		for _, name := range strings.Split("abcdef", "") {
			healthy[name] = healthy[name] || rapid.Bool().Draw(t, name)
		}
		for range 100 {
			if !majority(current, healthy) {
				return // no step could be committed
			}
			kind, s := consensus.NextStep(current, want, leader, healthy)
			switch kind {
			case "done", "wait for":
				return
			case "transfer leadership to":
				if !healthy[s.Name] {
					t.Fatalf("leadership is transferred to %s, which does not respond", s.Name)
				}
				return
			}
			current = apply(t, current, kind, s)
			if !majority(current, healthy) {
				t.Fatalf("%s %s leaves %+v with %v", kind, s.Name, current, healthy)
			}
		}
		t.Fatal("not finished after 100 steps")
	})
}

func majority(servers []consensus.Server, healthy map[string]bool) bool {
	voters, there := 0, 0
	for _, s := range servers {
		if s.Voter {
			voters++
			if healthy[s.Name] {
				there++
			}
		}
	}
	return there > voters/2
}

func TestANewVoterIsPromotedBeforeTheOfflineOneIsDemoted(t *testing.T) {
	current, want := parseServers("a* b* c* d"), parseServers("a* b* c d*")
	var steps []string
	for range 2 {
		kind, s := consensus.NextStep(current, want, "a", set("a b d"))
		steps = append(steps, kind+" "+s.Name)
		for i := range current {
			if current[i].Name == s.Name {
				current[i].Voter = s.Voter
			}
		}
	}
	if got := strings.Join(steps, ", "); got != "promote d, demote c" {
		t.Fatal(got)
	}
}
