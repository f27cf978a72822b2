package peer

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
)

var (
	// ErrBadSecret is returned if a text is not a secret written by Secret.Text.
	ErrBadSecret = errors.New("bad secret")
	// ErrExposedSecret is returned if other users have access to a secret file.
	ErrExposedSecret = errors.New("secret file is open to others")
)

const (
	secretBytes   = 32
	checksumBytes = 4
	textLength    = 2 * (secretBytes + checksumBytes)
	// maxFileSize is how much of a secret file is read, in bytes.
	maxFileSize = 4096
	redacted    = "[redacted]"
)

// Secret is the secret key that the nodes of a cluster share. Formatting, logging or
// marshalling it yields "[redacted]". The zero value is not valid.
type Secret [secretBytes]byte

// NewSecret returns a random secret.
func NewSecret() (Secret, error) {
	var s Secret
	if _, err := rand.Read(s[:]); err != nil {
		return Secret{}, fmt.Errorf("read random bytes: %w", err)
	}
	return s, nil
}

// ParseSecret parses the output of Text, ignoring surrounding space. Its errors match
// ErrBadSecret and contain no part of the text.
func ParseSecret(text string) (Secret, error) {
	text = strings.TrimSpace(text)
	if len(text) != textLength {
		return Secret{}, fmt.Errorf("%w: it has %d characters, not %d", ErrBadSecret, len(text), textLength)
	}
	raw, err := hex.DecodeString(text)
	if err != nil { // err contains a character of the secret
		return Secret{}, fmt.Errorf("%w: it is not hexadecimal", ErrBadSecret)
	}
	s := Secret(raw[:secretBytes])
	if s.checksum() != [checksumBytes]byte(raw[secretBytes:]) {
		return Secret{}, fmt.Errorf("%w: its checksum is wrong, so it has a typo", ErrBadSecret)
	}
	if s == (Secret{}) {
		return Secret{}, fmt.Errorf("%w: it is all zeros", ErrBadSecret)
	}
	return s, nil
}

// ReadSecretFile reads a secret from a file, whose content decode turns into UTF-8. It returns ErrExposedSecret if the
// file's mode gives the group or others any access.
func ReadSecretFile(path string, decode func([]byte) ([]byte, error)) (Secret, error) {
	f, err := os.Open(path)
	if err != nil {
		return Secret{}, fmt.Errorf("secret file: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Secret{}, fmt.Errorf("secret file: %w", err)
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return Secret{}, fmt.Errorf("%w: %s has mode %#o, not 0600", ErrExposedSecret, path, mode)
	}
	content, err := io.ReadAll(io.LimitReader(f, maxFileSize))
	if err != nil {
		return Secret{}, fmt.Errorf("secret file: %w", err)
	}
	text, err := decode(content)
	if err != nil {
		return Secret{}, fmt.Errorf("secret file %s: %w", path, err)
	}
	s, err := ParseSecret(string(text))
	if err != nil {
		return Secret{}, fmt.Errorf("secret file %s: %w", path, err)
	}
	return s, nil
}

// Text returns the secret in hexadecimal, with a checksum that detects typing errors.
// Use it only to hand a new secret to the user.
func (s Secret) Text() string {
	sum := s.checksum()
	return hex.EncodeToString(append(s[:], sum[:]...))
}

func (s Secret) checksum() [checksumBytes]byte {
	sum := sha256.Sum256(append([]byte("hedgehog secret checksum 1"), s[:]...))
	return [checksumBytes]byte(sum[:])
}

// GossipKey returns the key that encrypts gossip, 32 bytes long.
func (s Secret) GossipKey() []byte { return s.derive("hedgehog gossip 1", 32) }

// ClusterID returns a fingerprint of the secret, which may be public.
func (s Secret) ClusterID() string { return hex.EncodeToString(s.derive("hedgehog cluster id 1", 8)) }

func (s Secret) derive(purpose string, length int) []byte {
	key, err := hkdf.Key(sha256.New, s[:], nil, purpose, length)
	if err != nil { // only for a length above 255 hashes
		panic(fmt.Sprintf("derive %s: %v", purpose, err))
	}
	return key
}

// String returns "[redacted]".
func (s Secret) String() string { return redacted }

// GoString returns "[redacted]".
func (s Secret) GoString() string { return redacted }

// Format writes "[redacted]" for every verb. Without it, %d would print the bytes.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// LogValue returns "[redacted]".
func (s Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText returns "[redacted]".
func (s Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }
