package node

import (
	"strings"
	"syscall"
	"testing"

	"hedgehog/cmd/hedgehog/command"
)

func TestOrdinaryUserIsToldAboutTheServicesDataDirectory(t *testing.T) {
	const dir = "/var/lib/hedgehog"
	file := command.ConfigFile{Path: command.DefaultConfigFile, Settings: map[string]command.FileSetting{"HEDGEHOG_DATA_DIR": {Value: dir}}}
	for _, test := range []struct {
		name, dir string
		access    map[string]error
		refused   bool
	}{
		{"the service", dir, map[string]error{"/var/lib": syscall.EACCES}, false},
		{"a user", dir, map[string]error{dir: syscall.EACCES}, true},
		{"before the service's first start", dir, map[string]error{dir: syscall.ENOENT, "/var/lib": syscall.EACCES}, true},
		{"with --data-dir", "mine", map[string]error{dir: syscall.EACCES}, false},
	} {
		err := checkConfiguredDirectory(file, test.dir, func(path string, _ uint32) error { return test.access[path] })
		if (err != nil) != test.refused || err != nil && !strings.Contains(err.Error(), "HEDGEHOG_CONFIG=") {
			t.Errorf("%s: %v", test.name, err)
		}
	}
}
