package command

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"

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

// clientWithoutToken returns a client of a node. It recognizes this machine's node by its key, since the certificate is
// usually for a public name and not for the listening address, and since a failed renewal must not prevent a halt.
func clientWithoutToken(c *cli.Context, address string) (*api.Client, error) {
	node, err := api.NewClient(address)
	if err != nil || !mayBeOwnNode(node.Address(), ownTLSURL(c)) {
		return node, err
	}
	// The configured file is for users who cannot read the data directory.
	paths := []string{servedCertificate(c), ownCertificate(c)}
	node.TrustKeys(func() (known []*x509.Certificate) {
		for _, path := range paths {
			if certificate, err := readCertificate(path); err == nil {
				known = append(known, certificate)
			}
		}
		return known
	})
	return node, nil
}

// servedCertificate returns the path of the certificate that this machine's node serves, or "". The default data directory is in the
// working directory, where anyone may have left one. So it counts only if it belongs to this user.
func servedCertificate(c *cli.Context) string {
	if dir := cmp.Or(c.String("data-dir"), Getenv(c, "HEDGEHOG_DATA_DIR")); dir != "" {
		return filepath.Join(dir, api.ServedCertificateFile)
	}
	path := filepath.Join(api.DefaultDataDir, api.ServedCertificateFile)
	info, err := os.Stat(path)
	if err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		return ""
	}
	return path
}

// mayBeOwnNode reports whether address equals own, the result of ownTLSURL, or is an HTTPS URL with the same port and no proxy.
func mayBeOwnNode(address, own string) bool {
	if address == own {
		return true
	}
	target, err := url.Parse(address)
	if err != nil || target.Scheme != "https" {
		return false
	}
	samePort := strings.HasSuffix(own, ":"+cmp.Or(target.Port(), "443"))
	proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: target}) // a proxy with an invalid address is none
	return samePort && proxy == nil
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
