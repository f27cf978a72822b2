package script

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"time"

	"hedgehog/strategy"
)

const (
	// maxData is the maximum size of a child's allocated memory in bytes.
	maxData = 512 << 20
	// maxTime is the maximum time of a decision. maxSteps ends nearly all endless loops before, so
	// this is long enough for a machine that is overloaded.
	maxTime = 10 * time.Second
	// startTime is the maximum time until a new process responds.
	startTime = 30 * time.Second

	outOfMemory = "out of memory"
)

// Host runs a script in a child process, which starts when it is needed, or in this process. Its methods
// are safe for concurrent use.
type Host struct {
	ctx    context.Context // ends the child, also during a decision
	script strategy.Script
	print  func(text string)
	limit  time.Duration // maxTime, except in tests
	local  bool          // run the script in this process

	mu      sync.Mutex
	child   runner // nil: not running
	started int    // number of processes so far
	last    int    // latest instance
	fault   error  // why the script must not run again
	closed  bool
}

// NewHost returns a Host for a script. print is called with each line that the script prints; it may be
// nil. Close ends the child. When ctx ends, the script ends at once, whatever it computes, and everything
// fails with the cause of ctx.
func NewHost(ctx context.Context, s strategy.Script, print func(text string)) *Host {
	if print == nil {
		print = func(string) {}
	}
	return &Host{ctx: ctx, script: s, print: print, limit: maxTime}
}

// Open returns a Host for a script without Summary and Params. It runs the top level of the script with
// the defaults of its parameters to learn them. Errors have the position and say what to change. ctx and
// print are those of NewHost.
func Open(ctx context.Context, s strategy.Script, print func(text string)) (*Host, error) {
	h := NewHost(ctx, s, print)
	if err := h.inspect(); err != nil {
		h.Close()
		return nil, err
	}
	return h, nil
}

func (h *Host) inspect() error {
	r, _, err := h.load(nil)
	if err != nil {
		return err
	}
	h.script.Summary, h.script.Params = r.Summary, r.Params
	return h.script.Validate()
}

// runner is a process or a local child.
type runner interface {
	call(r *request) (*response, error)
	end()
}

// local runs a script in this process.
type local struct{ *child }

func (l *local) call(r *request) (*response, error) { return l.respond(r), nil }

func (l *local) end() {}

// own returns a Host for a single strategy: h itself, or one without a lock that others hold too.
func (h *Host) own() *Host {
	if !h.local {
		return h
	}
	return &Host{ctx: h.ctx, script: h.script, print: h.print, local: true}
}

// Local returns the definition of a script that runs in this process, with the same limit of steps but
// those of time and memory that the process itself has. A round trip to a child takes longer than a decision, and a
// command that makes thousands of backtests has nothing to protect but itself: see LimitMemory. Errors are
// those of Open.
func Local(ctx context.Context, s strategy.Script, print func(text string)) (*strategy.Definition, error) {
	h, err := OpenLocal(ctx, s, print)
	if err != nil {
		return nil, err
	}
	return h.Definition(), nil
}

// OpenLocal is Open for a script that runs in this process; see Local.
func OpenLocal(ctx context.Context, s strategy.Script, print func(text string)) (*Host, error) {
	h := NewHost(ctx, s, print)
	h.local = true
	if err := h.inspect(); err != nil {
		return nil, err
	}
	return h, nil
}

// Script returns the script, with its Summary and Params.
func (h *Host) Script() strategy.Script { return h.script }

// Close ends the child and waits for its end.
func (h *Host) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	if h.child != nil {
		h.child.end()
		h.child = nil
	}
}

// load creates an instance. It returns its id and the number of the process that has it.
func (h *Host) load(params map[string]float64) (*response, instanceID, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last++
	r, err := h.call(&request{Instance: h.last, Load: true, Params: params})
	if err != nil {
		return nil, instanceID{}, err
	}
	for _, text := range r.Log {
		h.print(text)
	}
	return r, instanceID{h.started, h.last}, h.failure(r.Error, r.Fault)
}

// instanceID identifies an instance and the process that has it.
type instanceID struct{ process, number int }

// errGone is returned if the child does not have an instance any more.
var errGone = fmt.Errorf("%w: the script's process has ended", strategy.ErrInterrupted)

// decide returns the child's answers.
func (h *Host) decide(id instanceID, r *request) ([]answer, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.fault == nil && (h.child == nil || h.started != id.process) {
		return nil, errGone
	}
	r.Instance = id.number
	a, err := h.call(r)
	switch {
	case err != nil:
		return nil, err
	case a.Gone:
		return nil, errGone
	default:
		return a.Answers, nil
	}
}

// fail returns the error of an answer.
func (h *Host) fail(a *answer) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.failure(a.Error, a.Fault)
}

// failure returns the error that the child has reported. A fault is remembered.
func (h *Host) failure(text string, fault bool) error {
	switch {
	case text == "":
		return nil
	case fault:
		h.fault = fmt.Errorf("%w: %s", strategy.ErrFault, strings.TrimSuffix(text, ": "+strategy.ErrFault.Error()))
		return h.fault
	default:
		return errors.New(text)
	}
}

// call sends a request to the child, which it starts if necessary, and waits for the response.
func (h *Host) call(r *request) (*response, error) {
	switch {
	case h.ctx.Err() != nil:
		return nil, context.Cause(h.ctx)
	case h.fault != nil:
		return nil, h.fault
	case h.closed:
		return nil, errGone
	case h.child == nil && h.local:
		h.child = &local{newChild(h.ctx)}
		h.started++
		r.Name, r.Source = h.script.Name, h.script.Source
	case h.child == nil:
		child, err := startProcess(h.ctx, h.script.ID(), h.limit)
		if err != nil {
			return nil, fmt.Errorf("%w: start a process for strategy %s: %w", strategy.ErrInterrupted, h.script.Name, err)
		}
		h.child = child
		h.started++
		r.Name, r.Source = h.script.Name, h.script.Source
	}
	answer, err := h.child.call(r)
	if h.ctx.Err() != nil {
		return nil, context.Cause(h.ctx) // the script is not to blame; Close waits for its process
	}
	if err != nil {
		h.child = nil
		if errors.Is(err, strategy.ErrFault) {
			h.fault = err
		}
		return nil, err
	}
	return answer, nil
}

// process is a running child.
type process struct {
	cmd    *exec.Cmd
	in     *gob.Encoder
	out    *gob.Decoder
	close  func() error // closes the child's standard input, upon which it ends
	stderr Crash
	limit  time.Duration
	timer  *time.Timer // kills the child
	late   bool        // the timer has fired; read after cmd.Wait
	mu     sync.Mutex  // guards late
}

func startProcess(ctx context.Context, id string, limit time.Duration) (*process, error) {
	path, err := Executable()
	if err != nil {
		return nil, err
	}
	p := &process{cmd: exec.CommandContext(ctx, path), limit: limit}
	p.cmd.Args = []string{"hedgehog strategy " + id} // for ps
	p.cmd.Env = []string{asChild + "=1", "GOMAXPROCS=1", "GOGC=400", "GOTRACEBACK=none"}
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
	p.in, p.out, p.close = gob.NewEncoder(in), gob.NewDecoder(out), in.Close
	p.timer = time.AfterFunc(startTime, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.late = true
		_ = p.cmd.Process.Kill() // it may have ended
	})
	return p, nil
}

// call sends a request and waits for the response. After an error the process has ended.
func (p *process) call(r *request) (*response, error) {
	if r.Name == "" {
		p.timer.Reset(p.limit)
	}
	answer := new(response)
	err := p.in.Encode(r)
	if err == nil {
		err = p.out.Decode(answer)
	}
	if err != nil {
		return nil, p.reason()
	}
	p.timer.Stop()
	return answer, nil
}

// end ends the process and waits for it.
func (p *process) end() {
	p.timer.Reset(maxTime)
	_ = p.close() // the timer kills a process that goes on
	_ = p.cmd.Wait()
	p.timer.Stop()
}

// reason waits for the end of the process and returns why it has ended. It is an ErrFault if the script
// is to blame.
func (p *process) reason() error {
	p.end()
	p.mu.Lock()
	defer p.mu.Unlock()
	reason := p.stderr.Reason(maxData)
	switch {
	case p.late:
		return fmt.Errorf("%w: a decision took longer than %s", strategy.ErrFault, p.limit)
	case reason != "":
		return fmt.Errorf("%w: %s", strategy.ErrFault, reason)
	case p.cmd.ProcessState.Exited() && p.cmd.ProcessState.ExitCode() != 0:
		line, _, _ := strings.Cut(p.stderr.String(), "\n")
		return fmt.Errorf("%w: it crashed, probably because it needs more than %d MB of memory (%.200s)", strategy.ErrFault, maxData>>20, line)
	default: // it was killed by something else
		return fmt.Errorf("%w: %s", errGone, p.cmd.ProcessState)
	}
}

// Crash is the standard error stream of a process that has called Confine. It keeps the beginning.
type Crash struct{ text []byte }

// Write implements io.Writer.
func (c *Crash) Write(b []byte) (int, error) {
	c.text = append(c.text, b[:min(len(b), 4096-len(c.text))]...)
	return len(b), nil
}

// String returns what has been kept.
func (c *Crash) String() string { return string(c.text) }

// Reason returns the limit that the process has exceeded, or an empty string. memory is the argument of Confine.
func (c *Crash) Reason(memory uint64) string {
	switch text := c.String(); {
	case lacksMemory(text):
		return fmt.Sprintf("it used more than %d MB of memory", memory>>20)
	case strings.Contains(text, "stack exceeds"):
		return "its values are nested too deeply"
	default:
		return ""
	}
}

// lacksMemory reports whether the standard error output of a process shows that an allocation has failed.
func lacksMemory(stderr string) bool {
	// The garbage collector of Go 1.26 does not check one of its allocations, and crashes with a nil pointer. In other
	// code a nil pointer causes a panic instead.
	if strings.HasPrefix(stderr, "SIGSEGV: segmentation violation\n") && strings.Contains(stderr, " addr=0x0\n") {
		return true
	}
	return strings.Contains(stderr, outOfMemory) || strings.Contains(stderr, "cannot allocate memory") ||
		strings.Contains(stderr, "pthread_create failed") || // thread stacks count toward the limit
		strings.Contains(stderr, "ThreadSanitizer failed to allocate") // with the race detector
}
