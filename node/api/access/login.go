package access

import (
	"net/http"
	"time"
)

// LimitFailures counts a request with an invalid token, and returns ErrTooManyTries if there
// have been too many from its address. It never returns an error for a valid token, so that
// callers that share an address cannot lock each other out.
func (a *Authenticator) LimitFailures(r *http.Request, c Caller) error {
	if !c.invalidToken {
		return nil
	}
	return a.CountFailure(r)
}

// CountFailure counts a request with wrong credentials. It returns ErrTooManyTries if its address has sent too many.
func (a *Authenticator) CountFailure(r *http.Request) error {
	if !a.failures.allow(r.RemoteAddr) {
		return ErrTooManyTries
	}
	return nil
}

// Login starts a session for the token and sets its cookie for a path. It returns ErrUnknownToken for an
// invalid token, or ErrTooManyTries if there have been too many from the same address. A valid
// token is always accepted, so that callers that share an address cannot lock each other out.
func (a *Authenticator) Login(w http.ResponseWriter, r *http.Request, token Secret, path string) (Caller, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	hash := HashOf(token)
	if _, ok := a.tokenLocked(hash); !ok {
		if !a.failures.allow(r.RemoteAddr) {
			return Caller{}, ErrTooManyTries
		}
		return Caller{}, ErrUnknownToken
	}
	if old, ok := a.sessionID(r); ok {
		delete(a.sessions, old)
	}
	value, now := Secret(randomText()), a.now()
	id := HashOf(value)
	s := session{token: hash, started: now, expires: now.Add(SessionLife)}
	a.limitSessionsLocked(hash)
	a.sessions[id] = s
	c, _ := a.sessionLocked(id, s)
	http.SetCookie(w, a.newCookie(r, path, value.Text(), c.Expires.Sub(now)))
	return c, nil
}

// Logout ends the request's session, if it has one, and deletes the cookie of the path.
func (a *Authenticator) Logout(w http.ResponseWriter, r *http.Request, path string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if id, ok := a.sessionID(r); ok {
		delete(a.sessions, id)
		a.endInvalidLocked()
	}
	http.SetCookie(w, a.newCookie(r, path, "", -1))
}

// newCookie returns a session cookie. A negative life deletes the cookie in the browser.
func (a *Authenticator) newCookie(r *http.Request, path, value string, life time.Duration) *http.Cookie {
	age := max(int(life/time.Second), 1)
	if life < 0 {
		age = -1
	}
	return &http.Cookie{
		Name: a.cookie, Value: value, Path: path, MaxAge: age, HttpOnly: true, SameSite: http.SameSiteStrictMode,
		// X-Forwarded-Proto comes from a proxy that terminates TLS. A client that forges it
		// affects only its own cookie.
		Secure: r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https",
	}
}

// limitSessionsLocked removes the token's oldest session if the token has maxSessions. The
// caller holds mu.
func (a *Authenticator) limitSessionsLocked(token string) {
	a.endInvalidLocked()
	oldest, count := "", 0
	for id, s := range a.sessions {
		if s.token != token {
			continue
		}
		if count++; oldest == "" || s.started.Before(a.sessions[oldest].started) {
			oldest = id
		}
	}
	if count >= maxSessions {
		delete(a.sessions, oldest)
		a.endInvalidLocked()
	}
}
