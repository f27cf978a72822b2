package e2e_test

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

var serverRoot = flag.String("server", "", "boot the Debian in `DIR`, which has /opt/released.deb and /opt/new.deb")

// shutdownTimeout exceeds the 90 seconds for which systemd waits for a process.
const shutdownTimeout = 2 * time.Minute

// debian is a system that systemd-nspawn boots. It shares the test's network.
type debian struct {
	*terminals
	nspawn *exec.Cmd
	pid    string // of its systemd
}

// enter makes a command run in the system, as root.
func (d *debian) enter(c *exec.Cmd, program string) {
	c.Path, c.Err = exec.LookPath("nsenter")
	enter := strings.Fields("nsenter -t " + d.pid + " -m -u -i -p -r -w env -i PATH=/usr/sbin:/usr/bin HOME=/root " + program)
	c.Args, c.WaitDelay = append(enter, c.Args[1:]...), time.Second
}

func (d *debian) try(script string) (string, error) {
	c := exec.CommandContext(d.t.Context(), "sh", "-ec", script)
	d.enter(c, "sh")
	output, err := c.CombinedOutput()
	return strings.TrimSpace(string(output)), err
}

func (d *debian) shell(script string) string {
	d.t.Helper()
	output, err := d.try(script)
	if err != nil {
		d.t.Fatalf("%s: %v: %s", script, err, output)
	}
	return output
}

// await repeats a script until it succeeds. Backups and a restored node each take a minute.
func (d *debian) await(script string) {
	d.t.Helper()
	eventuallyWithin(d.t, 3*time.Minute, 2*time.Second, script, func() bool { _, err := d.try(script); return err == nil })
}

func (d *debian) boot() {
	d.t.Helper()
	d.nspawn = exec.Command("systemd-nspawn", "--directory", *serverRoot, "--register=no", "--keep-unit", "--link-journal=no",
		"--resolv-conf=off", "--console=pipe", "--boot")
	d.nspawn.Stderr = os.Stderr
	if err := d.nspawn.Start(); err != nil {
		d.t.Fatal(err)
	}
	// Until the child has become systemd, it can still have this machine's root directory.
	eventuallyEvery(d.t, 200*time.Millisecond, "systemd", func() bool {
		pid, err := exec.CommandContext(d.t.Context(), "pgrep", "--exact", "--parent", fmt.Sprint(d.nspawn.Process.Pid), "systemd").Output()
		d.pid = strings.TrimSpace(string(pid))
		return err == nil
	})
	d.await("systemctl is-active multi-user.target")
}

// shutDown stops the system, if it runs. A command in the system would block that: systemd suspends all processes, nsenter then
// suspends itself, and the system cannot end until nsenter has collected its child.
func (d *debian) shutDown() {
	d.t.Helper()
	if d.nspawn == nil || d.nspawn.Process == nil {
		return
	}
	process := d.nspawn.Process
	_ = process.Signal(syscall.SIGTERM) // it asks systemd for an orderly shutdown, unless it has ended
	deadline := time.AfterFunc(shutdownTimeout, func() { _ = process.Kill() })
	_ = d.nspawn.Wait()
	if !deadline.Stop() {
		d.t.Errorf("the system has not shut down within %v", shutdownTimeout)
	}
}

// install installs a package, and points its node at the services.
func (d *debian) install(file string, s *services) {
	d.t.Helper()
	d.shell("dpkg --install " + file)
	for _, variable := range s.env {
		name, value, _ := strings.Cut(strings.TrimPrefix(variable, "HEDGEHOG_"), "=")
		d.shell(fmt.Sprintf("echo '%s: %s' >> /etc/hedgehog/hedgehog.yaml", strings.ReplaceAll(strings.ToLower(name), "_", "-"), value))
	}
}

// openWebhooks opens the port for a proxy, and then with a certificate. Setup must refuse what the unit does not permit.
func (d *debian) openWebhooks(s *services) {
	d.t.Helper()
	s.setup(d.terminals, turn{"6 webhooks", "6"}, turn{"1 closed", "2"}, turn{"Port", "443"}, turn{"below 1024.*Port", ""}).finish(0, "Caddy")
	checkServesOnlySignals(d.terminals, http.DefaultClient, "http://127.0.0.1:8443")

	cert, key, client := loopbackCertificate(d.t)
	d.shell("echo '" + cert + "' >/etc/hedgehog/cert.pem; cp /etc/hedgehog/cert.pem /tmp; umask 077; echo '" + key + "' >/etc/key.pem")
	setup := s.setup(d.terminals, turn{"6 webhooks", "6"}, turn{"1 closed", "3"}, turn{"certificate chain", "/tmp/cert.pem"},
		turn{"cannot read.*certificate chain", "/etc/hedgehog/cert.pem"}, turn{"its private key", "/etc/key.pem"})
	d.shell(setup.await(`install -o .*/etc/hedgehog/`))
	setup.answer(turn{"certificate chain", "/etc/hedgehog/cert.pem"}, turn{"its private key", "/etc/hedgehog/key.pem"}, turn{"Port", ""})
	setup.finish(0, "Forward port 443")
	checkServesOnlySignals(d.terminals, client, "https://127.0.0.1:8443")
}

func TestServiceUnderSystemd(t *testing.T) {
	if *serverRoot == "" {
		t.Skip("make systemd-check runs it, with a system to boot")
	}
	s := newServices(t, "/ws-api/v3", "--symbols", "XRPUSDT,LTCUSDT,ETHUSDT")
	d := &debian{terminals: newTerminals(t)}
	d.confine = func(c *exec.Cmd) { d.enter(c, "hedgehog") }
	t.Cleanup(d.shutDown) // by then, the test's context has ended its commands
	defer func() {
		if t.Failed() && d.pid != "" {
			t.Log(d.try("journalctl --unit hedgehog --lines 50"))
		}
	}()
	awaitFill := func(symbol, side string) {
		t.Helper()
		eventually(t, side+" "+symbol+" in the journal", func() bool {
			journal, _ := os.ReadFile(s.journal)
			return slices.ContainsFunc(strings.Split(string(journal), "\n"), func(line string) bool {
				return strings.Contains(line, `"event":"fill"`) && strings.Contains(line, symbol) && strings.Contains(line, side)
			})
		})
	}
	buy := func(symbol string) {
		t.Helper()
		d.await("hedgehog status --wait 25s; hedgehog buy " + symbol + " --spend 20")
		awaitFill(symbol, "BUY")
	}

	t.Log("install the release, set it up, and trade")
	d.boot()
	d.install("/opt/released.deb", s)
	token := strings.TrimSpace(s.setup(d.terminals, s.liveTurns()...).finish(0, `hh_\S+\s`))
	d.buyOnce("XRPUSDT")
	awaitFill("XRPUSDT", "BUY")

	t.Log("reboot")
	d.shutDown()
	d.boot()
	buy("LTCUSDT")

	t.Log("upgrade")
	d.shell("dpkg --install /opt/new.deb")
	d.shell("cmp /usr/bin/hedgehog /proc/$(systemctl show --value --property MainPID hedgehog)/exe")
	buy("ETHUSDT")
	d.shell("hedgehog alerts test")

	t.Log("open the port for webhooks")
	d.openWebhooks(s)

	t.Log("lose the node, and restore it")
	d.await("hedgehog restore /var/lib/hedgehog/backups --data-dir /tmp/test | grep 'open positions *3'")
	d.shell("systemctl stop hedgehog; cp -r /var/lib/hedgehog/backups /root; dpkg --purge hedgehog")
	d.install("/opt/new.deb", s)
	d.expect("hedgehog restore /root/backups --yes", 0, "choose alerts", "sudo hedgehog setup")
	turns := slices.Concat([]turn{{"3 alerts", "3"}, {"Access token", token}}, binanceKey, s.alertTurns(), []turn{{"Start it", "yes"}})
	s.setup(d.terminals, turns...).finish(0, "REAL MONEY.*running")
	d.shell("systemctl is-enabled hedgehog")
	d.await("hedgehog reconcile; hedgehog halt --sell --yes")
	for _, symbol := range []string{"XRPUSDT", "LTCUSDT", "ETHUSDT"} {
		awaitFill(symbol, "SELL")
	}
}
