package config

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/cmd/hedgehog/node"
	"hedgehog/exchange"
	"hedgehog/node/member"
)

// inForce is a setting with its value and where that comes from.
type inForce struct {
	Name string `json:"name"`
	// Value is empty for secrets. URLs lack their user and password.
	Value  string `json:"value"`
	Secret bool   `json:"secret,omitempty"`
	// Source is "default", FILE:LINE, an environment variable, a flag, the file that hedgehog cluster init or
	// join has written, or "data directory" for the name and the ports that the node has had until now.
	Source string `json:"source"`
}

func showCommand() *cli.Command {
	return &cli.Command{
		Name: "show", Usage: "show the effective settings and where they come from",
		Description: "It takes the flags of hedgehog node, and shows what a node would use with them: flags override\n" +
			"environment variables, which override the configuration file. Secrets are hidden. Examples:\n\n" +
			"  hedgehog config show\n" +
			"  hedgehog config show --config hedgehog.yaml --exchange paper --json",
		Flags: showFlags(),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			dirGiven := c.IsSet("data-dir")
			if err := local.UseNamedDirectory(c); err != nil {
				return err
			}
			saved, err := member.ReadSaved(c.String("data-dir"))
			if err != nil && !errors.Is(err, os.ErrPermission) { // it may be the directory of another user
				return err
			}
			shown := slices.Collect(func(yield func(inForce) bool) {
				for _, s := range settings() {
					if v, ok := current(c, s, saved, dirGiven); ok && !yield(v) {
						return
					}
				}
			})
			return command.Print(c, shown, func(w io.Writer) {
				for _, v := range shown {
					if v.Secret {
						v.Value = "(hidden)"
					}
					command.Row(w, v.Name, v.Value, v.Source)
				}
			})
		},
	}
}

func showFlags() []cli.Flag { return slices.Concat(node.Command().Flags, command.ClientFlags()) }

// current returns the setting in force, given what hedgehog cluster init or join has saved. It returns false
// for a secret that is not set. dirGiven is false if --name has chosen the data directory.
func current(c *cli.Context, s setting, saved member.Saved, dirGiven bool) (inForce, bool) {
	file := command.LoadedConfigFile(c)
	v := inForce{Name: s.name, Secret: s.secret}
	if s.flag {
		v.Value = command.FlagText(c, s.name)
	} else {
		v.Value = command.Getenv(c, s.variable())
	}
	inFile, ok := file.Settings[s.variable()]
	switch {
	case ok:
		v.Source = fmt.Sprintf("%s:%d", file.Path, inFile.Line)
	case os.Getenv(s.variable()) != "" && (!s.flag || v.Value == command.FlagText(withoutArguments(c), s.name)):
		v.Source = s.variable()
	case c.IsSet(s.name) && (s.name != "data-dir" || dirGiven):
		v.Source = "--" + s.name
	case saved.Settings[s.name] != "":
		v.Value, v.Source = saved.Settings[s.name], member.SavedPath(c.String("data-dir"))
	default:
		v.Source = "default"
		if former := formerValue(c, s.name); former != "" {
			v.Value, v.Source = former, "data directory"
		}
	}
	set := s.flag || v.Value != ""
	switch {
	case s.secret:
		v.Value = ""
	case s.name == "node" || strings.Contains(v.Value, "://"):
		v.Value = exchange.RedactURL(v.Value)
	default:
		v.Value = exchange.RedactPasswords(v.Value, v.Value)
	}
	return v, set
}

// formerValue returns the value that the node of the data directory keeps from its last run, "" if there is none.
func formerValue(c *cli.Context, setting string) string {
	dir := c.String("data-dir")
	switch setting {
	case "name":
		if name, here, _ := member.SavedName(dir); here {
			return name
		}
	case "http":
		return local.Loopback(local.ReadPorts(dir).HTTP)
	case "bind":
		return local.Loopback(local.ReadPorts(dir).Gossip)
	}
	return ""
}

// withoutArguments returns a context with the flags of a node and its commands, which only the environment sets.
func withoutArguments(c *cli.Context) *cli.Context {
	set := flag.NewFlagSet("", flag.ContinueOnError)
	flags := showFlags()
	for _, f := range flags {
		_ = f.Apply(set) // a node reports invalid variables
	}
	plain := cli.NewContext(c.App, set, nil)
	plain.Context = c.Context
	plain.Command = &cli.Command{Name: c.Command.Name, HelpName: c.Command.HelpName, Flags: flags}
	return plain
}
