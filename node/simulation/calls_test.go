package simulation_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"syscall"
	"time"

	"hedgehog/node/member"
)

// peerCalls implements member.Calls, the HTTP requests between nodes, with simulated
// messages.
type peerCalls struct{ incarnation *incarnation }

// Serve answers requests with handler until ctx is canceled.
func (c peerCalls) Serve(ctx context.Context, handler http.Handler) error {
	w := c.incarnation.machine.w
	serving, cut := context.WithCancel(context.WithoutCancel(ctx))
	defer cut()
	w.mu.Lock()
	c.incarnation.calls, c.incarnation.callsCtx = handler, serving
	w.mu.Unlock()
	<-ctx.Done()
	w.mu.Lock()
	c.incarnation.calls = nil
	w.mu.Unlock()
	return context.Cause(ctx)
}

func (c peerCalls) RoundTrip(r *http.Request) (*http.Response, error) {
	w, to := c.incarnation.machine.w, r.URL.Host
	return w.roundTrip(c.incarnation, to, r, func(r *http.Request) *http.Response {
		inc := w.incarnationOf(to)
		if inc == nil || w.admitRequest(r.Context(), inc, r.URL.String()+c.incarnation.name) != nil {
			return nil
		}
		w.mu.Lock()
		handler, serving := inc.calls, inc.callsCtx
		w.mu.Unlock()
		if handler == nil {
			return nil
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(serving, cancel)()
		answer := httptest.NewRecorder()
		handler.ServeHTTP(answer, r.WithContext(member.WithCaller(ctx, c.incarnation.name)))
		if w.waitWhilePaused(context.Background(), inc) != nil {
			return nil
		}
		return answer.Result()
	})
}

// roundTrip delivers a request to a participant, and its response back. serve handles
// the request at its destination and returns nil if nobody responds.
func (w *world) roundTrip(inc *incarnation, to string, r *http.Request, serve func(*http.Request) *http.Response) (*http.Response, error) {
	body := bodyOf(r)
	ctx, what := r.Context(), fmt.Sprintf("%s %s %s", r.Method, r.URL, body)
	if err := w.admitRequest(ctx, inc, what); err != nil {
		return nil, err
	}
	// Whether the request fails at once on a broken link depends on whether there is an
	// open connection.
	if !w.connected(inc.name, to) && w.randomInt(what+" connection", 2) == 0 {
		return nil, w.unreachable(ctx, inc, to)
	}
	gotConn(r)
	return w.send(inc, to, r, body, serve, func() {})
}

func bodyOf(r *http.Request) []byte {
	if r.Body == nil {
		return nil
	}
	defer r.Body.Close()
	body, _ := io.ReadAll(r.Body) // it is in memory
	return body
}

// gotConn tells the sender of a request that it has a connection.
func gotConn(r *http.Request) {
	if trace := httptrace.ContextClientTrace(r.Context()); trace != nil && trace.GotConn != nil {
		trace.GotConn(httptrace.GotConnInfo{})
	}
}

// send is roundTrip for a request that has a connection. It calls arrived when the response has reached the sender's process, also
// if that has given up.
func (w *world) send(inc *incarnation, to string, r *http.Request, body []byte, serve func(*http.Request) *http.Response,
	arrived func()) (*http.Response, error) {
	ctx, what := r.Context(), fmt.Sprintf("%s %s %s", r.Method, r.URL, body)
	answers := make(chan *http.Response, 1)
	w.deliver(inc.name, to, what, inc, func() {
		serving, cancel := context.WithCancel(context.WithoutCancel(ctx))
		defer cancel()
		request := r.Clone(serving)
		request.RequestURI, request.RemoteAddr = r.URL.RequestURI(), w.addressOf(inc.name).String()
		request.Body = io.NopCloser(bytes.NewReader(body))
		w.mu.Lock()
		intercept := w.interceptors[requests{inc.name, kindOf(r, body)}]
		w.mu.Unlock()
		var answer *http.Response
		if intercept != nil {
			intercept(func() {
				time.Sleep(w.randomDuration(what+" goes on", 0, time.Millisecond)) // those that were held get an order
				answer = serve(request)
			})
		} else {
			// A client that gives up closes the connection, which cancels the request at
			// the server.
			defer context.AfterFunc(ctx, cancel)()
			if ctx.Err() != nil {
				cancel()
			}
			answer = serve(request)
		}
		if answer == nil && !w.runs(to) && w.randomInt(what+" silence", 2) == 0 {
			return
		}
		w.deliver(to, inc.name, "answer to "+what, nil, func() {
			answers <- answer
			if answer != nil && w.waitWhilePaused(context.Background(), inc) == nil {
				arrived()
			}
		})
	})
	select {
	case answer := <-answers:
		if err := w.admitRequest(ctx, inc, "answer to "+what); err != nil {
			return nil, err
		}
		if answer == nil {
			return nil, fmt.Errorf("%s: %w", to, syscall.ECONNRESET)
		}
		answer.Request = r
		return answer, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-inc.ended:
		return nil, errEnded
	}
}

// unreachable returns the error for a connection that cannot be made. It either times
// out, or is refused at once if the machine is up but the node is not running.
func (w *world) unreachable(ctx context.Context, inc *incarnation, to string) error {
	if !w.runs(to) && w.randomInt("refused by "+to, 2) == 0 {
		return fmt.Errorf("dial %s: %w", to, syscall.ECONNREFUSED)
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-inc.ended:
		return errEnded
	}
}
