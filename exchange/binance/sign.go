package binance

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"hedgehog/exchange"
)

// signer returns the signature of a payload, which is the encoded parameters of a
// request.
type signer func(payload string) string

// ValidateSecret returns an error that says what is wrong with a value for exchange.Config.Secret.
// The error does not contain the value.
func ValidateSecret(secret exchange.Secret) error {
	_, err := signerWith(secret)
	return err
}

// signerWith returns the signer for a secret. A secret in PEM is an Ed25519 key, any other
// is for HMAC-SHA256.
func signerWith(secret exchange.Secret) (signer, error) {
	if !strings.Contains(string(secret), "-----BEGIN") {
		if strings.ContainsFunc(string(secret), unicode.IsSpace) {
			return nil, errors.New("contains white space: copy it again")
		}
		return hmacSigner([]byte(secret)), nil
	}
	key, err := parseEd25519(secret)
	if err != nil {
		return nil, fmt.Errorf("%w; make a key with: openssl genpkey -algorithm ed25519 -out key.pem", err)
	}
	return ed25519Signer(key), nil
}

func parseEd25519(secret exchange.Secret) (ed25519.PrivateKey, error) {
	block, _ := pem.Decode([]byte(secret))
	if block == nil {
		return nil, errors.New("incomplete PEM block: keep all lines and line breaks of the file")
	}
	if block.Type != "PRIVATE KEY" {
		return nil, fmt.Errorf("PEM block %q: want an unencrypted PRIVATE KEY (PKCS #8)", block.Type)
	}
	// The parser's error is left out because it might quote the key.
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, errors.New("damaged PEM block PRIVATE KEY")
	}
	private, ok := key.(ed25519.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("want an Ed25519 key, not %T", key)
	}
	return private, nil
}

func hmacSigner(secret []byte) signer {
	return func(payload string) string {
		mac := hmac.New(sha256.New, secret)
		mac.Write([]byte(payload))
		return hex.EncodeToString(mac.Sum(nil))
	}
}

func ed25519Signer(key ed25519.PrivateKey) signer {
	return func(payload string) string {
		return base64.StdEncoding.EncodeToString(ed25519.Sign(key, []byte(payload)))
	}
}
