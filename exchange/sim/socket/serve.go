package socket

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"
)

// shutdownWait is the longest time that Serve waits for running requests when it ends. A connection
// without a request counts as running.
const shutdownWait = 2 * time.Second

// Serve serves l until ctx ends. Then it waits up to two seconds for running requests, but not for websockets, and
// returns nil. It returns an error if l fails. It always closes l.
func Serve(ctx context.Context, l net.Listener, handler http.Handler, log *slog.Logger) error {
	web := &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		WriteTimeout:      time.Minute, // does not apply to websockets
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	served := make(chan error, 1)
	go func() { served <- web.Serve(l) }()
	var failed error
	select {
	case err := <-served:
		failed = fmt.Errorf("serve %s: %w", l.Addr(), err)
	case <-ctx.Done():
		// Shutdown closes the listener first, so there are no new connections afterwards.
		wait, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownWait)
		defer cancel()
		if err := web.Shutdown(wait); err != nil {
			log.Debug("requests aborted", "after", shutdownWait)
			failed = web.Close()
		}
		<-served
	}
	return failed
}

// ClientOf returns the IP address of the client, to which the limits apply.
func ClientOf(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}
