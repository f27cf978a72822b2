package peer

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net/url"
	"strings"
	"time"
)

const (
	// maxClockSkew is how much the wall clocks of two members may differ.
	maxClockSkew = 24 * time.Hour
	// certificateLifetime is how long a certificate is valid.
	certificateLifetime = 10 * 365 * 24 * time.Hour

	// serverName is in every node's certificate, since TLS clients verify a DNS name.
	// The node's own name is in a URI.
	serverName = "member.hedgehog.internal"

	// secretPrefix and the id of a secret are a protocol name that clients add to the
	// requested one. It tells the server which of its identities to present.
	secretPrefix = "hedgehog-secret/"

	authorityPrefix = "hedgehog cluster " // before the id of the secret

	nameScheme    = "hedgehog"
	namePrefix    = "node:"
	maxNameLength = 63
)

// Certificates that do not depend on a clock are valid from earliest to latest.
var (
	earliest = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	latest   = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)
)

// CheckName returns an error if name is not a valid node name. A name has 1 to 63
// letters, digits, dots, hyphens and underscores, and starts with a letter or digit.
func CheckName(name string) error {
	if name == "" || len(name) > maxNameLength {
		return fmt.Errorf("node name has %d characters, want 1 to %d", len(name), maxNameLength)
	}
	for i, c := range []byte(name) {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
		case i > 0 && strings.IndexByte("._-", c) >= 0:
		default:
			return fmt.Errorf("node name %q: character %q at position %d is not allowed", name, c, i+1)
		}
	}
	return nil
}

// Identity is a node's certificate with its private key, and the certificate
// authority of its cluster. When formatted or logged it shows only the node's name.
type Identity struct {
	node        string
	secretID    string // ClusterID of the secret
	certificate tls.Certificate
	ca          *x509.CertPool
	admit       func(Remote) error // nil: all nodes with the secret
	issue       func(notBefore, notAfter time.Time) (tls.Certificate, error)
	now         func() time.Time // nil unless WithClock has set it
}

// NewIdentity issues a new certificate for the named node, valid from one day before
// now, since the clocks of nodes may differ.
func NewIdentity(s Secret, node string, now time.Time) (Identity, error) {
	return newIdentity(s, node, now.Add(-maxClockSkew), now.Add(certificateLifetime))
}

// NewGuestIdentity is NewIdentity for a secret that is valid for a short time only. Its
// certificate does not depend on the clocks of the two machines.
func NewGuestIdentity(s Secret, node string) (Identity, error) {
	return newIdentity(s, node, earliest, latest)
}

func newIdentity(s Secret, node string, notBefore, notAfter time.Time, claims ...*url.URL) (Identity, error) {
	if s == (Secret{}) {
		return Identity{}, fmt.Errorf("%w: it is empty", ErrBadSecret)
	}
	if err := CheckName(node); err != nil {
		return Identity{}, err
	}
	authorityKey := ed25519.NewKeyFromSeed(s.derive("hedgehog certificate authority 1", ed25519.SeedSize))
	authority, err := newCA(authorityKey, s.ClusterID())
	if err != nil {
		return Identity{}, fmt.Errorf("create the CA certificate: %w", err)
	}
	issue := func(notBefore, notAfter time.Time) (tls.Certificate, error) {
		return newNodeCertificate(authorityKey, authority, node, notBefore, notAfter, claims)
	}
	leaf, err := issue(notBefore, notAfter)
	if err != nil {
		return Identity{}, fmt.Errorf("create the certificate of node %s: %w", node, err)
	}
	members := x509.NewCertPool()
	members.AddCert(authority)
	return Identity{node: node, secretID: s.ClusterID(), certificate: leaf, ca: members, issue: issue}, nil
}

// WithClock returns an identity that issues a new certificate for each handshake at which its first one is not valid
// by the clock now. So a node whose clock was wrong at its start is accepted once the clock has been corrected.
func (id Identity) WithClock(now func() time.Time) Identity {
	id.now = now
	return id
}

// present returns the certificate for a handshake.
func (id Identity) present() tls.Certificate {
	if id.now == nil {
		return id.certificate
	}
	if now, leaf := id.now(), id.certificate.Leaf; now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		if renewed, err := id.issue(now.Add(-maxClockSkew), now.Add(certificateLifetime)); err == nil {
			return renewed
		}
	}
	return id.certificate
}

// newCA returns the certificate of the cluster's certificate authority. Every node
// creates its own: only the key and the names must be the same.
func newCA(key ed25519.PrivateKey, cluster string) (*x509.Certificate, error) {
	public := key.Public().(ed25519.PublicKey)
	keyID := sha256.Sum256(public)
	return sign(key, &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: authorityPrefix + cluster},
		NotBefore:             earliest,
		NotAfter:              latest,
		KeyUsage:              x509.KeyUsageCertSign,
		SubjectKeyId:          keyID[:20],
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}, nil, public)
}

func newNodeCertificate(authorityKey ed25519.PrivateKey, authority *x509.Certificate, node string, notBefore, notAfter time.Time, claims []*url.URL) (tls.Certificate, error) {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := sign(authorityKey, &x509.Certificate{
		Subject:     pkix.Name{CommonName: node},
		NotBefore:   notBefore,
		NotAfter:    notAfter,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		DNSNames:    []string{serverName},
		URIs:        append([]*url.URL{{Scheme: nameScheme, Opaque: namePrefix + node}}, claims...),
	}, authority, public)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key, Leaf: leaf}, nil
}

// sign returns a certificate for the public key, signed with key. parent is the
// certificate of the issuer, or nil if it is self-signed.
func sign(key ed25519.PrivateKey, template, parent *x509.Certificate, public ed25519.PublicKey) (*x509.Certificate, error) {
	if parent == nil {
		parent = template
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, public, key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// nodeOf returns the node name in a certificate.
func nodeOf(leaf *x509.Certificate) (string, error) {
	for _, uri := range leaf.URIs {
		name, ok := strings.CutPrefix(uri.Opaque, namePrefix)
		if uri.Scheme == nameScheme && ok {
			return name, CheckName(name)
		}
	}
	return "", errors.New("the certificate has no node name")
}

// secretOf returns the id of the secret that has authenticated the other end.
func secretOf(state tls.ConnectionState) string {
	chain := state.VerifiedChains[0]
	return strings.TrimPrefix(chain[len(chain)-1].Subject.CommonName, authorityPrefix)
}

// Node returns the node's name.
func (id Identity) Node() string { return id.node }

// Format writes the node's name for every verb, never the key.
func (id Identity) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "identity of "+id.node) }

// LogValue returns the node's name.
func (id Identity) LogValue() slog.Value { return slog.StringValue(id.node) }

// serverConfig returns the TLS configuration for accepting connections of the given
// protocols.
func (id Identity) serverConfig(protocols []string) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{id.present()},
		ClientAuth:             tls.RequireAndVerifyClientCert,
		ClientCAs:              id.ca,
		NextProtos:             protocols,
		SessionTicketsDisabled: true, // connections are long-lived
		VerifyConnection: func(state tls.ConnectionState) error {
			if state.NegotiatedProtocol == "" {
				return errors.New("the client requests no protocol")
			}
			_, err := nodeOf(state.PeerCertificates[0])
			return err
		},
	}
}

// clientConfig returns the TLS configuration for connecting to the node want, or to
// any node if want is empty.
func (id Identity) clientConfig(protocol, want string) *tls.Config {
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{id.present()},
		RootCAs:      id.ca,
		ServerName:   serverName,
		NextProtos:   []string{protocol, secretPrefix + id.secretID},
		VerifyConnection: func(state tls.ConnectionState) error {
			node, err := nodeOf(state.PeerCertificates[0])
			if err != nil {
				return err
			}
			if want != "" && node != want {
				return fmt.Errorf("%w: it is %s, not %s", ErrOtherNode, node, want)
			}
			if state.NegotiatedProtocol != protocol {
				return fmt.Errorf("node %s does not support %s", node, protocol)
			}
			return nil
		},
	}
}
