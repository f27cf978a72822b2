package child

import (
	"context"
	"encoding/gob"
	"fmt"
	"io"
	"os/exec"
	"syscall"
)

// maxValue is the maximum size in bytes of a value that a process sends. Its parent holds it in memory.
const maxValue = 16 << 20

// Config describes a process.
type Config struct {
	// Title is its name in the list of processes, after "hedgehog".
	Title string
	// Env is its environment, which tells it what to run. It inherits none.
	Env []string
	// Memory is the number of bytes with which it calls Confine.
	Memory uint64
	// OwnGroup gives it a process group of its own.
	OwnGroup bool
}

// Process is a child as its parent sees it. Only Kill may be called at the same time as another method.
type Process struct {
	cmd    *exec.Cmd
	memory uint64
	stdin  io.Closer
	in     *gob.Encoder
	out    *gob.Decoder
	left   io.LimitedReader // what out may read of the current value
	flood  bool             // a value was larger than maxValue
	stderr head
}

// Start starts a process, which is killed when ctx ends. The caller must call Wait.
func Start(ctx context.Context, c Config) (*Process, error) {
	path, err := executable()
	if err != nil {
		return nil, err
	}
	p := &Process{cmd: exec.CommandContext(ctx, path), memory: c.Memory}
	p.cmd.Args = []string{"hedgehog " + c.Title}
	p.cmd.Env = append([]string{"GOGC=400", "GOTRACEBACK=none"}, c.Env...)
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: c.OwnGroup}
	p.cmd.Stderr = &p.stderr
	in, err := p.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	p.left.R = out
	p.stdin, p.in, p.out = in, gob.NewEncoder(in), gob.NewDecoder(&p.left)
	return p, nil
}

// Send writes a value to the standard input of the process, in the format of package gob.
func (p *Process) Send(value any) error { return p.in.Encode(value) }

// Receive reads the next value from its standard output. It kills a process whose value is too large.
func (p *Process) Receive(value any) error {
	p.left.N = maxValue
	err := p.out.Decode(value)
	if err != nil && p.left.N == 0 {
		p.flood = true
		p.Kill()
	}
	return err
}

// CloseInput closes its standard input, as the kernel does when the parent dies.
func (p *Process) CloseInput() { _ = p.stdin.Close() }

// Kill kills the process unless it has ended.
func (p *Process) Kill() { _ = p.cmd.Process.Kill() }

// Wait blocks until the process has ended. It can be called again.
func (p *Process) Wait() Exit {
	_ = p.cmd.Wait() // the state has the failure
	exit := exitOf(p.cmd.ProcessState, string(p.stderr), p.memory)
	if p.flood {
		exit.Exceeded = fmt.Sprintf("its result has more than %d MB", maxValue>>20)
	}
	return exit
}

// head is a writer that keeps the first 4 KB.
type head []byte

func (h *head) Write(b []byte) (int, error) {
	*h = append(*h, b[:min(len(b), 4096-len(*h))]...)
	return len(b), nil
}
