package api

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"strings"
	"time"
)

// TrustCertificate makes a certificate the only root of trust for the client's node, whose address need not be among the
// certificate's names. The certificate may have expired. It does not apply to other nodes.
// TrustCertificate must be called before the first request.
func (c *Client) TrustCertificate(certificate *x509.Certificate) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AddCert(certificate)
	// A failed renewal must not keep the user from halting the node.
	config.Time = func() time.Time { return certificate.NotAfter }
	switch {
	case len(certificate.DNSNames) > 0:
		config.ServerName = strings.Replace(certificate.DNSNames[0], "*", "node", 1)
	case len(certificate.IPAddresses) > 0:
		config.ServerName = certificate.IPAddresses[0].String()
	}
	c.pinned = newConnector(new(net.Dialer).DialContext)
	c.pinned.transport.TLSClientConfig = config
}
