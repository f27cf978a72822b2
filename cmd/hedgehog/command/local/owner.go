package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/urfave/cli/v2"
)

// KeepOwner wraps the action of a command: what root creates in the data directory of another user belongs to that user
// afterwards, also if the command fails. Otherwise a command with sudo would leave files that the service cannot open.
//
// The command keeps root's rights meanwhile, which it needs for secrets and backups.
func KeepOwner(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) (err error) {
		if os.Geteuid() != 0 || c.String("data-dir") == "" {
			return action(c)
		}
		for _, path := range []string{c.String("data-dir"), NamedDirectory(c)} { // the action chooses one
			// A Root follows no link that the other user has put in the directory to a file outside.
			dir, openErr := os.OpenRoot(path)
			if openErr != nil {
				continue // the command creates the directory, or reports the error
			}
			defer func() { _ = dir.Close() }()
			if info, statErr := dir.Stat("."); statErr == nil && statOf(info).Uid != 0 {
				before := filesOfRoot(dir)
				defer func() { err = errors.Join(err, giveNewFiles(dir, before, statOf(info))) }()
			}
		}
		return action(c)
	}
}

// giveNewFiles gives root's files in dir to the owner, except for those that it had before.
func giveNewFiles(dir *os.Root, before map[uint64]string, owner *syscall.Stat_t) error {
	var errs []error
	for inode, path := range filesOfRoot(dir) {
		if before[inode] != "" {
			continue
		}
		if err := dir.Lchown(path, int(owner.Uid), int(owner.Gid)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, fmt.Errorf("give a new file to the owner of %s: %w", dir.Name(), err))
		}
	}
	return errors.Join(errs...)
}

// filesOfRoot returns the paths of root's files and directories in dir, by inode. It omits files with several names,
// since one of those may be outside.
func filesOfRoot(dir *os.Root) map[uint64]string {
	files := make(map[uint64]string)
	_ = fs.WalkDir(dir.FS(), ".", func(path string, _ fs.DirEntry, _ error) error { // a running node may remove files
		if info, err := dir.Lstat(path); err == nil {
			if s := statOf(info); s.Uid == 0 && (info.IsDir() || s.Nlink == 1) {
				files[s.Ino] = path
			}
		}
		return nil
	})
	return files
}

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }
