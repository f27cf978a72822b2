package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/cmd/hedgehog/config"
	nodecommand "hedgehog/cmd/hedgehog/node"
	"hedgehog/exchange"
	"hedgehog/exchange/verify"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/strategy"
)

// equivalents are the commands that do the same without questions.
const equivalents = "  hedgehog config new --defaults\n" +
	"  hedgehog exchange check-key\n" +
	"  hedgehog alerts test\n" +
	"  hedgehog node --config hedgehog.yaml\n" +
	"  hedgehog token create admin --role admin --out admin.token\n" +
	"  export HEDGEHOG_TOKEN_FILE=admin.token\n" +
	"  hedgehog limits set --asset USDT --budget 500 --daily-loss 35\n" +
	"  hedgehog trade allow-real-money --yes"

// Command returns "hedgehog setup".
func Command() *cli.Command {
	return &cli.Command{
		Name:  "setup",
		Usage: "set up this server: exchange, API key, alerts, limits and webhooks",
		Description: "It asks questions, checks each answer, and changes nothing before the last one. Run it again to see\n" +
			"the present state and to change one thing, such as play money to real money:\n\n" +
			"  hedgehog setup\n\n" +
			"With the Debian package, use sudo; the command then starts the service. Otherwise it writes your\n" +
			"own configuration file, or the one in HEDGEHOG_CONFIG, and you start the node. After hedgehog join,\n" +
			"it asks only for this server's secrets.\n\n" +
			"It needs a terminal. In a script, edit the configuration file, and use these commands:\n\n" + equivalents,
		Action: run,
	}
}

// setup is one run of the command.
type setup struct {
	*config.Dialogue
	c       *cli.Context // has the settings of a node
	path    string       // of the configuration file
	service bool         // systemd runs the node
	running bool         // the node runs, and not only for setup
	before  state
	plan

	askedWebhooks bool // so the summary says how to reach their port
}

// plan is the result of the answers.
type plan struct {
	node     node.Config                // the present configuration with the answers so far
	account  exchange.Account           // of the API key, once the key is checked
	settings map[string]string          // changes of the configuration file
	secrets  map[string]exchange.Secret // new secrets, by the names of their settings
	token    exchange.Secret            // a new access token for commands

	newAccount bool
	permission *api.RealMoneyQuery // allows real money unless it is nil
	limits     *limits             // nil: they stay
	checkCost  verify.Cost         // what the user has accepted for the next check of real futures
}

func run(c *cli.Context) error {
	if err := command.NoArguments(c); err != nil {
		return err
	}
	if !command.IsTerminal(os.Stdin) {
		return command.UsageErrorf(c, "questions need a terminal; in a script, use:\n%s\nthe first command writes a file to edit", equivalents)
	}
	s, err := newSetup(c)
	if err != nil {
		return err
	}
	return local.KeepOwner(func(*cli.Context) error {
		if err := s.inspect(); err != nil {
			return err
		}
		s.ask()
		if s.Err != nil {
			return s.unchanged(s.Err)
		}
		if err := s.apply(); err != nil {
			return err
		}
		return s.conclude()
	})(s.c)
}

// unchanged returns the error of a run that has ended before its first change.
func (s *setup) unchanged(cause error) error {
	if s.c.Err() != nil {
		cause = errors.New("interrupted")
	}
	return fmt.Errorf("%w; nothing was changed", cause)
}

// newSetup finds and loads the configuration file.
func newSetup(c *cli.Context) (*setup, error) {
	if err := checkEnvironment(); err != nil {
		return nil, err
	}
	path, _ := config.Choice(c)
	if path == "" {
		return nil, fmt.Errorf("%s is empty, so commands read no configuration file: unset it", command.ConfigVariable)
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	if command.InContainer() && path != config.OwnFile() {
		return nil, fmt.Errorf("in the container, setup stores your answers in the volume, where %s would hide them: run it without that file", path)
	}
	if path == command.DefaultConfigFile && os.Geteuid() != 0 {
		return nil, fmt.Errorf("only root can change %s: run 'sudo hedgehog setup'", path)
	}
	s := &setup{
		Dialogue: config.NewDialogue(c), path: path, service: path == command.DefaultConfigFile && hasService(),
		plan: plan{settings: make(map[string]string), secrets: make(map[string]exchange.Secret)},
	}
	s.c, err = config.NodeContext(c, path)
	if err != nil {
		return nil, err
	}
	if s.service && !filepath.IsAbs(s.c.String("data-dir")) {
		return nil, fmt.Errorf("set data-dir in %s to the absolute path of the service's data directory", path)
	}
	command.UseCredentials(s.c)
	return s, cmp.Or(command.LoadedConfigFile(s.c).Ignored, s.chooseDirectory())
}

// checkEnvironment returns an error if a variable would override an answer.
func checkEnvironment() error {
	for name := range strings.FieldsSeq("EXCHANGE API_KEY API_SECRET API_PASSPHRASE TELEGRAM_TOKEN TELEGRAM_CHAT HEARTBEAT_URL") {
		for _, variable := range []string{"HEDGEHOG_" + name, "HEDGEHOG_" + name + "_FILE"} {
			if value, set := os.LookupEnv(variable); value != "" || set && variable == "HEDGEHOG_EXCHANGE" {
				return fmt.Errorf("the environment variable %s would override your answers: unset it", variable)
			}
		}
	}
	return nil
}

// chooseDirectory chooses a data directory if none is set. The default in the working directory stays in use if it has more
// than a simulation.
func (s *setup) chooseDirectory() error {
	if s.c.IsSet("data-dir") {
		return nil
	}
	dir, err := filepath.Abs(s.c.String("data-dir"))
	if err != nil {
		return err
	}
	found, err := readState(s.c.Context, dir)
	if err != nil {
		return err
	}
	if found.exchange == "" || found.Account.Money == strategy.Simulated {
		home, err := os.UserHomeDir()
		if err != nil {
			return err
		}
		dir = filepath.Join(home, ".local", "share", "hedgehog")
	}
	s.settings["data-dir"] = dir
	return s.c.Set("data-dir", dir)
}

// inspect reads the present configuration and state.
func (s *setup) inspect() (err error) {
	s.node, err = nodecommand.UncheckedConfig(s.c)
	if err != nil {
		return err
	}
	s.before, err = readState(s.c.Context, s.node.DataDir)
	if err != nil {
		return err
	}
	if _, err := os.Stat(s.c.String("token-file")); os.IsNotExist(err) { // setup then asks for the token, and stores it again
		if err := s.c.Set("token-file", ""); err != nil {
			return err
		}
	}
	if _, err := command.Client(s.c); err != nil { // the token must be readable
		return err
	}
	client, err := local.RunningNode(s.c, s.node.DataDir)
	s.running = err == nil || s.service && systemctl(s.c.Context, "is-active", "hedgehog") == nil
	if !s.running {
		return cmp.Or(s.checkOtherContainer(), s.checkPort())
	}
	if err != nil || s.before.cluster || s.lacksToken() {
		return nil
	}
	if _, err := client.Tokens(s.c.Context); err != nil {
		return errors.Join(err, fmt.Errorf("setup needs a token with the role admin: name its file as token-file in %s", s.path))
	}
	return nil
}

// checkPort returns an error if the HTTP port of a new node is taken. For another node it only warns, since the port may be
// taken by that node itself, behind a certificate.
func (s *setup) checkPort() error {
	listener, err := new(net.ListenConfig).Listen(s.c.Context, "tcp", s.node.HTTP)
	if err == nil {
		return listener.Close()
	}
	if !errors.Is(err, syscall.EADDRINUSE) {
		return nil // the node reports other errors when it starts
	}
	err = fmt.Errorf("%s is in use: stop the node or program that has it, or set another address as http in %s", s.node.HTTP, s.path)
	if s.createsCluster() {
		return err
	}
	s.Sayf("warning: %v", err)
	return nil
}

// lacksToken reports whether commands need an access token, and have none that the data directory knows. After a restore, the
// configured one can belong to an earlier directory.
func (s *setup) lacksToken() bool {
	configured, _ := access.ReadFile(s.c.String("token-file")) // inspect reports an unreadable file
	return len(s.before.tokens) > 0 && !s.before.knows(configured) && os.Getenv("HEDGEHOG_TOKEN") == ""
}
