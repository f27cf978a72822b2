package command

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// TypedFlags returns the flags that the user has typed and keep selects, as words for a shell. They are for a command that a message
// suggests, so a token is replaced by a placeholder.
func TypedFlags(c *cli.Context, keep func(name string) bool) (words []string) {
	for _, f := range c.Command.Flags {
		flag := f.Names()[0]
		if !IsTyped(c, f) || !keep(flag) {
			continue
		}
		switch f.(type) {
		case *cli.BoolFlag:
			words = append(words, fmt.Sprintf("--%s=%t", flag, c.Bool(flag)))
		case *cli.StringSliceFlag:
			for _, value := range c.StringSlice(flag) {
				words = append(words, "--"+flag, shellWord(value))
			}
		default:
			value := c.String(flag)
			if flag == "token" {
				value = "TOKEN"
			}
			words = append(words, "--"+flag, shellWord(value))
		}
	}
	return words
}

// HasFlag reports whether one of the flags has a name.
func HasFlag(flags []cli.Flag, name string) bool {
	return slices.ContainsFunc(flags, func(f cli.Flag) bool { return f.Names()[0] == name })
}

// shellWord returns a value as one word of a shell.
func shellWord(value string) string {
	if value == "" || strings.ContainsAny(value, " *?$&;|<>()'\"`\\") {
		return "'" + strings.ReplaceAll(value, "'", `'\''`) + "'"
	}
	return value
}
