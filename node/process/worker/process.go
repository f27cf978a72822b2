package worker

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"fmt"
	"os"
	"time"

	"hedgehog/exchange/human"
	"hedgehog/strategy/script/child"
)

// maxSlowdown is how many times its processor time a worker may take by the clock. It gets only the time that nothing
// else needs, and limits its processor time itself.
const maxSlowdown = 60

// request is what a worker reads from its standard input.
type request struct {
	Job, Database string
	Memory        uint64
	In            []byte
}

// message is what a worker writes to its standard output: any number with progress or a question, and then one without.
// The answer to a question follows the request in its standard input.
type message struct {
	Progress, Question, Result []byte
	Error                      string
}

func encode(value any) ([]byte, error) {
	var encoded bytes.Buffer
	err := gob.NewEncoder(&encoded).Encode(value)
	return encoded.Bytes(), err
}

func decode(encoded []byte, value any) error {
	return gob.NewDecoder(bytes.NewReader(encoded)).Decode(value)
}

// process is a worker as the node sees it.
type process struct {
	ctx     context.Context // kills the process
	request request
	child   *child.Process // its input stays open: the end of that tells the worker that the node has died
	release func()         // frees its place and its timer

	answer func(question []byte) ([]byte, error) // nil unless the job asks
}

func startProcess(ctx context.Context, r request, subject string, limit time.Duration, release func()) (*process, error) {
	limit *= maxSlowdown
	late := &Failure{fmt.Sprintf("the %s took longer than %s because the machine is busy: try again later, or on another node", r.Job, human.Duration(limit))}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, late)
	env := []string{asWorker + "=1"}
	if zone, set := os.LookupEnv("TZ"); set { // the time zone "local" is that of the node
		env = append(env, "TZ="+zone)
	}
	started, err := child.Start(ctx, child.Config{
		Title: r.Job + " " + subject, Env: env, Memory: r.Memory,
		OwnGroup: true, // see lowerPriority
	})
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
		cancel()
		return nil, err
	}
	return &process{ctx: ctx, request: r, child: started, release: func() { cancel(); release() }}, nil
}

// wait sends the request, and returns the result when the process has ended.
func (p *process) wait(progress func([]byte)) ([]byte, error) {
	defer p.release()
	last, err := p.talk(progress)
	p.child.Kill() // it has nothing to clean up
	switch exit := p.child.Wait(); {
	case err == nil && last.Error != "":
		return nil, &Failure{last.Error}
	case err == nil:
		return last.Result, nil
	case p.ctx.Err() != nil:
		return nil, context.Cause(p.ctx)
	case exit.Exceeded != "":
		return nil, &Failure{fmt.Sprintf("the %s was stopped: %s", p.request.Job, exit.Exceeded)}
	default:
		return nil, fmt.Errorf("the process of the %s has ended without a result (%s) %.200s", p.request.Job, exit.State, exit.FirstLine)
	}
}

// talk sends the request and returns the last message.
func (p *process) talk(progress func([]byte)) (message, error) {
	if err := p.child.Send(p.request); err != nil {
		return message{}, err
	}
	for {
		var m message
		switch err := p.child.Receive(&m); {
		case err != nil:
			return m, err
		case m.Progress != nil:
			progress(m.Progress)
		case m.Question != nil:
			answer, err := p.answer(m.Question)
			if err == nil {
				err = p.child.Send(answer)
			}
			if err != nil {
				return m, err
			}
		default:
			return m, nil
		}
	}
}
