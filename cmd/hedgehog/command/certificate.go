package command

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/node/api"
)

// CertificateVariable is the environment variable with the path of the API's certificate.
const CertificateVariable = "HEDGEHOG_HTTP_CERT"

// ownCertificate returns the path of the certificate of this machine's node, "" if it has none.
func ownCertificate(c *cli.Context) string {
	return cmp.Or(c.String("http-cert"), Getenv(c, CertificateVariable))
}

// ownTLSURL returns the URL of this machine's node, "" if it has no certificate or no fixed port.
func ownTLSURL(c *cli.Context) string {
	if ownCertificate(c) == "" {
		return ""
	}
	listen := cmp.Or(c.String("http"), Getenv(c, "HEDGEHOG_HTTP"), hostOf(api.DefaultNode))
	return strings.Replace(LocalURL(listen), "http://", "https://", 1)
}

// clientWithoutToken returns a client of a node. From this machine's node, it expects the configured certificate, which
// is usually for a public name and not for the listening address.
func clientWithoutToken(c *cli.Context, address string) (*api.Client, error) {
	node, err := api.NewClient(address)
	if err != nil || node.Address() != ownTLSURL(c) {
		return node, err
	}
	certificate, err := readCertificate(ownCertificate(c))
	if err != nil {
		Warn(c, fmt.Sprintf("http-cert: %v; the system must trust the node's certificate instead", err))
		return node, nil
	}
	node.TrustCertificate(certificate)
	return node, nil
}

// readCertificate returns the first certificate of a PEM file, which may also have the key.
func readCertificate(path string) (*x509.Certificate, error) {
	text, err := ReadText(path)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			return x509.ParseCertificate(block.Bytes)
		}
	}
	return nil, fmt.Errorf("%s has no certificate", path)
}
