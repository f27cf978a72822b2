package cluster

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

func rotateSecretCommand() *cli.Command {
	return &cli.Command{
		Name:  "rotate-secret",
		Usage: "replace the cluster's secret, which keeps removed machines out",
		Description: "All nodes that are up get the new secret, while they continue to trade. Nodes that are down\n" +
			"have to join again with a token from hedgehog cluster invite; the command names them. Open\n" +
			"tokens become invalid. From then on the nodes use the secret in their data directories\n" +
			"instead of --secret-file. To keep a machine out permanently, stop it, then:\n\n" +
			"  hedgehog cluster remove n3\n" +
			"  hedgehog cluster rotate-secret\n\n" +
			"Also revoke the access tokens and the API key of the exchange that it had.",
		Flags:  command.ClientFlags(command.YesFlag()),
		Action: rotateSecret,
	}
}

func rotateSecret(c *cli.Context) error {
	if err := command.NoArguments(c); err != nil {
		return err
	}
	node, err := command.Client(c)
	if err != nil {
		return err
	}
	status, err := node.Cluster(c.Context)
	if err != nil {
		return err
	}
	var alive []string
	for _, n := range status.Nodes {
		if n.State == api.StateAlive {
			alive = append(alive, n.Name)
		}
	}
	action := fmt.Sprintf("These nodes get the new secret: %s.\nIf one of them should not, stop and remove it first.", strings.Join(alive, ", "))
	if err := command.Confirm(c, action, "yes"); err != nil {
		return err
	}
	done, err := node.RotateSecret(c.Context)
	if err != nil {
		return err
	}
	if err := command.Print(c, done, func(w io.Writer) { fmt.Fprintf(w, "new secret on %s\n", strings.Join(done.Nodes, ", ")) }); err != nil {
		return err
	}
	if len(done.Missing) == 0 {
		return nil
	}
	return errors.New("no answer from " + strings.Join(done.Missing, ", ") + ", which can no longer join: run 'hedgehog cluster invite' here and 'hedgehog join' there")
}
