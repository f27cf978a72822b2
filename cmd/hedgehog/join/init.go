package join

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cluster/invite"
	"hedgehog/cluster/peer"
	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// Lifetime is how long a join token is valid unless the user says otherwise.
const Lifetime = time.Hour

// InitCommand returns "hedgehog cluster init".
func InitCommand() *cli.Command {
	return &cli.Command{
		Name:  "init",
		Usage: "prepare the first machine of a cluster",
		Description: "It creates the cluster's secret in the data directory, where hedgehog node finds it, and\n" +
			"prints the command with which two other machines join. A node that has run on its own keeps\n" +
			"its data and becomes the first node; stop it before. Three servers:\n\n" +
			"  hedgehog cluster init\n" +
			"  hedgehog node\n\n" +
			"and on each of the others, with the token that init has printed:\n\n" +
			"  hedgehog join TOKEN\n" +
			"  hedgehog setup\n" +
			"  hedgehog node\n\n" +
			"The machines have to reach each other at the TCP ports 7946 and 7947 and the UDP port 7946.\n" +
			"A detected address follows the machine's; one from --address is fixed. To correct it on any\n" +
			"node, stop the node and run this command with --address. The node keeps its cluster and data.",
		Flags: append(setupFlags(),
			&cli.IntFlag{Name: "uses", Usage: "let `N` machines join with the token", Value: 2},
			command.TimezoneFlag(), command.JSONFlag()),
		Action: initialize,
	}
}

func initialize(c *cli.Context) error {
	if err := command.NoArguments(c); err != nil {
		return err
	}
	s, err := readSetup(c)
	if err != nil {
		return err
	}
	uses := c.Int("uses")
	if uses < 1 || uses > api.MaxInviteUses {
		return command.UsageErrorf(c, "--uses %d: want 1 to %d", uses, api.MaxInviteUses)
	}
	host := s.host
	if host == "" {
		host = local.SourceHost(c.Context, local.AnyNetwork)
	}
	if host == "" {
		return errors.New("the address of this machine is not clear, since it has no default route: give it with --address HOST")
	}
	if err := s.prepareDirectory(); err != nil {
		return err
	}
	saved, err := newCluster(c, s)
	if err != nil {
		return err
	}
	expires := time.Now().Add(Lifetime)
	invitation, token := invite.New(s.join(host, 1), uses, expires)
	saved.Invitations = append(saved.Invitations, invitation)
	if err := s.write(saved, host); err != nil {
		return err
	}
	document := api.Invitation{Token: token.Text(), Uses: uses, ExpiresUS: exchange.MicrosOf(expires)}
	return command.Print(c, document, func(w io.Writer) {
		ready := "is ready to be the first of a cluster"
		if len(saved.Members) > 0 {
			ready = "stays in its cluster"
		}
		fmt.Fprintf(w, "This machine %s, at %s.\n\n1. Start its node:\n     %s\n2. ", ready, host, command.StartCommand(c))
		WriteJoin(w, document, command.Zone(c))
	})
}

// newCluster returns what to store for the first node of a cluster, or for a node whose address is corrected. It fails if
// the data directory belongs to a cluster with other nodes, which have another secret.
func newCluster(c *cli.Context, s setup) (member.Saved, error) {
	saved, err := member.ReadSaved(s.dataDir)
	if err != nil {
		return saved, err
	}
	cluster, err := member.ClusterOf(s.dataDir)
	if err != nil {
		return saved, err
	}
	prepared := cluster != "" && len(saved.Secrets) > 0
	if prepared && s.host == "" {
		return saved, errors.New("this node belongs to a cluster already: for another join token, run 'hedgehog cluster invite'; to correct its address, add --address HOST")
	}
	if owner := local.Owner(s.dataDir); prepared && owner != "" && owner != s.name {
		return saved, fmt.Errorf("data directory %s belongs to the node %s: if that node is stopped, add --name %[2]s", s.dataDir, owner)
	}
	if cluster != "" {
		state, err := node.ReadRecoveryState(c.Context, s.dataDir, s.name)
		if err != nil && !errors.Is(err, node.ErrNotRecoverable) {
			return saved, fmt.Errorf("%w: stop the node first", err)
		}
		if len(state.Others) > 0 && !prepared {
			return saved, fmt.Errorf("this node belongs to a cluster with %s already: for a join token, start it and run 'hedgehog cluster invite'", strings.Join(state.Others, ", "))
		}
	}
	if len(saved.Secrets) == 0 {
		secret, err := peer.NewSecret()
		if err != nil {
			return saved, err
		}
		saved.Secrets = []peer.Secret{secret}
	}
	return saved, nil
}

// WriteJoin writes how other machines join with the token. They have probably been installed in the
// same way as this one.
func WriteJoin(w io.Writer, i api.Invitation, zone *time.Location) {
	machines := fmt.Sprintf("each of %d other machines", i.Uses)
	if i.Uses == 1 {
		machines = "another machine"
	}
	fmt.Fprintf(w, "On %s, until %s:\n     %shedgehog join %s\n", machines, i.ExpiresUS.Time().In(zone).Format("15:04 MST"), command.Sudo(), i.Token)
}
