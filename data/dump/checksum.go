package dump

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"hedgehog/data/dump/table"
	"hedgehog/exchange/human"
)

// MaxChecksumSize is the maximum size of a checksum file in bytes.
const MaxChecksumSize = 4096

// ErrChecksum is returned when a dump does not match its checksum file.
var ErrChecksum = errors.New("wrong checksum")

// Verify returns the SHA-256 checksum of the file at path. If there is a file
// path.CHECKSUM, which the exchange publishes with each dump, Verify returns ErrChecksum
// unless they match.
func Verify(ctx context.Context, path string) (sum [sha256.Size]byte, err error) {
	if sum, err = verify(ctx, path); err != nil {
		return sum, fmt.Errorf("verify dump %s: %w", path, err)
	}
	return sum, nil
}

// Check is like Verify but does not read the file at path if it has no checksum file.
func Check(ctx context.Context, path string) error {
	if !hasChecksumFile(path) {
		return nil
	}
	_, err := Verify(ctx, path)
	return err
}

func hasChecksumFile(path string) bool {
	_, err := os.Stat(path + ".CHECKSUM")
	return !errors.Is(err, fs.ErrNotExist)
}

// VerifyPacking returns an error if the file at path is a damaged gzip or zip. A Reader notices that only after the
// last row, and the rows before it can be wrong. A file with a checksum file is left to Verify, which is faster.
func VerifyPacking(ctx context.Context, path string) error {
	if hasChecksumFile(path) {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	stat, err := f.Stat()
	if err == nil {
		err = table.VerifyPacking(ctx, f, stat.Size(), path)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func verify(ctx context.Context, path string) (sum [sha256.Size]byte, err error) {
	text, err := readChecksum(path + ".CHECKSUM")
	if errors.Is(err, fs.ErrNotExist) {
		return sumOf(ctx, path)
	}
	if err != nil {
		return sum, err
	}
	want, err := ParseChecksum(text, filepath.Base(path))
	if err != nil {
		return sum, fmt.Errorf("%s.CHECKSUM: %w", path, mentionStrayBytes(err, string(text)))
	}
	if sum, err = sumOf(ctx, path); err == nil && sum != want {
		err = fmt.Errorf("%w: sha256 is %x, want %x: download the file again", ErrChecksum, sum, want)
	}
	return sum, err
}

func readChecksum(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(human.NewTextReader(f), MaxChecksumSize))
}

// ParseChecksum parses the content of a checksum file, "<sha256 in hex>  <file name>". It
// returns ErrChecksum if the file name is not name.
func ParseChecksum(text []byte, name string) (sum [sha256.Size]byte, err error) {
	const want = "want one line with the sha256 in 64 hex digits, two spaces and the file name"
	line, rest, _ := bytes.Cut(text, []byte{'\n'})
	digits, file, found := bytes.Cut(bytes.TrimRight(line, "\r"), []byte{' '})
	// sha256sum --binary writes a * instead of the second space.
	if !found || len(file) < 2 || file[0] != ' ' && file[0] != '*' || len(bytes.TrimSpace(rest)) > 0 ||
		len(digits) != hex.EncodedLen(len(sum)) {
		return sum, errors.New(want)
	}
	if _, err := hex.Decode(sum[:], digits); err != nil {
		return sum, errors.New(want)
	}
	if of := string(file[1:]); of != name {
		return sum, fmt.Errorf("%w: the checksum is for %.100q", ErrChecksum, of)
	}
	return sum, nil
}

func sumOf(ctx context.Context, path string) (sum [sha256.Size]byte, err error) {
	f, err := os.Open(path)
	if err != nil {
		return sum, err
	}
	defer f.Close()
	hash := sha256.New()
	for buf := make([]byte, 1<<20); ; {
		if ctx.Err() != nil {
			return sum, context.Cause(ctx)
		}
		n, err := f.Read(buf)
		hash.Write(buf[:n]) // never fails
		if err == io.EOF {
			return [sha256.Size]byte(hash.Sum(nil)), nil
		}
		if err != nil {
			return sum, err
		}
	}
}
