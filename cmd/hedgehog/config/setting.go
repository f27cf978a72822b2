package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/node"
	"hedgehog/exchange/human"
)

// setting is a setting that the configuration file can have.
type setting struct {
	name  string // of its key, and of its flag if it has one
	usage string
	// initial is the default as it would be in the file; "" if there is none.
	initial string
	// initialText describes the default if it is not a constant.
	initialText string
	// separator separates the values of a list; "" if the setting is no list.
	separator string
	// plain returns a value in the form that the flag parser reads, or an error that says what is wanted.
	plain func(text string) (string, error)
	// secret is whether the value itself is a secret.
	secret bool
	flag   bool // there is a flag of this name
}

// variable returns the name of the environment variable for the setting.
func (s setting) variable() string {
	return "HEDGEHOG_" + strings.ToUpper(strings.ReplaceAll(s.name, "-", "_"))
}

// alternative returns the name of the setting that has the same secret in a file, or the secret
// itself. Only one of both can be set.
func (s setting) alternative() string {
	if name, isFile := strings.CutSuffix(s.name, "-file"); isFile {
		return name
	}
	return s.name + "-file"
}

// secrets are the settings without a flag, which other users of the machine could read. Each stands
// behind the flag of the same subject.
var secrets = []struct{ after, name, usage, separator string }{
	{"exchange", "api-key", "the API key of the account at the exchange", ""},
	{"exchange", "api-secret", "the secret of the API key, or its private key (PEM)", ""},
	{"exchange", "api-passphrase", "the passphrase of the API key, at OKX", ""},
	{"secret-file", "secret", "the cluster's secret", ""},
	{"telegram-chat", "telegram-token", "the token of the Telegram bot that sends alerts", ""},
	{"telegram-url", "alert-urls", "the URLs of other services that get alerts", " "},
	{"telegram-url", "heartbeat-url", "the URL that the cluster requests regularly, so that a service notices when it is down", ""},
}

// settings returns all settings: those of a node, followed by those of the commands that talk to one.
func settings() []setting {
	var all []setting
	for _, f := range slices.Concat(node.Command().Flags, command.ClientFlags()) {
		s, ok := fromFlag(f)
		if !ok {
			continue
		}
		all = append(all, s)
		for _, x := range secrets {
			if x.after != s.name {
				continue
			}
			if x.name+"-file" != s.name {
				all = append(all, setting{name: x.name + "-file", usage: "FILE with " + x.usage, plain: human.ExpandHome})
			}
			all = append(all, setting{name: x.name, usage: x.usage, separator: x.separator, plain: unchanged, secret: true})
		}
	}
	return all
}

// fromFlag returns the setting of a flag. Flags without an environment variable are none: they do
// something once.
func fromFlag(f cli.Flag) (setting, bool) {
	s := setting{name: f.Names()[0], flag: true, plain: func(text string) (string, error) { return command.PlainValue(f, text) }}
	documented, ok := f.(cli.DocGenerationFlag)
	if !ok || !slices.Contains(documented.GetEnvVars(), s.variable()) || s.variable() == command.ConfigVariable {
		return s, false
	}
	s.usage = strings.ReplaceAll(documented.GetUsage(), "`", "")
	switch f := f.(type) {
	case *cli.StringFlag:
		s.initial, s.initialText = f.Value, f.DefaultText
	case *cli.StringSliceFlag:
		s.separator, s.initialText = ",", f.DefaultText
		if f.Value != nil {
			s.initial = strings.Join(f.Value.Value(), ",")
		}
	case *cli.BoolFlag:
		s.initial = strconv.FormatBool(f.Value)
	case *cli.DurationFlag:
		s.initial = f.Value.String()
	case *cli.Uint64Flag:
		s.initial = strconv.FormatUint(f.Value, 10)
	default:
		panic(fmt.Sprintf("--%s: no setting can be a %T", s.name, f))
	}
	return s, true
}

func unchanged(text string) (string, error) { return text, nil }

// find returns the setting with the name. If there is none, the error suggests another one.
func find(all []setting, name string) (setting, error) {
	flags := make([]cli.Flag, len(all))
	for i, s := range all {
		if s.name == name {
			return s, nil
		}
		flags[i] = &cli.StringFlag{Name: s.name}
	}
	for _, f := range node.Command().Flags {
		if slices.Contains(f.Names(), name) {
			return setting{}, fmt.Errorf("%s can only be given as a flag: --%[1]s", name)
		}
	}
	return setting{}, fmt.Errorf("unknown key %.50q%s", name, command.DidYouMean(strings.TrimLeft(command.SuggestFlag(flags, name), "-")))
}
