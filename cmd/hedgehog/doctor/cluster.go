package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/cluster/invite"
	"hedgehog/cluster/peer"
	nodecommand "hedgehog/cmd/hedgehog/node"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/httpapi"
	"hedgehog/node/member"
	"hedgehog/node/process/release"
)

// portTimeout is how long another node has to accept a connection.
const portTimeout = 3 * time.Second

// checkNode asks the node on this machine for its cluster. running is false if it does not answer.
func (e *examination) checkNode(ctx context.Context) (status api.ClusterStatus, running bool) {
	status, err := e.node.Cluster(ctx)
	switch {
	case errors.Is(err, api.ErrUnreachable) && !errors.Is(err, api.ErrHandshake):
		e.problem("node", "no node answers at %s: %s", exchange.RedactURL(e.node.Address()), e.startAdvice())
		return status, false
	case err != nil:
		e.problem("node", "%v", err)
		return status, false
	}
	alive := 0
	for _, n := range status.Nodes {
		if n.State == api.StateAlive {
			alive++
		}
	}
	e.ok("node", "%s is running; live nodes in its cluster: %d", status.Node, alive)
	return status, true
}

// startAdvice says how to start the node.
func (e *examination) startAdvice() string {
	if e.config.HTTPCert != "" {
		_, err := httpapi.LoadCertificate(e.config.HTTPCert, e.config.HTTPKey)
		user, known := e.nodeUser()
		nodeMayRead := errors.Is(err, fs.ErrPermission) && known && int(user) != os.Geteuid()
		if err != nil && !nodeMayRead {
			return fmt.Sprintf("it cannot start until you correct the files of --http-cert and --http-key (%v)", err)
		}
	}
	return "start it, and read its log if it ends again"
}

// checkVersions checks that all nodes run the version of this program.
func (e *examination) checkVersions(status api.ClusterStatus) {
	installed := e.context.App.Version
	var others []string
	for _, n := range status.Nodes {
		if n.State != api.StateAlive || n.Version == installed {
			continue
		}
		if n.Name == status.Node {
			e.problem("version", "%s is installed on this machine, but the node runs %s: restart the node", installed, release.Name(n.Version))
			return
		}
		others = append(others, n.Name+" "+release.Name(n.Version))
	}
	if len(others) > 0 {
		e.problem("version", "this node runs %s, but others run %s: complete the upgrade with 'hedgehog cluster upgrade'", installed, strings.Join(others, ", "))
		return
	}
	e.ok("version", "%s on all nodes", installed)
}

// checkPorts has all nodes try the ports of the others.
func (e *examination) checkPorts(ctx context.Context, status api.ClusterStatus) {
	var silent []string
	e.node.OnMissing(func(nodes []string, _ []api.Gap) { silent = nodes })
	ports, err := e.node.Ports(ctx)
	if err != nil {
		e.problem("ports", "%v", err)
		return
	}
	trips, tried := roundTripsOf(ports), len(ports)
	defer e.checkProfile(trips)
	ports = slices.DeleteFunc(ports, func(p api.PortCheck) bool {
		return strings.HasPrefix(p.Port, "UDP") && !p.Open && trips.tooSlow(linkOf(p))
	})
	// UDP is checked with a request and its answer. If other nodes reach the receiver, but none reaches
	// the sender, the sender's firewall blocks the answer.
	reached := make(map[string]bool) // over UDP, by node; without the nodes that no other has tried
	for _, p := range ports {
		if strings.HasPrefix(p.Port, "UDP") {
			reached[p.To] = reached[p.To] || p.Open
		}
	}
	answerBlocked := func(p api.PortCheck) bool {
		sender, tried := reached[p.From]
		return strings.HasPrefix(p.Port, "UDP") && reached[p.To] && tried && !sender
	}
	type direction struct{ from, to string }
	closed, all := make(map[direction][]string), make(map[direction]int)
	var order []direction
	host := make(map[string]string)
	for _, p := range ports {
		d := direction{p.From, p.To}
		all[d]++
		if p.Open || answerBlocked(p) {
			continue
		}
		if closed[d] == nil {
			order = append(order, d)
		}
		closed[d] = append(closed[d], p.Port)
		host[p.To], _, _ = net.SplitHostPort(p.Address)
	}
	for _, d := range order {
		start := ""
		if len(closed[d]) == all[d] {
			start = "start " + d.to + ", or "
		}
		e.problem("ports", "%s cannot reach %s of %s at %s: %sallow it in the firewall there for connections from all nodes", d.from, strings.Join(closed[d], ", "), d.to, host[d.to], start)
	}
	for _, name := range silent {
		// The checks of ports send only small packets, and only a running node answers over UDP.
		if d := (direction{status.Node, name}); all[d] > 0 && len(closed[d]) == 0 && reached[name] {
			e.problem("ports", "%s is running and its ports are open, but it answers no calls: unless it is overloaded, large packets are lost; "+
				"try 'ping -s 9000' with its address, and if there is no reply, lower the MTU of the network or VPN on all servers", name)
			continue
		}
		e.problem("ports", "%s did not answer, so its connections to the other nodes are unknown: run 'hedgehog doctor' there", name)
	}
	switch {
	case len(ports) < tried:
		e.note("ports", "the round trips are too long to check UDP with this profile")
	case len(order)+len(silent) > 0:
	case len(ports) == 0:
		e.ok("ports", "%s has no other nodes to reach", status.Node)
	default:
		e.ok("ports", "all %d connections between the nodes are open", len(ports))
	}
}

// checkJoin tries the ports of the nodes that this one would join, and whether they have its secret.
func (e *examination) checkJoin(ctx context.Context) {
	secret := e.config.Secret
	if e.config.LoopbackOnly {
		secret, _ = nodecommand.ReadUserSecret(e.config.DataDir) // without one, no other node has the same
	}
	if saved, err := member.ReadSaved(e.config.DataDir); err == nil && len(saved.Secrets) > 0 {
		secret = saved.Secrets[0] // as the node does
	}
	trips := roundTrips{profile: e.config.Profile, times: make(map[link]time.Duration)}
	for _, address := range e.config.Join {
		if address == cmp.Or(e.config.Advertise, e.config.Bind) && e.config.BootstrapExpect > 0 {
			continue
		}
		if roundTrip, problem := tryJoin(ctx, secret, e.config.Name, address); problem != "" {
			e.problem("ports", "%s", problem)
		} else {
			e.ok("ports", "the node at %s answers, and has the same secret", address)
			trips.times[link{"this machine", address}] = roundTrip
		}
	}
	e.checkProfile(trips)
}

// tryJoin says what keeps this machine from joining the node with the gossip address; "" if nothing does.
func tryJoin(ctx context.Context, secret peer.Secret, name, address string) (roundTrip time.Duration, problem string) {
	ctx, cancel := context.WithTimeout(ctx, portTimeout)
	defer cancel()
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return 0, err.Error()
	}
	closed := func(port string) string {
		return fmt.Sprintf("this machine cannot reach TCP %s of %s: start the node there, or allow it in the firewall there for connections from all nodes", port, host)
	}
	if roundTrip, err = invite.RoundTrip(ctx, address); err != nil {
		return 0, closed(port)
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		return 0, err.Error()
	}
	id, err := peer.NewMemberIdentity(secret, name, time.Now(), peer.Claims{}, nil)
	if err != nil {
		return 0, err.Error()
	}
	next := strconv.Itoa(number + 1) // unless that node has --peer
	conn, err := id.Dial(ctx, peer.Call, net.JoinHostPort(host, next))
	switch {
	case errors.Is(err, peer.ErrOtherSecret):
		return 0, fmt.Sprintf("the node at %s has another cluster secret: run 'hedgehog cluster invite' there and 'hedgehog join' here", address)
	case errors.Is(err, peer.ErrClocks):
		return 0, fmt.Sprintf("the clocks of this machine and %s differ by more than a day: synchronize them with NTP", host)
	case err != nil:
		return 0, closed(next)
	}
	_ = conn.Close()
	return roundTrip, ""
}

// checkIssues adds the problems that the nodes report.
func (e *examination) checkIssues(ctx context.Context) {
	overview, err := e.node.Overview(ctx)
	if err != nil {
		e.problem("issues", "%v", err)
		return
	}
	for _, i := range overview.Issues {
		switch {
		case i.Severity == api.Notice:
			e.note(i.Kind, "%s", i.Text)
		case i.Advisory():
			e.add(statusWarning, i.Kind, "%s", i.Text)
		default:
			e.problem(i.Kind, "%s", i.Text)
		}
	}
	if len(overview.Issues) == 0 {
		e.ok("issues", "the nodes report none")
	}
}
