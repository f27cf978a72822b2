package e2e_test

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// emptySystem gives the calling test an empty /etc, /run and /var/lib of its own. Only the test's goroutine and the
// processes that it starts see them.
func emptySystem(t *testing.T) {
	t.Helper()
	runtime.LockOSThread() // never unlocked, so that the thread ends with the test
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skipf("needs a mount namespace: %v", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"/etc", "/run", "/var/lib"} {
		if err := unix.Mount("tmpfs", dir, "tmpfs", 0, ""); err != nil {
			t.Fatal(err)
		}
	}
}

func shell(t *testing.T, script string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

func TestPurgeEmptiesADataDirectoryThatIsAMountPoint(t *testing.T) {
	emptySystem(t)
	shell(t, `mkdir /var/lib/hedgehog /etc/hedgehog /etc/credstore
		mount -t tmpfs tmpfs /var/lib/hedgehog
		mkdir /var/lib/hedgehog/raft
		touch /var/lib/hedgehog/.config /etc/hedgehog/hedgehog.yaml /etc/credstore/hedgehog.api-key`)
	shell(t, "sh ../../../deploy/debian/postrm purge")
	for dir, want := range map[string]int{"/var/lib/hedgehog": 0, "/etc/credstore": 0, "/etc": 1} {
		if left, err := os.ReadDir(dir); err != nil || len(left) != want {
			t.Errorf("%s has %v, %v", dir, left, err)
		}
	}
}

func TestServiceCanReadWhatRootWritesToItsConfigurationDirectory(t *testing.T) {
	emptySystem(t)
	shell(t, "mkdir /etc/hedgehog; touch /etc/hedgehog/hedgehog.yaml; echo hedgehog:x:999:999::/: > /etc/passwd")
	must(t, "config", "new", "/etc/hedgehog/hedgehog.yaml", "--defaults", "--force")
	must(t, "cluster", "keygen", "--out", "/etc/hedgehog/cluster-secret")
	must(t, "cluster", "keygen", "--out", "/etc/secret")
	for path, want := range map[string]uint32{"/etc/hedgehog/hedgehog.yaml": 999, "/etc/hedgehog/cluster-secret": 999, "/etc/secret": 0} {
		var file syscall.Stat_t
		if err := syscall.Stat(path, &file); err != nil || file.Uid != want {
			t.Errorf("%s belongs to user %d, want %d; %v", path, file.Uid, want, err)
		}
	}
}
