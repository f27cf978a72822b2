package access

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"

	"hedgehog/exchange/human"
)

// Token is an access token as the cluster stores it.
type Token struct {
	Name    string
	Role    Role
	Hash    string    // HashOf the secret
	Expires time.Time // zero: never
}

// Secret is the text of a token or session id. Formatting and logging hide it.
type Secret string

// String returns a placeholder. Use Text for the secret.
func (Secret) String() string { return "[secret]" }

// GoString returns a placeholder, for %#v.
func (Secret) GoString() string { return "[secret]" }

// LogValue returns a placeholder, for slog.
func (Secret) LogValue() slog.Value { return slog.StringValue("[secret]") }

// Text returns the secret itself.
func (s Secret) Text() string { return string(s) }

// tokenPrefix starts every token, so that people and secret scanners recognize one.
const tokenPrefix = "hh_"

// NewToken returns a new token: tokenPrefix and 256 random bits.
func NewToken() Secret {
	return Secret(tokenPrefix + randomText())
}

// LooksLikeToken reports whether the text has the form of a token.
func LooksLikeToken(text string) bool {
	encoded, ok := strings.CutPrefix(text, tokenPrefix)
	bits, err := base64.RawURLEncoding.DecodeString(encoded)
	return ok && err == nil && len(bits) == 32
}

// randomText returns 256 random bits in URL-safe base64.
func randomText() string {
	var bits [32]byte
	_, _ = rand.Read(bits[:]) // it never fails
	return base64.RawURLEncoding.EncodeToString(bits[:])
}

// HashOf returns the SHA-256 hash of a secret in hexadecimal. A slow password hash is not
// needed, because 256 random bits cannot be guessed.
func HashOf(s Secret) string {
	sum := sha256.Sum256([]byte(s))
	return hex.EncodeToString(sum[:])
}

// ErrExposed is returned when users other than the owner can read a token file.
var ErrExposed = errors.New("other users can read the token file: run chmod 600 on it")

// maxTokenFile is the maximum number of bytes read from a token file.
const maxTokenFile = 4 << 10

// ReadFile returns the token in a file. It returns ErrExposed if other users can read the
// file. Errors never contain the file's content.
func ReadFile(path string) (Secret, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return "", fmt.Errorf("%w: %s has mode %#o", ErrExposed, path, mode)
	}
	content, err := io.ReadAll(io.LimitReader(human.NewTextReader(f), maxTokenFile))
	if err != nil {
		return "", err
	}
	text := string(bytes.TrimSpace(content))
	if err := human.CheckText(text); err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	if !LooksLikeToken(text) {
		return "", fmt.Errorf("%s contains no token: tokens start with %s", path, tokenPrefix)
	}
	return Secret(text), nil
}
