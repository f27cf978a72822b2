package program

import (
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
)

// flagError turns an error of the flag parser into a usage error.
func flagError(c *cli.Context, err error, _ bool) error {
	text := err.Error()
	if name, unknown := strings.CutPrefix(text, "flag provided but not defined: -"); unknown {
		text = "unknown flag --" + strings.TrimPrefix(name, "-")
		if len(name) == 1 {
			text = "unknown flag -" + name
		}
		if hint := command.FlagHint(c.Command, name); hint != "" {
			text += hint
		} else if len(c.Command.Subcommands) > 0 {
			text += ": flags go after the command that they belong to"
		}
	} else {
		text = strings.Replace(text, "flag -", "flag --", 1)
		text = strings.Replace(text, "flag needs an argument: -", "no value for flag --", 1)
	}
	return command.UsageErrorf(c, "%s", text)
}

// rootAction is the action of the program without a command.
func rootAction(c *cli.Context) error {
	if !c.Args().Present() {
		return cli.ShowAppHelp(c)
	}
	return command.UnknownCommand(c, c.App.Commands)
}

// groupAction is the action of commands that only group subcommands.
func groupAction(c *cli.Context) error {
	if c.Args().Present() {
		return command.UnknownCommand(c, c.Command.Subcommands)
	}
	names := make([]string, len(c.Command.Subcommands))
	for i, sub := range c.Command.Subcommands {
		names[i] = sub.Name
	}
	return command.UsageErrorf(c, "%s needs a subcommand: %s", c.Command.HelpName, strings.Join(names, ", "))
}
