package e2e_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
)

func TestTrafficBetweenNodesIsEncrypted(t *testing.T) {
	c := openMarket(t, simulatedSymbols)
	c.tap = newWiretap(t)
	// Traffic to the exchange is not encrypted here. The control shows that a wiretap finds readable text.
	control := newWiretap(t)
	c.exchange = "http://" + control.tapStreams("127.0.0.1:0", strings.TrimPrefix(c.market.url, "http://"))
	names := []string{"alder", "birch", "cedar"}
	c.startCluster(names...)
	c.trade()
	// Nodes also receive the events of symbols that they do not own.
	for _, name := range names {
		for _, symbol := range simulatedSymbols {
			c.members[name].awaitEvent("TRADE_EVENTS:" + symbol)
		}
	}
	streams, packets := c.tap.sizes()
	t.Logf("%d bytes passed in streams, %d in packets", streams, packets)
	if streams < 50_000 || packets < 5_000 {
		t.Errorf("%d bytes passed in streams and %d in packets: the tap was not in between", streams, packets)
	}
	secret, err := os.ReadFile(c.secret())
	if err != nil {
		t.Fatal(err)
	}
	words := append([]string{strings.TrimSpace(string(secret)), "TRADE_EVENTS", "buy_client_id", "epoch", "HTTP/1.1"}, names...)
	for _, word := range append(words, simulatedSymbols...) {
		if c.tap.has(word) {
			t.Errorf("%q passed between nodes for all to read", word)
		}
	}
	for _, symbol := range simulatedSymbols {
		if !control.has(symbol) {
			t.Errorf("the tap before the exchange has not seen %q: it sees nothing", symbol)
		}
	}
	c.finish()
}

// awaitEvent waits until the node publishes an event on the topic.
func (m *member) awaitEvent(topic string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), timeout)
	defer cancel()
	seen := errors.New("seen")
	if err := m.client.Watch(ctx, topic, func([]byte) error { return seen }); !errors.Is(err, seen) {
		m.t.Errorf("%s: watch %s: %v", m.name, topic, err)
	}
}

func TestJoinErrorsAreOneLine(t *testing.T) {
	c := openMarket(t, simulatedSymbols)
	c.startCluster("n1", "n2")
	other := filepath.Join(c.dir, "other-secret")
	must(t, "cluster", "keygen", "--out", other)
	for _, test := range []struct {
		name string
		args []string
		want []string
	}{
		{"wrong secret", []string{"--name", "n3", "--secret-file", other}, []string{"secret", c.members["n1"].advertise}},
		{"no secret", []string{"--name", "n3"}, []string{"secret", c.members["n1"].advertise}},
		{"name of a running node", []string{"--name", "n2", "--secret-file", c.secret()}, []string{"name", "n2", c.members["n2"].advertise}},
	} {
		t.Run(test.name, func(t *testing.T) {
			o := run(t, append([]string{"node", "--data-dir", t.TempDir(), "--exchange", c.exchange, "--http", "127.0.0.1:0",
				"--profile", "local", "--bind", commandtest.NodeAddress(t), "--join", c.members["n1"].advertise}, test.args...)...)
			if o.code != 1 || o.stdout != "" {
				t.Errorf("exit code %d, printed %q, want code 1 and nothing", o.code, o.stdout)
			}
			checkError(t, strings.Split(strings.TrimSuffix(o.stderr, "\n"), "\n"), test.want...)
		})
	}
	c.awaitMembers(2) // on a busy machine they can lose each other for a moment
	for _, m := range c.running() {
		for _, n := range clusterStatus(t, m).Nodes {
			if n.Name != "n1" && n.Name != "n2" {
				t.Errorf("%s sees %+v", m.name, n)
			}
		}
	}
	for _, m := range c.running() {
		c.stop(m.name)
	}
}

func TestWithoutASecretOnlyNodesOfTheUserCanJoin(t *testing.T) {
	market := launchExchange(t, "--listen", "127.0.0.1:0", "--symbols", symbol)
	defer market.kill()
	at := commandtest.NodeAddress(t)
	args := func(name string) []string {
		return []string{"node", "--name", name, "--data-dir", t.TempDir(), "--exchange", market.url, "--http", "127.0.0.1:0", "--profile", "local"}
	}
	first := launch(t, append(args("n1"), "--bind", at)...)
	url := first.await("node started")["http"].(string)
	second := launch(t, append(args("n2"), "--join", at)...)
	second.await("node started")
	eventuallyEvery(t, 50*time.Millisecond, "two members", func() bool {
		return strings.Count(run(t, "cluster", "nodes", "--json", "--node", url).stdout, `"role": "`) == 2
	})
	second.end(os.Interrupt)

	t.Setenv("XDG_CONFIG_HOME", t.TempDir()) // act as another user
	o := run(t, append(args("n3"), "--join", at)...)
	if o.code != 1 {
		t.Errorf("exit code %d, want 1", o.code)
	}
	checkError(t, strings.Split(strings.TrimSuffix(o.stderr, "\n"), "\n"), "secret", at)
	first.end(os.Interrupt)
}

func TestPortsRevealNothingWithoutTheSecret(t *testing.T) {
	c := openMarket(t, simulatedSymbols)
	c.startCluster("alder")
	gossip := c.members["alder"].bind
	status := clusterStatus(t, c.members["alder"])
	peer := status.Nodes[0].Peer
	const request = "GET /api/v1/status HTTP/1.1\r\nHost: alder\r\n\r\n"
	for _, address := range []string{gossip, peer} {
		t.Run("plain call of "+address, func(t *testing.T) {
			checkNoData(t, exchangeData(t, address, request, func(c net.Conn) net.Conn { return c }))
		})
	}
	for name, certificates := range map[string][]tls.Certificate{"without a certificate": nil, "with a self-made certificate": {selfSigned(t, "alder")}} {
		for _, protocol := range []string{"hedgehog-call/1+dedup", "hedgehog-raft/1+dedup", "hedgehog-events/1", "http/1.1"} {
			t.Run(protocol+" "+name, func(t *testing.T) {
				config := &tls.Config{InsecureSkipVerify: true, Certificates: certificates, NextProtos: []string{protocol}, ServerName: "member.hedgehog.internal"}
				if told := exchangeData(t, peer, request, func(c net.Conn) net.Conn { return tls.Client(c, config) }); told != "" {
					t.Errorf("told %q", told)
				}
			})
		}
	}
	c.stop("alder")
}

// exchangeData sends text to the address and returns everything it receives until the connection is closed.
// The function over can wrap the connection, for example in TLS.
func exchangeData(t testing.TB, address, text string, over func(net.Conn) net.Conn) string {
	t.Helper()
	raw, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	if err := raw.SetDeadline(time.Now().Add(timeout)); err != nil {
		t.Fatal(err)
	}
	connection := over(raw)
	_, _ = io.WriteString(connection, text) // the server may have closed the connection
	answer, err := io.ReadAll(connection)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%s keeps a stranger's connection open", address)
	}
	return string(answer)
}

// checkNoData checks that an answer contains no readable text.
func checkNoData(t testing.TB, answer string) {
	t.Helper()
	for _, word := range append([]string{"alder", "hedgehog", "HTTP", "127.0.0.1"}, simulatedSymbols...) {
		if strings.Contains(answer, word) {
			t.Errorf("told %q", answer)
		}
	}
}

// selfSigned returns a self-signed certificate with the names that a member's certificate has.
func selfSigned(t testing.TB, node string) tls.Certificate {
	t.Helper()
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: node},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
		DNSNames:    []string{"member.hedgehog.internal"}, URIs: []*url.URL{{Scheme: "hedgehog", Opaque: "node:" + node}},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}
