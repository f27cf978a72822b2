package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/mod/semver"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
	"hedgehog/node/process/release"
)

const (
	// moveTimeout is how long symbols may take to move.
	moveTimeout = 2 * time.Minute
	// installTimeout is the maximum time for installing the new version on a node.
	installTimeout = 24 * time.Hour
)

func upgradeCommand() *cli.Command {
	return &cli.Command{
		Name:  "upgrade",
		Usage: "do a rolling upgrade, without a pause in trading",
		Description: "For each node that has another version, the leader last, the command moves its symbols to the\n" +
			"other nodes, says what to install there, waits until the node is back with the new version, and\n" +
			"gives it symbols again. You install the new version yourself, while the command waits.\n\n" +
			"It refuses to begin while a node is down or too old to share a cluster with the new version, and\n" +
			"to stop a node that the quorum needs. You can interrupt it at any time: run it again to continue.\n" +
			"With --json it prints one event a line.\n\n" +
			"The default target is this program's version. To run the command with the old one, use --to. Examples:\n\n" +
			"  hedgehog cluster upgrade\n" +
			"  hedgehog cluster upgrade --to 1.3.0 --yes",
		Flags: command.ClientFlags(
			&cli.StringFlag{Name: "to", Usage: "the new `VERSION`", DefaultText: "this program's version"},
			command.YesFlag()),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			version := c.App.Version // a build can have any text as its version
			if to := c.String("to"); to != "" && to != version {
				if version = strings.TrimPrefix(to, "v"); !semver.IsValid("v" + release.Name(version)) {
					return command.UsageErrorf(c, "--to %q: want a version such as 1.3.0, as 'hedgehog version' of the new program prints it", to)
				}
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			return (&upgrade{context: c, node: node, version: version}).run()
		},
	}
}

// upgrade is an upgrade of all nodes to a version.
type upgrade struct {
	context *cli.Context
	node    *api.Client
	version string
}

// upgradeEvent is a line of the output with --json.
type upgradeEvent struct {
	Event   string `json:"event"` // drained, install, upgraded or done
	Node    string `json:"node,omitempty"`
	Host    string `json:"host,omitempty"` // of the node
	Version string `json:"version"`
}

func (u *upgrade) run() error {
	ctx := u.context.Context
	for first := true; ; first = false {
		status, err := u.node.Cluster(ctx)
		if err != nil {
			return err
		}
		if err := checkStep(status, u.version); err != nil {
			return err
		}
		next, err := nextToUpgrade(status, u.version)
		if err != nil {
			return err
		}
		if newer := newerNode(status, u.version); newer != nil {
			return fmt.Errorf("%s runs %s, which is newer than %s: name the new version with --to", newer.Name, release.Name(newer.Version), u.version)
		}
		if next == nil && first && !u.context.IsSet("to") {
			return u.report(upgradeEvent{Event: "done", Version: u.version}, "All nodes run %s. For a newer version, use --to VERSION.", u.version)
		}
		if next == nil {
			return u.report(upgradeEvent{Event: "done", Version: u.version}, "All nodes run %s.", u.version)
		}
		if first {
			question := fmt.Sprintf("Upgrade to %s: %s.", u.version, strings.Join(outdated(status, u.version), ", "))
			if err := command.Confirm(u.context, question, "upgrade"); err != nil {
				return err
			}
		}
		err = u.upgrade(*next)
		if ctx.Err() != nil {
			return fmt.Errorf("interrupted: to continue, run 'hedgehog cluster upgrade --to %s'; to give up, run 'hedgehog cluster undrain %s'", u.version, next.Name)
		}
		if err != nil {
			return fmt.Errorf("%s: %w; solve the problem and run 'hedgehog cluster upgrade --to %s'", next.Name, err, u.version)
		}
	}
}

// checkStep returns an error if the first node with the new version would refuse members of the cluster. If such a node
// leads already, those members take no part any more, and can be upgraded one by one.
func checkStep(s api.ClusterStatus, version string) error {
	leadsAlready := func(n api.ClusterNode) bool { return n.Role == api.RoleLeader && release.Same(n.Version, version) }
	if slices.ContainsFunc(s.Nodes, leadsAlready) {
		return nil
	}
	for _, n := range s.Nodes {
		if n.Role != api.RoleNone && release.Refuses(version, n.Version) {
			return fmt.Errorf("%s runs %s, which cannot share a cluster with %s: stop all nodes, install %[3]s on each, "+
				"and start them again. Only nodes of %s can be upgraded to it one by one", n.Name, n.Version, version, release.Last)
		}
	}
	return nil
}

// nextToUpgrade returns the node that comes next, nil if all have the version. It is the one that is
// drained already, if there is one, and the leader comes last. It returns an error if stopping the node
// would put the quorum at risk.
func nextToUpgrade(s api.ClusterStatus, version string) (*api.ClusterNode, error) {
	if !s.Quorum {
		return nil, errors.New("the cluster has no quorum: start the missing nodes first")
	}
	var next, drained *api.ClusterNode
	for i, n := range s.Nodes {
		switch {
		case n.Draining && drained != nil:
			return nil, fmt.Errorf("%s and %s are both drained, but only one node can be upgraded at a time: run 'hedgehog cluster undrain' for one of them", drained.Name, n.Name)
		case n.Draining:
			drained = &s.Nodes[i]
		case n.Role == api.RoleNone && n.State != api.StateAlive: // no member any more
		case n.State != api.StateAlive:
			return nil, fmt.Errorf("%s is down: start it first, or remove it with 'hedgehog cluster remove %[1]s'", n.Name)
		case !release.Same(n.Version, version) && (next == nil || next.Role == api.RoleLeader):
			next = &s.Nodes[i]
		}
	}
	if drained != nil {
		next = drained
	}
	if next == nil || release.Same(next.Version, version) || next.State != api.StateAlive || next.Excluded ||
		next.Role != api.RoleLeader && next.Role != api.RoleVoter {
		return next, nil
	}
	if alive, voters := s.Voters(); 2*(alive-1) <= voters {
		return nil, fmt.Errorf("the cluster has no quorum while %s is down, so all trading would pause: add nodes until there are three, or accept a pause of some seconds and install %s there now", next.Name, version)
	}
	if s.FaultsMakeNeeded(next.Name) {
		return nil, fmt.Errorf("all trading would pause while %s is down: first solve the problems that 'hedgehog cluster status' lists", next.Name)
	}
	return next, nil
}

// newerNode returns a member with a newer version, nil if there is none.
func newerNode(s api.ClusterStatus, version string) *api.ClusterNode {
	i := slices.IndexFunc(s.Nodes, func(n api.ClusterNode) bool {
		return n.Role != api.RoleNone && semver.IsValid("v"+version) && semver.Compare("v"+n.Version, "v"+version) > 0
	})
	if i < 0 {
		return nil
	}
	return &s.Nodes[i]
}

// outdated returns the names of the nodes with another version.
func outdated(s api.ClusterStatus, version string) []string {
	var names []string
	for _, n := range s.Nodes {
		if n.Role != api.RoleNone && !release.Same(n.Version, version) {
			names = append(names, n.Name+" runs "+release.Name(n.Version))
		}
	}
	return names
}

// upgrade upgrades one node.
func (u *upgrade) upgrade(n api.ClusterNode) error {
	host, _, _ := net.SplitHostPort(n.Address)
	event := upgradeEvent{Node: n.Name, Host: host, Version: u.version}
	if !release.Same(n.Version, u.version) {
		if _, err := u.change("drain", n.Name); err != nil {
			return err
		}
		if err := u.await(moveTimeout, ownsNothing(n.Name)); err != nil {
			return err
		}
		event.Event = "drained"
		if err := u.report(event, "%s is drained: other nodes run its symbols.", n.Name); err != nil {
			return err
		}
		event.Event = "install"
		if err := u.report(event, "Install %s on %s (%s) now, for example:\n\n  sudo apt install ./hedgehog_%[1]s_amd64.deb\n\n"+
			"Without the package, replace the program and restart the node.", u.version, n.Name, host); err != nil {
			return err
		}
		if err := u.await(installTimeout, runsVersion(n.Name, u.version)); err != nil {
			return err
		}
	}
	plan, err := u.change("undrain", n.Name)
	if err != nil {
		return err
	}
	if err := u.await(moveTimeout, undrained(n.Name, plan.Moves)); err != nil {
		return err
	}
	if err := u.awaitSymbols(); err != nil {
		return err
	}
	event.Event = "upgraded"
	return u.report(event, "%s runs %s. All symbols run.", n.Name, u.version)
}

// change drains or undrains a node. It tries again while the cluster cannot make changes, for example
// because the node with which it talks has just started.
func (u *upgrade) change(action, name string) (plan api.Plan, err error) {
	err = command.Poll(u.context.Context, moveTimeout, func(ctx context.Context) error {
		plan, err = u.node.ChangeNode(ctx, action, api.NodeRequest{Node: name})
		return err
	})
	return plan, err
}

// await waits until the condition holds, and shows what is missing.
func (u *upgrade) await(timeout time.Duration, reached condition) error {
	return u.poll(timeout, func(ctx context.Context) error {
		now, err := readSnapshot(ctx, u.node, true)
		if err != nil {
			return err
		}
		if lacking := reached(now); lacking != "" {
			return errors.New(lacking)
		}
		return nil
	})
}

// awaitSymbols waits until all symbols have an owner that receives their trades.
func (u *upgrade) awaitSymbols() error {
	return u.poll(moveTimeout, func(ctx context.Context) error {
		status, err := u.node.Status(ctx)
		if err != nil {
			return err
		}
		for _, s := range status.Symbols {
			if s.Node == "" || s.Streaming && !s.StreamConnected {
				return fmt.Errorf("%s does not run yet", s.Symbol)
			}
		}
		return nil
	})
}

// poll is command.Poll with progress.
func (u *upgrade) poll(timeout time.Duration, check func(context.Context) error) error {
	var missing atomic.Pointer[string]
	missing.Store(new(string))
	began := time.Now()
	stop := command.ShowProgress(u.context, func() string {
		return fmt.Sprintf("waiting for %s: %s", time.Since(began).Round(time.Second), *missing.Load())
	})
	defer stop()
	return command.Poll(u.context.Context, timeout, func(ctx context.Context) error {
		err := check(ctx)
		if err != nil {
			text := err.Error()
			missing.Store(&text)
		}
		return err
	})
}

// runsVersion is met when the node is up and has the version.
func runsVersion(name, version string) condition {
	return func(now snapshot) string {
		for _, n := range now.Status.Nodes {
			switch {
			case n.Name != name:
			case n.State != api.StateAlive:
				return name + " is down"
			case !release.Same(n.Version, version):
				return name + " still runs " + release.Name(n.Version)
			default:
				return ""
			}
		}
		return name + " is down"
	}
}

// report prints an event, as text or JSON.
func (u *upgrade) report(e upgradeEvent, format string, args ...any) error {
	if u.context.Bool("json") {
		return json.NewEncoder(u.context.App.Writer).Encode(e)
	}
	_, err := fmt.Fprintf(command.Prose(u.context.App.Writer), format+"\n", args...)
	return err
}
