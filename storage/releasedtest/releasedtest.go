// Package releasedtest has data directories of released versions, for tests that continue with them. Each has what a node
// stored (data) and the state of the simulated exchange that it traded at (exchange).
package releasedtest

import (
	"archive/tar"
	"embed"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

const suffix = ".tar.zst"

//go:embed testdata/*.tar.zst
var archives embed.FS

// releases has the commit of each release since 0.1, oldest first.
var releases = []string{
	"b596399", "8bdc121", "95bd857", "520b5db", "ba533b9", "af35d8b", "1f97544", "19ef931", "29fa757", "e8ec4f4",
	"ef3dd6c", "c3776e9", "c316af0", "b812b6f", "39122b1", "25d8b00",
}

// Names returns the names of all versions with a data directory, oldest first. One that releases lacks is the newest.
func Names(tb testing.TB) (names []string) {
	tb.Helper()
	files, err := archives.ReadDir("testdata")
	if err != nil {
		tb.Fatal(err)
	}
	for _, f := range files {
		names = append(names, strings.TrimSuffix(f.Name(), suffix))
	}
	position := func(name string) int {
		if i := slices.Index(releases, name); i >= 0 {
			return i
		}
		return len(releases)
	}
	slices.SortStableFunc(names, func(a, b string) int { return position(a) - position(b) })
	return names
}

// Unpack returns a temporary directory with the data of a version.
func Unpack(tb testing.TB, name string) (dir string) {
	tb.Helper()
	return UnpackFrom(tb, archives, name)
}

// UnpackFrom is Unpack for an archive that Pack has written to the directory of another package.
func UnpackFrom(tb testing.TB, packageDir fs.FS, name string) (dir string) {
	tb.Helper()
	f, err := packageDir.Open("testdata/" + name + suffix)
	if err != nil {
		tb.Fatal(err)
	}
	defer f.Close()
	dir = tb.TempDir()
	if err := unpack(f, dir); err != nil {
		tb.Fatalf("unpack %s: %v", name, err)
	}
	return dir
}

func unpack(from io.Reader, dir string) error {
	plain, err := zstd.NewReader(from)
	if err != nil {
		return err
	}
	defer plain.Close()
	for files := tar.NewReader(plain); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		path := filepath.Join(dir, filepath.Clean("/"+header.Name))
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, files)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
	}
}

// Pack writes the files in a directory to the archive of a new version, in the directory of a package.
func Pack(tb testing.TB, dir, packageDir, name string) {
	tb.Helper()
	f, err := os.OpenFile(filepath.Join(packageDir, "testdata", name+suffix), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		tb.Fatal(err)
	}
	err = pack(f, os.DirFS(dir))
	if err := errors.Join(err, f.Close()); err != nil {
		tb.Fatalf("pack %s: %v", name, err)
	}
}

func pack(to io.Writer, dir fs.FS) error {
	compressed, err := zstd.NewWriter(to, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		return err
	}
	files := tar.NewWriter(compressed)
	err = fs.WalkDir(dir, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := fs.ReadFile(dir, path)
		if err != nil {
			return err
		}
		if err := files.WriteHeader(&tar.Header{Name: path, Mode: 0o600, Size: int64(len(content))}); err != nil {
			return err
		}
		_, err = files.Write(content)
		return err
	})
	return errors.Join(err, files.Close(), compressed.Close())
}
