package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/registry"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// minFree is the free disk space in bytes below which there is a problem. With half of it a node stops
// collecting trades.
const minFree = 2 << 30

// useCredentials adds the secrets of the service of the Debian package, as systemd does.
func useCredentials(c *cli.Context) error {
	command.UseCredentials(c)
	path := command.LoadedConfigFile(c).Settings["HEDGEHOG_SECRET_FILE"].Value
	if path == "" || c.IsSet("secret-file") {
		return nil
	}
	return c.Set("secret-file", path)
}

// checkSettings reports the node's settings, or why they are invalid.
func (e *examination) checkSettings(ctx context.Context, invalid error) {
	if invalid != nil {
		text := strings.TrimSuffix(invalid.Error(), "see "+e.context.Command.HelpName+" --help")
		e.problem("settings", "%s", strings.TrimRight(text, "; \n"))
		e.config = node.Config{DataDir: e.context.String("data-dir")}
		return
	}
	source := "no configuration file"
	if path := command.LoadedConfigFile(e.context).Path; path != "" {
		source = path
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	status, err := e.node.Status(ctx) // checkNode reports a node that does not answer
	switch running := status.Exchange; {
	case e.context.IsSet("exchange"):
		e.ok("settings", "%s, exchange %s", source, e.config.Exchange)
		if err == nil && running.Name != e.config.Exchange {
			e.note("settings", "the node was started with exchange %s, which it uses until it is restarted", running.Name)
		}
	case err != nil:
		e.ok("settings", "%s, exchange %s by default: if you start the node with flags, give them to this command too", source, e.config.Exchange)
	default:
		e.useExchange(running)
		e.ok("settings", "%s, exchange %s", source, e.config.Exchange)
	}
}

// useExchange makes the checks use the exchange of the running node, whose flags this command does not see.
func (e *examination) useExchange(running api.ExchangeStatus) {
	e.config.Exchange = running.Name
	if x, err := registry.Find(running.Name); err == nil && e.config.RESTURL == "" && x.Config.RESTURL != running.URL {
		e.config.RESTURL = running.URL
	}
}

// checkDataDir checks who can read the data directory, and whether the node can write all of it.
func (e *examination) checkDataDir() {
	dir := e.config.DataDir
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		e.note("data directory", "%s does not exist yet: the node creates it", dir)
		return
	case err != nil:
		e.problem("data directory", "%v: run the command as the node's user", err)
		return
	case info.Mode().Perm()&0o077 != 0:
		e.problem("data directory", "other users can read %s: chmod 700 %[1]s", dir)
		return
	}
	foreign, err := foreignFile(dir, owner(info))
	if err != nil {
		e.problem("data directory", "%v: run the command as the node's user", err)
		return
	}
	if foreign != "" {
		e.problem("data directory", "%s has a different owner than its directory, so the node may not write it: chown --recursive --reference=%s %[2]s", foreign, dir)
		return
	}
	if name, _, err := member.SavedName(dir); err == nil && name != "" && name != e.config.Name && e.config.Name != "" && len(e.config.Join) == 0 {
		e.problem("data directory", "%s belongs to the node %s: start it with --name %[2]s", dir, name)
		return
	}
	// Without the setting, the user may only have left out the flag with which the node runs.
	if e.context.IsSet("exchange") && !e.config.NewAccount {
		if err := node.CheckExchange(e.context.Context, dir, e.config.Exchange); err != nil {
			e.problem("data directory", "%v", err)
			return
		}
	}
	e.ok("data directory", "%s", dir)
}

// foreignFile returns the path of a file in or below dir that does not belong to the user, "" if there is none.
func foreignFile(dir string, user uint32) (found string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(path string, f fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist): // the node has removed it
			return nil
		case err != nil:
			return fmt.Errorf("%s: %w", dir, err)
		case path == "lost+found" && f.IsDir(): // dir is a mount point
			return fs.SkipDir
		}
		if info, err := f.Info(); err == nil && owner(info) != user {
			found = filepath.Join(dir, path)
			return fs.SkipAll
		}
		return nil
	})
	return found, err
}

func owner(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }

// nodeUser returns the owner of the data directory. known is false if there is no directory.
func (e *examination) nodeUser() (user uint32, known bool) {
	info, err := os.Stat(e.config.DataDir)
	if err != nil {
		return 0, false
	}
	return owner(info), true
}

// closedDirectory returns a directory above a file that the node's user cannot enter, or "".
func (e *examination) closedDirectory(path string) string {
	user, known := e.nodeUser()
	target, linkErr := filepath.EvalSymlinks(path)
	target, err := filepath.Abs(target)
	if !known || user == 0 || cmp.Or(linkErr, err) != nil {
		return ""
	}
	for dir := filepath.Dir(target); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if info, err := os.Stat(dir); err == nil && owner(info) != user && info.Mode().Perm()&0o011 == 0 {
			return dir
		}
	}
	return ""
}

// isForeign reports whether the node cannot read a file that only its owner may read.
func (e *examination) isForeign(info fs.FileInfo) bool {
	user, known := e.nodeUser()
	return known && user != 0 && user != owner(info)
}

// checkSecretFiles checks that only their owner can read the files with secrets.
func (e *examination) checkSecretFiles() {
	paths := []string{e.context.String("secret-file"), e.context.String("http-key"), e.context.String("token-file")}
	file := command.LoadedConfigFile(e.context)
	for variable := range command.Credentials() {
		if variable != "HEDGEHOG_SECRET" { // has a flag
			paths = append(paths, command.Getenv(e.context, variable+"_FILE"))
		}
		if file.Settings[variable].Value != "" {
			paths = append(paths, file.Path)
		}
	}
	checked := make(map[string]bool)
	exposed := false
	for _, path := range paths {
		if path == "" || checked[path] {
			continue
		}
		checked[path] = true
		if info, err := os.Stat(path); err != nil {
			e.problem("secrets", "%v", err)
			exposed = true
		} else if path == e.config.HTTPKey && e.isForeign(info) {
			e.problem("secrets", "%s must belong to the node's user, and no other may read it: chown --reference=%s %[1]s && chmod 600 %[1]s",
				path, e.config.DataDir)
			exposed = true
		} else if info.Mode().Perm()&0o077 != 0 {
			e.problem("secrets", "other users can read %s: chmod 600 %[1]s", path)
			exposed = true
		} else if closed := e.closedDirectory(path); closed != "" && path == e.config.HTTPKey {
			e.problem("secrets", "the node's user cannot enter %s, which has %s: use copies of the certificate and its key elsewhere", closed, path)
			exposed = true
		}
	}
	if !exposed {
		e.ok("secrets", "no other users can read them")
	}
}

// checkDisk checks the free space for the data directory.
func (e *examination) checkDisk() {
	dir, err := filepath.Abs(e.config.DataDir)
	if err != nil {
		e.problem("disk", "%v", err)
		return
	}
	free, _, err := node.DiskSpace(dir)
	for errors.Is(err, fs.ErrNotExist) { // the node has not created it yet
		dir = filepath.Dir(dir)
		free, _, err = node.DiskSpace(dir)
	}
	switch {
	case err != nil:
		e.problem("disk", "%v", err)
	case free < minFree:
		e.problem("disk", "only %.1f GB are free for %s: delete other files, or store trades for a shorter time with --keep-trades", float64(free)/1e9, e.config.DataDir)
	case lacksInodes(dir):
		e.problem("disk", "the disk of %s has hardly any free inodes, which new files need: delete other files, and see df -i", e.config.DataDir)
	default:
		e.ok("disk", "%.1f GB are free", float64(free)/1e9)
	}
}

// lacksInodes reports whether the file system with a directory has room for only a few more files. Some have no limit,
// and report a total of 0.
func lacksInodes(dir string) bool {
	const minInodes = 100
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return false
	}
	return s.Files > 0 && s.Ffree < minInodes
}
