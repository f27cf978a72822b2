package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cluster/gossip"
	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/exchange"
	"hedgehog/exchange/registry"
	"hedgehog/node"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
)

// run runs the node, and starts it again whenever its address changes: gossip cannot change it otherwise.
func run(c *cli.Context) error {
	if err := command.NoArguments(c); err != nil {
		return err
	}
	if err := checkConfiguredDirectory(command.LoadedConfigFile(c), c.String("data-dir"), syscall.Access); err != nil {
		return err
	}
	addresses := detector{bindGiven: c.IsSet("bind")}
	for {
		if err := runOnce(c, &addresses); !errors.Is(err, node.ErrRestart) {
			return err
		}
		// These flags are meant for one start.
		if err := errors.Join(c.Set("revoke-tokens", "false"), c.Set("new-account", "false")); err != nil {
			return err
		}
	}
}

// runOnce chooses the node's data directory, ports and address, and runs it. It returns node.ErrRestart after it has
// stopped the node because of a new address.
func runOnce(c *cli.Context, addresses *detector) error {
	var reserved reservation
	unlock := lockWorkingDirectory(c)
	release := sync.OnceFunc(func() {
		reserved.release()
		unlock()
	})
	defer release()
	dirGiven, early := c.IsSet("data-dir"), startsEarly(c)
	if err := chooseDirectory(c, early); err != nil {
		return err
	}
	config, err := Config(c)
	if err != nil {
		return err
	}
	if config.LoopbackOnly {
		if config.Secret, err = userSecret(config.DataDir); err != nil {
			return err
		}
	}
	log, err := newLogger(c)
	if err != nil {
		return err
	}
	queue := command.QueueOf(c.App.ErrWriter)
	queue.OnLoss(func(lost int) { log.Error("lines of the log were lost", "lines", lost) })
	command.LogConfigFile(c, log)
	for _, warning := range config.Alerts.KindWarnings() {
		log.Warn("alerts may be missed", "reason", warning)
	}
	if x, _ := registry.Find(config.Exchange); !x.Paper && !x.Simulated && !x.TestMoney {
		log.Warn("node starts with REAL MONEY", "exchange", x.Name, "data_dir", config.DataDir)
	}
	env, err := environment()
	if err != nil {
		return err
	}
	env.Log = queue
	if err := reserved.choosePorts(c, &config, early); err != nil {
		return err
	}
	moved := addresses.detect(c.Context, &config)
	n, err := node.New(env, config, log)
	if err != nil {
		return err
	}

	if os.Getenv("GOGC") == "" {
		defer command.PaceCollector()()
	}
	ctx, stop := context.WithCancelCause(c.Context)
	var announcing sync.WaitGroup
	defer announcing.Wait()
	defer stop(nil)
	announcing.Go(func() {
		select {
		case <-n.Started():
		case <-ctx.Done():
			return
		}
		// Only now is it certain that no other process uses the directory.
		if err := reserved.ports.Write(config.DataDir); err != nil {
			log.Error("ports not stored; the node may have others after a restart", "error", err)
		}
		withdraw, err := local.Announce(config.DataDir, config.Name, apiURL(config, localAddress(n).String()))
		if err != nil {
			log.Error("address not stored; commands that read the data directory cannot fetch history", "error", err)
		}
		defer withdraw()
		release()
		_, _ = fmt.Fprint(command.Prose(c.App.Writer), describeChoices(c, config, dirGiven)+describeJoin(c, config, n))
		announcing.Go(func() {
			if host := awaitMove(ctx, moved); host != "" {
				log.Warn("the machine's address has changed, restarting the node", "former", n.Gossip(), "host", host)
				stop(node.ErrRestart)
			}
		})
		if config.HTTPCert == "" && portOf(config.HTTP) != 0 {
			rememberNode(ctx, n, config.DataDir, log)
		}
		<-ctx.Done()
	})
	err = n.Run(ctx)
	stop(err)
	if errors.Is(context.Cause(ctx), node.ErrRestart) && c.Context.Err() == nil {
		if err != nil {
			log.Warn("the node did not stop cleanly", "error", err)
		}
		return node.ErrRestart
	}
	if host, _, _ := net.SplitHostPort(config.Bind); errors.Is(err, syscall.EADDRNOTAVAIL) && !isOwnHost(host) {
		advice := "change --bind"
		if !addresses.bindGiven {
			advice = fmt.Sprintf("run '%shedgehog cluster init --address HOST'", command.Sudo())
		}
		return fmt.Errorf("this machine does not have the node's address %s: if it has another now, %s", host, advice)
	}
	if errors.Is(err, replicated.ErrConflict) && needsSetup(c, config) {
		return fmt.Errorf("%w\nto keep the cluster's account, as after a restore, run '%s', and choose alerts", err, command.SetupCommand(c))
	}
	return withAdvice(c, config, n, err)
}

// needsSetup reports whether the data directory has another exchange than the settings, and "hedgehog setup" can correct these.
func needsSetup(c *cli.Context, config node.Config) bool {
	_, inFile := command.LoadedConfigFile(c).Settings["HEDGEHOG_EXCHANGE"]
	imageDefault := command.InContainer() && config.Exchange == "paper"
	return (inFile || imageDefault || !c.IsSet("exchange")) && command.SetupCommand(c) != "" &&
		node.CheckExchange(c.Context, config.DataDir, config.Exchange) != nil
}

// describeChoices says what the node has chosen in place of the defaults; "" if nothing.
func describeChoices(c *cli.Context, config node.Config, dirGiven bool) string {
	var lines string
	if !dirGiven && config.DataDir != node.DefaultConfig().DataDir {
		lines += fmt.Sprintf("  data directory  %s\n", config.DataDir)
	}
	if !c.IsSet("http") && portOf(config.HTTP) != defaultHTTPPort {
		lines += fmt.Sprintf("  API and web UI  %s\n", apiURL(config, config.HTTP))
	}
	if !c.IsSet("bind") && portOf(config.Bind) != defaultGossipPort {
		lines += fmt.Sprintf("  gossip          %s\n", config.Bind)
	}
	if lines == "" {
		return ""
	}
	return fmt.Sprintf("\nAnother node or program has the defaults, so node %s uses these, also after a restart:\n\n%s\n", config.Name, lines)
}

// simulates reports whether a node trades at a simulated exchange. Other nodes must not advise a second node on their machine: it
// would lack their API key and alerts, and its directory would hide the settings of "hedgehog setup".
func simulates(config node.Config) bool {
	x, _ := registry.Find(config.Exchange) // it is valid
	return x.Generated || x.Simulated
}

// describeJoin names the web UI, and says how another node of this machine joins a simulation. It returns "" for a node that has
// joined another one itself, or that has a secret for several machines.
func describeJoin(c *cli.Context, config node.Config, n *node.Node) string {
	if !config.LoopbackOnly || c.IsSet("join") {
		return ""
	}
	text := fmt.Sprintf("\nNode %s serves the web UI at %s.", config.Name, apiURL(config, n.Address().String()))
	if simulates(config) {
		text += " To add a node, run this in another terminal:\n\n  " + joinCommand(c, config, n.Gossip())
	}
	return text + "\n\n"
}

func apiURL(config node.Config, address string) string {
	if config.HTTPCert != "" {
		return "https://" + address
	}
	return "http://" + address
}

// joinCommand returns the command line of a node that joins at the gossip address, with the settings that all nodes share.
func joinCommand(c *cli.Context, config node.Config, address string) string {
	saved, _ := member.ReadSaved(config.DataDir) // only for the names in use
	name := "NAME"
	for letter := 'z'; letter >= 'b'; letter-- {
		if free := string(letter); free != config.Name && saved.Members[free] == "" {
			name = free
		}
	}
	words := []string{"hedgehog node --name", name, "--join", address}
	for _, flag := range node.SharedSettings {
		value := command.FlagText(c, flag)
		if strings.Contains(value, "://") {
			value = exchange.RedactURL(value)
		} else if strings.Contains(value, " ") {
			value = "'" + value + "'"
		}
		if c.IsSet(flag) && value != "" {
			words = append(words, "--"+flag, value)
		}
	}
	return strings.Join(words, " ")
}

// withAdvice adds everything that a second node needs to the error of one that found the default port or directory in use.
func withAdvice(c *cli.Context, config node.Config, n *node.Node, err error) error {
	if err == nil || n.Address() != nil {
		return err
	}
	dirInUse := !c.IsSet("data-dir") && errors.Is(err, sqlite.ErrLocked)
	portInUse := !c.IsSet("http") && c.Context.Err() == nil && !isFreeTCP(c.Context, portOf(config.HTTP))
	if !dirInUse && !portInUse {
		return err
	}
	if !simulates(config) {
		return fmt.Errorf("%w\nto see whether the node runs already: hedgehog status\n"+
			"for a separate cluster, give the node its own --http and --data-dir", err)
	}
	address := local.Loopback(cmp.Or(local.ReadPorts(config.DataDir).Gossip, defaultGossipPort))
	return fmt.Errorf("%w\nto add a node to the cluster on this machine, run: hedgehog node --name NAME --join %s\n"+
		"for a separate cluster, give the node its own --http and --data-dir", err, address)
}

// localAddress returns the address at which this machine reaches the API of a running node.
func localAddress(n *node.Node) netip.AddrPort {
	address := n.Address().AddrPort()
	if address.Addr().IsUnspecified() {
		return netip.AddrPortFrom(netip.MustParseAddr(local.LoopbackHost), address.Port())
	}
	return netip.AddrPortFrom(address.Addr().Unmap(), address.Port())
}

// rememberNode tells the user's commands that the node answers for its cluster. It returns when ctx ends. If the cause is
// that the node is in the wrong cluster, commands go back to the former one.
func rememberNode(ctx context.Context, n *node.Node, dataDir string, log *slog.Logger) {
	address := localAddress(n)
	former := command.RememberedCluster(address.String())
	defer func() {
		if <-ctx.Done(); errors.Is(context.Cause(ctx), gossip.ErrOtherCluster) {
			_ = command.RememberNode(address, former) // commands work without it
		}
	}()
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for {
		cluster, _ := member.ClusterOf(dataDir) // the node has read it without an error
		if err := command.RememberNode(address, cluster); err != nil {
			log.Debug("address not stored for commands", "error", err) // a service has no home directory
			return
		}
		if cluster != "" {
			return
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}
