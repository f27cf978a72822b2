package httpapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/cluster/connlimit"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
)

const (
	// signalsPath begins the paths of the port for signals. What follows it can be a secret.
	signalsPath = "/signals/"
	// signalsPerMinute is how many requests with its secret a basket may get at one node, also at once.
	signalsPerMinute = 60
	// formerSecretPause is the time between two records of a basket's former secret at one node. That secret may have leaked, so its
	// requests must not flood the alerts or the list of signals.
	formerSecretPause = 10 * time.Minute
)

// errFormerSecret is only for the user. The sender gets errWrongSecret.
var errFormerSecret = errors.New("it has the former secret: put the new one into every alert and program")

// No error of the port repeats a part of the address, which can have the secret at any place.
var (
	errNoSignalPath = &requestError{status: http.StatusNotFound, reason: "this port serves only POST /signals/NAME/SECRET, or POST /signals/NAME with the secret as a bearer token"}
	errNoSignalPort = &requestError{status: http.StatusNotFound, reason: "this is the API port: send webhook signals to the --signal-http port"}
	errWrongSecret  = &requestError{status: http.StatusUnauthorized,
		reason: "there is no basket or portfolio with this name and secret: 'hedgehog basket secret NAME' makes a new secret"}
	errSignalRate = &requestError{status: http.StatusTooManyRequests,
		reason: fmt.Sprintf("too many signals for this basket or portfolio: want at most %d a minute", signalsPerMinute)}
)

// RunSignals serves nothing but signals with the secret of a basket on the listener, until ctx ends.
func (srv *Server) RunSignals(ctx context.Context, listener net.Listener) error {
	if !srv.config.TLS && !access.IsLoopbackHost(listener.Addr().String()) {
		srv.log.Warn("other machines can send signals without TLS, so secrets can be read on the network (use --http-cert and --http-key)", "signal_http", listener.Addr().String())
	}
	return Serve(ctx, listener, withHeaders(&signalPort{srv: srv}), connlimit.Context, slog.NewLogLogger(srv.log.Handler(), slog.LevelWarn))
}

// newSecret replaces the secret of a basket, and says where this node takes it.
func (srv *Server) newSecret(ctx context.Context, name string) (api.SignalSecret, error) {
	s, err := srv.app.Signals.NewSecret(ctx, name)
	s.Port, s.TLS = srv.config.SignalPort, srv.config.TLS
	return s, err
}

// signalPort is the handler of the port for signals. It has no http.ServeMux, whose redirects repeat the address.
type signalPort struct {
	srv *Server

	mu    sync.Mutex
	rates map[string]*signalRate // by basket; guarded by mu
}

func (p *signalPort) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := r.URL.Path
	r.URL.Path = signalsPath // errors are logged with it
	err := p.post(w, r, path)
	if err != nil && r.Context().Err() != nil {
		err = errStopped
	}
	if err != nil {
		p.srv.writeError(w, r, err)
	}
}

func (p *signalPort) post(w http.ResponseWriter, r *http.Request, path string) error {
	rest, ok := strings.CutPrefix(strings.TrimSuffix(path, "/"), signalsPath)
	if !ok || r.Method != http.MethodPost {
		return errNoSignalPath
	}
	if err := p.srv.catchUp.await(r.Context(), briefWait); err != nil { // the secret may have been replaced
		return err
	}
	name, inPath, _ := strings.Cut(rest, "/")
	secret := access.Secret(inPath)
	if bearer, ok := access.BearerToken(r); ok && secret == "" {
		secret = bearer
	}
	current, former, err := p.srv.app.Signals.MatchSecret(r.Context(), name, secret)
	if err != nil {
		return err
	}
	if !current {
		if former {
			p.reportFormerSecret(r.Context(), name)
		}
		p.srv.badLogins.Do(func() { p.srv.log.Warn("signal with a wrong name or secret", "remote", r.RemoteAddr) })
		if err := p.srv.auth.CountFailure(r); err != nil {
			return err
		}
		return errWrongSecret
	}
	if allowed, first := p.allow(name); !allowed {
		if first {
			p.srv.app.Signals.RecordUnread(r.Context(), name, errSignalRate)
		}
		w.Header().Set("Retry-After", "1")
		return errSignalRate
	}
	defer connlimit.Busy(r.Context())()
	s, err := readSignal(r)
	if unclear := s.CheckAsAlert(); unclear != nil {
		err = badRequest("%v", unclear)
	}
	if err != nil {
		p.srv.app.Signals.RecordUnread(r.Context(), name, err)
		return err
	}
	a, err := p.srv.app.Signals.SendWithSecret(r.Context(), name, s)
	return answer(w, a, err)
}

// reportFormerSecret raises an alert, at most once in formerSecretPause.
func (p *signalPort) reportFormerSecret(ctx context.Context, basket string) {
	isDue := p.rateOf(basket).former.Allow()
	if isDue {
		p.srv.app.Signals.RecordUnread(ctx, basket, errFormerSecret)
	}
}

// signalRate limits the requests with the secret of a basket.
type signalRate struct{ allowed, recorded, former *rate.Limiter }

// allow counts a request with the secret of a basket, and reports whether it is within the limit. Others do not count, so
// that strangers cannot use the limit up. first is true for one request a minute that is not.
func (p *signalPort) allow(basket string) (allowed, first bool) {
	limits := p.rateOf(basket)
	allowed = limits.allowed.Allow()
	return allowed, !allowed && limits.recorded.Allow()
}

func (p *signalPort) rateOf(basket string) *signalRate {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rates == nil {
		p.rates = make(map[string]*signalRate)
	}
	if p.rates[basket] == nil {
		p.rates[basket] = &signalRate{
			allowed:  rate.NewLimiter(rate.Every(time.Minute/signalsPerMinute), signalsPerMinute),
			recorded: rate.NewLimiter(rate.Every(time.Minute), 1),
			former:   rate.NewLimiter(rate.Every(formerSecretPause), 1),
		}
	}
	return p.rates[basket]
}
