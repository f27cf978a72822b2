package history

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"hedgehog/data/dump"
)

// checksum returns the SHA-256 of a dump according to the archive.
func (a *archiveClient) checksum(ctx context.Context, f archiveFile) (sum [sha256.Size]byte, err error) {
	text, err := a.get(ctx, a.address(f)+".CHECKSUM", dump.MaxChecksumSize+1)
	if err != nil {
		return sum, fmt.Errorf("download %s.CHECKSUM: %w", f.name, err)
	}
	if sum, err = dump.ParseChecksum(text, path.Base(f.path)); err != nil {
		return sum, fmt.Errorf("download %s.CHECKSUM: %w", f.name, err)
	}
	return sum, nil
}

// fetch downloads the file to path unless it exists there with the right checksum. If the
// checksum of the download is wrong, it tries once more. fetched reports whether it has
// downloaded the file.
func (a *archiveClient) fetch(ctx context.Context, f archiveFile, sum [sha256.Size]byte, path string, t transfer) (fetched bool, err error) {
	if same, err := hasChecksum(ctx, path, sum); same || err != nil {
		return false, err
	}
	t.url, t.partial, t.maxSize, t.stallTimeout = a.address(f), path+".partial", a.cfg.MaxFileSize, a.cfg.StallTimeout
	for range 2 {
		same, err := a.complete(ctx, sum, t)
		switch {
		case err != nil:
			return false, fmt.Errorf("download %s: %w", f.name, err)
		case same:
			return true, finishFile(f, sum, path, t)
		}
		if err := t.remove(); err != nil {
			return false, err
		}
	}
	return false, &ChecksumError{Name: f.name}
}

// complete downloads the missing part of the file and reports whether its checksum is
// right.
func (a *archiveClient) complete(ctx context.Context, sum [sha256.Size]byte, t transfer) (same bool, err error) {
	// An earlier run may have been interrupted after the last byte.
	if same, err := hasChecksum(ctx, t.partial, sum); same || err != nil {
		return same, err
	}
	if err := a.transfer(ctx, t); err != nil {
		return false, err
	}
	return hasChecksum(ctx, t.partial, sum)
}

// transfer downloads the missing part of the file.
func (a *archiveClient) transfer(ctx context.Context, t transfer) error {
	largest := t.size()
	return a.retry(ctx, func() (progress bool, err error) {
		err = t.attempt(ctx, a.client, a.cfg.UserAgent)
		// If the server does not support ranges, downloading the same bytes again is no
		// progress.
		progress = t.size() > largest
		largest = max(largest, t.size())
		return progress, err
	})
}

// finishFile gives a complete download its final name and writes its checksum file.
func finishFile(f archiveFile, sum [sha256.Size]byte, path string, t transfer) error {
	line := fmt.Sprintf("%x  %s\n", sum, f.name)
	if err := os.WriteFile(path+".CHECKSUM", []byte(line), 0o600); err != nil {
		return &localError{err}
	}
	if err := os.Rename(t.partial, path); err != nil {
		return &localError{err}
	}
	return t.remove() // removes the ETag's file
}

// hasChecksum reports whether the file at path exists and has the SHA-256 sum.
func hasChecksum(ctx context.Context, path string, sum [sha256.Size]byte) (bool, error) {
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, &localError{err}
	}
	defer file.Close()
	hash, buffer := sha256.New(), make([]byte, 1<<20)
	for ctx.Err() == nil {
		n, err := file.Read(buffer)
		hash.Write(buffer[:n])
		if err == io.EOF {
			return [sha256.Size]byte(hash.Sum(nil)) == sum, nil
		}
		if err != nil {
			return false, &localError{err}
		}
	}
	return false, context.Cause(ctx)
}

func (a *archiveClient) address(f archiveFile) string {
	return strings.TrimRight(a.cfg.BaseURL, "/") + "/" + f.path
}
