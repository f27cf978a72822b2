package api

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"strings"
)

// TrustCertificate makes a certificate the only root of trust for the client's node, whose address need not be among the
// certificate's names. It does not apply to other nodes. It must be called before the first request.
func (c *Client) TrustCertificate(certificate *x509.Certificate) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AddCert(certificate)
	switch {
	case len(certificate.DNSNames) > 0:
		config.ServerName = strings.Replace(certificate.DNSNames[0], "*", "node", 1)
	case len(certificate.IPAddresses) > 0:
		config.ServerName = certificate.IPAddresses[0].String()
	}
	c.pinned = newConnector(new(net.Dialer).DialContext)
	c.pinned.transport.TLSClientConfig = config
}
