package config

import (
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
)

// Command returns "hedgehog config".
func Command() *cli.Command {
	return &cli.Command{
		Name:  "config",
		Usage: "write, check and show the configuration file",
		Description: "A node reads its settings from the YAML file of --config or HEDGEHOG_CONFIG, or from\n" +
			command.DefaultConfigFile + ", or else from your own file that hedgehog setup has written. The keys\n" +
			"are the names of its flags:\n\n" +
			"  name: alpha\n" +
			"  exchange: binance-demo\n" +
			"  api-key-file: /etc/hedgehog/api-key\n" +
			"  api-secret-file: /etc/hedgehog/api-secret\n" +
			"  join: [192.0.2.1:7946, 192.0.2.3:7946]\n\n" +
			"Environment variables override the file, and flags override both. Other commands\n" +
			"read the same file, for example to find the node. Examples:\n\n" +
			"  hedgehog config new hedgehog.yaml\n" +
			"  hedgehog config check hedgehog.yaml\n" +
			"  hedgehog node --config hedgehog.yaml",
		Subcommands: []*cli.Command{newCommand(), checkCommand(), showCommand()},
	}
}

// argument returns the file in the arguments, or the usual one if there are none.
func argument(c *cli.Context, usual string) (string, error) {
	path := usual
	if c.Args().Present() {
		path = c.Args().First()
	}
	switch {
	case c.NArg() > 1:
		return "", command.UsageErrorf(c, "want one file, not %d", c.NArg())
	case path == "":
		return "", command.UsageErrorf(c, "no file given")
	default:
		return path, nil
	}
}
