package api_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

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
	client.TrustCertificate(own.Certificate())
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
