package api

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"
)

func TestKnownAuthorityVouchesOnlyForTheHost(t *testing.T) {
	issue := func(template, parent *x509.Certificate, signer ed25519.PrivateKey) (*x509.Certificate, ed25519.PrivateKey) {
		public, private, err := ed25519.GenerateKey(rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		if parent == nil {
			parent, signer = template, private
		}
		template.SerialNumber, template.NotAfter = big.NewInt(1), time.Now().Add(time.Hour)
		raw, err := x509.CreateCertificate(rand.Reader, template, parent, public, signer)
		if err != nil {
			t.Fatal(err)
		}
		certificate, err := x509.ParseCertificate(raw)
		if err != nil {
			t.Fatal(err)
		}
		return certificate, private
	}
	authority, key := issue(&x509.Certificate{Subject: pkix.Name{CommonName: "authority"}, IsCA: true, BasicConstraintsValid: true}, nil, nil)
	leaf, _ := issue(&x509.Certificate{DNSNames: []string{"bot.example"}}, authority, key)
	for host, accepted := range map[string]bool{"bot.example": true, "other.example": false} {
		if err := verifyChain([]*x509.Certificate{leaf}, host, []*x509.Certificate{authority}); (err == nil) != accepted {
			t.Errorf("%s: %v, want it accepted: %t", host, err, accepted)
		}
	}
}
