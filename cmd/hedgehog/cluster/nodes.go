package cluster

import (
	"cmp"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

func drainCommand() *cli.Command {
	return nodeChangeCommand(nodeChange{
		name: "drain", usage: "move all symbols off a node",
		description: "Use it before planned maintenance. The other nodes take over without missing a trade. The\n" +
			"node gets no symbols until hedgehog cluster undrain, unless no undrained node can trade. If the\n" +
			"quorum depends on the node, it also hands over its vote. Example:\n\n" +
			"  hedgehog cluster drain n2 --wait",
		done: "drained",
		inForce: func(name string, _ api.Plan) condition {
			return func(now snapshot) string { return cmp.Or(ownsNothing(name)(now), pendingVote(now.Status, name)) }
		},
	})
}

// pendingVote says that a drained node has yet to hand over its vote; "" if it need not or cannot.
func pendingVote(s api.ClusterStatus, name string) string {
	if !s.Quorum {
		return "no leader"
	}
	nodes, successor := make(map[string]api.ClusterNode), false
	for _, n := range s.Nodes {
		nodes[n.Name] = n
		successor = successor || n.Name != name && n.State == api.StateAlive && !n.Draining && !n.Excluded
	}
	if successor && isNeeded(s, nodes[name]) {
		return "the quorum still depends on " + name
	}
	return ""
}

// isNeeded reports whether the quorum ends if the node stops.
func isNeeded(s api.ClusterStatus, n api.ClusterNode) bool {
	return s.SpareVoters() == 0 && n.State == api.StateAlive && !n.Excluded && (n.Role == api.RoleLeader || n.Role == api.RoleVoter)
}

func undrainCommand() *cli.Command {
	return nodeChangeCommand(nodeChange{
		name: "undrain", usage: "allow a drained node to own symbols again",
		description: "Example:\n\n  hedgehog cluster undrain n2",
		done:        "can own symbols again",
		inForce:     func(name string, plan api.Plan) condition { return undrained(name, plan.Moves) },
	})
}

func removeCommand() *cli.Command {
	return nodeChangeCommand(nodeChange{
		name: "remove", usage: "permanently remove a node from the cluster",
		description: "Its symbols move to the other nodes. A node with that name cannot join until\n" +
			"hedgehog cluster readmit, or hedgehog join with a new token. Example:\n\n" +
			"  hedgehog cluster remove n3",
		done:    "removed",
		inForce: func(name string, _ api.Plan) condition { return isRemoved(name) },
	})
}

func readmitCommand() *cli.Command {
	return nodeChangeCommand(nodeChange{
		name: "readmit", usage: "allow a removed node to join again", movesNothing: true,
		description: "Start the node afterwards. Example:\n\n  hedgehog cluster readmit n3",
		done:        "can join again",
		inForce:     func(name string, _ api.Plan) condition { return isMember(name) },
	})
}

// nodeChange describes a command that changes one node.
type nodeChange struct {
	name, usage, description string
	movesNothing             bool   // as in change
	done                     string // after the node's name
	inForce                  func(name string, plan api.Plan) condition
}

func nodeChangeCommand(ch nodeChange) *cli.Command {
	return changeCommand(change{
		name: ch.name, usage: ch.usage, args: "NODE", description: ch.description, movesNothing: ch.movesNothing,
		parse: func(c *cli.Context) (request, error) {
			name, err := requireNode(c)
			if err != nil {
				return request{}, err
			}
			return request{
				send:    sendNode(ch.name, name),
				done:    func(api.Plan) string { return name + " " + ch.done },
				inForce: func(plan api.Plan) condition { return ch.inForce(name, plan) },
			}, nil
		},
	})
}

func sendNode(what, name string) func(*cli.Context, *api.Client) (api.Plan, error) {
	return func(c *cli.Context, node *api.Client) (api.Plan, error) {
		return node.ChangeNode(c.Context, what, api.NodeRequest{Node: name, DryRun: c.Bool("dry-run")})
	}
}

func rebalanceCommand() *cli.Command {
	return changeCommand(change{
		name: "rebalance", usage: "balance the symbols over all nodes",
		description: "This can move many symbols. Without it symbols move only when they have to. Example:\n\n" +
			"  hedgehog cluster rebalance --dry-run",
		parse: func(c *cli.Context) (request, error) {
			if err := command.NoArguments(c); err != nil {
				return request{}, err
			}
			return request{
				send: func(c *cli.Context, node *api.Client) (api.Plan, error) {
					return node.Rebalance(c.Context, c.Bool("dry-run"))
				},
				done:    func(api.Plan) string { return "symbols rebalanced" },
				inForce: func(plan api.Plan) condition { return moved(plan.Moves) },
			}, nil
		},
	})
}

func transferLeaderCommand() *cli.Command {
	return changeCommand(change{
		name: "transfer-leader", usage: "make another voter the leader", args: "[NODE]", movesNothing: true,
		description: "Without a name the cluster chooses a voter that is up to date.\nThe command fails if the named voter loses the election. Example:\n\n" +
			"  hedgehog cluster transfer-leader n2",
		parse: func(c *cli.Context) (request, error) {
			var name string
			var err error
			if c.Args().Present() {
				if name, err = requireNode(c); err != nil {
					return request{}, err
				}
			}
			return request{
				send:    sendNode("transfer-leader", name),
				done:    func(api.Plan) string { return "leadership transferred" },
				inForce: func(api.Plan) condition { return leads(name) },
			}, nil
		},
	})
}
