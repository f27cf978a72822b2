package worker

import (
	"cmp"
	"context"
	"encoding/gob"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"hedgehog/exchange/human"
	"hedgehog/strategy/script"
)

// request is what a worker reads from its standard input.
type request struct {
	Job, Database string
	Memory        uint64
	In            []byte
}

// message is what a worker writes to its standard output: any number with progress, and then one without.
type message struct {
	Progress, Result []byte
	Error            string
}

// process is a worker as the node sees it.
type process struct {
	ctx     context.Context // kills the process
	request request
	cmd     *exec.Cmd
	in      io.Writer // stays open: its end tells the worker that the node has died
	out     io.Reader
	stderr  script.Crash
	release func() // frees its place and its timer
}

func startProcess(ctx context.Context, r request, subject string, limit time.Duration, release func()) (*process, error) {
	path, err := script.Executable()
	if err != nil {
		return nil, err
	}
	late := &Failure{fmt.Sprintf("the %s took longer than %s: look for a slow loop in the script, or ask for less", r.Job, human.Duration(limit))}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, late)
	p := &process{ctx: ctx, request: r, cmd: exec.CommandContext(ctx, path), release: func() { cancel(); release() }}
	p.cmd.Args = []string{"hedgehog " + r.Job + " " + subject} // for ps
	p.cmd.Env = []string{asWorker + "=1", "GOGC=400", "GOTRACEBACK=none"}
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // see lowerPriority
	p.cmd.Stderr = &p.stderr
	if p.in, err = p.cmd.StdinPipe(); err == nil {
		p.out, err = p.cmd.StdoutPipe()
	}
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
		cancel()
		return nil, err
	}
	return p, nil
}

// wait sends the request, and returns the result when the process has ended.
func (p *process) wait(progress func([]byte)) ([]byte, error) {
	defer p.release()
	last, err := p.talk(progress)
	_ = p.cmd.Process.Kill() // it has nothing to clean up, and may have ended
	_ = p.cmd.Wait()
	switch reason := p.stderr.Reason(p.request.Memory); {
	case err == nil && last.Error != "":
		return nil, &Failure{last.Error}
	case err == nil:
		return last.Result, nil
	case p.ctx.Err() != nil:
		return nil, context.Cause(p.ctx)
	case reason != "":
		return nil, &Failure{fmt.Sprintf("the %s was stopped: %s", p.request.Job, reason)}
	default:
		line, _, _ := strings.Cut(p.stderr.String(), "\n")
		return nil, fmt.Errorf("the process of the %s has ended without a result (%s) %.200s", p.request.Job, p.cmd.ProcessState, line)
	}
}

// talk sends the request and returns the last message.
func (p *process) talk(progress func([]byte)) (message, error) {
	if err := gob.NewEncoder(p.in).Encode(p.request); err != nil {
		return message{}, err
	}
	for messages := gob.NewDecoder(p.out); ; {
		var m message
		if err := messages.Decode(&m); err != nil || m.Progress == nil {
			return m, err
		}
		progress(m.Progress)
	}
}
