package join

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cluster/gossip"
	"hedgehog/cluster/invite"
	"hedgehog/cluster/peer"
	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node"
	"hedgehog/node/member"
)

// checkTimeout limits the check whether this machine reaches the gossip port of the other.
const checkTimeout = 3 * time.Second

// Command returns "hedgehog join".
func Command() *cli.Command {
	return &cli.Command{
		Name:      "join",
		Usage:     "prepare this machine to join a cluster",
		ArgsUsage: "[TOKEN]",
		Description: "Create the token on a node of the cluster, with hedgehog cluster init or hedgehog cluster\n" +
			"invite. This command gets the cluster's secret and the settings that all nodes share, and\n" +
			"stores them in the data directory. It checks that the machines reach each other, and says\n" +
			"which port is closed. API keys and alerts are not copied, so run setup before the first start:\n\n" +
			"  hedgehog join TOKEN\n" +
			"  hedgehog setup\n" +
			"  hedgehog node\n\n" +
			"Without TOKEN the command reads it from standard input, so that other users of this machine\n" +
			"cannot see it in the list of processes. A token is valid for an hour.",
		Flags:  append(setupFlags(), command.JSONFlag()),
		Action: join,
	}
}

// joined is the output of join.
type joined struct {
	Node    string            `json:"node"`
	Address string            `json:"address"`
	File    string            `json:"file"`
	Members map[string]string `json:"members"`
}

func join(c *cli.Context) error {
	s, err := readSetup(c)
	if err != nil {
		return err
	}
	token, err := readToken(c)
	if err != nil {
		return err
	}
	if err := s.prepareDirectory(); err != nil {
		return err
	}
	answer, err := s.ask(c, token)
	if err != nil {
		return fmt.Errorf("join: %w", err)
	}
	secret, err := peer.ParseSecret(answer.Secret)
	if err != nil {
		return fmt.Errorf("join: %w", err)
	}
	shared := maps.Clone(answer.Settings)
	maps.DeleteFunc(shared, func(name, _ string) bool { return !slices.Contains(node.SharedSettings, name) })
	saved := member.Saved{Settings: shared, Secrets: []peer.Secret{secret}, Members: answer.Members}
	if err := s.write(saved, answer.Host); err != nil {
		return err
	}
	if err := s.problems(c, token, answer, secret); err != nil {
		return err
	}
	result := joined{Node: s.name, Address: s.join(answer.Host, 0), File: member.SavedPath(s.dataDir), Members: answer.Members}
	return command.Print(c, result, func(w io.Writer) {
		_, _ = fmt.Fprintf(w, "This machine can join the cluster of %s as %s, at %s.\n%s\n", answer.Node, s.name, answer.Host, nextStep(c))
	})
}

// nextStep says how to start a node that has joined. Without the API key and the alerts, it could lead the cluster, but not serve it.
func nextStep(c *cli.Context) string {
	if setup := command.SetupCommand(c); setup != "" {
		return "Before its first start, give it the cluster's API key, alerts and access token:\n     " + setup
	}
	return "Start its node with the same API key and alerts as the others:\n     " + command.StartCommand(c)
}

// readToken returns the token from the argument or from standard input.
func readToken(c *cli.Context) (invite.Token, error) {
	if c.NArg() > 1 {
		return invite.Token{}, command.UsageErrorf(c, "want one token, not %d arguments", c.NArg())
	}
	text := c.Args().First()
	if text == "" {
		if command.IsTerminal(os.Stdin) {
			fmt.Fprint(c.App.ErrWriter, "Token: ")
		}
		var err error
		if text, err = command.ReadLine(c.Context, os.Stdin); err != nil {
			return invite.Token{}, err
		}
	}
	token, err := invite.ParseToken(text)
	if err != nil {
		return invite.Token{}, command.UsageErrorf(c, "%v", err)
	}
	return token, nil
}

// ask sends the request while the node's ports are open, so that the other node can check them.
func (s setup) ask(c *cli.Context, token invite.Token) (invite.Answer, error) {
	cluster, err := member.ClusterOf(s.dataDir)
	if err != nil {
		return invite.Answer{}, err
	}
	host := ""
	if s.host != "" {
		host = s.listenHost(s.host)
	}
	ports, err := invite.Listen(c.Context, s.join(host, 0), s.join(host, 1))
	if errors.Is(err, syscall.EADDRINUSE) {
		return invite.Answer{}, fmt.Errorf("another program uses port %d or %d: if it is a node, it may be in the cluster already (hedgehog cluster status), or stop it; otherwise choose another port with --address HOST:PORT", s.port, s.port+1)
	}
	if err != nil {
		return invite.Answer{}, err
	}
	defer ports.Close()
	return invite.Ask(c.Context, token, invite.Request{
		Node: s.name, Version: c.App.Version, Cluster: cluster, Time: time.Now(),
		Host: s.host, Gossip: uint16(s.port), Peer: uint16(s.port + 1),
	})
}

// problems returns an error that names all ports that are closed between the two machines, or a wrong address of the other.
func (s setup) problems(c *cli.Context, token invite.Token, a invite.Answer, secret peer.Secret) error {
	var found []string
	if len(a.Unreachable) > 0 {
		found = append(found, fmt.Sprintf("%s cannot reach %s of this machine at %s: allow it here, and in the firewall of the provider, for connections from all nodes. If this machine has another address for them, join again with --address",
			a.Node, strings.Join(a.Unreachable, " and "), a.Host))
	}
	other := a.Members[a.Node]
	host, port, err := net.SplitHostPort(other)
	if err != nil {
		return err
	}
	reaches := func(host string) bool {
		ctx, cancel := context.WithTimeout(c.Context, checkTimeout)
		defer cancel()
		return invite.CheckTCP(ctx, net.JoinHostPort(host, port)) == nil
	}
	var closed []string
	if !reaches(host) {
		if asked, _, _ := net.SplitHostPort(token.Address); asked != host && reaches(asked) {
			return fmt.Errorf("%s answers at %s, but tells other nodes to use %s, which this machine cannot reach: stop its node, "+
				"run '%shedgehog cluster init --address %[2]s' there, start it, and join with the new token", a.Node, asked, host, command.Sudo())
		}
		closed = append(closed, "TCP "+port)
	}
	settings := s.settings(a.Host)
	config := gossip.Config{
		Name: s.name, Bind: settings["bind"], Advertise: settings["advertise"], Key: secret.GossipKey(),
		Meta: gossip.Meta{Peer: s.join(a.Host, 1)}, Timing: gossip.WANTiming(),
	}
	if !slices.Contains(a.Unreachable, fmt.Sprintf("UDP %d", s.port)) && gossip.CheckReachable(config, a.Node, other) != nil {
		closed = append(closed, "UDP "+port)
	}
	if len(closed) > 0 {
		found = append(found, fmt.Sprintf("this machine cannot reach %s of %s at %s: allow it there for connections from all nodes", strings.Join(closed, " and "), a.Node, host))
	}
	if len(found) == 0 {
		return nil
	}
	return fmt.Errorf("%s\nEverything else is ready: continue when the ports are open. %s", strings.Join(found, "\n"), nextStep(c))
}
