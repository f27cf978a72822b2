package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node"
)

// Load wraps the action of a command: it applies the configuration file first.
func Load(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		path, chosen := Choice(c)
		if path == "" || !slices.ContainsFunc(c.Command.Flags, isSetting) {
			return action(c)
		}
		if !chosen && path != command.DefaultConfigFile && concernsOtherNode(c, path) {
			command.SetConfigFile(c, command.ConfigFile{Ignored: fmt.Errorf("%s is for another data directory", path)})
			return action(c)
		}
		if err := load(c, path, chosen); err != nil {
			return err
		}
		err := action(c)
		var usage *command.UsageError
		if errors.As(err, &usage) && len(command.LoadedConfigFile(c).Settings) > 0 && isNode(c) {
			err = errors.Join(err, fmt.Errorf("some settings are from %s; to find the line: hedgehog config check %[1]s", path))
		}
		return err
	}
}

// load applies the file to a command. Nodes fail if something in the file is wrong. The other commands
// print a warning and use the rest, so that "hedgehog halt" always works. A file that the user has not
// chosen need not exist, and is ignored if the user cannot read it.
func load(c *cli.Context, path string, chosen bool) error {
	entries, problems, err := read(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !chosen:
		return nil
	case errors.Is(err, fs.ErrPermission) && !chosen:
		command.SetConfigFile(c, command.ConfigFile{Ignored: err})
		return nil
	}
	var lines []string
	if err != nil {
		lines = append(lines, err.Error()) // it names the file
	}
	for _, p := range sorted(problems) {
		lines = append(lines, p.in(path))
	}
	if len(lines) > 0 && isNode(c) {
		return command.UsageErrorf(c, "%s", strings.Join(lines, "\n"))
	}
	for _, line := range lines {
		fmt.Fprintf(c.App.ErrWriter, "warning: %s\n", line)
	}
	return apply(c, path, entries)
}

func isSetting(f cli.Flag) bool {
	_, ok := fromFlag(f)
	return ok
}

// isNode reports whether the command has the settings of a node, with the flag --config.
func isNode(c *cli.Context) bool {
	return slices.ContainsFunc(c.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == "config" })
}

// Choice returns the path of the configuration file, and whether the user has chosen it. The path is
// empty if the user wants none.
func Choice(c *cli.Context) (path string, chosen bool) {
	if c.IsSet("config") {
		return c.String("config"), true
	}
	if path, chosen = os.LookupEnv(command.ConfigVariable); chosen {
		return path, true
	}
	dir, noHome := command.UserDir()
	if _, err := os.Stat(command.DefaultConfigFile); errors.Is(err, fs.ErrNotExist) && noHome == nil {
		return filepath.Join(dir, defaultFile), false
	}
	return command.DefaultConfigFile, false
}

// HasOtherDirectory reports whether the working directory has a default data directory that is not dataDir.
func HasOtherDirectory(dataDir string) bool {
	here, err := os.Stat(node.DefaultConfig().DataDir)
	configured, _ := os.Stat(dataDir) // nil is the same as no other file
	return err == nil && !os.SameFile(here, configured)
}

// concernsOtherNode reports whether the command has found another data directory than the file's. The user's own file then
// does not apply, so that other nodes do not get its account and its secrets.
func concernsOtherNode(c *cli.Context, path string) bool {
	entries, _, _ := read(path) // load reports mistakes
	i := slices.IndexFunc(entries, func(e entry) bool { return e.name == "data-dir" })
	dir := c.String("data-dir")
	if i < 0 || dir == "" {
		return false
	}
	if !c.IsSet("data-dir") {
		return HasOtherDirectory(entries[i].value)
	}
	dir, _ = filepath.Abs(dir)
	return dir != filepath.Clean(entries[i].value)
}

// apply gives the command the entries that neither a flag nor the environment replaces.
func apply(c *cli.Context, path string, entries []entry) error {
	f := command.ConfigFile{Path: path, Settings: make(map[string]command.FileSetting)}
	for _, e := range withNode(entries) {
		if replacement(c, e.setting) != "" {
			continue
		}
		f.Settings[e.variable()] = command.FileSetting{Key: e.name, Value: e.value, Line: e.line}
		for _, flag := range c.Command.Flags {
			if s, ok := fromFlag(flag); ok && s.name == e.name {
				if err := c.Set(e.name, e.value); err != nil {
					return command.UsageErrorf(c, "%s", problem{e.line, e.name + ": " + err.Error()}.in(path))
				}
			}
		}
	}
	command.SetConfigFile(c, f)
	return nil
}

// replacement returns the flag or the environment variable that replaces a setting of the file, and ""
// if there is none. A flag of the same name that is no setting replaces nothing, such as --node with the
// new owner of a symbol.
func replacement(c *cli.Context, s setting) string {
	for _, name := range []string{s.name, s.alternative()} {
		if variable := (setting{name: name}).variable(); os.Getenv(variable) != "" {
			return variable
		}
		if c.IsSet(name) && slices.ContainsFunc(c.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == name && isSetting(f) }) {
			return "--" + name
		}
	}
	return ""
}

// withNode adds the address of the node on this machine for commands that talk to it, unless the
// entries have one. With TLS it is unknown: the certificate is for a name.
func withNode(entries []entry) []entry {
	index := func(name string) int {
		return slices.IndexFunc(entries, func(e entry) bool { return e.name == name })
	}
	at := index("http")
	if at < 0 || index("node") >= 0 || index("http-cert") >= 0 {
		return entries
	}
	url := command.LocalURL(entries[at].value)
	if url == "" {
		return entries
	}
	s, _ := find(settings(), "node")
	return append(slices.Clip(entries), entry{s, url, entries[at].line})
}
