package setup

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/config"
	"hedgehog/storage/atomicfile"
)

// besideConfig returns the path of a file that belongs to the configuration file, such as hedgehog.token for hedgehog.yaml.
func (s *setup) besideConfig(name string) string {
	return strings.TrimSuffix(s.path, filepath.Ext(s.path)) + "." + name
}

// writeFiles writes the secrets and the configuration file. It returns the former files also with an error.
func (s *setup) writeFiles() (formerFiles, error) {
	former := make(formerFiles)
	for name, secret := range s.secrets {
		path := s.besideConfig(name)
		s.settings[name], s.settings[name+"-file"] = "", path
		if s.service {
			path, s.settings[name+"-file"] = command.CredentialFile(name), ""
		}
		if err := former.replace(path, string(secret)+"\n"); err != nil {
			return former, err
		}
	}
	if s.token != "" {
		path := s.besideConfig("token")
		s.settings["token-file"] = path
		if err := former.replace(path, string(s.token)+"\n"); err != nil {
			return former, err
		}
		// The administrator's commands, above all halt, should work without sudo.
		if user, err := strconv.Atoi(os.Getenv("SUDO_UID")); err == nil && s.service {
			_ = os.Lchown(path, user, -1) // otherwise they need sudo
		}
	}
	text, err := config.Edited(s.path, s.settings)
	if err != nil {
		return former, err
	}
	target, _ := filepath.EvalSymlinks(s.path) // empty for a new file
	target = cmp.Or(target, s.path)
	if err := former.replace(target, text); err != nil {
		return former, err
	}
	return former, former[target].copyAccess(target)
}

// formerFiles has replaced files by their paths.
type formerFiles map[string]formerFile

type formerFile struct {
	text string
	info fs.FileInfo // nil: there was no file
}

// replace writes a file that only this user can read.
func (f formerFiles) replace(path, text string) error {
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	info, _ := os.Stat(path)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := atomicfile.Write(path, text, true); err != nil {
		return err
	}
	f[path] = formerFile{string(old), info}
	return nil
}

func (f formerFiles) restore() (err error) {
	for path, file := range f {
		if file.info == nil {
			err = errors.Join(err, os.Remove(path))
		} else {
			err = errors.Join(err, atomicfile.Write(path, file.text, true), file.copyAccess(path))
		}
	}
	return err
}

// copyAccess gives a file the former owner and permissions.
func (f formerFile) copyAccess(path string) error {
	if f.info == nil {
		return command.GiveToService(path)
	}
	owner := f.info.Sys().(*syscall.Stat_t)
	return errors.Join(os.Chown(path, int(owner.Uid), int(owner.Gid)), os.Chmod(path, f.info.Mode()))
}
