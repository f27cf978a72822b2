package child

import (
	"os/signal"
	"runtime/debug"
	"syscall"
)

// tooMuchMemory is the message of LimitMemory.
const tooMuchMemory = "hedgehog: the strategy needs too much memory: look for a list or a text that keeps growing\n"

// Confine prepares this process, a child, for scripts. It then ends when it allocates more than a number of bytes, or when
// its stack grows too deep. The parent finds the reason in Exit.Exceeded.
func Confine(memory uint64) error {
	ignoreSignals()
	debug.SetMaxStack(16 << 20)
	return limit(memory)
}

// ignoreSignals ignores the signals of a terminal or of systemd. They concern the parent, whose end closes the pipe.
func ignoreSignals() { signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP) }
