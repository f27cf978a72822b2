package peer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
)

var (
	// ErrNoTLS is returned if the other end does not use TLS.
	ErrNoTLS = errors.New("the other end does not use TLS")
	// ErrOtherSecret is returned if the certificate of the other end does not come
	// from this cluster's secret.
	ErrOtherSecret = errors.New("the other node has a different cluster secret")
	// ErrOtherNode is returned if the node at the address is not the expected one.
	ErrOtherNode = errors.New("another node uses this address")
	// ErrClocks is returned if the wall clocks of the two nodes differ by more than a
	// day.
	ErrClocks = errors.New("the clocks of the two nodes differ by more than a day")
)

// DialFunc opens a connection without TLS, like net.Dialer.DialContext.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Dial opens a connection for the protocol to the node at the address. It fails if
// the node there is not wantNode; an empty wantNode allows any member. Dial returns
// when ctx ends, and after 5 s at the latest. Its error matches ErrNoTLS,
// ErrOtherSecret, ErrOtherNode or ErrClocks if the handshake failed for that reason.
// The caller must close the connection.
func (p *Port) Dial(ctx context.Context, protocol, address, wantNode string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, p.handshakeTimeout)
	defer cancel()
	c, err := p.identity().dial(ctx, p.dial, protocol, address, wantNode)
	if err != nil {
		return nil, err
	}
	if !p.track(c) {
		_ = c.NetConn().Close()
		return nil, fmt.Errorf("dial %s for %s: %w", address, protocol, ErrOtherSecret)
	}
	return c, nil
}

// Dial is Port.Dial for a program that is not a member and has no Port.
func (id Identity) Dial(ctx context.Context, protocol, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	c, err := id.dial(ctx, new(net.Dialer).DialContext, protocol, address, "")
	if err != nil {
		return nil, err // not c, which would be a nil pointer in an interface
	}
	return c, nil
}

func (id Identity) dial(ctx context.Context, connect DialFunc, protocol, address, wantNode string) (*conn, error) {
	raw, err := connect(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("dial %s for %s: %w", address, protocol, err)
	}
	secured := tls.Client(raw, id.clientConfig(protocol, wantNode))
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, fmt.Errorf("dial %s for %s: %w", address, protocol, explain(err))
	}
	remote, err := id.accept(secured.ConnectionState().PeerCertificates[0], false)
	if err != nil {
		_ = raw.Close()
		return nil, fmt.Errorf("dial %s for %s: %w", address, protocol, err)
	}
	return newConn(secured, remote, id.secretID), nil
}

// explain adds one of the errors above to the error of a failed handshake.
func explain(err error) error {
	var noTLS tls.RecordHeaderError
	var unknown x509.UnknownAuthorityError
	var otherName x509.HostnameError
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, &noTLS):
		return fmt.Errorf("%w: %w", ErrNoTLS, err)
	case errors.As(err, &unknown), errors.As(err, &otherName):
		return fmt.Errorf("%w: %w", ErrOtherSecret, err)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Errorf("%w: %w", ErrClocks, err)
	}
	return err
}
