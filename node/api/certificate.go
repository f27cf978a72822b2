package api

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
)

// ServedCertificateFile is the file in the data directory with the certificate that the running node serves.
const ServedCertificateFile = "served-certificate.pem"

// ErrHandshake is returned together with ErrUnreachable when a server is listening, but the TLS handshake fails.
var ErrHandshake = errors.New("a program listens there, but TLS fails")

// TrustKeys makes the client accept a node whose public key matches a known certificate, regardless of names and
// dates. Any other certificate is verified as usual, with the known ones as further roots. known is called for each connection,
// since the node can get a new key at any time.
//
// The client then uses no proxy. TrustKeys does not apply to other nodes, and must be called before the first request.
func (c *Client) TrustKeys(known func() []*x509.Certificate) {
	host := c.base.Hostname()
	c.pinned = newConnector(new(net.Dialer).DialContext)
	c.pinned.transport.TLSClientConfig = &tls.Config{
		// This only hands the check of the certificate to VerifyConnection. The server must still prove that it has the private key.
		InsecureSkipVerify: true,
		VerifyConnection:   func(s tls.ConnectionState) error { return verifyChain(s.PeerCertificates, host, known()) },
	}
}

// verifyChain returns an error unless the leaf has a known public key, or is valid for host under the system's roots or a known
// certificate. The chain must not be empty, which crypto/tls ensures.
func verifyChain(chain []*x509.Certificate, host string, known []*x509.Certificate) error {
	leaf := chain[0]
	for _, certificate := range known {
		if bytes.Equal(leaf.RawSubjectPublicKeyInfo, certificate.RawSubjectPublicKeyInfo) {
			return nil
		}
	}
	options := x509.VerifyOptions{DNSName: host, Intermediates: x509.NewCertPool()}
	for _, issuer := range chain[1:] {
		options.Intermediates.AddCert(issuer)
	}
	private := options // the configured file can be that of a private authority
	private.Roots = x509.NewCertPool()
	for _, certificate := range known {
		private.Roots.AddCert(certificate)
	}
	if _, err := leaf.Verify(private); err == nil {
		return nil
	}
	if _, err := leaf.Verify(options); err != nil {
		err = fmt.Errorf("%w; if that is this machine's node, run the command as its user and with its HEDGEHOG_DATA_DIR, "+
			"or set HEDGEHOG_HTTP_CERT to the certificate that it has loaded last", err)
		return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	return nil
}
