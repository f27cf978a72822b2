package backup

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"time"
)

const (
	// stallAfter is how long a backup may make no progress before that is a problem.
	stallAfter = 20 * time.Second
	// stopGrace is how long a Writer that stops waits for its directory.
	stopGrace = time.Second
)

var errStalled = fmt.Errorf("writing has made no progress for %s, so check the disk or network share", stallAfter)

// store writes a backup, and deletes old ones.
//
// A call to a volume that hangs cannot be interrupted. So a separate goroutine makes all these calls, and gets the content through
// a pipe. If it stalls, store releases the database, reports the problem, and waits for it. Only the end of ctx leaves it behind.
func (w *Writer) store(ctx context.Context, h Header) error {
	writing, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	stall := time.AfterFunc(stallAfter, func() { abort(errStalled) })
	defer stall.Stop()
	defer func() { w.stalled = writing.Err() != nil }()
	content, pipe := io.Pipe()
	context.AfterFunc(writing, func() { _ = pipe.CloseWithError(context.Cause(writing)) })

	saved := make(chan error, 1)
	go func() {
		err := w.save(h, content)
		_ = content.CloseWithError(err)
		saved <- err
	}()
	buffered := bufio.NewWriterSize(progressWriter{pipe, stall}, 32<<10)
	err := encode(writing, buffered, h, w.db)
	if err == nil {
		err = buffered.Flush()
	}
	_ = pipe.CloseWithError(err) // save returns it

	select {
	case err := <-saved:
		return err
	case <-writing.Done():
	}
	if ctx.Err() == nil {
		w.report(errStalled)
	}
	select {
	case err := <-saved:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-saved:
		return err
	case <-time.After(stopGrace):
		return context.Cause(ctx)
	}
}

// save makes all calls to the directory.
func (w *Writer) save(h Header, content io.Reader) error {
	if err := os.MkdirAll(w.config.Dir, 0o700); err != nil {
		return err
	}
	err := w.config.WriteFile(h.path(w.config.Dir), func(file io.Writer) error {
		_, err := io.Copy(file, content)
		return err
	})
	if err != nil {
		return err
	}
	if h.beforeUpgrade {
		w.log.Info("backup written before the upgrade", "file", h.path(w.config.Dir))
	}
	return w.deleteOld(h)
}

// progressWriter restarts a timer with each write.
type progressWriter struct {
	to    io.Writer
	stall *time.Timer
}

func (p progressWriter) Write(data []byte) (int, error) {
	p.stall.Reset(stallAfter)
	return p.to.Write(data)
}
