package integration_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// pacedReplica applies ten commands a second, so that requests meet each of the past states.
type pacedReplica struct {
	consensus.StateMachine
	test context.Context // virtual time would stand still if the node stopped during a pause
}

func (r pacedReplica) ApplyBatch(commands []consensus.Command) (answers []any) {
	for i := range commands {
		_ = exchange.Sleep(r.test, 100*time.Millisecond)
		answers = append(answers, r.StateMachine.ApplyBatch(commands[i:i+1])...)
	}
	return answers
}

// applySlowly affects the nodes that start afterwards.
func (c *testCluster) applySlowly() {
	open := c.env.OpenConsensus
	c.env.OpenConsensus = func(
		config consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger,
	) (member.Consensus, error) {
		return open(config, pacedReplica{m, c.t.Context()}, l, d, log)
	}
}

func TestNodeThatCatchesUpGrantsNoAccessOfThePast(t *testing.T) {
	for _, how := range []string{"restarted", "reset"} {
		t.Run(how, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startClusterWith(t, newExchange(t), atFixedAddress, "n1", "n2", "n3")
				c.waitForVoters("n1", "n2", "n3")
				c.stop("n3")
				n1 := c.nodes["n1"]
				root := n1.createToken(t, "root", "admin")
				n1.SetToken(root)
				revoked := n1.createToken(t, "former", "admin")
				if err := n1.RevokeToken(t.Context(), "former"); err != nil {
					t.Fatal(err)
				}
				if how == "reset" {
					c.reset("n3")
				}
				c.applySlowly()
				c.open("n3", "n1")
				n3 := c.nodes["n3"]
				for range 200 {
					for _, token := range []access.Secret{"", revoked} {
						stranger := n3.withToken(t, token)
						if _, err := stranger.Account(t.Context()); err == nil && how == "reset" {
							t.Fatal("a stranger has read the account")
						}
						_, _ = stranger.CreateToken(t.Context(), api.NewToken{Name: "uninvited", Role: "admin"})
					}
					time.Sleep(30 * time.Millisecond)
				}
				n3.SetToken(root)
				n3.createToken(t, "invited", "read")
				if tokens, err := n1.Tokens(t.Context()); err != nil || len(tokens) != 2 {
					t.Errorf("tokens %+v, %v; want root and invited", tokens, err)
				}
			})
		})
	}
}

func TestNodeThatHasNeverCaughtUpStaysClosedAfterARestart(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newExchange(t), atFixedAddress, "n1")
		faults, open := new(nodeFaults), c.env.OpenCalls
		faults.callsFail.Store(true) // it gets entries, but cannot find out whether they are all
		c.env.OpenCalls = func(p member.Port, address func(string) (string, error)) member.Calls {
			return faultyCalls{open(p, address), faults}
		}
		c.dirs["n2"] = t.TempDir()
		c.open("n2", "n1")
		time.Sleep(5 * time.Second)
		c.stop("n2")
		c.stop("n1")
		c.open("n2")
		if _, err := c.nodes["n2"].Account(t.Context()); !hasStatus(err, http.StatusServiceUnavailable) {
			t.Errorf("account: %v, want 503", err)
		}
	})
}

func TestRestartedNodeWithoutALeaderServesItsOwner(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newExchange(t), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		root := c.nodes["n3"].createToken(t, "root", "admin")
		c.stopAll()
		clear(c.nodes)
		c.open("n3")
		owner := c.nodes["n3"].withToken(t, root)
		if _, err := owner.Status(t.Context()); err != nil {
			t.Errorf("status: %v", err)
		}
		if _, err := c.nodes["n3"].Status(t.Context()); !hasStatus(err, http.StatusUnauthorized) {
			t.Errorf("status without a token: %v, want 401", err)
		}
		_, err := owner.Halt(t.Context(), api.Halt{Level: strategy.HaltBuying})
		if err == nil {
			t.Fatal("a halt has succeeded without a majority")
		}
		wantTexts(t, err.Error(), "other nodes may still be trading") // it has been attempted
		c.open("n2", "n3")
		if _, err := owner.Halt(t.Context(), api.Halt{Level: strategy.HaltBuying}); err != nil {
			t.Errorf("halt during the election: %v", err)
		}
	})
}
