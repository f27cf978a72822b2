package commandtest

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command"
)

// Main is the TestMain of packages of commands. It runs the tests in UTC, without the HEDGEHOG_ variables of the caller's
// environment, without the machine's configuration file and with a configuration directory of their own.
func Main(m *testing.M) {
	time.Local = time.UTC
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "HEDGEHOG_") {
			_ = os.Unsetenv(name)
		}
	}
	_ = os.Setenv(command.ConfigVariable, "")
	config, err := os.MkdirTemp("", "hedgehog-config-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	_ = os.Setenv("XDG_CONFIG_HOME", config)
	code := m.Run()
	_ = os.RemoveAll(config)
	os.Exit(code)
}
