package integration_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

// writeKeyAndCertificate returns the path of a file with a key and its certificate, from an issuer that no system trusts.
// Without a host, the certificate has no alternative names.
func writeKeyAndCertificate(t *testing.T, host string) string {
	t.Helper()
	public, private, keyErr := ed25519.GenerateKey(nil)
	_, issuerKey, issuerErr := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotAfter: time.Now().AddDate(1, 0, 0)}
	if ip := net.ParseIP(host); ip != nil {
		template.IPAddresses = []net.IP{ip}
	} else if host != "" {
		template.DNSNames = []string{host}
	}
	certificate, signErr := x509.CreateCertificate(rand.Reader, template, new(x509.Certificate), public, issuerKey)
	key, marshalErr := x509.MarshalPKCS8PrivateKey(private)
	if err := errors.Join(keyErr, issuerErr, signErr, marshalErr); err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})...)
	return commandtest.WriteFile(t, "both.pem", string(text))
}

// tlsSettings returns the settings of a node with a certificate for the host.
func tlsSettings(t *testing.T, host string) map[string]string {
	t.Helper()
	return map[string]string{
		"http": commandtest.NodeAddress(t), "data-dir": t.TempDir(),
		"http-cert": writeKeyAndCertificate(t, host), "http-key": filepath.Join(t.TempDir(), "key.pem"),
	}
}

// shareSettings gives settings to the node and its commands: one in the environment, and the others in the configuration file.
// The file of http-key becomes a copy of that of http-cert.
func shareSettings(t *testing.T, settings map[string]string, inEnvironment string) {
	t.Helper()
	replaceContent(t, settings["http-key"], settings["http-cert"])
	var file string
	for name, value := range settings {
		if name == inEnvironment {
			t.Setenv("HEDGEHOG_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_")), value)
		} else {
			file += name + ": " + value + "\n"
		}
	}
	t.Setenv("HEDGEHOG_NODE", "")
	t.Setenv("HEDGEHOG_CONFIG", commandtest.WriteFile(t, "hedgehog.yaml", file))
}

func replaceContent(t *testing.T, path, source string) {
	t.Helper()
	content, err := os.ReadFile(source)
	if err := errors.Join(err, os.WriteFile(path, content, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func startConfiguredNode(t *testing.T) *programtest.Process {
	t.Helper()
	n := programtest.Start(t, "node", "--sim-symbols", "XRPUSDT", "--bind", "127.0.0.1:0", "--profile", "local")
	n.Await("node started")
	programtest.MustRun(t, "status", "--wait", "20s")
	return n
}

// serveAt runs a server at an address. Without a configuration, its certificate is for 127.0.0.1.
func serveAt(t *testing.T, address string, config *tls.Config, handler http.HandlerFunc) *httptest.Server {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, TLS: config, Config: &http.Server{Handler: handler}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server
}

func TestCommandsReachTheirNodeWhateverNameItsCertificateHas(t *testing.T) {
	hosts := map[string]string{"bot.example": "http", "*.bot.example": "http-cert", "192.0.2.1": "http-key", "": "data-dir"}
	for host, inEnvironment := range hosts {
		t.Run(host, func(t *testing.T) {
			settings := tlsSettings(t, host)
			shareSettings(t, settings, inEnvironment)
			n := startConfiguredNode(t)
			byName := "https://" + strings.Replace(settings["http"], "127.0.0.1", "localhost", 1)
			for _, line := range []string{"status --alive", "top --once", "halt", "status --node " + byName} {
				programtest.MustRun(t, strings.Fields(line)...)
			}

			// Other users cannot read the data directory.
			t.Setenv("HEDGEHOG_DATA_DIR", t.TempDir())
			programtest.MustRun(t, "status", "--alive")
			missing := settings["http-cert"] + ".missing"
			for _, other := range []string{writeKeyAndCertificate(t, host), missing, commandtest.WriteFile(t, "empty.pem", "")} {
				t.Setenv("HEDGEHOG_HTTP_CERT", other)
				r := programtest.Run(t.Context(), "resume")
				if r.Code != program.ExitUnreachable || !strings.Contains(r.Stderr, "failed to verify certificate") {
					t.Errorf("with the certificate %s: %+v", other, r)
				}
			}
			stop(t, n)
		})
	}
}

func TestHaltWorksAfterAFailedRenewal(t *testing.T) {
	settings := tlsSettings(t, "bot.example")
	shareSettings(t, settings, "")
	n := startConfiguredNode(t)
	renewed := writeKeyAndCertificate(t, "bot.example")
	replaceContent(t, settings["http-key"], renewed)
	replaceContent(t, settings["http-cert"], renewed)
	programtest.MustRun(t, "status", "--alive")

	if err := os.Remove(filepath.Join(settings["data-dir"], api.ServedCertificateFile)); err != nil { // the node writes it again
		t.Fatal(err)
	}
	replaceContent(t, settings["http-cert"], writeKeyAndCertificate(t, "bot.example"))
	programtest.MustRun(t, "halt")
	if err := os.Remove(settings["http-cert"]); err != nil {
		t.Fatal(err)
	}
	programtest.MustRun(t, "status", "--alive")
	findings, _ := examine(t)
	check(t, findings, api.IssueCertificate, "problem", "still serves the previous one", settings["http-cert"])

	stop(t, n)
	findings, _ = examine(t)
	check(t, findings, "node", "problem", "cannot start", settings["http-cert"])
}

func TestAnotherCertificateOnTheNodesPortGetsNoRequest(t *testing.T) {
	settings := tlsSettings(t, "127.0.0.1")
	shareSettings(t, settings, "")
	replaceContent(t, filepath.Join(settings["data-dir"], "served-certificate.pem"), settings["http-cert"])
	own, ownErr := tls.LoadX509KeyPair(settings["http-cert"], settings["http-key"])
	path := writeKeyAndCertificate(t, "127.0.0.1")
	other, otherErr := tls.LoadX509KeyPair(path, path)
	if err := errors.Join(ownErr, otherErr); err != nil {
		t.Fatal(err)
	}
	for name, chain := range map[string][][]byte{
		"another certificate":            other.Certificate,
		"the node's, without its key":    own.Certificate,
		"the node's, later in the chain": {other.Certificate[0], own.Certificate[0]},
	} {
		t.Run(name, func(t *testing.T) {
			config := &tls.Config{Certificates: []tls.Certificate{{Certificate: chain, PrivateKey: other.PrivateKey}}}
			serveAt(t, settings["http"], config, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("a request for %s", r.URL) })
			if r := programtest.Run(t.Context(), "halt"); r.Code != program.ExitUnreachable {
				t.Errorf("halt: %+v", r)
			}
		})
	}
	serveAt(t, settings["http"], nil, http.NotFound)
	findings, _ := examine(t)
	check(t, findings, "node", "problem", "a program listens there", "failed to verify certificate")
}

func TestAnotherUsersCertificateInTheWorkingDirectoryIsNotTrusted(t *testing.T) {
	settings := tlsSettings(t, "bot.example")
	delete(settings, "data-dir")
	shareSettings(t, settings, "")
	t.Setenv("HEDGEHOG_DATA_DIR", "")
	server := serveAt(t, settings["http"], nil, func(http.ResponseWriter, *http.Request) {})
	t.Chdir(t.TempDir())
	left := filepath.Join(api.DefaultDataDir, api.ServedCertificateFile)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := errors.Join(os.Mkdir(api.DefaultDataDir, 0o755), os.WriteFile(left, text, 0o644)); err != nil {
		t.Fatal(err)
	}
	programtest.MustRun(t, "status", "--alive")
	if err := os.Chown(left, 65532, 65532); err != nil {
		t.Skip("needs root: ", err)
	}
	if r := programtest.Run(t.Context(), "status", "--alive"); r.Code != program.ExitUnreachable {
		t.Errorf("status: %+v", r)
	}
}

func TestCertificateThatTheSystemTrustsNeedsNoKnownKey(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs SSL_CERT_FILE")
	}
	settings := tlsSettings(t, "bot.example")
	shareSettings(t, settings, "")
	server := serveAt(t, settings["http"], nil, func(http.ResponseWriter, *http.Request) {})
	root := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	t.Setenv("SSL_CERT_FILE", commandtest.WriteFile(t, "root.pem", string(root)))
	otherName := strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
	for url, want := range map[string]int{server.URL: program.ExitOK, otherName: program.ExitUnreachable} {
		// A process reads the system's roots only once.
		if output, code := programtest.RunOnTerminal(t, "", "status", "--alive", "--node", url); code != want {
			t.Errorf("%s: exit code %d, want %d: %s", url, code, want, output)
		}
	}
}

func TestNodeWithoutTLSRemovesTheCertificateThatACrashHasLeft(t *testing.T) {
	dir := t.TempDir()
	stale := filepath.Join(dir, "served-certificate.pem")
	replaceContent(t, stale, writeKeyAndCertificate(t, "bot.example"))
	n, url := start(t, "--data-dir", dir)
	if _, err := os.Stat(stale); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the file is still there: %v", err)
	}
	r := programtest.Run(t.Context(), "halt", "--node", strings.Replace(url, "http://", "https://", 1))
	if !strings.Contains(r.Stderr, "--node "+url) {
		t.Errorf("errors %q, want the address without TLS", r.Stderr)
	}
	stop(t, n)
}

func TestDoctorGivesTheKeyToTheNodesUser(t *testing.T) {
	settings := tlsSettings(t, "bot.example")
	shareSettings(t, settings, "")
	if err := os.Chown(settings["data-dir"], 65532, 65532); err != nil {
		t.Skip("needs root: ", err)
	}
	for _, mode := range []os.FileMode{0o600, 0o644} {
		if err := os.Chmod(settings["http-key"], mode); err != nil {
			t.Fatal(err)
		}
		findings, _ := examine(t)
		check(t, findings, "secrets", "problem", "chown --reference="+settings["data-dir"]+" "+settings["http-key"])
	}

	folder := filepath.Dir(settings["http-key"])
	if err := errors.Join(os.Chown(settings["http-key"], 65532, 65532), os.Chmod(settings["http-key"], 0o600), os.Chmod(folder, 0o700)); err != nil {
		t.Fatal(err)
	}
	findings, _ := examine(t)
	check(t, findings, "secrets", "problem", "cannot enter "+folder)
}
