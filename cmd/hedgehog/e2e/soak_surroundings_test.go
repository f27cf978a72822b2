//go:build linux

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// blockLog stops reading a node's log. The pipe shrinks to one page, so that it is full within seconds.
func (l *lasting) blockLog(m *member) (undo func()) {
	l.t.Helper()
	pipe, err := m.pipe.SyscallConn()
	check(l.t, err)
	eventuallyEvery(l.t, 10*time.Millisecond, "an empty pipe", func() bool {
		check(l.t, pipe.Control(func(fd uintptr) { _, err = unix.FcntlInt(fd, unix.F_SETPIPE_SZ, os.Getpagesize()) }))
		return err == nil
	})
	m.reading.Lock()
	return m.reading.Unlock
}

// failWrites lets every write of a node to a file fail, which ends it.
func (l *lasting) failWrites(m *member) (undo func()) {
	l.t.Helper()
	m.down, l.killed = true, append(l.killed, m.daemon)
	check(l.t, unix.Prlimit(m.command.Process.Pid, unix.RLIMIT_FSIZE, new(unix.Rlimit), nil))
	return func() { _ = m.command.Process.Kill() } // without a quorum, it may have had nothing to write
}

// damageLog changes a digit of a recent command in a running node's Raft log. The command stays valid. undo has the node
// restarted, so that it reads the entry.
func (l *lasting) damageLog(m *member) (undo func()) {
	l.t.Helper()
	const age = 20 // in commands; damage to the last ones looks like an interrupted write
	eventuallyEvery(l.t, time.Second, "commands in the Raft log", func() bool {
		paths, err := filepath.Glob(filepath.Join(m.dir, "raft", "log", "*.wal"))
		check(l.t, err)
		for _, path := range slices.Backward(paths) {
			content, err := os.ReadFile(path)
			check(l.t, err)
			if numbers := regexp.MustCompile(`"revision":\d+`).FindAllIndex(content, -1); len(numbers) > age {
				at := numbers[len(numbers)-age][1] - 1
				f, err := os.OpenFile(path, os.O_WRONLY, 0)
				check(l.t, err)
				_, err = f.WriteAt([]byte{content[at] ^ 1}, int64(at))
				check(l.t, err)
				check(l.t, f.Close())
				return true
			}
		}
		return false
	})
	return func() { l.kill(m.name) }
}

// reports has what users must be told about the victims of some faults.
var reports = map[faultKind]string{
	logBlocked: `Node %s cannot write its log`,
	logDamaged: `(?i)node %s\b.*damaged`,
	writesFail: `Node %s has ended with an error: .*(too large|I/O error)`,
}

// checkReported checks that a single fault has been reported for its victim. A second fault could keep the news from spreading.
func (l *lasting) checkReported() {
	l.t.Helper()
	f := l.damage.faults[0]
	if len(l.damage.faults) > 1 || reports[f.kind] == "" {
		return
	}
	report := regexp.MustCompile(fmt.Sprintf(reports[f.kind], f.victim))
	eventuallyEvery(l.t, 200*time.Millisecond, fmt.Sprintf("the message %q", report), func() bool {
		l.inbox.mu.Lock()
		defer l.inbox.mu.Unlock()
		return slices.ContainsFunc(l.inbox.messages, func(m message) bool { return report.MatchString(m.text) })
	})
}
