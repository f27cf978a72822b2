package alerts

import (
	"errors"
	"io"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/node"
	"hedgehog/node/alerts"
)

// Command returns "hedgehog alerts".
func Command() *cli.Command {
	return &cli.Command{
		Name:  "alerts",
		Usage: "test alerts and remote control",
		Description: "The nodes of a cluster send alerts to Telegram and other services, and Telegram can control\n" +
			"trading. To try the configuration of a node:\n\n" +
			"  hedgehog alerts test",
		Subcommands: []*cli.Command{testCommand()},
	}
}

func testCommand() *cli.Command {
	return &cli.Command{
		Name: "test", Usage: "send a test message to every service",
		Description: "It tests what hedgehog setup has configured. Without setup, set the same flags and environment\n" +
			"variables as for the nodes: HEDGEHOG_TELEGRAM_TOKEN with the token of a Telegram bot,\n" +
			"HEDGEHOG_ALERT_URLS with the URLs of other services, separated by spaces, and HEDGEHOG_HEARTBEAT_URL.\n" +
			"Without --telegram-chat, it shows the ids of the chats that have sent the bot a message. Examples:\n\n" +
			"  hedgehog alerts test\n" +
			"  sudo hedgehog alerts test           # with the secrets of the Debian package's service\n" +
			"  hedgehog alerts test --telegram-chat 123456789",
		Flags: append(node.AlertFlags(), command.JSONFlag()),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			command.UseCredentials(c)
			if command.LoadedConfigFile(c).Path == command.DefaultConfigFile && command.Sudo() != "" && os.Geteuid() != 0 {
				command.Warn(c, "only root can read the service's secrets: to test its alerts, run 'sudo hedgehog alerts test'")
			}
			config, err := node.AlertConfig(c)
			if err != nil {
				return err
			}
			if err := config.Validate(); err != nil {
				return command.UsageErrorf(c, "%v", err)
			}
			results := alerts.Test(c.Context, config)
			if len(results) == 0 {
				return command.UsageErrorf(c, "nothing to test: run 'hedgehog setup', and choose alerts; "+
					"without setup, set HEDGEHOG_TELEGRAM_TOKEN, HEDGEHOG_ALERT_URLS or HEDGEHOG_HEARTBEAT_URL")
			}
			err = command.Print(c, results, func(w io.Writer) {
				for _, r := range results {
					if r.Error == "" {
						command.Row(w, r.Service, "ok")
					} else {
						command.Row(w, r.Service, "failed: "+r.Error)
					}
				}
			})
			if slices.ContainsFunc(results, func(r alerts.Result) bool { return r.Error != "" }) {
				return errors.Join(err, errors.New("not every service has accepted the test message"))
			}
			return err
		},
	}
}
