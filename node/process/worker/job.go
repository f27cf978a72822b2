package worker

import (
	"context"
	"encoding/json"
	"time"

	"hedgehog/storage"
)

// Limits are the limits of a Job.
type Limits struct {
	// Parallel is the number of its workers that can run at the same time.
	Parallel int
	// Cores is the number of cores that a worker uses, or 0 for all.
	Cores int
	// Memory is the maximum memory of a worker in bytes. It gets less if the machine has less to spare.
	Memory uint64
	// Time is the maximum processor time of a worker; if it uses all cores, that of each. On a busy machine it can take up
	// to 60 times as long.
	Time time.Duration
	// Advice says what to do about a job that exceeds Time. The default is for scripts.
	Advice string
	// Prompt gives its workers a share of a busy processor, though a smaller one than the node has.
	Prompt bool
}

// Env is what a job has in its process.
type Env[Progress any] struct {
	// DB is the node's database, for reading.
	DB *storage.DB
	// Memory is the number of bytes above which the process ends. About 100 MB of them are for the runtime.
	Memory uint64
	// Report sends the progress to the node. It is safe for concurrent use. Call it a few times a second at most.
	Report func(Progress)
	// Ask sends a question to the node, and waits until it has stored the reply in what answer points to; see Serve. Both
	// travel in the format of package gob. It is safe for concurrent use.
	Ask func(question, answer any) error
}

// Job is a kind of work. Its request, progress and result travel as JSON. A result of type []byte travels as it is.
type Job[In, Progress, Out any] struct{ name string }

// definition is a Job without its types.
type definition struct {
	Limits
	run func(ctx context.Context, env Env[any], in []byte) ([]byte, error)
}

// jobs has all jobs by name. It does not change after the initialization of the program.
var jobs = make(map[string]definition)

// Define defines a job. Call it in the declaration of a variable of a package, so that workers know the job, too. name is
// a noun for messages, such as "preview". run is called in the worker. Its errors are shown to the user.
func Define[In, Progress, Out any](name string, limits Limits, run func(context.Context, Env[Progress], In) (Out, error)) Job[In, Progress, Out] {
	jobs[name] = definition{limits, func(ctx context.Context, env Env[any], request []byte) ([]byte, error) {
		var in In
		if err := json.Unmarshal(request, &in); err != nil {
			return nil, err
		}
		out, err := run(ctx, Env[Progress]{env.DB, env.Memory, func(p Progress) { env.Report(p) }, env.Ask}, in)
		if raw, isRaw := any(out).([]byte); isRaw || err != nil {
			return raw, err
		}
		return json.Marshal(out)
	}}
	return Job[In, Progress, Out]{name}
}

// Start starts a worker, which is killed when ctx ends. The caller must call its Wait method. subject is for the list of
// processes, such as the name of a strategy. Start returns a *BusyError if the pool has no capacity.
func (j Job[In, Progress, Out]) Start(ctx context.Context, pool *Pool, subject string, in In) (*Worker[Progress, Out], error) {
	request, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	p, err := pool.start(ctx, j.name, subject, request)
	if err != nil {
		return nil, err
	}
	return &Worker[Progress, Out]{p}, nil
}

// Run is Start and Wait.
func (j Job[In, Progress, Out]) Run(ctx context.Context, pool *Pool, subject string, in In, progress func(Progress)) (out Out, err error) {
	w, err := j.Start(ctx, pool, subject, in)
	if err != nil {
		return out, err
	}
	return w.Wait(progress)
}

// Worker is a process that runs a job.
type Worker[Progress, Out any] struct{ process *process }

// Wait blocks until the process has ended, and returns its result. Meanwhile it calls progress, which may be nil. It
// returns the cause of the worker's context if that has ended, and a *Failure if the job has failed or exceeded a limit.
func (w *Worker[Progress, Out]) Wait(progress func(Progress)) (out Out, err error) {
	result, err := w.process.wait(func(report []byte) {
		var p Progress
		if progress != nil && json.Unmarshal(report, &p) == nil {
			progress(p)
		}
	})
	if err != nil {
		return out, err
	}
	if raw, isRaw := any(&out).(*[]byte); isRaw {
		*raw = result
		return out, nil
	}
	err = json.Unmarshal(result, &out)
	return out, err
}

// Serve is Wait for a job that calls Env.Ask. It calls answer with one question after the other.
func Serve[Question, Answer, Progress, Out any](w *Worker[Progress, Out], answer func(Question) Answer) (Out, error) {
	w.process.answer = func(encoded []byte) ([]byte, error) {
		var q Question
		if err := decode(encoded, &q); err != nil {
			return nil, err
		}
		return encode(answer(q))
	}
	return w.Wait(nil)
}

// Failure is the error of a job, or the limit that its worker has exceeded. The request is the reason, not the node.
type Failure struct{ Text string }

// Error returns the text.
func (f *Failure) Error() string { return f.Text }
