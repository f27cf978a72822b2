package httpapi

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"log/slog"
	"net"
	"os"
	"sync"

	"hedgehog/exchange/human"
	"hedgehog/storage/atomicfile"
)

// Certificate holds the API's TLS certificate. It rereads the certificate and key files on every connection, so a renewal
// needs no restart. If the files are invalid, for example because only one has been replaced, it keeps the previous certificate.
type Certificate struct {
	cert, key, served string // paths
	log               *slog.Logger

	mu          sync.Mutex // guards what follows
	loaded      *tls.Certificate
	source      pemPair          // of loaded
	stored      *tls.Certificate // the certificate last written to served
	loadFailed  bool             // at the last attempt
	storeFailed bool
}

// OpenCertificate loads a certificate from the files cert and key. Each certificate is copied to the path served before it is
// sent to a client, so that commands can recognize the node.
func OpenCertificate(cert, key, served string, log *slog.Logger) (*Certificate, error) {
	c := &Certificate{cert: cert, key: key, served: served, log: log}
	if err := c.load(); err != nil {
		return nil, err
	}
	return c, nil
}

// LoadCertificate is tls.LoadX509KeyPair for files that can have a byte order mark, and spaces around their
// content.
func LoadCertificate(certFile, keyFile string) (tls.Certificate, error) {
	files, err := readPair(certFile, keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return files.parse()
}

// Leaf returns the current certificate without its chain. If the files cannot be reloaded, it returns the previous
// certificate and the error.
func (c *Certificate) Leaf() (*x509.Certificate, error) {
	current, err := c.refresh()
	return current.Leaf, err
}

// Listener returns the listener with TLS.
func (c *Certificate) Listener(l net.Listener) net.Listener {
	get := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		current, _ := c.refresh() // the previous one is better than none
		return current, nil
	}
	return tls.NewListener(l, &tls.Config{GetCertificate: get, MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}})
}

// refresh reloads and stores the certificate, and returns it. If reloading fails, it returns the previous certificate and the error.
func (c *Certificate) refresh() (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	previous := c.loaded
	loadErr := c.load()
	if loadErr != nil && !c.loadFailed {
		c.log.Error("the API's new certificate is invalid, the previous one stays in use", "cert", c.cert, "error", loadErr)
	}
	c.loadFailed = loadErr != nil
	if c.loaded != previous {
		c.log.Info("the API has a new certificate", "cert", c.cert)
	}

	storeErr := c.store()
	if storeErr != nil && !c.storeFailed {
		c.log.Error("the API's certificate is not stored; commands depend on the file of --http-cert", "error", storeErr)
	}
	c.storeFailed = storeErr != nil
	return c.loaded, loadErr
}

// load loads the files if their content has changed. Their modification times would not show a corrected owner or mode.
func (c *Certificate) load() error {
	files, err := readPair(c.cert, c.key)
	if err != nil {
		return err
	}
	if c.loaded != nil && files == c.source {
		return nil
	}
	loaded, err := files.parse()
	if err != nil {
		return err
	}
	c.loaded, c.source = &loaded, files
	return nil
}

// store writes the loaded certificate, without its key, to c.served.
func (c *Certificate) store() error {
	if _, err := os.Stat(c.served); err == nil && c.stored == c.loaded {
		return nil
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.loaded.Certificate[0]})
	if err := atomicfile.Write(c.served, string(text), true); err != nil {
		return err
	}
	c.stored = c.loaded
	return nil
}

// maxPEM is the maximum size of a certificate's files in bytes.
const maxPEM = 1 << 20

// pemPair is the content of a certificate's files.
type pemPair struct{ cert, key string }

func readPair(certFile, keyFile string) (pemPair, error) {
	cert, certErr := human.ReadText(certFile, maxPEM)
	key, keyErr := human.ReadText(keyFile, maxPEM)
	return pemPair{string(bytes.TrimSpace(cert)), string(bytes.TrimSpace(key))}, cmp.Or(certErr, keyErr)
}

func (p pemPair) parse() (tls.Certificate, error) {
	pair, err := tls.X509KeyPair([]byte(p.cert), []byte(p.key))
	if err != nil {
		return pair, errors.Join(err, human.CheckText(p.cert, p.key))
	}
	return pair, nil
}
