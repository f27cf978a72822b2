package worker

import (
	"cmp"
	"context"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"

	"hedgehog/exchange/human"
	"hedgehog/storage"
	"hedgehog/strategy/script/child"
)

// asWorker is the environment variable that makes a program run as a worker.
const asWorker = "HEDGEHOG_RUN_WORKER"

// maxError is the maximum length of the error of a job, which can contain values of a script.
const maxError = 20_000

// The priorities of workers, as nice values.
const (
	// Lowest leaves a worker only the time that nothing else needs.
	Lowest = 19
	// prompt is that of Limits.Prompt: a third of the time that the node gets.
	prompt = 5
	// Normal is for tests, whose workers would starve on a busy machine.
	Normal = 0
)

// Main runs the program as a worker, and does not return, if it was started as one. Every program with a Pool calls it
// first.
func Main(priority int) {
	if os.Getenv(asWorker) == "" {
		return
	}
	if err := serve(priority); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// lowerPriority lets other processes go first, for the processor and for memory.
func lowerPriority(priority int) {
	// On Linux each thread has a priority of its own. The worker is alone in its process group, which has all of them. The
	// call fails only if the priority is even lower.
	_ = syscall.Setpriority(syscall.PRIO_PGRP, 0, priority)
	// If the machine runs out of memory, Linux kills this process first. Other systems lack the file.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
}

// serve reads the request, runs its job and writes the messages.
func serve(priority int) error {
	var r request
	in := gob.NewDecoder(os.Stdin)
	if err := in.Decode(&r); err != nil {
		return err
	}
	job, known := jobs[r.Job]
	if !known {
		return fmt.Errorf("unknown job %q", r.Job)
	}
	if job.Prompt {
		priority = min(priority, prompt)
	}
	lowerPriority(priority)
	if err := child.Confine(r.Memory); err != nil {
		return err
	}
	runtime.GOMAXPROCS(job.Cores) // 0 changes nothing
	var mu sync.Mutex             // guards out
	out := gob.NewEncoder(os.Stdout)
	send := func(m message) error {
		mu.Lock()
		defer mu.Unlock()
		return out.Encode(m)
	}
	go func() { // ends with the process, which the node kills after the message
		limit := job.Time
		if job.Cores == 0 {
			limit *= time.Duration(runtime.GOMAXPROCS(0))
		}
		awaitProcessorTime(limit)
		advice := cmp.Or(job.Advice, "look for a slow loop in the script, or ask for less")
		_ = send(message{Error: fmt.Sprintf("the %s took longer than %s of processor time: %s", r.Job, human.Duration(limit), advice)})
	}()
	// This read blocks a thread, which may hold the only processor until the runtime's monitor takes it back. Without the timer
	// above, that monitor can sleep for a minute.
	answers := make(chan []byte)
	go receive(in, answers) // ends with the process
	ctx := context.Background()
	db, err := storage.OpenReadOnly(ctx, r.Database)
	if err != nil {
		return err
	}
	result, err := job.run(ctx, Env[any]{DB: db, Memory: r.Memory, Ask: asker(send, answers), Report: func(progress any) {
		if text, err := json.Marshal(progress); err == nil {
			_ = send(message{Progress: text}) // the last message has the same error
		}
	}}, r.In)
	if err != nil {
		return send(message{Error: fmt.Sprintf("%.*s", maxError, err)})
	}
	return send(message{Result: result})
}

// receive passes on the node's answers, and ends the process when the node has died.
func receive(in *gob.Decoder, answers chan<- []byte) {
	for {
		var answer []byte
		if in.Decode(&answer) != nil {
			os.Exit(1)
		}
		answers <- answer
	}
}

// asker returns the function for Env.Ask.
func asker(send func(message) error, answers <-chan []byte) func(question, answer any) error {
	var mu sync.Mutex // held from a question to its answer
	return func(question, answer any) error {
		encoded, err := encode(question)
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		if err := send(message{Question: encoded}); err != nil {
			return err
		}
		return decode(<-answers, answer)
	}
}

// awaitProcessorTime returns when the process has used that much more processor time.
func awaitProcessorTime(limit time.Duration) {
	for began := processorTime(); processorTime()-began < limit; {
		time.Sleep(100 * time.Millisecond)
	}
}

// processorTime returns the processor time that all threads of the process have used.
func processorTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
