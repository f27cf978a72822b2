package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"hedgehog/cmd/hedgehog/command"
)

// runner runs the node.
type runner interface {
	// start starts the node with flags for this start only. It may call failed later, if the node ends by itself.
	start(ctx context.Context, flags []string, failed func(error)) error
	// stop waits until the node has ended. The node need not be running.
	stop() error
}

// service is the node that systemd runs.
type service struct{}

// hasService reports whether systemd runs, and has the Debian package's unit.
func hasService() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil && command.Sudo() != ""
}

func (service) start(ctx context.Context, flags []string, _ func(error)) (err error) {
	// No later start may get the flags, even after Ctrl-C.
	defer func() {
		err = errors.Join(err, systemctl(context.WithoutCancel(ctx), "unset-environment", "HEDGEHOG_ONCE"))
	}()
	if err := systemctl(ctx, "set-environment", "HEDGEHOG_ONCE="+strings.Join(flags, " ")); err != nil {
		return err
	}
	return systemctl(ctx, "restart", "hedgehog")
}

func (service) stop() error { return systemctl(context.Background(), "stop", "hedgehog") }

func systemctl(ctx context.Context, args ...string) error {
	c := exec.CommandContext(ctx, "systemctl", args...)
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // only ctx interrupts it, not the terminal
	if output, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), cmp.Or(ctx.Err(), err), bytes.TrimSpace(output))
	}
	return nil
}

// child is a node that runs only while setup needs its API.
type child struct {
	configFile string
	process    *os.Process // nil before the start
	ended      chan struct{}
}

func (c *child) start(_ context.Context, flags []string, failed func(error)) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	var log bytes.Buffer
	node := exec.Command(self, append([]string{"node", "--config", c.configFile, "--log-level", "error", "--log-format", "text"}, flags...)...)
	node.Stderr = &log
	if err := node.Start(); err != nil {
		return err
	}
	c.process, c.ended = node.Process, make(chan struct{})
	go func() {
		defer close(c.ended)
		_ = node.Wait() // the log has the reason
		failed(fmt.Errorf("the node has ended: %s", strings.TrimPrefix(strings.TrimSpace(log.String()), "hedgehog: ")))
	}()
	return nil
}

func (c *child) stop() error {
	if c.process != nil {
		_ = c.process.Signal(syscall.SIGTERM) // it may have ended
		<-c.ended
	}
	return nil
}
