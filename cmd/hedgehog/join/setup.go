package join

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"strconv"

	"github.com/urfave/cli/v2"

	"hedgehog/cluster/invite"
	"hedgehog/cluster/peer"
	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/node"
	"hedgehog/node/member"
)

// defaultPort is the gossip port. The TLS port is the next one.
const defaultPort = 7946

// setup is what the flags say about the new node.
type setup struct {
	dataDir, name string
	host          string // at which other machines reach this one; empty: it is detected
	port          int    // for gossip
}

// setupFlags returns the flags that readSetup reads.
func setupFlags() []cli.Flag {
	defaults := node.DefaultConfig()
	return []cli.Flag{
		&cli.StringFlag{Name: "data-dir", Usage: "the node's data directory `DIR`", Value: defaults.DataDir, EnvVars: []string{"HEDGEHOG_DATA_DIR"}},
		&cli.StringFlag{Name: "name", Usage: "the node's `NAME`, unique in its cluster", Value: defaults.Name, DefaultText: "the host's name", EnvVars: []string{"HEDGEHOG_NAME"}},
		&cli.StringFlag{Name: "address", Usage: "the `HOST` or HOST:PORT at which the other machines reach this one", DefaultText: "detected, port 7946"},
	}
}

func readSetup(c *cli.Context) (setup, error) {
	if err := local.UseSavedName(c); err != nil {
		return setup{}, err
	}
	s := setup{dataDir: c.String("data-dir"), name: c.String("name"), port: defaultPort}
	if err := peer.CheckName(s.name); err != nil {
		return s, command.UsageErrorf(c, "--name: %v", err)
	}
	address := c.String("address")
	if address == "" {
		return s, nil
	}
	s.host = address
	if host, port, err := net.SplitHostPort(address); err == nil {
		s.host = host
		if s.port, err = strconv.Atoi(port); err != nil {
			return s, command.UsageErrorf(c, "--address %q: want HOST or HOST:PORT", address)
		}
	}
	if s.port < 1 || s.port > 65534 || invite.CheckAddress(net.JoinHostPort(s.host, "1")) != nil {
		return s, command.UsageErrorf(c, "--address %q: want HOST or HOST:PORT, with a port below 65535", address)
	}
	return s, nil
}

// settings returns the node's settings, given how other machines reach it. The node listens at the
// host if that is an address of this machine. Otherwise, as behind NAT, it listens at all addresses.
func (s setup) settings(host string) map[string]string {
	settings := map[string]string{"name": s.name, "bind": s.join(s.listenHost(host), 0)}
	if s.listenHost(host) != host {
		settings["advertise"] = s.join(host, 0)
	}
	return settings
}

func (s setup) listenHost(host string) string {
	addresses, err := net.InterfaceAddrs()
	ip := net.ParseIP(host)
	for _, a := range addresses {
		if own, ok := a.(*net.IPNet); ok && err == nil && own.IP.Equal(ip) {
			return host
		}
	}
	return "0.0.0.0"
}

// join returns host with the gossip port plus offset.
func (s setup) join(host string, offset int) string {
	return net.JoinHostPort(host, strconv.Itoa(s.port+offset))
}

// write stores what the node needs to start.
func (s setup) write(saved member.Saved, host string) error {
	settings := maps.Clone(saved.Settings)
	if settings == nil {
		settings = make(map[string]string)
	}
	delete(settings, "advertise")
	maps.Copy(settings, s.settings(host))
	saved.Settings, saved.FixedAddress = settings, s.host != ""
	return saved.Write(s.dataDir)
}

// prepareDirectory creates the data directory and checks that files can be created in it.
func (s setup) prepareDirectory() error {
	if err := os.MkdirAll(s.dataDir, 0o700); err != nil {
		return fmt.Errorf("data directory %s: %w: choose another with --data-dir", s.dataDir, err)
	}
	f, err := os.CreateTemp(s.dataDir, "cluster.json")
	if err != nil {
		return fmt.Errorf("data directory %s: %w: run the command as the user of the node", s.dataDir, err)
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}
