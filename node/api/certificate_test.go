package api_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"hedgehog/node/api"
)

func TestCertificateIsTrustedOnlyForItsNode(t *testing.T) {
	handler := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	own := httptest.NewTLSServer(handler)
	defer own.Close()
	other := httptest.NewTLSServer(handler) // it has the same certificate
	defer other.Close()
	client, err := api.NewClient(own.URL)
	if err != nil {
		t.Fatal(err)
	}
	client.TrustKeys(func() []*x509.Certificate { return []*x509.Certificate{own.Certificate()} })
	for url, trusted := range map[string]bool{own.URL: true, other.URL: false} {
		node, err := client.At(url)
		if err != nil {
			t.Fatal(err)
		}
		err = node.Alive(t.Context())
		if (err == nil) != trusted {
			t.Errorf("trusted %t: %v", trusted, err)
		}
		_, err = node.Live(t.Context()) // the server refuses the websocket after the TLS handshake
		if strings.Contains(err.Error(), "certificate") == trusted {
			t.Errorf("trusted %t: websocket: %v", trusted, err)
		}
	}
}

func expiredCertificate(t *testing.T) tls.Certificate {
	t.Helper()
	public, private, keyErr := ed25519.GenerateKey(nil)
	template := &x509.Certificate{DNSNames: []string{"bot.example"}, NotAfter: time.Now().Add(-time.Hour)}
	encoded, signErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	leaf, parseErr := x509.ParseCertificate(encoded)
	if err := errors.Join(keyErr, signErr, parseErr); err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{encoded}, PrivateKey: private, Leaf: leaf}
}

func TestExpiredCertificateStillIdentifiesItsNode(t *testing.T) {
	own := expiredCertificate(t)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{own}}
	server.StartTLS()
	defer server.Close()
	for certificate, trusted := range map[*x509.Certificate]bool{own.Leaf: true, expiredCertificate(t).Leaf: false} {
		client, err := api.NewClient(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		client.TrustKeys(func() []*x509.Certificate { return []*x509.Certificate{certificate} })
		err = client.Alive(t.Context())
		if (err == nil) != trusted {
			t.Errorf("trusted %t: %v", trusted, err)
		}
	}
}

func TestPlainRequestToANodeWithACertificateGetsAdvice(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	client, err := api.NewClient("http://" + server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.Status(t.Context())
	if err == nil || !strings.Contains(err.Error(), "HEDGEHOG_HTTP_CERT") {
		t.Errorf("error %v, want the name of the variable", err)
	}
}
