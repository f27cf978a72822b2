package httpapi

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"os"
	"sync"
	"time"

	"hedgehog/exchange/human"
)

// Certificate is the API's TLS certificate. A renewed one is used without a restart, since its
// files are checked with every connection.
type Certificate struct {
	cert, key string // paths
	log       *slog.Logger

	mu     sync.Mutex // guards what follows
	loaded *tls.Certificate
	stamp  [2]time.Time // modification times of the files when they were last read
}

// OpenCertificate reads a certificate from its files.
func OpenCertificate(cert, key string, log *slog.Logger) (*Certificate, error) {
	c := &Certificate{cert: cert, key: key, log: log}
	stamp, err := c.stamps()
	if err != nil {
		return nil, err
	}
	loaded, err := LoadCertificate(cert, key)
	if err != nil {
		return nil, err
	}
	c.loaded, c.stamp = &loaded, stamp
	return c, nil
}

// maxPEM is the maximum size of a certificate's files in bytes.
const maxPEM = 1 << 20

// LoadCertificate is tls.LoadX509KeyPair for files that can have a byte order mark, and spaces around their
// content.
func LoadCertificate(certFile, keyFile string) (tls.Certificate, error) {
	cert, certErr := human.ReadText(certFile, maxPEM)
	key, keyErr := human.ReadText(keyFile, maxPEM)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(bytes.TrimSpace(cert), bytes.TrimSpace(key))
}

func (c *Certificate) stamps() (stamp [2]time.Time, err error) {
	for i, path := range []string{c.cert, c.key} {
		info, err := os.Stat(path)
		if err != nil {
			return stamp, err
		}
		stamp[i] = info.ModTime()
	}
	return stamp, nil
}

// get returns the current certificate. If the changed files are invalid, as they are after
// only one of them has been written, it returns the previous one.
func (c *Certificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	stamp, err := c.stamps()
	if err != nil || stamp == c.stamp {
		return c.loaded, nil
	}
	c.stamp = stamp
	loaded, err := LoadCertificate(c.cert, c.key)
	if err != nil {
		c.log.Error("the API's new certificate is invalid, the previous one stays in use", "cert", c.cert, "error", err)
		return c.loaded, nil
	}
	c.log.Info("the API has a new certificate", "cert", c.cert)
	c.loaded = &loaded
	return c.loaded, nil
}

// Leaf returns the certificate that the next client gets, without its chain.
func (c *Certificate) Leaf() *x509.Certificate {
	current, _ := c.get(nil) // it never fails
	return current.Leaf
}

// Listener returns the listener with TLS.
func (c *Certificate) Listener(l net.Listener) net.Listener {
	return tls.NewListener(l, &tls.Config{GetCertificate: c.get, MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}})
}
