package gossip

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"

	"github.com/hashicorp/memberlist"
)

// ErrMeta is returned if the metadata of this or another node is not valid.
var ErrMeta = errors.New("bad metadata")

const (
	// metaVersion is the version of the encoding. Fields may be added at the end
	// without a new version: older nodes ignore them.
	metaVersion = 1
	// leavingFlag is set if the node is about to leave.
	leavingFlag = 1
	// failureFlag is set if the node is ending with an error.
	failureFlag = 2

	// With these limits, in bytes, the encoding is shorter than the 512 bytes that
	// memberlist allows.
	maxAddressLength = 120
	maxTextLength    = 64
	maxProfileLength = 16
	maxIDLength      = 16
	maxFailureLength = 255 // if there is room

	// maxCommands is the largest value of Meta.Commands, Meta.ClusterVersion and Meta.Expect.
	maxCommands = 1<<14 - 1
)

// Meta is the metadata that a node publishes to the others.
type Meta struct {
	// Peer is the address of the node's TLS port, host:port.
	Peer string
	// Version is the version of the program.
	Version string
	// Zone is the node's failure domain; may be empty.
	Zone string
	// HTTP is the address of the node's API and web page, host:port; may be empty.
	HTTP string
	// ClusterID identifies the cluster that the node belongs to; empty until it has
	// joined one. Nodes of different clusters do not join.
	ClusterID string
	// Started is when the node started, in microseconds since the Unix epoch. It
	// distinguishes the node's incarnations.
	Started int64
	// Commands is the newest version of replicated commands that the node knows; 0 if the
	// node does not say.
	Commands int
	// Profile is the name of the node's timings. Nodes with different ones do not join, since a node could
	// count on a lease that the leader takes for expired. It is empty if the node does not say.
	Profile string

	// Directory and Generation are those of peer.Claims.
	Directory  string
	Generation int64
	// ClusterVersion is the version of replicated commands that is in force, as far as the node knows.
	ClusterVersion int
	// Expect is the number of new nodes with which the node would found a cluster; 0 if it would not.
	Expect int

	// Failure is the error with which the node is ending. It is empty for a planned stop.
	// Other nodes get as much of it as fits, in printable ASCII.
	Failure string
}

// Validate returns an error that names the invalid field.
func (m Meta) Validate() error {
	if err := checkAddress("peer", m.Peer); err != nil {
		return err
	}
	if m.HTTP != "" {
		if err := checkAddress("http", m.HTTP); err != nil {
			return err
		}
	}
	for _, f := range []struct{ name, text string }{
		{"version", m.Version}, {"zone", m.Zone}, {"cluster id", m.ClusterID},
	} {
		if err := checkText(f.name, f.text, maxTextLength); err != nil {
			return err
		}
	}
	if err := checkText("profile", m.Profile, maxProfileLength); err != nil {
		return err
	}
	if m.Started < 0 {
		return fmt.Errorf("%w: started %d is before 1970", ErrMeta, m.Started)
	}
	if m.Generation < 0 {
		return fmt.Errorf("%w: generation %d is negative", ErrMeta, m.Generation)
	}
	for name, n := range map[string]int{"commands": m.Commands, "cluster version": m.ClusterVersion, "expect": m.Expect} {
		if n < 0 || n > maxCommands {
			return fmt.Errorf("%w: %s %d: want 0 to %d", ErrMeta, name, n, maxCommands)
		}
	}
	return checkText("directory", m.Directory, maxIDLength)
}

func checkAddress(name, address string) error {
	if err := checkText(name, address, maxAddressLength); err != nil {
		return err
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("%w: %s %q is not host:port", ErrMeta, name, address)
	}
	if n, err := strconv.ParseUint(port, 10, 16); host == "" || err != nil || n == 0 {
		return fmt.Errorf("%w: %s %q has no host or no valid port", ErrMeta, name, address)
	}
	return nil
}

// checkText allows only printable ASCII, so that the text is safe in logs and pages.
func checkText(name, text string, limit int) error {
	if len(text) > limit {
		return fmt.Errorf("%w: %s has %d bytes, more than %d", ErrMeta, name, len(text), limit)
	}
	for _, c := range []byte(text) {
		if c <= ' ' || c > '~' {
			return fmt.Errorf("%w: %s %q has characters other than printable ASCII", ErrMeta, name, text)
		}
	}
	return nil
}

// appendMeta appends the encoding of m to dst: version, flags, Started, and each text
// with its length before it, Commands, Profile and Directory like the other texts, the remaining numbers, and Failure if there is one.
func appendMeta(dst []byte, m Meta, leaving bool) []byte {
	flags := byte(0)
	if leaving {
		flags |= leavingFlag
	}
	if m.Failure != "" {
		flags |= failureFlag
	}
	dst = append(dst, metaVersion, flags)
	dst = binary.AppendUvarint(dst, uint64(m.Started))
	for _, text := range []string{m.Peer, m.Version, m.Zone, m.HTTP, m.ClusterID} {
		dst = appendText(dst, text)
	}
	dst = binary.AppendUvarint(dst, uint64(m.Commands))
	dst = appendText(appendText(dst, m.Profile), m.Directory)
	for _, n := range []int64{m.Generation, int64(m.ClusterVersion), int64(m.Expect)} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	if room := min(maxFailureLength, memberlist.MetaMaxSize-len(dst)-1); m.Failure != "" && room > 0 {
		dst = appendText(dst, excerpt(m.Failure, room))
	}
	return dst
}

// excerpt returns up to limit bytes of printable ASCII from the end of an error's text, which has the cause.
func excerpt(text string, limit int) string {
	text = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return ' '
		}
		return r
	}, text)
	return text[max(0, len(text)-limit):]
}

func appendText(dst []byte, text string) []byte {
	return append(append(dst, byte(len(text))), text...) // the limits are below 256
}

// parseMeta decodes the output of appendMeta. It accepts the shorter metadata of old releases, so that their nodes are refused
// by name and version.
func parseMeta(data []byte) (m Meta, leaving bool, err error) {
	if len(data) < 2 {
		return Meta{}, false, fmt.Errorf("%w: %d bytes", ErrMeta, len(data))
	}
	if data[0] != metaVersion {
		return Meta{}, false, fmt.Errorf("%w: its version is %d, this node's is %d", ErrMeta, data[0], metaVersion)
	}
	leaving = data[1]&leavingFlag != 0
	r := metaReader{rest: data[2:]}
	m.Started = r.number()
	m.Peer, m.Version, m.Zone, m.HTTP, m.ClusterID = r.text(), r.text(), r.text(), r.text(), r.text()
	if len(r.rest) > 0 { // else the node is older than the field
		m.Commands = int(r.number())
	}
	if len(r.rest) > 0 {
		m.Profile = r.text()
	}
	if len(r.rest) > 0 {
		m.Directory, m.Generation, m.ClusterVersion, m.Expect = r.text(), r.number(), int(r.number()), int(r.number())
	}
	if len(r.rest) > 0 && data[1]&failureFlag != 0 {
		m.Failure = excerpt(r.text(), maxFailureLength)
	}
	if r.err != nil {
		return Meta{}, false, r.err
	}
	return m, leaving, m.Validate()
}

// metaReader decodes the fields of metadata. After an error, it returns zero values.
type metaReader struct {
	rest []byte
	err  error
}

func (r *metaReader) text() string {
	if len(r.rest) == 0 || len(r.rest)-1 < int(r.rest[0]) {
		r.fail("a text is cut off")
		return ""
	}
	text := r.rest[1 : 1+int(r.rest[0])]
	r.rest = r.rest[1+len(text):]
	return string(text)
}

func (r *metaReader) number() int64 {
	n, length := binary.Uvarint(r.rest)
	if length <= 0 || n > math.MaxInt64 {
		r.fail("a number is cut off or too large")
		return 0
	}
	r.rest = r.rest[length:]
	return int64(n)
}

func (r *metaReader) fail(reason string) {
	r.rest, r.err = nil, cmp.Or(r.err, fmt.Errorf("%w: %s", ErrMeta, reason))
}
