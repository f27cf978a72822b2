package integration_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/cluster/invite"
	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// invite returns a token of the node.
func (r *testNode) invite(t *testing.T, uses int) invite.Token {
	t.Helper()
	made, err := r.Invite(t.Context(), api.InviteRequest{Uses: uses, ExpiresUS: exchange.MicrosOf(time.Now().Add(time.Minute))})
	if err != nil {
		t.Fatal(err)
	}
	token, err := invite.ParseToken(made.Token)
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// request returns a request of a machine on loopback with open ports.
func request(t *testing.T, name string) invite.Request {
	t.Helper()
	ports, err := invite.Listen(t.Context(), "127.0.0.1:0", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ports.Close)
	gossip, peer := ports.Numbers()
	return invite.Request{Node: name, Time: time.Now(), Gossip: gossip, Peer: peer}
}

func TestMachineJoinsWithAToken(t *testing.T) {
	t.Parallel()
	c := startRealCluster(t, newExchange(t), "n1", "n2")
	token := c.nodes["n1"].invite(t, 1)
	answer, err := invite.Ask(t.Context(), token, request(t, "n3"))
	if err != nil {
		t.Fatal(err)
	}
	if answer.Secret != c.secret.Text() || answer.Settings["exchange"] != c.exchange.url || answer.Settings["profile"] != "wan" ||
		len(answer.Members) != 2 || answer.Members["n2"] != c.nodes["n2"].node.Gossip() || len(answer.Unreachable) > 0 {
		t.Errorf("answer %+v", answer)
	}
	if _, err := invite.Ask(t.Context(), token, request(t, "n4")); err == nil || !strings.Contains(err.Error(), "hedgehog cluster invite") {
		t.Errorf("second use of a token for one: %v", err)
	}
}

func TestRemovedNodeCanJoinWithAToken(t *testing.T) {
	t.Parallel()
	c := startRealCluster(t, newExchange(t), "n1", "n2", "n3")
	c.stop("n3")
	waitFor(t, "the removal of n3", func() (error, bool) {
		_, err := c.nodes["n1"].ChangeNode(t.Context(), "remove", api.NodeRequest{Node: "n3"})
		return err, err == nil
	})
	if _, err := invite.Ask(t.Context(), c.nodes["n1"].invite(t, 1), request(t, "n3")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.nodes["n1"].ChangeNode(t.Context(), "readmit", api.NodeRequest{Node: "n3"}); err == nil {
		t.Error("n3 still had to be readmitted")
	}
}

func TestUsedTokenReadmitsNobody(t *testing.T) {
	t.Parallel()
	c := startRealCluster(t, newExchange(t), "n1", "n2", "n3")
	c.stop("n3")
	waitFor(t, "the removal of n3", func() (error, bool) {
		_, err := c.nodes["n1"].ChangeNode(t.Context(), "remove", api.NodeRequest{Node: "n3"})
		return err, err == nil
	})
	token := c.nodes["n1"].invite(t, 1)
	id, err := token.Identity("n3")
	if err != nil {
		t.Fatal(err)
	}
	late, err := id.Dial(t.Context(), peer.Join, token.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer late.Close()
	if _, err := invite.Ask(t.Context(), token, request(t, "n4")); err != nil {
		t.Fatal(err)
	}
	var answer invite.Answer
	if err := errors.Join(json.NewEncoder(late).Encode(request(t, "n3")), json.NewDecoder(late).Decode(&answer)); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(answer.Refusal, "hedgehog cluster invite") {
		t.Errorf("answer to a used token: %+v", answer)
	}
	if _, err := c.nodes["n1"].ChangeNode(t.Context(), "readmit", api.NodeRequest{Node: "n3"}); err != nil {
		t.Errorf("the used token has readmitted n3: %v", err)
	}
}

func TestMachinesThatCannotJoinLearnWhy(t *testing.T) {
	t.Parallel()
	c := startRealCluster(t, newExchange(t), "n1", "n2")
	token := c.nodes["n1"].invite(t, 1)
	for name, test := range map[string]struct {
		change func(*invite.Request)
		want   string // a regular expression; the time in transit changes a difference of clocks
	}{
		"clock ahead":  {func(r *invite.Request) { r.Time = r.Time.Add(3 * time.Hour) }, `is (3h0m0|2h59m\d+)s ahead of`},
		"clock behind": {func(r *invite.Request) { r.Time = r.Time.Add(-72 * time.Hour) }, `is 72h0m\d+s behind`},
		"name taken":   {func(r *invite.Request) { r.Node = "n2" }, "--name"},
		"old data":     {func(r *invite.Request) { r.Cluster = "another" }, "--data-dir"},
	} {
		r := request(t, "n3")
		test.change(&r)
		if _, err := invite.Ask(t.Context(), token, r); err == nil || !regexp.MustCompile(test.want).MatchString(err.Error()) {
			t.Errorf("%s: error %v, want %q in it", name, err, test.want)
		}
	}
	// No refusal has used up the token.
	r := request(t, "n3")
	r.Peer = 1 // closed
	answer, err := invite.Ask(t.Context(), token, r)
	if err != nil || !slices.Equal(answer.Unreachable, []string{"TCP 1"}) {
		t.Errorf("a machine with a closed port: unreachable %q, %v", answer.Unreachable, err)
	}
}

// orders returns the number of orders that the cluster has placed.
func (c *testCluster) orders() int {
	c.t.Helper()
	orders := 0
	for _, symbol := range sixSymbols {
		list, err := c.any().Orders(c.t.Context(), symbol, false, 10_000)
		if err != nil {
			c.t.Fatal(err)
		}
		orders += len(list)
	}
	return orders
}

// portOf returns a port that connects to nodes under a name, with the cluster's first secret.
func (c *testCluster) portOf(name string) *peer.Port {
	c.t.Helper()
	id, err := peer.NewMemberIdentity(c.secret, name, time.Now(), ofThisRelease, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	l, err := networkOf(c.t).Listen(c.t.Context(), "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	port := peer.NewPort(l, networkOf(c.t).Dial, id, discardLog())
	c.t.Cleanup(func() { _ = port.Close() })
	return port
}

func TestSecretIsReplacedWhileTheClusterTrades(t *testing.T) {
	if testing.Short() {
		t.Skip("trades on four nodes for seconds")
	}
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, sixSymbols...), "n1", "n2", "n3", "n4")
		c.startTrading(sixSymbols...)
		c.stop("n4")
		owners := c.owners()
		before, err := c.any().Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		// A machine that has the old secret keeps a connection open.
		outsider := c.portOf("n5")
		address := before.Nodes[0].Peer
		open, err := outsider.Dial(t.Context(), peer.Call, address, "")
		if err != nil {
			t.Fatal(err)
		}
		defer open.Close()

		follower := "n1"
		if before.Leader == follower {
			follower = "n2"
		}
		for _, name := range []string{follower, before.Leader} {
			done, err := c.nodes[name].RotateSecret(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(done.Nodes, []string{"n1", "n2", "n3"}) || !slices.Equal(done.Missing, []string{"n4"}) {
				t.Errorf("rotated %+v", done)
			}
		}

		if err := open.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
			t.Fatal(err)
		}
		if _, err := open.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the connection with the old secret is still open: %v", err)
		}
		if c, err := outsider.Dial(t.Context(), peer.Call, address, ""); !errors.Is(err, peer.ErrOtherSecret) {
			t.Errorf("connecting with the old secret: %v, %v", c, err)
		}
		intruder, err := c.env.OpenGossip(gossip.Config{
			Name: "n5", Bind: "127.0.0.1:0", Key: c.secret.GossipKey(), Meta: gossip.Meta{Peer: "127.0.0.1:1"}, Timing: gossip.LocalTiming(),
		}, discardLog())
		if err != nil {
			t.Fatal(err)
		}
		if err := intruder.Join(t.Context(), []string{c.nodes["n1"].node.Gossip()}); !errors.Is(err, gossip.ErrWrongSecret) {
			t.Errorf("gossip with the old secret: %v", err)
		}
		stopped, stop := context.WithCancel(t.Context())
		stop()
		_ = intruder.Run(stopped)

		placed := c.orders()
		waitFor(t, "orders after the rotation", func() (int, bool) { n := c.orders(); return n, n > placed+10 })
		after, err := c.any().Cluster(t.Context())
		if err != nil || after.Term != before.Term {
			t.Errorf("term %d, %d before: the leader changed, %v", after.Term, before.Term, err)
		}
		for symbol, node := range c.owners() {
			if node != owners[symbol] && owners[symbol] != "n4" && owners[symbol] != "" {
				t.Errorf("%s moved from %s to %s", symbol, owners[symbol], node)
			}
		}

		// A member that was down returns with the new secret; one that restarts has it already.
		saved, err := member.ReadSaved(c.dirs["n1"])
		if err != nil {
			t.Fatal(err)
		}
		if err := (member.Saved{Secrets: saved.Secrets}).Write(c.dirs["n4"]); err != nil {
			t.Fatal(err)
		}
		c.start("n4")
		c.stop("n2")
		c.start("n2")
		c.waitForNodes(4)
	})
}

// Tokens need sockets, and so real time. Of two nodes only one votes, so no stall of the machine causes an election.
func TestMemberThatMissedARotationNeedsANewToken(t *testing.T) {
	if testing.Short() {
		t.Skip("waits seconds for a node that is down")
	}
	t.Parallel()
	c := startRealCluster(t, newExchange(t), "n1", "n2")
	c.stop("n2")
	token := c.nodes["n1"].invite(t, 1)
	if _, err := c.nodes["n1"].RotateSecret(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := invite.Ask(t.Context(), token, request(t, "n3")); err == nil {
		t.Error("a token from before the rotation is still valid")
	}
	err := startError(t, func(config *node.Config) {
		config.Name, config.DataDir, config.Exchange, config.Secret = "n2", c.dirs["n2"], c.exchange.url, c.secret
		config.Join = []string{c.nodes["n1"].node.Gossip()}
	})
	if !strings.Contains(err.Error(), "hedgehog cluster invite") || !strings.Contains(err.Error(), "hedgehog join") {
		t.Errorf("a node with the old secret: %v", err)
	}
	answer, err := invite.Ask(t.Context(), c.nodes["n1"].invite(t, 1), request(t, "n2"))
	if err != nil {
		t.Fatal(err)
	}
	secret, err := peer.ParseSecret(answer.Secret)
	if err != nil || secret == c.secret {
		t.Fatalf("the new member gets the old secret, %v", err)
	}
	if err := (member.Saved{Secrets: []peer.Secret{secret}}).Write(c.dirs["n2"]); err != nil {
		t.Fatal(err)
	}
	c.start("n2")
	c.waitForNodes(2)
}

// changeSecret sends a step of a rotation to a node, as the leader.
func (c *testCluster) changeSecret(cluster api.ClusterStatus, name string, change member.SecretChange) error {
	c.t.Helper()
	port := c.portOf(cluster.Leader)
	i := slices.IndexFunc(cluster.Nodes, func(n api.ClusterNode) bool { return n.Name == name })
	client := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return port.Dial(ctx, peer.Call, cluster.Nodes[i].Peer, name)
	}}}
	defer client.CloseIdleConnections()
	body, err := json.Marshal(change)
	if err != nil {
		c.t.Fatal(err)
	}
	response, err := client.Post("http://"+name+"/secret", "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%s: %s", response.Status, text)
	}
	return nil
}

// A leader that stops in the middle leaves nodes with several secrets.
func TestUnfinishedRotationCanBeRepeated(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newExchange(t), "n1", "n2", "n3")
		status, err := c.any().Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		left, err := peer.NewSecret()
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"n1", "n2", "n3"} {
			steps := []string{"accept"}
			if name != "n2" {
				steps = append(steps, "use")
			}
			for _, step := range steps {
				if err := c.changeSecret(status, name, member.SecretChange{Step: step, Term: status.Term, Secret: left.Text()}); err != nil {
					t.Fatalf("%s %s: %v", step, name, err)
				}
			}
		}
		stale := member.SecretChange{Step: "only", Term: status.Term - 1, Secret: left.Text()}
		if err := c.changeSecret(status, "n1", stale); err == nil {
			t.Error("a node obeys a former leader")
		}
		c.stop("n2")
		c.start("n2")
		c.waitForNodes(3)
		done, err := c.any().RotateSecret(t.Context())
		if err != nil || len(done.Nodes) != 3 || len(done.Missing) != 0 {
			t.Fatalf("rotated %+v, %v", done, err)
		}
		for name, dir := range c.dirs {
			saved, err := member.ReadSaved(dir)
			if err != nil || len(saved.Secrets) != 1 || slices.Contains(saved.Secrets, left) || slices.Contains(saved.Secrets, c.secret) {
				t.Errorf("%s accepts %d secrets, or an old one, %v", name, len(saved.Secrets), err)
			}
		}
	})
}
