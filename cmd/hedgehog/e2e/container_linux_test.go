package e2e_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/node/api"
)

// container returns terminals whose processes have the user, the environment and the files of the container image. ts.dir is their
// root directory.
func (s *services) container() *terminals {
	const nonroot = 65532
	t := s.t
	if info, _ := debug.ReadBuildInfo(); slices.Contains(info.Settings, debug.BuildSetting{Key: "CGO_ENABLED", Value: "1"}) {
		t.Skip("needs a static program: set CGO_ENABLED=0")
	}
	dockerfile, err := os.ReadFile("../../../deploy/container/Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	image := strings.Fields(string(regexp.MustCompile(`(?m)^ENV (.*)`).FindSubmatch(dockerfile)[1]))
	emptySystem(t)
	ts, _ := s.server("a")
	if err := unix.Mount("tmpfs", ts.dir, "tmpfs", 0, "mode=755"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Unmount(ts.dir, unix.MNT_DETACH) })
	shell(t, fmt.Sprintf(`cd '%s'; umask 022
		mkdir -p usr/bin etc dev proc var/lib/hedgehog; mkdir -m 1777 tmp
		install '%s' usr/bin/hedgehog
		touch dev/null; mount --bind /dev/null dev/null; mount -t proc proc proc
		chown %[3]d:%[3]d var/lib/hedgehog`, ts.dir, program(t.Context(), t).Path, nonroot))
	ts.confine = func(c *exec.Cmd) {
		c.Path, c.Dir = "/usr/bin/hedgehog", "/"
		c.Env = slices.Concat(image, ts.env, []string{"HEDGEHOG_TEST_AS_PROGRAM=1", "HEDGEHOG_NODE=" + ts.node})
		c.SysProcAttr = &syscall.SysProcAttr{Chroot: ts.dir, Credential: &syscall.Credential{Uid: nonroot, Gid: nonroot}}
	}
	return ts
}

func (ts *terminals) awaitExchange(name string) {
	ts.t.Helper()
	until(ts, "an account at "+name, "hedgehog status", func(s struct{ Account api.Account }) bool { return s.Account.Exchange == name })
}

func TestContainerReachesRealMoneyWithTwoCommands(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT")
	ts := s.container()
	s.setup(ts, s.liveTurns()...).finish(0, "REAL MONEY.*docker compose up")
	s.setup(ts, turn{"Change", "4"}).finish(1, "docker compose exec")
	ts.start("hedgehog node")
	ts.buyOnce("XRPUSDT")
	s.awaitFill("BUY")
	ts.expect("hedgehog status --alive", 0)
	ts.expect("hedgehog halt", 0)

	// A second container has the volume, but does not reach the node.
	if err := os.Remove(filepath.Join(ts.dir, "var/lib/hedgehog/running.json")); err != nil {
		t.Fatal(err)
	}
	s.setup(ts).finish(1, "runs in another container")
}

func TestContainerTradesOnPaperUntilSetupChoosesOtherwise(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT")
	ts := s.container()
	shell(t, "umask 022; echo 'exchange: binance' > '"+ts.dir+"/mounted.yaml'")
	ts.start("hedgehog node --config /mounted.yaml")
	ts.awaitExchange("paper")
	ts.nodes["a"].end(syscall.SIGTERM)
	ts.expect("hedgehog config show --exchange binance-demo", 0, "binance-demo")
	ts.env = append(ts.env, "HEDGEHOG_EXCHANGE=okx-demo")
	ts.expect("hedgehog config show", 0, "okx-demo")
	ts.env = ts.env[:len(ts.env)-1]

	ts.start("hedgehog node")
	ts.buyOnce("XRPUSDT")
	token := strings.TrimSpace(ts.run("hedgehog token create admin --role admin").stdout)
	ts.expect("hedgehog halt", 1, "hedgehog setup")
	s.setup(ts, turn{"Change", ""}, turn{"Access token", token}).finish(0, "PAPER.*docker compose cp")
	ts.expect("hedgehog halt", 0)

	turns := append([]turn{{"Change", "1"}}, s.liveTurns()...)
	s.setup(ts, turns[:3]...).finish(1, "docker compose stop")
	ts.nodes["a"].end(syscall.SIGTERM)
	s.setup(ts, turns...).finish(0, "docker compose up")
	ts.start("hedgehog node")
	ts.awaitExchange("binance")
}

func TestRestoredContainerNamesSetup(t *testing.T) {
	t.Parallel()
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT")
	ts := s.container()
	s.setup(ts, s.liveTurns()...).finish(0, "REAL MONEY")
	inRoot := "cd '" + ts.dir + "/var/lib/hedgehog' && "
	shell(t, inRoot+"rm -rf backups")
	ts.start("hedgehog node")
	eventually(t, "a backup", func() bool {
		files, _ := filepath.Glob(ts.dir + "/var/lib/hedgehog/backups/*.gz")
		return len(files) > 0
	})
	ts.nodes["a"].end(syscall.SIGTERM)
	shell(t, inRoot+"mv backups ../../.. && find . -mindepth 1 -delete")
	ts.expect("hedgehog restore /backups --yes", 0)
	ts.expect("hedgehog node", 1, "docker compose run --rm hedgehog setup")
}

// Some builders give the directory that COPY names mode 755, whatever its flags say. All keep the modes of what it contains.
func TestNewVolumeIsPrivate(t *testing.T) {
	dockerfile, err := os.ReadFile("../../../deploy/container/Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	creation := regexp.MustCompile(`(?m)^RUN (mkdir .*)`).FindSubmatch(dockerfile)
	parent := regexp.MustCompile(`(?m)^COPY --from=program --chown=nonroot:nonroot /out(\S+) /var/lib$`).FindSubmatch(dockerfile)
	if creation == nil || parent == nil {
		t.Fatal("the Dockerfile does not copy the volume with its parent")
	}
	out := t.TempDir()
	shell(t, "umask 022; "+strings.ReplaceAll(string(creation[1]), "/out", "'"+out+"'"))
	info, err := os.Stat(filepath.Join(out, string(parent[1]), "hedgehog"))
	if err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the volume is %+v, %v; want mode 700", info, err)
	}
}

func TestDrillEndsTheFirstProcessOfAContainer(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster")
	}
	t.Parallel()
	asFirstProcess := func(c *exec.Cmd) error {
		c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
		err := c.Start()
		if errors.Is(err, syscall.EPERM) {
			t.Skipf("needs a process namespace: %v", err)
		}
		return err
	}
	c := openMarket(t, simulatedSymbols)
	c.placeNode = func(m *member) {
		m.bind = commandtest.NodeAddress(t)
		m.at.start = asFirstProcess
	}
	c.startCluster("n1", "n2", "n3")
	c.trade()
	c.awaitBalance(3)
	launch(t, "drill", "n2", "--yes", "--restart-by-hand", "--node", c.members["n1"].url)
	code := c.members["n2"].exit()
	if code != 137 {
		t.Errorf("exit code %d, want that of a killed container", code)
	}
}
