package access

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	// SessionLife is the maximum duration of a session.
	SessionLife = 7 * 24 * time.Hour
	// maxSessions is the maximum number of sessions of a token. A new one ends the oldest.
	maxSessions = 100
)

var (
	// ErrEnded is the cause of a cancelled context whose request had a token that has been
	// revoked or has expired, or a session that has ended.
	ErrEnded = errors.New("token or session has ended")

	// ErrUnknownToken is returned for a login with an invalid token.
	ErrUnknownToken = errors.New("no such token, or it has been revoked or has expired")

	// ErrTooManyTries is returned for an invalid token after too many others from the same
	// address.
	ErrTooManyTries = errors.New("too many wrong tokens from this address: check the token, a valid one is accepted at any time")
)

// Kind is the way in which a caller was authenticated. The API shows it.
type Kind string

// The kinds of callers.
const (
	Unauthenticated Kind = "none"    // no valid credentials
	Local           Kind = "open"    // no token, which programs on this machine do not need while none exist
	WithToken       Kind = "token"   // a token in the Authorization header
	WithSession     Kind = "session" // a session cookie
)

// Caller is the sender of a request.
type Caller struct {
	Kind    Kind
	Role    Role
	Name    string    // of the token
	Expires time.Time // of the token or the session; zero: never

	invalidToken bool   // the request has a token, but not a valid one
	token        string // hash of the token
	session      string // hash of the session's id
}

// Authenticator authenticates requests with tokens and sessions. Create one with New. Its
// methods are safe for concurrent use.
type Authenticator struct {
	cookie   string
	now      func() time.Time
	failures *failureLimiter

	mu       sync.Mutex // guards what follows
	tokens   map[string]Token
	unknown  bool // the cluster's tokens are not known yet
	sessions map[string]session
	requests map[*request]struct{}
	changed  chan struct{} // closed when the tokens change
}

// session is one login.
type session struct {
	token   string // hash of the token
	started time.Time
	expires time.Time
}

// request is a request that is being handled.
type request struct {
	caller Caller
	cancel context.CancelCauseFunc
}

// New returns an Authenticator without tokens. cookie is the name of the session cookie.
func New(cookie string, now func() time.Time) *Authenticator {
	return &Authenticator{
		cookie: cookie, now: now, failures: newFailureLimiter(now),
		tokens: make(map[string]Token), sessions: make(map[string]session), requests: make(map[*request]struct{}), changed: make(chan struct{}),
	}
}

// SetTokens replaces the valid tokens, and cancels the requests of callers whose token is no
// longer valid. known is false while the node does not know the cluster's tokens yet. Local
// callers then need a token too.
func (a *Authenticator) SetTokens(tokens []Token, known bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.tokens = make(map[string]Token, len(tokens))
	for _, t := range tokens {
		a.tokens[t.Hash] = t
	}
	a.unknown = !known
	a.endInvalidLocked()
	close(a.changed)
	a.changed = make(chan struct{})
}

// WaitForToken blocks until the token with that hash is present, or absent if present is
// false, or until ctx is done.
func (a *Authenticator) WaitForToken(ctx context.Context, hash string, present bool) {
	for {
		a.mu.Lock()
		_, found := a.tokens[hash]
		changed := a.changed
		a.mu.Unlock()
		if found == present {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// LocalAccess reports whether programs on this machine have access without a token, which
// they have while no tokens exist.
func (a *Authenticator) LocalAccess() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.localAccessLocked()
}

func (a *Authenticator) localAccessLocked() bool { return len(a.tokens) == 0 && !a.unknown }

// endInvalidLocked removes sessions and cancels requests whose credentials are no longer
// valid. The caller holds mu.
func (a *Authenticator) endInvalidLocked() {
	for id, s := range a.sessions {
		if _, ok := a.sessionLocked(id, s); !ok {
			delete(a.sessions, id)
		}
	}
	for r := range a.requests {
		if !a.validLocked(r.caller) {
			r.cancel(ErrEnded)
		}
	}
}

// validLocked reports whether an authenticated caller's credentials are still valid. The
// caller holds mu.
func (a *Authenticator) validLocked(c Caller) bool {
	switch c.Kind {
	case Local:
		return a.localAccessLocked()
	case WithToken:
		_, ok := a.tokenLocked(c.token)
		return ok
	case WithSession:
		s, ok := a.sessions[c.session]
		if ok {
			_, ok = a.sessionLocked(c.session, s)
		}
		return ok
	default:
		return true
	}
}

// tokenLocked returns the token with that hash, if it is valid. The caller holds mu.
func (a *Authenticator) tokenLocked(hash string) (Token, bool) {
	t, ok := a.tokens[hash]
	return t, ok && (t.Expires.IsZero() || a.now().Before(t.Expires))
}

// sessionLocked returns the caller of a session, if it is valid. The caller holds mu.
func (a *Authenticator) sessionLocked(id string, s session) (Caller, bool) {
	t, ok := a.tokenLocked(s.token)
	if !ok || !a.now().Before(s.expires) {
		return Caller{}, false
	}
	expires := s.expires
	if !t.Expires.IsZero() && t.Expires.Before(expires) {
		expires = t.Expires
	}
	return Caller{Kind: WithSession, Role: t.Role, Name: t.Name, Expires: expires, token: s.token, session: id}, true
}

// Authenticate returns the caller of a request. A token takes precedence over a session.
// While tokens exist, a request with an invalid token is unauthenticated even if its session
// is valid.
func (a *Authenticator) Authenticate(r *http.Request) Caller {
	a.mu.Lock()
	defer a.mu.Unlock()
	if secret, ok := BearerToken(r); ok {
		hash := HashOf(secret)
		if t, ok := a.tokenLocked(hash); ok {
			return Caller{Kind: WithToken, Role: t.Role, Name: t.Name, Expires: t.Expires, token: hash}
		}
		if !a.localAccessLocked() {
			return Caller{Kind: Unauthenticated, invalidToken: true}
		}
	}
	if id, ok := a.sessionID(r); ok {
		if s, ok := a.sessions[id]; ok {
			if c, ok := a.sessionLocked(id, s); ok {
				return c
			}
		}
	}
	if a.localAccessLocked() && isLocal(r) {
		return Caller{Kind: Local, Role: Admin}
	}
	return Caller{Kind: Unauthenticated}
}

// BearerToken returns the token in the Authorization header.
func BearerToken(r *http.Request) (Secret, bool) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return Secret(strings.TrimSpace(token)), strings.EqualFold(scheme, "Bearer")
}

// sessionID returns the hash of the session id in the request's cookie.
func (a *Authenticator) sessionID(r *http.Request) (string, bool) {
	c, err := r.Cookie(a.cookie)
	if err != nil {
		return "", false
	}
	return HashOf(Secret(c.Value)), true
}

// isLocal reports whether a program on this machine has sent the request to a loopback
// address. It returns false for other host names, which protects against DNS rebinding by web
// pages, and for requests that a proxy forwards.
func isLocal(r *http.Request) bool {
	for _, header := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-Ip", "Via"} {
		if r.Header.Get(header) != "" {
			return false
		}
	}
	remote, _, err := net.SplitHostPort(r.RemoteAddr)
	return err == nil && isLoopback(remote) && IsLoopbackHost(r.Host)
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}

// IsLoopbackHost reports whether the address, HOST or HOST:PORT, is localhost or a loopback
// address.
func IsLoopbackHost(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	return host == "localhost" || isLoopback(host)
}

type callerKey struct{}

// CallerFrom returns the caller that WithCaller has stored in ctx, or an unauthenticated one.
func CallerFrom(ctx context.Context) Caller {
	if c, ok := ctx.Value(callerKey{}).(Caller); ok {
		return c
	}
	return Caller{Kind: Unauthenticated}
}

// CallerName returns a description of the request's caller for the logs of all nodes.
func CallerName(ctx context.Context, node string) string {
	c := CallerFrom(ctx)
	if c.Kind == Local {
		return "a local user of " + node
	}
	return "token " + c.Name
}

// WithCaller returns a context for handling a request of the caller. It is cancelled with
// ErrEnded as the cause when the caller's credentials end. Call release when the request has
// been handled.
func (a *Authenticator) WithCaller(ctx context.Context, c Caller) (_ context.Context, release func()) {
	ctx = context.WithValue(ctx, callerKey{}, c)
	if c.Kind == Unauthenticated {
		return ctx, func() {}
	}
	expire := func() {}
	if !c.Expires.IsZero() {
		ctx, expire = context.WithTimeoutCause(ctx, c.Expires.Sub(a.now()), ErrEnded)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	r := &request{caller: c, cancel: cancel}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests[r] = struct{}{}
	if !a.validLocked(c) { // the credentials have ended since Authenticate
		cancel(ErrEnded)
	}
	return ctx, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.requests, r)
		cancel(nil)
		expire()
	}
}
