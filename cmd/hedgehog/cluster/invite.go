package cluster

import (
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/join"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

func inviteCommand() *cli.Command {
	return &cli.Command{
		Name:  "invite",
		Usage: "create a join token for other machines",
		Description: "It prints the commands for the other machine. The token is valid for an hour. It gives\n" +
			"access to the whole cluster: send it only to its administrators. Example:\n\n" +
			"  hedgehog cluster invite",
		Flags: command.ClientFlags(&cli.IntFlag{Name: "uses", Usage: "let `N` machines join with the token", Value: 1}),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			invitation, err := node.Invite(c.Context, api.InviteRequest{Uses: c.Int("uses"), ExpiresUS: exchange.MicrosOf(time.Now().Add(join.Lifetime))})
			if err != nil {
				return err
			}
			return command.Print(c, invitation, func(w io.Writer) { join.WriteJoin(w, invitation, command.Zone(c)) })
		},
	}
}
