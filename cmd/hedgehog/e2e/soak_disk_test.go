//go:build linux

package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// The ioctls FIFREEZE and FITHAW.
	freezeRequest, thawRequest = 0xc0045877, 0xc0045878
	// loopDiskSize is enough for what a node stores in an hour.
	loopDiskSize = "256M"
	// slowDiskBurst is how long a slow disk works between two stalls.
	slowDiskBurst = 10 * time.Millisecond
)

// loopDisk is a file system on a loop device. Unlike a tmpfs, it can be frozen.
type loopDisk struct {
	t   testing.TB
	dir string
}

// mountLoopDisk mounts a new file system on the directory, until the test ends. It fails if the machine lacks something for that.
func mountLoopDisk(t testing.TB, dir string) (loopDisk, error) {
	t.Helper()
	const mount = `mkdir "$1"; truncate --size "$2" "$1.img"; mkfs.ext4 -q -m 0 -E lazy_journal_init "$1.img"
		mount -o loop,noatime,nobarrier,noinit_itable "$1.img" "$1"; chmod 700 "$1"; rmdir "$1/lost+found"; command -v fsfreeze`
	out, errMount := exec.CommandContext(t.Context(), "sh", "-ec", mount, "-", dir, loopDiskSize).CombinedOutput()

	// Not even SIGKILL ends a process that waits for a frozen disk. So a process of its own releases the disk when its input ends,
	// also if this one is killed.
	guard := exec.CommandContext(context.WithoutCancel(t.Context()), "sh", "-c", `read -r _; fsfreeze --unfreeze "$1"; umount --lazy "$1"`, "-", dir)
	guard.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, err := guard.StdinPipe()
	check(t, err)
	check(t, guard.Start())
	t.Cleanup(func() {
		if err := errors.Join(input.Close(), guard.Wait()); err != nil && errMount == nil {
			t.Errorf("unmount %s: %v", dir, err)
		}
	})
	if errMount != nil {
		return loopDisk{}, fmt.Errorf("faults of disks need loop devices, mkfs.ext4 and fsfreeze: %w: %s", errMount, out)
	}
	return loopDisk{t, dir}, nil
}

func (d loopDisk) control(request uint) {
	f, err := os.Open(d.dir)
	if err == nil {
		err = errors.Join(unix.IoctlSetInt(int(f.Fd()), request, 0), f.Close())
	}
	if err != nil {
		d.t.Errorf("freeze or thaw %s: %v", d.dir, err)
	}
}

// hang blocks all writes until undo is called.
func (d loopDisk) hang() (undo func()) {
	d.control(freezeRequest)
	return func() { d.control(thawRequest) }
}

// slowDown delays writes by up to stall, until undo is called.
func (d loopDisk) slowDown(stall time.Duration) (undo func()) {
	ctx, cancel := context.WithCancel(d.t.Context())
	wait := func(pause time.Duration) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
	thaw := d.hang()
	var stalling sync.WaitGroup
	stalling.Go(func() {
		for {
			wait(stall)
			thaw()
			if wait(slowDiskBurst); ctx.Err() != nil {
				return
			}
			thaw = d.hang()
		}
	})
	return func() {
		cancel()
		stalling.Wait()
	}
}

// TestDiskFaults tests the faults of disks, because TestLastingFaults relies on them.
func TestDiskFaults(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root, for a loop device")
	}
	d, err := mountLoopDisk(t, filepath.Join(t.TempDir(), "disk"))
	if err != nil {
		t.Skip(err)
	}
	write := func() <-chan error {
		done := make(chan error, 1)
		go func() { done <- os.WriteFile(filepath.Join(d.dir, "file"), []byte("x"), 0o600) }()
		return done
	}
	const stall = 100 * time.Millisecond

	undo := d.hang()
	written := write()
	<-time.After(stall)
	if len(written) > 0 {
		t.Error("a write to a hung disk has ended")
	}
	undo()
	check(t, <-written)

	began := time.Now()
	defer d.slowDown(stall)()
	check(t, <-write())
	if took := time.Since(began); took < stall {
		t.Errorf("a write to a slow disk took %s, want at least %s", took, stall)
	}
}
