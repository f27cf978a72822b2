package e2e_test

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
)

// playMoneyServer returns the terminals of a server after its first setup, which asks nothing about webhooks.
func playMoneyServer(t *testing.T) (*services, *terminals) {
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT")
	ts, _ := s.server("a")
	d := s.setup(ts, append([]turn{{"Exchange", ""}, {"Money", ""}}, skipAlerts...)...)
	d.finish(0, "Hedgehog is set up.*Webhooks +closed")
	return s, ts
}

// checkServesOnlySignals checks that a signal arrives at a URL, and that the URL has neither the API nor the web UI.
func checkServesOnlySignals(ts *terminals, client *http.Client, url string) {
	t := ts.t
	ts.expect("hedgehog status --wait 25s", 0)
	ts.expect("hedgehog portfolio start chart --budget 100 --symbols XRP", 0)
	var portfolio struct{ Secret string }
	commandtest.MustDecode(t, ts.run("hedgehog portfolio secret chart --json").stdout, &portfolio)
	for _, want := range []struct {
		method, path string
		status       int
		text         string
	}{
		{http.MethodPost, "/signals/chart/" + portfolio.Secret, http.StatusOK, `"fate"`},
		{http.MethodGet, "/signals/", http.StatusNotFound, "serves only POST"},
		{http.MethodGet, "/", http.StatusNotFound, "serves only POST"},
		{http.MethodGet, "/api/v1/session", http.StatusNotFound, "serves only POST"},
	} {
		body := strings.NewReader(`{"request_id":"` + rand.Text() + `","symbol":"XRPUSDT","action":"exit_long"}`)
		request, err := http.NewRequestWithContext(t.Context(), want.method, url+want.path, body)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		if answer.StatusCode != want.status || !strings.Contains(string(text), want.text) {
			t.Errorf("%s %s: %s %s, want %d %s", want.method, want.path, answer.Status, text, want.status, want.text)
		}
	}
}

func TestSetupOpensThePortForAProxyAndClosesIt(t *testing.T) {
	t.Parallel()
	s, ts := playMoneyServer(t)
	before := filesBelow(t, ts.home, setupFiles)
	s.setup(ts, turn{"5 nothing, 6 webhooks", "5"}).finish(0, "web UI")
	s.setup(ts, turn{"Change", "webhooks"}, turn{`1 closed.*\[1\]`, ""}).finish(0, "web UI")
	for path, text := range filesBelow(t, ts.home, setupFiles) {
		if text != before[path] {
			t.Errorf("the default answers have changed %s", path)
		}
	}

	taken := httptest.NewServer(http.NotFoundHandler())
	defer taken.Close()
	address := commandtest.NodeAddress(t)
	d := s.setup(ts, turn{"Change", "6"}, turn{"1 closed", "2"}, turn{`Port \[8443\]`, "70000"},
		turn{"want a number.*Port", portIn(t, strings.TrimPrefix(ts.node, "http://"))},
		turn{"for something else.*Port", portIn(t, taken.Listener.Addr().String())},
		turn{"in use.*Port", portIn(t, address)})
	d.finish(0, "ports 80 and 443.*IPv4.*reverse_proxy 127.0.0.1:"+portIn(t, address))
	ts.start("hedgehog node")
	checkServesOnlySignals(ts, http.DefaultClient, "http://127.0.0.1:"+portIn(t, address))

	s.setup(ts, turn{"for a proxy.*Change", "6"}, turn{`1 closed.*\[2\]`, "1"}).finish(0, "restart the node.*Webhooks +closed")
	for path, text := range filesBelow(t, ts.home, setupFiles) {
		if text != before[path] {
			t.Errorf("closing the port has not restored %s", path)
		}
	}
}

func TestSetupOpensThePortToOthersOnlyWithACertificate(t *testing.T) {
	t.Parallel()
	s, ts := playMoneyServer(t)
	certText, keyText, client := loopbackCertificate(t)
	cert, key := commandtest.WriteFile(t, "cert.pem", certText), commandtest.WriteFile(t, "key.pem", keyText)

	port := portIn(t, commandtest.NodeAddress(t))
	d := s.setup(ts, turn{"Change", "6"}, turn{"1 closed", "3"}, turn{"certificate chain", ""},
		turn{"want the path.*certificate chain", cert + ".missing"},
		turn{"no such file.*certificate chain", cert}, turn{"its private key", cert},
		turn{"certificate chain", cert}, turn{"its private key", key},
		turn{"warning: TradingView may refuse.*Port", port})
	d.finish(0, "with a certificate.*Forward port 443 to port "+port+".*Open https://127.0.0.1")
	ts.node = strings.Replace(ts.node, "http", "https", 1)
	ts.start("hedgehog node")
	checkServesOnlySignals(ts, client, "https://127.0.0.1:"+port)
	s.setup(ts, turn{"Node +running.*Change", "6"}, turn{`1 closed.*\[3\]`, ""}, turn{"certificate chain", ""},
		turn{"its private key", ""}, turn{`Port \[` + port, ""}).finish(0, "Forward port 443")
}

// loopbackCertificate returns a certificate for 127.0.0.1 and its key as PEM, and a client that trusts it.
func loopbackCertificate(t *testing.T) (cert, key string, client *http.Client) {
	t.Helper()
	issuer := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(issuer.Close)
	private, err := x509.MarshalPKCS8PrivateKey(issuer.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	cert = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: issuer.Certificate().Raw}))
	key = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
	return cert, key, issuer.Client()
}

func portIn(t *testing.T, address string) string {
	t.Helper()
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	return port
}
