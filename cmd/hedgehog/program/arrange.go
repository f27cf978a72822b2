package program

import (
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// arrange moves the flags of a command before its arguments, because the flag parser
// stops at the first argument. It turns "help COMMAND" into "COMMAND --help", also in a group of commands.
func arrange(app *cli.App, args []string) []string {
	command, path, args := findCommand(app, args)
	if len(args) > 0 && args[0] == "help" && (command == nil || len(command.Subcommands) > 0) {
		command, path, args = findCommand(app, slices.Concat(path, args[1:], []string{"--help"}))
	}
	if command == nil || len(command.Subcommands) > 0 && !takesArguments(command) {
		return append(path, args...) // there is no command whose flags could be moved
	}
	flags, arguments := split(command, args)
	if slices.Contains(flags, "--help") || slices.Contains(flags, "-h") {
		return append(path, "--help")
	}
	path = append(path, flags...)
	if len(arguments) > 0 {
		path = append(path, "--") // arguments can begin with a dash
	}
	return append(path, arguments...)
}

// findCommand returns the command that the first arguments name, nil if there is none, these arguments, and
// the others.
func findCommand(app *cli.App, args []string) (command *cli.Command, path, rest []string) {
	commands := app.Commands
	for len(args) > 0 {
		i := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.HasName(args[0]) })
		if i < 0 {
			break
		}
		command = commands[i]
		commands = command.Subcommands
		path = append(path, args[0])
		args = args[1:]
	}
	return command, path, args
}

// negativeNumber matches an argument such as the weight in "signal model BTC -30%".
var negativeNumber = regexp.MustCompile(`^-[0-9.,]+ ?%?$`)

// split separates the flags of a command and their values from its arguments. If the
// last flag lacks its value, split returns no arguments: the parser would take one of them
// as the value.
func split(command *cli.Command, args []string) (flags, arguments []string) {
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		switch {
		case arg == "--":
			return flags, append(arguments, args...)
		case len(arg) < 2 || arg[0] != '-', len(arguments) > 0 && negativeNumber.MatchString(arg):
			arguments = append(arguments, arg)
		default:
			flags = append(flags, arg)
			if !takesNext(command, arg) {
				continue
			}
			if len(args) == 0 {
				return flags, nil
			}
			flags = append(flags, args[0])
			args = args[1:]
		}
	}
	return flags, arguments
}

// takesNext reports whether the flag arg is followed by its value.
func takesNext(command *cli.Command, arg string) bool {
	valued, ok := findFlag(command, arg).(cli.DocGenerationFlag)
	return ok && valued.TakesValue()
}

// findFlag returns the flag that arg names, and nil if the command has none.
func findFlag(command *cli.Command, arg string) cli.Flag {
	for _, f := range command.Flags {
		if slices.Contains(f.Names(), strings.TrimLeft(arg, "-")) {
			return f
		}
	}
	return nil
}
