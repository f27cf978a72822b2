package child

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"sync"

	"golang.org/x/sys/unix"
)

// executable returns the running binary, also after another version was installed in its place.
func executable() (string, error) { return "/proc/self/exe", nil }

// limit ends the process when it allocates more than a number of bytes.
func limit(most uint64) error {
	most *= memoryFactor
	debug.SetMemoryLimit(int64(most / 4 * 3)) // collects garbage more often above it
	var data unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_DATA, &data); err != nil {
		return err
	}
	data.Cur = min(most, data.Max)
	return unix.Setrlimit(unix.RLIMIT_DATA, &data)
}

// Stderr returns another descriptor of the standard error stream. The program writes to it, so that the first one
// is left for the stack traces of the runtime, which LimitMemory replaces by a message.
func Stderr() *os.File {
	fd, err := unix.FcntlInt(2, unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return os.Stderr
	}
	return os.NewFile(uintptr(fd), "/dev/stderr")
}

// asReporter is the environment variable that makes a program run as the reporter.
const asReporter = "HEDGEHOG_RUN_REPORTER"

// reporting starts the reporter once in a process.
var reporting = sync.OnceValue(startReporter)

// LimitMemory ends the process with a message when it allocates more than a number of bytes. It is for commands that
// run scripts themselves: see script.Local.
func LimitMemory(most uint64) error { return errors.Join(reporting(), limit(most)) }

// startReporter starts a process that gets what the runtime writes when this process crashes. It ends with this one.
func startReporter() error {
	path, err := executable()
	if err != nil {
		return err
	}
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	defer w.Close()
	reporter := exec.Command(path)
	reporter.Env = []string{asReporter + "=1"}
	reporter.Stdin, reporter.Stderr = r, os.Stderr
	if err := reporter.Start(); err != nil {
		return err
	}
	return unix.Dup3(int(w.Fd()), 2, 0)
}

// Main runs the program as the reporter, and does not return, if LimitMemory has started it.
func Main() {
	if os.Getenv(asReporter) == "" {
		return
	}
	ignoreSignals()
	text, _ := io.ReadAll(os.Stdin) // as much as can be read
	if lacksMemory(string(text)) {
		text = []byte(tooMuchMemory)
	}
	_, _ = os.Stderr.Write(text)
	os.Exit(0)
}
