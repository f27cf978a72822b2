package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/exchange/registry"
	"hedgehog/node"
)

// Load wraps the action of a command: it applies the configuration file first.
func Load(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		path, chosen := Choice(c)
		if path == "" || !slices.ContainsFunc(c.Command.Flags, isSetting) {
			return action(c)
		}
		if !chosen && path != command.DefaultConfigFile {
			if reason := otherNode(c, path); reason != "" {
				ignored := fmt.Errorf("%s is ignored, because %s", path, reason)
				command.SetConfigFile(c, command.ConfigFile{Ignored: ignored})
				if !c.IsSet("data-dir") {
					command.Warn(c, ignored.Error())
				}
				return action(c)
			}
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
	if _, err := os.Stat(command.DefaultConfigFile); errors.Is(err, fs.ErrNotExist) && OwnFile() != "" {
		return OwnFile(), false
	}
	return command.DefaultConfigFile, false
}

// OwnFile returns the path of the user's own configuration file, or "" for a user without a home directory.
func OwnFile() string {
	dir, err := command.UserDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, defaultFile)
}

// HasOtherDirectory reports whether the working directory has a default data directory that is not dataDir.
func HasOtherDirectory(dataDir string) bool {
	here := node.DefaultConfig().DataDir
	_, err := os.Stat(here)
	return err == nil && !sameDirectory(here, dataDir)
}

// sameDirectory reports whether two paths name one directory, which need not exist.
func sameDirectory(a, b string) bool {
	infoA, _ := os.Stat(a) // nil is the same as no other file
	infoB, _ := os.Stat(b)
	a, _ = filepath.Abs(a)
	b, _ = filepath.Abs(b)
	return a == b || os.SameFile(infoA, infoB)
}

// otherNode returns why the command concerns another node than the user's own file, or "". The file then does not apply, so
// that other nodes do not get its data and its secrets.
func otherNode(c *cli.Context, path string) string {
	entries, _, _ := read(path) // load reports mistakes
	file := make(map[string]string)
	for _, e := range entries {
		file[e.name] = e.value
	}
	dir := file["data-dir"]
	differs := func(name, own string) bool {
		return own != "" && hasSetting(c, name) && c.String(name) != own
	}
	x, _ := registry.Find(c.String("exchange")) // the directory may have switched to any other, and refuses a wrong one itself
	simulates := (x.Generated || x.Simulated) && !c.Bool("new-account")
	switch {
	case dir == "" || c.String("data-dir") == "":
	case c.IsSet("data-dir"):
		if !sameDirectory(c.String("data-dir"), dir) {
			return "it is for another data directory"
		}
	case differs("name", cmp.Or(file["name"], local.Owner(dir))):
		return "it is for a node with another name"
	case isNode(c) && simulates && differs("exchange", file["exchange"]):
		return "it is for another exchange"
	case HasOtherDirectory(dir) && (!meansOwnNode(c) || local.HasAccount(c.Context, node.DefaultConfig().DataDir)):
		return "the working directory has other data in .hedgehog: to use the file, rename .hedgehog, or change to another directory"
	}
	return ""
}

// meansOwnNode reports whether a command concerns a node, and has no settings that describe a simulation in the working directory.
// Commands for market data have no --name. They keep using the data that the user has put there.
func meansOwnNode(c *cli.Context) bool {
	if !slices.ContainsFunc(c.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == "name" && isSetting(f) }) {
		return false
	}
	named := c.IsSet("name") && c.String("name") != os.Getenv("HEDGEHOG_NAME")
	describing := []string{"exchange", "new-account", "join", "wallet", "slippage", "commission", "sim-symbols", "sim-seed", "sim-prices"}
	return !named && !slices.ContainsFunc(describing, c.IsSet)
}

// hasSetting reports whether a flag or its environment variable gives the command a setting.
func hasSetting(c *cli.Context, name string) bool {
	return c.IsSet(name) && slices.ContainsFunc(c.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == name && isSetting(f) })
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
		if hasSetting(c, name) {
			return "--" + name
		}
	}
	return ""
}

// withNode adds the address of the node on this machine for commands that talk to it, unless the
// entries have one. With TLS, command.ClientAt finds it.
func withNode(entries []entry) []entry {
	index := func(name string) int {
		return slices.IndexFunc(entries, func(e entry) bool { return e.name == name })
	}
	at := index("http")
	hasTLS := index("http-cert") >= 0 || os.Getenv(command.CertificateVariable) != ""
	if at < 0 || index("node") >= 0 || hasTLS {
		return entries
	}
	url := command.LocalURL(entries[at].value)
	if url == "" {
		return entries
	}
	s, _ := find(settings(), "node")
	return append(slices.Clip(entries), entry{s, url, entries[at].line})
}
