package health

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// SameFiles returns a function that fails if one of the files in dir has been deleted or replaced since it was first seen.
// Writes do not show that: they go on into a deleted file while it is open. A name with * stands for files that replace each
// other, of which one must remain.
func SameFiles(dir string, names ...string) func() error {
	first := make([]fs.FileInfo, len(names))
	check := func() error {
		for i, name := range names {
			switch info, err := statFirst(dir, name); {
			case first[i] == nil:
				first[i] = info
			case err != nil:
				return err
			case !strings.Contains(name, "*") && !os.SameFile(info, first[i]):
				return fmt.Errorf("%s has been replaced", filepath.Join(dir, name))
			}
		}
		return nil
	}
	_ = check() // the first call cannot fail
	return check
}

// statFirst describes the first file in dir that matches a pattern.
func statFirst(dir, pattern string) (fs.FileInfo, error) {
	if matches, _ := fs.Glob(os.DirFS(dir), pattern); len(matches) > 0 {
		pattern = matches[0]
	} else if _, err := os.ReadDir(dir); errors.Is(err, syscall.EMFILE) { // Glob hides such errors
		return nil, ErrNoResult
	}
	return os.Stat(filepath.Join(dir, pattern))
}
