package script

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hedgehog/strategy"
	"hedgehog/strategy/script/child"
)

const (
	// maxData is the maximum size of a child's allocated memory in bytes.
	maxData = 512 << 20
	// maxTime is the maximum time of a decision. maxSteps ends nearly all endless loops before, so
	// this is long enough for a machine that is overloaded.
	maxTime = 10 * time.Second
	// startTime is the maximum time until a new process responds.
	startTime = 30 * time.Second
)

// InProcess makes every Host run its script in this process. Only tests set it: their virtual time stands still while a
// child is running.
var InProcess bool

// Host runs a script in a child process, which starts when it is needed, or in this process. Its methods
// are safe for concurrent use.
type Host struct {
	ctx     context.Context // ends the child, also during a decision
	script  strategy.Script
	print   func(text string)
	limit   time.Duration // maxTime, except in tests
	local   bool          // run the script in this process
	program *program      // of a local script, once it is compiled
	rules   bool          // see HasRules
	shorts  bool          // see HasShortRules
	graphs  *graphs
	observe func(waiting bool) // see WithWaitObserver; may be nil

	mu      sync.Mutex
	child   runner // nil: not running
	started int    // number of processes so far
	last    int    // latest instance
	fault   error  // why the script must not run again
	closed  bool
	wasted  time.Duration // processor time of the unanswered requests since the latest decision
}

// NewHost returns a Host for a script. print is called with each line that the script prints; it may be
// nil. Close ends the child. When ctx ends, the script ends at once, whatever it computes, and everything
// fails with the cause of ctx.
func NewHost(ctx context.Context, s strategy.Script, print func(text string)) *Host {
	if print == nil {
		print = func(string) {}
	}
	observe, _ := ctx.Value(waitObserverKey{}).(func(bool))
	return &Host{ctx: ctx, script: s, print: print, limit: maxTime, local: InProcess, graphs: new(graphs), observe: observe}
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
	h.rules = r.Rules != nil
	h.shorts = h.rules && r.Rules.Short.Entry != 0
	if l, ok := h.child.(*local); ok {
		h.program = l.program
	}
	return h.script.Validate()
}

// runner is a process or a local interpreter.
type runner interface {
	call(r *request) (*response, error)
	end()
}

// local runs a script in this process.
type local struct{ *interpreter }

func (l *local) call(r *request) (*response, error) { return l.respond(r), nil }

func (l *local) end() {}

// own returns a Host for a single strategy: h itself, or one without a lock that others hold too.
func (h *Host) own() *Host {
	if !h.local {
		return h
	}
	return &Host{ctx: h.ctx, script: h.script, print: h.print, local: true, program: h.program, graphs: h.graphs}
}

// Local returns the definition of a script that runs in this process, with the same limit of steps but
// those of time and memory that the process itself has. A round trip to a child takes longer than a decision, and a
// command that makes thousands of backtests has nothing to protect but itself: see child.LimitMemory. Errors are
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

// HasRules reports whether a script that Open has inspected has entry and exit in place of decide.
func (h *Host) HasRules() bool { return h.rules }

// HasShortRules reports whether a script that Open has inspected calls sell_short with its default parameters.
func (h *Host) HasShortRules() bool { return h.shorts }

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
	if r := h.graphs.find(params); r != nil && !h.closed && h.ctx.Err() == nil {
		return r, instanceID{}, nil
	}
	h.last++
	r, err := h.call(&request{Instance: h.last, Load: true, Params: params})
	if err != nil {
		return nil, instanceID{}, err
	}
	for _, text := range r.Log {
		h.print(text)
	}
	if r.Rules != nil {
		if h.graphs.add(params, r); !h.local { // it trades without the process
			h.child.end()
			h.child = nil
		}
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

type waitObserverKey struct{}

// WithWaitObserver returns a context whose Host calls observe when it begins and ends waiting for its script.
func WithWaitObserver(ctx context.Context, observe func(waiting bool)) context.Context {
	return context.WithValue(ctx, waitObserverKey{}, observe)
}

// call sends a request to the child, which it starts if necessary, and waits for the response.
func (h *Host) call(r *request) (*response, error) {
	if h.observe != nil {
		h.observe(true)
		defer h.observe(false)
	}
	switch {
	case h.ctx.Err() != nil:
		return nil, context.Cause(h.ctx)
	case h.fault != nil:
		return nil, h.fault
	case h.closed:
		return nil, errGone
	case h.child == nil && h.local:
		l := &local{newInterpreter(h.ctx)}
		h.child = l
		h.started++
		if l.program = h.program; l.program == nil {
			r.Name, r.Source = h.script.Name, h.script.Source
		}
	case h.child == nil:
		p, err := startProcess(h.ctx, h.script.ID(), h.limit, &h.wasted)
		if err != nil {
			return nil, fmt.Errorf("%w: start a process for strategy %s: %w", strategy.ErrInterrupted, h.script.Name, err)
		}
		h.child = p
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
	child *child.Process
	limit time.Duration
	timer *time.Timer // kills the child
	late  atomic.Bool // the timer has fired

	used   time.Duration  // processor time up to the latest response
	wasted *time.Duration // see Host
}

func startProcess(ctx context.Context, id string, limit time.Duration, wasted *time.Duration) (*process, error) {
	started, err := child.Start(ctx, child.Config{Title: "strategy " + id, Env: []string{asChild + "=1", "GOMAXPROCS=1"}, Memory: maxData})
	if err != nil {
		return nil, err
	}
	p := &process{child: started, limit: limit, wasted: wasted}
	p.timer = time.AfterFunc(startTime, func() {
		p.late.Store(true)
		started.Kill()
	})
	return p, nil
}

// call sends a request and waits for the response. After an error the process has ended.
func (p *process) call(r *request) (*response, error) {
	if r.Name == "" {
		p.timer.Reset(p.limit)
	}
	answer := new(response)
	err := p.child.Send(r)
	if err == nil {
		err = p.child.Receive(answer)
	}
	if err != nil {
		return nil, p.reason()
	}
	p.timer.Stop()
	p.used = answer.Used
	if !r.Load {
		*p.wasted = 0
	}
	return answer, nil
}

// end ends the process and waits for it.
func (p *process) end() {
	p.timer.Reset(maxTime)
	p.child.CloseInput() // the timer kills a process that goes on
	p.child.Wait()
	p.timer.Stop()
}

// reason waits for the end of the process and returns why it has ended. It is an ErrFault if the script
// is to blame, and an ErrInterrupted if the machine may be, as with a stall or a limit on threads.
func (p *process) reason() error {
	p.end()
	exit := p.child.Wait()
	if exit.State != nil {
		*p.wasted += exit.State.UserTime() - p.used
	}
	switch {
	case exit.Exceeded != "":
		return fmt.Errorf("%w: %s", strategy.ErrFault, exit.Exceeded)
	case strings.HasPrefix(exit.FirstLine, "panic: "):
		return fmt.Errorf("%w: it crashed (%.200s)", strategy.ErrFault, exit.FirstLine)
	case *p.wasted >= p.limit/2: // on a busy machine, an endless script needs several attempts to get here
		return fmt.Errorf("%w: a decision took longer than %s", strategy.ErrFault, p.limit)
	case p.late.Load(): // no errGone, so that the trader checks its exits before the next attempt
		return fmt.Errorf("%w: the script got too little processor time: check the machine's load and memory", strategy.ErrInterrupted)
	default:
		return fmt.Errorf("%w: %.200s", errGone, cmp.Or(exit.FirstLine, exit.State.String()))
	}
}
