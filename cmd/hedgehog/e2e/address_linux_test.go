package e2e_test

import (
	"encoding/json"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"hedgehog/node/api"
)

// server is a network namespace with a data directory. It follows the manual's "Three servers".
type server struct {
	t              *testing.T
	name, dir, net string
	env            []string
}

// twoServers returns the connected servers a and b, at 192.0.2.1 and 192.0.2.2. Neither reaches 198.51.100.0/24.
func twoServers(t *testing.T, site string) (a, b *server) {
	t.Parallel()
	needNamespaces(t)
	a = &server{t: t, name: "a", dir: t.TempDir(), net: systemName(site + "_a")}
	b = &server{t: t, name: "b", dir: t.TempDir(), net: systemName(site + "_b")}
	newNamespace(t, a.net)
	newNamespace(t, b.net)
	ip(t, "-n", a.net, "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", b.net)
	for address, s := range map[string]*server{"192.0.2.1": a, "192.0.2.2": b} {
		ip(t, "-n", s.net, "link", "set", "eth0", "up")
		ip(t, "-n", s.net, "route", "add", "unreachable", "198.51.100.0/24")
		s.renumber(address)
	}
	return a, b
}

func (s *server) renumber(address string) {
	ip(s.t, "-n", s.net, "address", "flush", "dev", "eth0")
	ip(s.t, "-n", s.net, "address", "add", address+"/24", "dev", "eth0")
}

func (s *server) command(args ...string) *exec.Cmd {
	c := program(s.t.Context(), s.t, args...)
	c.Env = slices.Concat(c.Env, s.env, []string{"HOME=" + s.dir, "HEDGEHOG_CONFIG=", "HEDGEHOG_DATA_DIR=" + s.dir, "HEDGEHOG_NAME=" + s.name,
		"HEDGEHOG_PROFILE=local", "HEDGEHOG_SIM_SYMBOLS=XRPUSDT"})
	return c
}

func (s *server) run(args ...string) (output string, err error) {
	err = inNamespace(s.net, func() error {
		text, err := s.command(args...).CombinedOutput()
		output = string(text)
		return err
	})
	return output, err
}

func (s *server) must(args ...string) string {
	s.t.Helper()
	output, err := s.run(args...)
	if err != nil {
		s.t.Fatalf("%s: %s: %v: %s", s.name, args, err, output)
	}
	return output
}

func (s *server) mustFail(advice string, args ...string) string {
	s.t.Helper()
	output, err := s.run(args...)
	if err == nil || !strings.Contains(output, advice) {
		s.t.Fatalf("%s: %s: %v: %s\nwant a failure with %q", s.name, args, err, output, advice)
	}
	return output
}

func (s *server) init(flags ...string) (token string) {
	s.t.Helper()
	var i api.Invitation
	if err := json.Unmarshal([]byte(s.must(append([]string{"cluster", "init", "--json"}, flags...)...)), &i); err != nil {
		s.t.Fatal(err)
	}
	return i.Token
}

func (s *server) start(flags ...string) *daemon {
	s.t.Helper()
	at := environment{start: func(c *exec.Cmd) error { return inNamespace(s.net, c.Start) }}
	d := launchCommand(s.t, at, s.command(append([]string{"node"}, flags...)...))
	d.await("node started")
	return d
}

// awaitNodes waits until the server's node has a quorum, and sees living members at exactly these hosts.
func (s *server) awaitNodes(hosts ...string) {
	s.t.Helper()
	eventuallyEvery(s.t, timeout/300, s.name+" to see nodes at "+strings.Join(hosts, ", "), func() bool {
		var status api.ClusterStatus
		output, _ := s.run("cluster", "status", "--json")
		_ = json.NewDecoder(strings.NewReader(output)).Decode(&status) // the node may not answer yet
		var seen []string
		for _, n := range status.Nodes {
			if n.State == api.StateAlive && n.Role != api.RoleNone {
				seen = append(seen, strings.TrimSuffix(n.Address, ":7946"))
			}
		}
		return status.Quorum && slices.Equal(seen, hosts)
	})
}

func TestNodesFollowTheAddressesOfTheirServers(t *testing.T) {
	a, b := twoServers(t, "follow")
	token := a.init()
	first := a.start()
	a.awaitNodes("192.0.2.1")
	b.must("join", token)
	manager := &net.UnixAddr{Name: filepath.Join(t.TempDir(), "notify"), Net: "unixgram"}
	socket, err := net.ListenUnixgram("unixgram", manager)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = socket.Close() }()
	b.env = []string{"NOTIFY_SOCKET=" + manager.Name}
	second := b.start("--revoke-tokens")
	notified(t, socket, "READY=1")
	b.awaitNodes("192.0.2.1", "192.0.2.2")

	first.kill()
	a.renumber("192.0.2.11")
	a.start()
	b.awaitNodes("192.0.2.11", "192.0.2.2")

	access := filepath.Join(t.TempDir(), "token")
	a.must("token", "create", "operator", "--role", "admin", "--out", access)
	a.env = []string{"HEDGEHOG_TOKEN_FILE=" + access}
	b.env = a.env
	b.renumber("192.0.2.22")
	notified(t, socket, "READY=1") // after STOPPING=1, systemd would kill the process
	a.awaitNodes("192.0.2.11", "192.0.2.22")
	b.awaitNodes("192.0.2.11", "192.0.2.22")
	second.end(syscall.SIGTERM)
	notified(t, socket, "STOPPING=1")
	if tokens := a.must("token", "list"); !strings.Contains(tokens, "operator") {
		t.Errorf("--revoke-tokens was applied again: %s", tokens)
	}
}

func TestGivenAddressStaysUntilItIsCorrected(t *testing.T) {
	a, b := twoServers(t, "given")
	const advice = "hedgehog cluster init --address"
	token := a.init("--address", "198.51.100.1") // like an address behind NAT, it is of no use to b
	first := a.start()
	a.awaitNodes("198.51.100.1")
	b.mustFail(advice, "join", token)
	if said := b.mustFail(advice, "join", strings.Replace(token, "198.51.100.1", "192.0.2.1", 1)); strings.Contains(said, "allow") {
		t.Errorf("join blames the firewall: %s", said)
	}
	a.mustFail("stop the node first", "cluster", "init", "--address", "192.0.2.1")
	first.end(syscall.SIGTERM)
	token = a.init("--address", "192.0.2.1")
	a.start()
	a.awaitNodes("192.0.2.1")
	b.must("join", token, "--address", "192.0.2.2")
	second := b.start()
	a.awaitNodes("192.0.2.1", "192.0.2.2")

	second.end(syscall.SIGTERM)
	b.renumber("192.0.2.22")
	b.mustFail(advice, "node")
	b.mustFail("--name b", "cluster", "init", "--address", "192.0.2.22", "--name", "c")
	b.must("cluster", "init", "--address", "192.0.2.22")
	b.start()
	a.awaitNodes("192.0.2.1", "192.0.2.22")
}
