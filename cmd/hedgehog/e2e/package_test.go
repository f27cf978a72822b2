//go:build linux

package e2e_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/node/api"
	"hedgehog/strategy"
)

var packageFile = flag.String("package", "", "test the Debian package in `FILE`")

// nobody is the user and the group that the packaged node runs as.
const nobody = 65534

// packageRoot is a directory with an unpacked package. The packaged program runs with it as the root
// directory.
type packageRoot struct {
	t   *testing.T
	dir string
	env []string
}

// unpack unpacks the package to test. It skips the test if there is none.
func unpack(t *testing.T) *packageRoot {
	t.Helper()
	if *packageFile == "" {
		t.Skip("make package-check runs it, with a package")
	}
	if _, err := exec.LookPath("dpkg-deb"); err != nil {
		t.Skipf("needs dpkg-deb: %v", err)
	}
	r := &packageRoot{t: t, dir: t.TempDir()}
	if out, err := exec.CommandContext(t.Context(), "dpkg-deb", "--extract", *packageFile, r.dir).CombinedOutput(); err != nil {
		t.Fatalf("unpack %s: %v: %s", *packageFile, err, out)
	}
	return r
}

// unit returns the values of a setting in the packaged systemd unit.
func (r *packageRoot) unit(name string) (values []string) {
	r.t.Helper()
	text, err := os.ReadFile(filepath.Join(r.dir, "usr/lib/systemd/system/hedgehog.service"))
	if err != nil {
		r.t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if value, found := strings.CutPrefix(line, name+"="); found {
			values = append(values, strings.ReplaceAll(strings.TrimSpace(value), "%d", "/run/credentials/hedgehog.service"))
		}
	}
	return values
}

// command returns a command that runs as nobody and sees only the files of the package.
func (r *packageRoot) command(args ...string) *exec.Cmd {
	c := exec.CommandContext(r.t.Context(), args[0], args[1:]...)
	c.Env, c.Dir = r.env, "/"
	c.SysProcAttr = &syscall.SysProcAttr{Chroot: r.dir, Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return c
}

func TestPackagedNodeStartsAsTheUnitSays(t *testing.T) {
	r := unpack(t)
	if os.Geteuid() != 0 {
		t.Skip("needs root, for a root directory of its own")
	}
	data := filepath.Join(r.dir, "var/lib/hedgehog")
	if err := os.MkdirAll(data, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(data, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	// An abstract socket address is the same in every root directory.
	manager := &net.UnixAddr{Name: fmt.Sprintf("@hedgehog-%d", os.Getpid()), Net: "unixgram"}
	socket, err := net.ListenUnixgram("unixgram", manager)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	market := launchExchange(t, "--listen", "127.0.0.1:0", "--symbols", "XRPUSDT")
	stream := strings.Replace(market.url, "http", "ws", 1)
	r.env = append(r.unit("Environment"), "HOME=/var/lib/hedgehog", "CREDENTIALS_DIRECTORY=/run/credentials/hedgehog.service",
		"NOTIFY_SOCKET="+manager.Name, "HEDGEHOG_HTTP=127.0.0.1:0",
		"HEDGEHOG_REST_URL="+market.url, "HEDGEHOG_STREAM_URL="+stream, "HEDGEHOG_WS_API_URL="+stream+"/ws-api/v3")
	node := launchCommand(t, environment{}, r.command(strings.Fields(strings.TrimSuffix(r.unit("ExecStart")[0], " $HEDGEHOG_ONCE"))...))
	url := node.await("node started")["http"].(string)
	notified(t, socket, "READY=1")

	var status struct {
		api.Status
		Account api.Account
	}
	read := func(args ...string) {
		t.Helper()
		var stdout, stderr bytes.Buffer
		c := r.command(append([]string{"/usr/bin/hedgehog", "status", "--node", url}, args...)...)
		c.Stdout, c.Stderr = &stdout, &stderr
		if err := c.Run(); err != nil {
			t.Fatalf("status %s: %v: %s", args, err, &stderr)
		}
		if stdout.Len() > 0 {
			if err := json.Unmarshal(stdout.Bytes(), &status); err != nil {
				t.Fatal(err)
			}
		}
	}
	read("--alive")
	eventually(t, "the account to be known", func() bool {
		read("--wait", "20s", "--json")
		return status.Account.Money != ""
	})
	if status.DataDir != "/var/lib/hedgehog" || status.Account.Money != strategy.Paper || len(status.Symbols) != 0 {
		t.Errorf("status %+v, want play money in /var/lib/hedgehog and no active symbols", status)
	}
	node.end(syscall.SIGTERM)
	notified(t, socket, "STOPPING=1")
}

// notified checks the next notification for systemd.
func notified(t *testing.T, socket *net.UnixConn, want string) {
	t.Helper()
	if err := socket.SetReadDeadline(time.Now().Add(timeout)); err != nil {
		t.Fatal(err)
	}
	buffer := make([]byte, 100)
	n, err := socket.Read(buffer)
	if err != nil || string(buffer[:n]) != want {
		t.Fatalf("notification %q, %v, want %q", buffer[:n], err, want)
	}
}

// By default, systemd stops the whole service when Linux kills one of its processes for lack of memory.
func TestUnitKeepsTheNodeWhenABacktestRunsOutOfMemory(t *testing.T) {
	unit, err := os.ReadFile("../../../deploy/systemd/hedgehog.service")
	if err != nil {
		t.Fatal(err)
	}
	_, service, _ := strings.Cut(string(unit), "\n[Service]\n")
	service, _, _ = strings.Cut(service, "\n[")
	if got := regexp.MustCompile(`(?m)^OOMPolicy=.*`).FindAllString(service, -1); !slices.Equal(got, []string{"OOMPolicy=continue"}) {
		t.Errorf("the section Service has %q, want OOMPolicy=continue", got)
	}
}

func TestUnitIsValidAndHardened(t *testing.T) {
	r := unpack(t)
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skipf("needs systemd-analyze: %v", err)
	}
	unit := filepath.Join(r.dir, "usr/lib/systemd/system/hedgehog.service")
	// Allow an exposure level of at most 2.0. systemd rates up to 4.9 as OK.
	out, err := exec.CommandContext(t.Context(), "systemd-analyze", "security", "--offline=yes", "--no-pager", "--threshold=20", unit).CombinedOutput()
	if err != nil {
		t.Errorf("security: %v\n%s", err, out)
	}
	// Lines with the path of the unit are about invalid settings. Ignore the others: the program is not
	// installed.
	out, _ = exec.CommandContext(t.Context(), "systemd-analyze", "verify", "--man=no", unit).CombinedOutput()
	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, unit) {
			t.Error(line)
		}
	}
}
