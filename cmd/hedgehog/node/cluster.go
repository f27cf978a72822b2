package node

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/node"
	"hedgehog/node/member"
)

// clusterFlags returns the flags for the node's membership in a cluster.
func clusterFlags(defaults node.Config) []cli.Flag {
	env := func(name string) []string { return []string{"HEDGEHOG_" + name} }
	return []cli.Flag{
		&cli.StringFlag{Name: "bind", Usage: "gossip with other nodes at `HOST:PORT`", Value: local.Loopback(defaultGossipPort), DefaultText: local.Loopback(defaultGossipPort) + " if it is free", EnvVars: env("BIND")},
		&cli.StringFlag{Name: "peer", Usage: "talk to other nodes (TLS) at `HOST:PORT`", DefaultText: "the --bind port plus 1", EnvVars: env("PEER")},
		&cli.StringFlag{Name: "advertise", Usage: "the `HOST:PORT` at which other nodes reach --bind, for example behind NAT", DefaultText: "--bind; for 0.0.0.0, the address that reaches --join", EnvVars: env("ADVERTISE")},
		&cli.StringSliceFlag{Name: "join", Usage: "join the cluster of the node with --bind `HOST:PORT`; can be repeated, one must answer", EnvVars: env("JOIN")},
		&cli.Uint64Flag{Name: "bootstrap-expect", Usage: "create a cluster when `N` nodes without one have met through --join, which may include this node", DefaultText: "a node without --join creates one", EnvVars: env("BOOTSTRAP_EXPECT")},
		&cli.StringFlag{Name: "secret-file", Usage: "read the cluster's secret from `FILE`", DefaultText: "a secret for your nodes on this machine", EnvVars: env("SECRET_FILE")},
		&cli.StringFlag{Name: "profile", Usage: "set timeouts for the network between the nodes: `PROFILE` local (one machine), lan or wan", Value: defaults.Profile, EnvVars: env("PROFILE")},
		&cli.StringFlag{Name: "zone", Usage: "the node is in `ZONE`, whose nodes can fail together; symbols are spread over zones", EnvVars: env("ZONE")},
	}
}

// useSaved sets the flags that are not given to the values that "hedgehog cluster init" or
// "hedgehog join" have stored in the data directory, and the name to that of the node's last run. It
// returns what the two commands have stored.
func useSaved(c *cli.Context) (member.Saved, error) {
	if err := local.UseNamedDirectory(c); err != nil {
		return member.Saved{}, err
	}
	saved, err := member.ReadSaved(c.String("data-dir"))
	if err != nil {
		return saved, err
	}
	for name, value := range saved.Settings {
		if c.IsSet(name) {
			continue
		}
		if err := c.Set(name, value); err != nil {
			return saved, fmt.Errorf("%s: setting %s: %w", member.SavedPath(c.String("data-dir")), name, err)
		}
	}
	return saved, local.UseSavedName(c)
}

// readClusterFlags sets the fields of config for the cluster from the flags, the environment and
// what the data directory has.
func readClusterFlags(c *cli.Context, config *node.Config, saved member.Saved) error {
	config.Bind = c.String("bind")
	config.Peer = c.String("peer")
	config.Advertise = c.String("advertise")
	config.Join = command.List(c, "join")
	// A member also tries the nodes that it knows, since those of --join may be down.
	if cluster, _ := member.ClusterOf(config.DataDir); cluster != "" && len(config.Join) > 0 || !c.IsSet("join") {
		for _, address := range slices.Sorted(maps.Values(saved.Members)) {
			if !slices.Contains(config.Join, address) {
				config.Join = append(config.Join, address)
			}
		}
	}
	config.BootstrapExpect = int(min(c.Uint64("bootstrap-expect"), math.MaxInt32))
	config.Profile = c.String("profile")
	config.Zone = c.String("zone")
	secret, given, err := clusterSecret(c)
	if err == nil && !given && len(saved.Secrets) > 0 {
		secret, given = saved.Secrets[0], true
	}
	config.Secret, config.LoopbackOnly = secret, !given
	return err
}
