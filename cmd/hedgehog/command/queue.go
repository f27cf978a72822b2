package command

import (
	"context"
	"io"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/node/process/logqueue"
)

// flushTimeout is how long the end of the program waits for the reader of its queued output.
const flushTimeout = 2 * time.Second

// QueueOutput makes sure that no further output of the program blocks or ends it. The program must call FlushOutput at its end.
func QueueOutput(c *cli.Context) error {
	for _, w := range []*io.Writer{&c.App.Writer, &c.App.ErrWriter} {
		*w = Output{Raw: Raw(*w), queue: logqueue.New(Raw(*w))}
	}
	if Raw(c.App.Writer) == os.Stdout { // the command has the process to itself
		log.SetOutput(c.App.ErrWriter) // libraries use it
		// A closed pipe becomes an error. Child processes would inherit the effect of signal.Ignore.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	}
	return nil
}

// QueueOf returns the queue that QueueOutput has given a writer, or nil.
func QueueOf(w io.Writer) *logqueue.Queue {
	o, _ := w.(Output)
	return o.queue
}

// FlushOutput waits briefly until the queued output is written.
func FlushOutput(app *cli.App) {
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	for _, w := range []io.Writer{app.Writer, app.ErrWriter} {
		if q := QueueOf(w); q != nil {
			q.Flush(ctx)
		}
	}
}
