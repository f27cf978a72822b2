package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

// maxNamed is the number of symbols that a message lists by name.
const maxNamed = 5

// settleTime is how long symbols must stay where they are to show that the leader plans no move. It begins each move at once.
const settleTime = 2 * time.Second

// condition returns what a change still lacks until it is in force, and "" if it is.
type condition func(snapshot) (lacking string)

// waitUntil polls the node until the condition holds or --timeout has passed. It prints
// what it is waiting for to standard error, and then that it is done.
func waitUntil(c *cli.Context, node *api.Client, reached condition) error {
	said := ""
	err := command.Poll(c.Context, c.Duration("timeout"), func(ctx context.Context) error {
		now, err := readSnapshot(ctx, node, true)
		if err != nil {
			return err
		}
		lacking := reached(now)
		if lacking == "" {
			return nil
		}
		if lacking != said {
			said = lacking
			fmt.Fprintf(c.App.ErrWriter, "waiting: %s\n", lacking)
		}
		return errors.New(lacking)
	})
	if err != nil {
		return fmt.Errorf("not complete after %s: %w", c.Duration("timeout"), err)
	}
	if said != "" {
		_, _ = fmt.Fprintln(c.App.ErrWriter, "done")
	}
	return nil
}

// ownedBy is met when the node owns the symbols, or any node if the name is empty.
func ownedBy(name string, symbols []string) condition {
	return func(now snapshot) string {
		at := byName(now)
		var left []string
		for _, symbol := range symbols {
			s := at[symbol]
			if s.Node == "" || name != "" && s.Node != name {
				left = append(left, symbol)
			}
		}
		if name == "" {
			return remaining(left, len(symbols), "without an owner")
		}
		return remaining(left, len(symbols), "not owned by "+name)
	}
}

// ownedByNobody is met when the symbols have no owner.
func ownedByNobody(symbols []string) condition {
	return func(now snapshot) string {
		at := byName(now)
		left := slices.DeleteFunc(slices.Clone(symbols), func(symbol string) bool { return at[symbol].Node == "" })
		return remaining(left, len(symbols), "still owned")
	}
}

// moved is met when the symbols have stopped moving. The moves are only one node's prediction: the leader may have another
// balancer, or newer reports of health. So any other placement counts too, once it has lasted for settleTime.
func moved(moves []api.Move) condition {
	var placement []api.ClusterSymbol
	var since time.Time
	return func(now snapshot) string {
		if !now.Status.Quorum {
			since = time.Time{}
			return "no leader"
		}
		if since.IsZero() || !slices.Equal(now.Symbols, placement) {
			placement, since = now.Symbols, time.Now()
		}
		at := byName(now)
		var expected, moving []string
		for _, m := range moves {
			if at[m.Symbol].Node != m.To {
				expected = append(expected, m.Symbol)
			}
		}
		if len(expected) > 0 && time.Since(since) < settleTime {
			return remaining(expected, len(moves), "still moving")
		}
		for _, s := range now.Symbols {
			if s.Next != "" || s.Active && s.Node == "" {
				moving = append(moving, s.Symbol)
			}
		}
		return remaining(moving, len(now.Symbols), "still moving")
	}
}

// undrained is moved after an undrain. A node that has just started gets no symbols until it is ready, however long nothing
// moves. So if it is expected to get some, the condition also waits for its first one, as long as another node has two to share.
func undrained(name string, moves []api.Move) condition {
	settled, expected := moved(moves), slices.ContainsFunc(moves, func(m api.Move) bool { return m.To == name })
	return func(now snapshot) string {
		lacking := settled(now)
		if lacking != "" || !expected || ownsNothing(name)(now) != "" {
			return lacking
		}
		owners := make(map[string]bool)
		for _, s := range now.Symbols {
			if !s.Active || s.Pin != "" {
				continue
			}
			if owners[s.Node] {
				return name + " has no symbols yet"
			}
			owners[s.Node] = true
		}
		return ""
	}
}

// ownsNothing is met when the node owns no symbol.
func ownsNothing(name string) condition {
	return func(now snapshot) string {
		var left []string
		for _, s := range now.Symbols {
			if s.Node == name {
				left = append(left, s.Symbol)
			}
		}
		return remaining(left, len(now.Symbols), "still owned by "+name)
	}
}

// isRemoved is met when the node has no role any more. Gossip may list it for longer.
func isRemoved(name string) condition {
	return func(now snapshot) string {
		if now.hasMember(name) {
			return name + " is still a member"
		}
		return ""
	}
}

// isMember is met when the node has a role.
func isMember(name string) condition {
	return func(now snapshot) string {
		if !now.hasMember(name) {
			return name + " has not joined yet"
		}
		return ""
	}
}

func (now snapshot) hasMember(name string) bool {
	return slices.ContainsFunc(now.Status.Nodes, func(n api.ClusterNode) bool { return n.Name == name && n.Role != api.RoleNone })
}

// leads is met when the node is the leader, or any node if the name is empty.
func leads(name string) condition {
	return func(now snapshot) string {
		switch leader := now.Status.Leader; {
		case leader == "":
			return "no leader"
		case name != "" && leader != name:
			return leader + " is still the leader"
		default:
			return ""
		}
	}
}

func byName(now snapshot) map[string]api.ClusterSymbol {
	symbols := make(map[string]api.ClusterSymbol, len(now.Symbols))
	for _, s := range now.Symbols {
		symbols[s.Symbol] = s
	}
	return symbols
}

// remaining describes how many of all symbols are still in the state, and lists a few.
func remaining(left []string, all int, state string) string {
	if len(left) == 0 {
		return ""
	}
	named := strings.Join(left[:min(len(left), maxNamed)], ", ")
	if len(left) > maxNamed {
		named += ", …"
	}
	return fmt.Sprintf("%d of %s %s: %s", len(left), human.Count(all, "symbol"), state, named)
}
