package gossip

import (
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/memberlist"

	"hedgehog/cluster/peer"
)

// keyLength is the length of an AES-256 key, in bytes.
const keyLength = 32

// Config configures a Gossip.
type Config struct {
	// Name is the node's name; see peer.CheckName.
	Name string
	// Bind is the address to listen on, host:port, for UDP and TCP. Port 0 selects a
	// free port.
	Bind string
	// Advertise is the address at which other nodes reach this one, host:port. Port 0
	// stands for the bound port. If Advertise is empty, Bind must be a single address
	// and is used.
	Advertise string
	// Key encrypts all traffic. It has 32 bytes; see peer.Secret.GossipKey.
	Key []byte
	// Meta is the node's initial metadata.
	Meta   Meta
	Timing Timing
	// Unseen returns further addresses at which lost members may be found. It may be nil.
	Unseen func() []string
	// Transport replaces the sockets at Bind, for tests in virtual time. It is usually nil.
	Transport memberlist.Transport

	// guest is set if the node only asks others whether they answer, and joins nothing.
	guest bool
}

// Validate returns an error that names the invalid field. It does not check Timing, which is one of the
// profiles below.
func (c Config) Validate() error {
	if err := peer.CheckName(c.Name); err != nil {
		return fmt.Errorf("name: %w", err)
	}
	if len(c.Key) != keyLength { // without a key, memberlist would not encrypt
		return fmt.Errorf("key has %d bytes, not %d", len(c.Key), keyLength)
	}
	if err := c.Meta.Validate(); err != nil {
		return fmt.Errorf("meta: %w", err)
	}
	return nil
}

// addresses resolves the addresses to listen on and to advertise.
func (c Config) addresses() (bind, advertise *net.TCPAddr, err error) {
	if bind, err = net.ResolveTCPAddr("tcp", c.Bind); err != nil {
		return nil, nil, fmt.Errorf("bind %q: %w", c.Bind, err)
	}
	all := bind.IP == nil || bind.IP.IsUnspecified()
	switch {
	case c.Advertise != "":
		if advertise, err = net.ResolveTCPAddr("tcp", c.Advertise); err != nil {
			return nil, nil, fmt.Errorf("advertise %q: %w", c.Advertise, err)
		}
		if advertise.IP == nil || advertise.IP.IsUnspecified() {
			return nil, nil, fmt.Errorf("advertise %q: other nodes need a specific address", c.Advertise)
		}
	case all:
		return nil, nil, fmt.Errorf("bind %q means all addresses: set advertise to the one that other nodes reach", c.Bind)
	default:
		advertise = bind
	}
	if bind.IP == nil {
		bind.IP = net.IPv6unspecified
	}
	return bind, advertise, nil
}

// Timing holds the intervals and time limits of the protocol.
type Timing struct {
	// Probe is the interval between two probes. Each checks whether one other member
	// is alive.
	Probe time.Duration
	// ProbeTimeout is how long a member may take to answer before others try to
	// reach it. It must be shorter than Probe.
	ProbeTimeout time.Duration
	// Suspicion is how long a member that does not answer is suspected before it
	// counts as failed, in multiples of Probe. It is up to twice as long while no
	// other node suspects the member.
	Suspicion int
	// Gossip is the interval between two rounds of gossip messages.
	Gossip time.Duration
	// PushPull is the interval between two syncs of the full state with a random member.
	// They repair what gossip messages have missed.
	PushPull time.Duration
	// Stream is the time limit for connecting to a member, and for such a sync.
	Stream time.Duration
	// Reconnect is the interval between two attempts to reach a lost member.
	Reconnect time.Duration
	// Leave is the time limit for announcing, at the end of Run, that the node leaves.
	Leave time.Duration
	// Forget is how long failed and left members stay listed. Until then, Run tries to
	// reconnect to the failed ones.
	Forget time.Duration
}

// LocalTiming returns the timing for nodes on one machine. A killed node counts as
// failed after about 1 s.
func LocalTiming() Timing {
	return Timing{
		Probe: 200 * time.Millisecond, ProbeTimeout: 100 * time.Millisecond, Suspicion: 3,
		Gossip: 50 * time.Millisecond, PushPull: 5 * time.Second, Stream: 2 * time.Second,
		Reconnect: time.Second, Leave: time.Second, Forget: time.Hour,
	}
}

// LANTiming returns the timing for one site. A killed node counts as failed after
// about 1.5 s.
func LANTiming() Timing {
	return Timing{
		Probe: 300 * time.Millisecond, ProbeTimeout: 150 * time.Millisecond, Suspicion: 3,
		Gossip: 100 * time.Millisecond, PushPull: 15 * time.Second, Stream: 5 * time.Second,
		Reconnect: 5 * time.Second, Leave: 2 * time.Second, Forget: time.Hour,
	}
}

// WANTiming returns the timing for several sites. A killed node counts as failed after
// 8 to 10 s.
func WANTiming() Timing {
	return Timing{
		Probe: 1500 * time.Millisecond, ProbeTimeout: time.Second, Suspicion: 4,
		Gossip: 300 * time.Millisecond, PushPull: 30 * time.Second, Stream: 15 * time.Second,
		Reconnect: 15 * time.Second, Leave: 5 * time.Second, Forget: time.Hour,
	}
}
