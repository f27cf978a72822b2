package link

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"

	"hedgehog/exchange"
)

const (
	// stableConnection is how long a connection must last for the back-off to be reset.
	stableConnection = 30 * time.Second
	// minConnectionAge is the minimum age at which a connection is replaced. It limits
	// the rate of reconnects to an exchange that announces a shutdown on every
	// connection.
	minConnectionAge = 5 * time.Second
	// replaceRetry is the pause after a failed attempt to replace a connection.
	replaceRetry = 15 * time.Second
)

// Feed is the part of a stream that depends on its kind: trades of a group of symbols, or
// updates of the account's orders. Its values must be comparable.
type Feed interface {
	// Open returns a connection.
	Open(ctx context.Context) (*Conn, error)
	// Connected calls the sink's Connected.
	Connected(ctx context.Context) error
	// Read passes the events of sc to the sink until the connection or ctx ends.
	Read(ctx context.Context, sc *StreamConn) error
}

// StreamConn is one of the successive connections of a stream.
type StreamConn struct {
	conn   *Conn
	opened time.Time
	// replaces is the previous connection, which is still read for a while. It is nil if
	// that was lost.
	replaces *StreamConn
	// expiring receives a value when the exchange announces that it will close the
	// connection.
	expiring chan struct{}
}

// sinkError wraps an error of the sink, which ends the stream.
type sinkError struct{ error }

// SinkError marks an error of Feed.Read as one of the sink, which ends the stream.
func SinkError(err error) error { return sinkError{err} }

// Stream reads f, and reconnects with back-off, until ctx ends, the sink returns an
// error, or the exchange rejects the API key. It returns that error.
func (l *Link) Stream(ctx context.Context, f Feed, log *slog.Logger) error {
	defer l.outages.set(f, nil)
	return l.retry(ctx, log, func(ctx context.Context) error {
		err := l.streamOnce(ctx, f, log)
		l.outages.set(f, err)
		return err
	})
}

// retry calls connect with back-off until it succeeds, ctx ends, a sink returns an error,
// or the exchange rejects the symbol or the API key. It returns that error.
func (l *Link) retry(ctx context.Context, log *slog.Logger, connect func(context.Context) error) error {
	pause := backoff.NewExponentialBackOff()
	pause.InitialInterval = 100 * time.Millisecond
	pause.Multiplier = 2
	pause.MaxInterval = l.protocol.RedialEvery
	pause.RandomizationFactor = l.cfg.Jitter
	for {
		start := time.Now()
		err := connect(ctx)
		var fromSink sinkError
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.As(err, &fromSink):
			return fromSink.error
		case errors.Is(err, exchange.ErrUnknownSymbol), errors.Is(err, exchange.ErrUnauthorized):
			return err
		}
		if time.Since(start) >= stableConnection {
			pause.Reset()
		}
		d := pause.NextBackOff()
		if l.protocol.Restriction != nil {
			if left, err := l.protocol.Restriction(); err != nil {
				d = left
			}
		}
		log.Warn("stream disconnected, reconnecting", "error", err, "pause", d)
		if err := exchange.Sleep(ctx, d); err != nil {
			return err
		}
	}
}

// streamOnce connects and reads f until the connection is lost. Meanwhile it replaces the
// connection when it gets old or the exchange announces its end. All goroutines have
// ended when streamOnce returns.
func (l *Link) streamOnce(ctx context.Context, f Feed, log *slog.Logger) error {
	ctx, cancel := context.WithCancel(ctx)
	var readers sync.WaitGroup
	defer readers.Wait()
	defer cancel()

	type result struct {
		conn *StreamConn
		err  error
	}
	results := make(chan result)
	start := func(sc *StreamConn) {
		readers.Go(func() {
			beating, stopBeating := context.WithCancel(ctx)
			defer stopBeating()
			if sc.conn.heartbeat != "" {
				readers.Go(func() { sc.conn.sendHeartbeats(beating) })
			}
			// Closing the connection interrupts a blocked read.
			stop := context.AfterFunc(ctx, sc.conn.close)
			err := f.Read(ctx, sc)
			stop()
			sc.conn.close()
			select {
			case results <- result{sc, err}:
			case <-ctx.Done():
			}
		})
	}

	current, err := l.connect(ctx, f, nil)
	if err != nil {
		return err
	}
	start(current)
	l.outages.set(f, nil)
	log.Debug("stream connected")
	replace := time.NewTimer(l.cfg.MaxConnectionAge)
	defer replace.Stop()
	replacing := false // the previous connection is still read
	for {
		due, expiring := replace.C, current.expiring
		if replacing {
			due, expiring = nil, nil
		}
		select {
		case r := <-results:
			if errors.As(r.err, new(BadFrameError)) {
				l.stats.badFrames.Add(1)
			}
			if r.conn == current || errors.As(r.err, new(sinkError)) {
				return r.err
			}
			replacing = false
			// The old connection may have ended before the new one was open.
			if time.Since(current.opened) < l.cfg.Overlap {
				if err := f.Connected(ctx); err != nil {
					return sinkError{err}
				}
			}
			continue
		case <-expiring:
			replace.Reset(max(0, minConnectionAge-time.Since(current.opened)))
			continue
		case <-due:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		next, err := l.connect(ctx, f, current)
		if err != nil {
			log.Warn("failed to replace the stream's connection, keeping the old one", "error", err)
			replace.Reset(replaceRetry)
			continue
		}
		log.Debug("stream connection replaced", "age", time.Since(current.opened))
		start(next)
		current, replacing = next, true
		replace.Reset(l.cfg.MaxConnectionAge)
	}
}

// connect opens a connection. If it does not replace another one, events may have been
// missed, and connect calls the sink's Connected.
func (l *Link) connect(ctx context.Context, f Feed, replaces *StreamConn) (*StreamConn, error) {
	openCtx, cancel := context.WithTimeout(ctx, 2*l.cfg.DialTimeout)
	defer cancel()
	cn, err := f.Open(openCtx)
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	if replaces == nil {
		if err := f.Connected(ctx); err != nil {
			cn.close()
			return nil, sinkError{err}
		}
	}
	return &StreamConn{conn: cn, opened: time.Now(), replaces: replaces, expiring: make(chan struct{}, 1)}, nil
}

// ReadMessage waits for the next text message. The bytes are valid until the next call.
func (sc *StreamConn) ReadMessage() ([]byte, error) { return sc.conn.ReadMessage() }

// EndReplaced closes the previous connection after d, unless stop is called before. Until then, events that the exchange
// has sent on it can still arrive.
func (sc *StreamConn) EndReplaced(d time.Duration) (stop func() bool) {
	if sc.replaces == nil {
		return func() bool { return false }
	}
	return time.AfterFunc(d, sc.replaces.conn.close).Stop
}

// Close ends the connection as if it was lost. It interrupts ReadMessage.
func (sc *StreamConn) Close() { sc.conn.close() }

// ReplaceSoon requests that the connection is replaced.
func (sc *StreamConn) ReplaceSoon() {
	select {
	case sc.expiring <- struct{}{}:
	default:
	}
}
