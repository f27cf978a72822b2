package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/go-sockaddr"
	"github.com/urfave/cli/v2"
	"go.yaml.in/yaml/v4"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/registry"
	"hedgehog/node"
	"hedgehog/storage/atomicfile"
)

// defaultFile is the file that "hedgehog config new" writes.
const defaultFile = "hedgehog.yaml"

func newCommand() *cli.Command {
	return &cli.Command{
		Name: "new", Usage: "write a configuration file", ArgsUsage: "[FILE]",
		Description: "It asks for the exchange, the name, the data directory, the cluster and the files with secrets.\n" +
			"The file has all settings with their descriptions, and only you can read it. Without a name it\n" +
			"is " + defaultFile + ". Examples:\n\n" +
			"  hedgehog config new\n" +
			"  hedgehog config new /etc/hedgehog/hedgehog.yaml --defaults",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "defaults", Usage: "ask nothing: write a file for one node with simulated prices", DisableDefaultText: true},
			&cli.BoolFlag{Name: "force", Usage: "replace the file if it exists", DisableDefaultText: true},
		},
		Action: func(c *cli.Context) error {
			path, err := argument(c, defaultFile)
			if err != nil {
				return err
			}
			if path, err = filepath.Abs(path); err != nil {
				return err
			}
			if _, err := os.Lstat(path); err == nil && !c.Bool("force") {
				return exists(path)
			}
			if !c.Bool("defaults") && !command.IsTerminal(os.Stdin) {
				return command.UsageErrorf(c, "questions need a terminal: use --defaults")
			}
			values, err := answers(c, filepath.Dir(path))
			if err != nil {
				return err
			}
			if err := write(path, document(path, values), c.Bool("force")); err != nil {
				return fmt.Errorf("write the configuration file: %w", err)
			}
			fmt.Fprintf(command.Prose(c.App.Writer), "%s written\n%sstart the node: hedgehog node --config %[1]s\n", path, missingFiles(values))
			return nil
		},
	}
}

func exists(path string) error { return fmt.Errorf("%s exists: use --force to replace it", path) }

// answers asks for the most important settings. dir is the directory of the configuration file.
func answers(c *cli.Context, dir string) (map[string]string, error) {
	usual := node.DefaultConfig()
	data, err := filepath.Abs(usual.DataDir) // the node can be started in any directory
	if err != nil {
		return nil, err
	}
	q := questions{Dialogue: NewDialogue(c), c: c, values: make(map[string]string)}
	q.values["exchange"] = usual.Exchange
	if !c.Bool("defaults") {
		for _, name := range registry.Names() {
			x, _ := registry.Find(name)
			q.Sayf("  %-22s %s", name, x.Description)
		}
		q.Sayf("Answer with one of these names, or with a number.")
		q.values["exchange"] = q.exchange(usual.Exchange, registry.Names())
	}
	q.ask("name", "Name of the node, unique in its cluster", usual.Name)
	q.ask("data-dir", "Directory for the database", data)
	if x, err := registry.Find(q.values["exchange"]); err == nil && !x.Paper && !x.Simulated {
		q.ask("api-key-file", "File with the API key", filepath.Join(dir, "api-key"))
		q.ask("api-secret-file", "File with the secret of the API key, or its private key", filepath.Join(dir, "api-secret"))
		if x.NeedsPassphrase {
			q.ask("api-passphrase-file", "File with the passphrase of the API key", filepath.Join(dir, "api-passphrase"))
		}
	}
	if !c.Bool("defaults") && q.Yes("Do nodes on other machines belong to the cluster?") {
		host, _ := sockaddr.GetPrivateIP()
		q.ask("secret-file", "File with the cluster's secret", filepath.Join(dir, "cluster-secret"))
		q.ask("bind", "Address of this node for the other nodes", net.JoinHostPort(host, "7946"))
		q.ask("join", "Addresses of other nodes, separated by commas; none for the first node", "")
	}
	return q.values, q.Err
}

// questions asks for settings.
type questions struct {
	*Dialogue
	c      *cli.Context
	values map[string]string
}

// pastedSecret matches the keys and secrets of exchanges, and no likely path.
var pastedSecret = regexp.MustCompile(`^(-----BEGIN|[[:alnum:]]{32,}$|[[:xdigit:]-]{36}$)`)

// ask asks for a setting until the answer is valid. With --defaults it takes the default.
func (q *questions) ask(name, question, initial string) {
	if q.c.Bool("defaults") {
		q.values[name] = initial
		return
	}
	s, err := find(settings(), name)
	q.Fail(err)
	q.Repeat(func() error {
		answer := q.Text(question, initial)
		if s.separator != "" {
			answer = strings.ReplaceAll(answer, " ", "")
		}
		if answer == "" {
			return nil
		}
		err := s.checkAnswer(q.c.Context, answer)
		if err == nil {
			q.values[name] = answer
		}
		return err
	})
}

// checkAnswer returns what a node would refuse because of the answer. Files need not exist yet.
func (s setting) checkAnswer(ctx context.Context, answer string) error {
	isFile := strings.HasSuffix(s.name, "-file")
	if isFile && pastedSecret.MatchString(answer) {
		return errors.New("want the path of a file, not the secret itself; hedgehog setup takes secrets")
	}
	before := try(ctx, nil) // other settings can be wrong too
	wrong := slices.DeleteFunc(try(ctx, []entry{{s, answer, 0}}), func(text string) bool { return slices.Contains(before, text) })
	if len(wrong) == 0 || s.name == "bind" || isFile {
		return nil
	}
	return errors.New(strings.Join(wrong, "\n"))
}

// forFile turns the usage of flags into that of settings in the file.
var forFile = strings.NewReplacer("--", "", "can be repeated", "can be a list")

// document returns a configuration file with the values. The other settings are comments.
func document(path string, values map[string]string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "# Settings of a Hedgehog node. To start it: hedgehog node --config %s\n"+
		"# Remove the # before a setting to change it. Environment variables and flags replace settings.\n"+
		"# To find mistakes: hedgehog config check %[1]s\n", path)
	for _, s := range settings() {
		if s.secret {
			continue // secrets are better in files of their own
		}
		fmt.Fprintf(&text, "\n# %s", forFile.Replace(s.usage))
		if s.initialText != "" {
			fmt.Fprintf(&text, " (default: %s)", forFile.Replace(s.initialText))
		}
		value, chosen := values[s.name]
		switch {
		case chosen:
			fmt.Fprintf(&text, "\n%s", s.line(value))
		case s.initial == "" || s.initialText != "":
			fmt.Fprintf(&text, "\n#%s:\n", s.name)
		default:
			fmt.Fprintf(&text, "\n#%s", s.line(s.initial))
		}
	}
	return text.String()
}

// line returns the line of the setting in a file.
func (s setting) line(value string) string {
	v := scalar(value)
	if s.separator != "" {
		v = &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
		for item := range strings.SplitSeq(value, s.separator) {
			v.Content = append(v.Content, scalar(item))
		}
	}
	line, err := yaml.Dump(map[string]*yaml.Node{s.name: v})
	if err != nil {
		panic(err) // text can always be written
	}
	return string(line)
}

// scalar returns a value that is quoted only where it has to be.
func scalar(value string) *yaml.Node {
	v := &yaml.Node{Kind: yaml.ScalarNode, Value: value}
	if value == "" || v.ShortTag() == "!!null" {
		v.Style = yaml.DoubleQuotedStyle
	}
	return v
}

// write creates the file, which only its owner can read.
func write(path, text string, force bool) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	err := atomicfile.Write(path, text, force)
	if !force && errors.Is(err, fs.ErrExist) {
		return exists(path)
	}
	if err != nil {
		return err
	}
	return command.GiveToService(path)
}

// missingFiles says how to create the files with secrets that do not exist.
func missingFiles(values map[string]string) string {
	var text strings.Builder
	for _, s := range settings() {
		path := values[s.name]
		if _, err := os.Stat(path); !strings.HasSuffix(s.name, "-file") || path == "" || !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if s.name == "secret-file" {
			fmt.Fprintf(&text, "copy the cluster's secret to %s, or create it: hedgehog cluster keygen --out %[1]s\n", path)
		} else {
			fmt.Fprintf(&text, "create %s, readable only by you, with %s\n", path, strings.TrimPrefix(s.usage, "FILE with "))
		}
	}
	return text.String()
}
