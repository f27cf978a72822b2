//go:build !linux

package child

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// executable returns the running binary.
func executable() (string, error) { return os.Executable() }

// Stderr returns the standard error stream.
func Stderr() *os.File { return os.Stderr }

// LimitMemory ends the process with a message when it uses more than a number of bytes. It is for commands that run
// scripts themselves: see script.Local.
func LimitMemory(most uint64) error { return watchMemory(most, tooMuchMemory) }

// limit ends the process when it uses more than a number of bytes.
func limit(most uint64) error { return watchMemory(most, outOfMemory) }

// watchMemory watches the memory, since the system does not enforce a limit.
func watchMemory(most uint64, message string) error {
	debug.SetMemoryLimit(int64(most / 4 * 3))
	go func() {
		sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
		for range time.Tick(5 * time.Millisecond) {
			if metrics.Read(sample); sample[0].Value.Uint64() > most {
				_, _ = os.Stderr.WriteString(message)
				os.Exit(2)
			}
		}
	}()
	return nil
}

// Main does nothing: LimitMemory starts a process only on Linux.
func Main() {}
