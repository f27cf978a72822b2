//go:build !linux

package script

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Executable returns the running binary.
func Executable() (string, error) { return os.Executable() }

// Stderr returns the standard error stream.
func Stderr() *os.File { return os.Stderr }

// LimitMemory ends the process with a message when it uses more than a number of bytes. It is for commands that run
// scripts themselves: see Local.
func LimitMemory(most uint64) error {
	return watchMemory(most, "hedgehog: the strategy needs too much memory: look for a list or a text that keeps growing\n")
}

// limitChild ends the process when it uses more than a number of bytes.
func limitChild(most uint64) error { return watchMemory(most, outOfMemory) }

// watchMemory watches the memory, since the system does not enforce a limit.
func watchMemory(most uint64, message string) error {
	debug.SetMemoryLimit(int64(most / 4 * 3))
	go func() {
		sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
		for range time.Tick(5 * time.Millisecond) {
			if metrics.Read(sample); sample[0].Value.Uint64() > most {
				os.Stderr.WriteString(message)
				os.Exit(2)
			}
		}
	}()
	return nil
}

func report() {}
