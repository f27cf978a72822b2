package doctor

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	nodecommand "hedgehog/cmd/hedgehog/node"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
)

// The values of result.Status.
const (
	statusOK      = "ok"
	statusNote    = "note"    // nothing to do, but good to know
	statusWarning = "warning" // needs action, but does not change the exit code
	statusProblem = "problem"
)

// result is the result of one check.
type result struct {
	Check  string `json:"check"`
	Status string `json:"status"`
	// Text says how to solve a problem.
	Text string `json:"text"`
}

// examination collects the results of all checks.
type examination struct {
	context *cli.Context
	config  node.Config // of the node on this machine
	node    *api.Client
	results []result
	current atomic.Pointer[string] // what is being checked
}

// Command returns "hedgehog doctor".
func Command() *cli.Command {
	return &cli.Command{
		Name:  "doctor",
		Usage: "diagnose problems with this machine and its cluster",
		Description: "Run it on the machine of a node, with the settings of the node: it reads the same configuration\n" +
			"file, environment and flags. It checks the settings, the data directory, secret files, free disk\n" +
			"space, the exchange and the round trip to it, the clock and the API key. If the node runs, it also\n" +
			"checks the ports between all nodes, whether the profile suits their round trips, their versions,\n" +
			"and everything that the nodes themselves report.\n\n" +
			"Each problem comes with a way to solve it. It changes nothing. The exit code is 1 if there is a\n" +
			"problem. Examples:\n\n" +
			"  hedgehog doctor\n" +
			"  sudo hedgehog doctor                # for the service of the Debian package\n" +
			"  hedgehog doctor --name b            # for one of several nodes on this machine\n" +
			"  hedgehog doctor --json",
		Flags:  slices.Concat(nodecommand.Command().Flags, command.ClientFlags()),
		Action: run,
	}
}

func run(c *cli.Context) error {
	if err := command.NoArguments(c); err != nil {
		return err
	}
	if err := useCredentials(c); err != nil {
		return err
	}
	config, invalid := nodecommand.Config(c)
	client, err := command.ClientAt(c, cmp.Or(command.NodeAddress(c), ownAddress(config)))
	if err != nil {
		return err
	}
	e := &examination{context: c, config: config, node: client}
	e.examine(c.Context, invalid)
	if c.Context.Err() != nil {
		return context.Cause(c.Context)
	}
	if err := command.Print(c, e.results, e.print); err != nil {
		return err
	}
	problems := 0
	for _, r := range e.results {
		if r.Status == statusProblem {
			problems++
		}
	}
	switch problems {
	case 0:
		return nil
	case 1:
		return fmt.Errorf("one problem")
	default:
		return fmt.Errorf("%d problems", problems)
	}
}

// ownAddress returns the address of the node's API, "" if it is not known. With TLS, it leaves that to command.ClientAt.
func ownAddress(config node.Config) string {
	if config.HTTPCert != "" {
		return ""
	}
	return command.LocalURL(config.HTTP)
}

// examine makes all checks. invalid says what is wrong with the node's settings.
func (e *examination) examine(ctx context.Context, invalid error) {
	e.begin("settings")
	stop := command.ShowProgress(e.context, func() string { return "checking: " + *e.current.Load() })
	defer stop()
	e.checkSettings(ctx, invalid)
	e.begin("data directory")
	e.checkDataDir()
	e.checkSecretFiles()
	e.checkDisk()
	e.begin("node")
	status, running := e.checkNode(ctx)
	e.begin("exchange")
	e.checkExchange(ctx, running)
	if !running {
		e.begin("ports of the other nodes")
		e.checkJoin(ctx)
		return
	}
	e.begin("ports between the nodes")
	e.checkPorts(ctx, status)
	e.checkVersions(status)
	e.begin("issues")
	e.checkIssues(ctx)
}

func (e *examination) begin(what string) { e.current.Store(&what) }

func (e *examination) add(status, check, format string, args ...any) {
	text := strings.ReplaceAll(exchange.RedactPasswords(fmt.Sprintf(format, args...), append(os.Environ(), os.Args...)...), "\n", "; ")
	e.results = append(e.results, result{Check: check, Status: status, Text: text})
}

func (e *examination) ok(check, format string, args ...any) {
	e.add(statusOK, check, format, args...)
}

func (e *examination) note(check, format string, args ...any) {
	e.add(statusNote, check, format, args...)
}

func (e *examination) problem(check, format string, args ...any) {
	e.add(statusProblem, check, format, args...)
}

func (e *examination) print(w io.Writer) {
	for _, r := range e.results {
		command.Row(w, r.Status, r.Check, r.Text)
	}
}
