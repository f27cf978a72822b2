package data

import "github.com/urfave/cli/v2"

// Command returns "hedgehog data".
func Command() *cli.Command {
	return &cli.Command{
		Name:  "data",
		Usage: "download, import, list, replay and export market data",
		Description: "These commands open the database of a node in --data-dir. While the node is running, list\n" +
			"and export work, but import, download, fill and prune do not. Only replay needs a running\n" +
			"node.",
		Subcommands: []*cli.Command{
			importCommand(),
			downloadCommand(),
			listCommand(),
			fillCommand(),
			pruneCommand(),
			replayCommand(),
			exportCommand(),
		},
	}
}
