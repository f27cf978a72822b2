package peer

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"time"
)

// claimsURI is the opaque part of the certificate's URI whose query has the claims.
const claimsURI = "claims"

// Claims are what a member states about itself on every connection, in addition to its name.
type Claims struct {
	// Cluster is the id of the node's cluster; empty until it has joined one.
	Cluster string
	// Generation is that of the node's replicated state; 0 while it has none.
	Generation int64
	// Directory is the id of the node's data directory; see consensus.Server.
	Directory string
	// Gossip is the address at which other nodes can join the node, IP:port; may be empty.
	Gossip string
	// Commands is the newest version of replicated commands that the node knows; 0 if it does not say.
	Commands int
}

// Remote is the authenticated node at the other end of a connection.
type Remote struct {
	Name string
	// Claims is nil if the node runs a release that states none.
	Claims *Claims
	// Inbound is set if the other node has opened the connection. It has then verified this node's name.
	Inbound bool
}

// NewMemberIdentity is NewIdentity for a node that states claims. After each handshake, the port calls admit, and closes
// the connection if that returns an error.
func NewMemberIdentity(s Secret, node string, now time.Time, claims Claims, admit func(Remote) error) (Identity, error) {
	query := url.Values{
		"cluster": {claims.Cluster}, "generation": {strconv.FormatInt(claims.Generation, 10)},
		"directory": {claims.Directory}, "gossip": {claims.Gossip}, "commands": {strconv.Itoa(claims.Commands)},
	}
	uri := &url.URL{Scheme: nameScheme, Opaque: claimsURI, RawQuery: query.Encode()}
	id, err := newIdentity(s, node, now.Add(-maxClockSkew), now.Add(certificateLifetime), uri)
	id.admit = admit
	return id, err
}

// RemoteOf returns the node at the other end of a connection from a Port, or the zero value for any other connection.
func RemoteOf(c net.Conn) Remote {
	if c, ok := c.(*conn); ok {
		return c.remote
	}
	return Remote{}
}

// accept returns the node that a verified certificate describes, or an error if it is not admitted.
func (id Identity) accept(leaf *x509.Certificate, inbound bool) (r Remote, err error) {
	r.Inbound = inbound
	if r.Name, err = nodeOf(leaf); err != nil {
		return r, err
	}
	for _, uri := range leaf.URIs {
		if uri.Scheme == nameScheme && uri.Opaque == claimsURI {
			if r.Claims, err = parseClaims(uri.Query()); err != nil {
				return r, fmt.Errorf("certificate of node %s: %w", r.Name, err)
			}
		}
	}
	if id.admit == nil {
		return r, nil
	}
	return r, id.admit(r)
}

func parseClaims(query url.Values) (*Claims, error) {
	c := &Claims{Cluster: query.Get("cluster"), Directory: query.Get("directory"), Gossip: query.Get("gossip")}
	var err error
	if c.Generation, err = strconv.ParseInt(query.Get("generation"), 10, 64); err != nil || c.Generation < 0 {
		return nil, errors.New("invalid generation")
	}
	if c.Commands, err = strconv.Atoi(cmp.Or(query.Get("commands"), "0")); err != nil || c.Commands < 0 {
		return nil, errors.New("invalid version of commands")
	}
	if c.Cluster != "" && CheckName(c.Cluster) != nil || c.Directory != "" && CheckName(c.Directory) != nil {
		return nil, errors.New("invalid id of the cluster or the data directory")
	}
	if _, err := netip.ParseAddrPort(c.Gossip); c.Gossip != "" && err != nil {
		return nil, errors.New("invalid gossip address")
	}
	return c, nil
}
