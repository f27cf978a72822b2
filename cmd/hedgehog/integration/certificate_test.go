package integration_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// writeKeyAndCertificate returns the path of a file with a key and its certificate, from an issuer that no system trusts.
func writeKeyAndCertificate(t *testing.T, host string) string {
	t.Helper()
	public, private, keyErr := ed25519.GenerateKey(nil)
	_, issuerKey, issuerErr := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotAfter: time.Now().AddDate(1, 0, 0)}
	ip := net.ParseIP(host)
	if ip == nil {
		template.DNSNames = []string{host}
	} else {
		template.IPAddresses = []net.IP{ip}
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

func TestCommandsVerifyTheConfiguredCertificate(t *testing.T) {
	for host, inEnvironment := range map[string]string{"bot.example": "http", "*.bot.example": "http-cert", "192.0.2.1": "http-key"} {
		t.Run(host, func(t *testing.T) {
			path := writeKeyAndCertificate(t, host)
			address := commandtest.NodeAddress(t)
			var file string
			for name, value := range map[string]string{"http": address, "http-cert": path, "http-key": path, "data-dir": t.TempDir()} {
				if name == inEnvironment {
					t.Setenv("HEDGEHOG_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_")), value)
				} else {
					file += name + ": " + value + "\n"
				}
			}
			t.Setenv("HEDGEHOG_NODE", "")
			t.Setenv("HEDGEHOG_CONFIG", commandtest.WriteFile(t, "hedgehog.yaml", file))
			n := programtest.Start(t, "node", "--sim-symbols", "XRPUSDT", "--bind", "127.0.0.1:0", "--profile", "local")
			n.Await("node started")
			for _, line := range []string{"status --wait 20s", "status --alive", "top --once", "halt"} {
				programtest.MustRun(t, strings.Fields(line)...)
			}
			for _, other := range []string{writeKeyAndCertificate(t, host), path + ".missing", commandtest.WriteFile(t, "empty.pem", "")} {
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
