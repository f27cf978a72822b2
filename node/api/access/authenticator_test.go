package access_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/api/access"
)

// harness is an Authenticator with a clock that the test sets.
type harness struct {
	*access.Authenticator
	time time.Time
}

// newHarness returns a harness with one token for each role, named after the role.
func newHarness() *harness {
	h := &harness{time: time.Unix(1_800_000_000, 0)}
	h.Authenticator = access.New("hedgehog-n1-8080", func() time.Time { return h.time })
	h.SetTokens(tokensOf(access.Read, access.Trade, access.Admin), true)
	return h
}

func secretOf(role access.Role) access.Secret { return access.Secret("hh_" + role.String()) }

func tokensOf(roles ...access.Role) (tokens []access.Token) {
	for _, role := range roles {
		tokens = append(tokens, access.Token{Name: role.String(), Role: role, Hash: access.HashOf(secretOf(role))})
	}
	return tokens
}

// request returns a request from this machine with the token, if it is not empty.
func request(token access.Secret) *http.Request {
	r := httptest.NewRequest(http.MethodGet, "http://127.0.0.1:8080/api/v1/status", nil)
	r.RemoteAddr = "127.0.0.1:50000"
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token.Text())
	}
	return r
}

// login starts a session. It returns a request with the session's cookie, and the cookie.
func (h *harness) login(t *testing.T, token access.Secret) (*http.Request, *http.Cookie) {
	t.Helper()
	answer := httptest.NewRecorder()
	if _, err := h.Login(answer, request(""), token, "/"); err != nil {
		t.Fatalf("login: %v", err)
	}
	cookies := answer.Result().Cookies()
	if len(cookies) != 1 {
		t.Fatalf("cookies %v, want one", cookies)
	}
	r := request("")
	r.AddCookie(cookies[0])
	return r, cookies[0]
}

func TestTokenHasItsRole(t *testing.T) {
	h := newHarness()
	for _, role := range []access.Role{access.Read, access.Trade, access.Admin} {
		if c := h.Authenticate(request(secretOf(role))); c.Kind != access.WithToken || c.Role != role || c.Name != role.String() {
			t.Errorf("token %s: %+v", role, c)
		}
	}
	for name, r := range map[string]*http.Request{
		"none": request(""), "a wrong one": request("hh_wrong"), "its hash": request(access.Secret(access.HashOf(secretOf(access.Admin)))),
	} {
		if c := h.Authenticate(r); c.Kind != access.Unauthenticated || c.Role != access.None {
			t.Errorf("%s: %+v, want it unauthenticated", name, c)
		}
	}
}

func TestWithoutTokensOnlyLocalCallersHaveAccess(t *testing.T) {
	h := newHarness()
	h.SetTokens(nil, true)
	for name, tt := range map[string]struct {
		change func(*http.Request)
		want   access.Kind
	}{
		"this machine":               {func(*http.Request) {}, access.Local},
		"by name":                    {func(r *http.Request) { r.Host = "localhost:8080" }, access.Local},
		"IPv6":                       {func(r *http.Request) { r.Host, r.RemoteAddr = "[::1]:8080", "[::1]:50000" }, access.Local},
		"IPv6 without port":          {func(r *http.Request) { r.Host, r.RemoteAddr = "[::1]", "[::1]:50000" }, access.Local},
		"a revoked token":            {func(r *http.Request) { r.Header.Set("Authorization", "Bearer hh_old") }, access.Local},
		"another machine":            {func(r *http.Request) { r.RemoteAddr = "192.0.2.7:50000" }, access.Unauthenticated},
		"DNS rebinding":              {func(r *http.Request) { r.Host = "evil.example:8080" }, access.Unauthenticated},
		"forwarded by a proxy":       {func(r *http.Request) { r.Header.Set("X-Forwarded-For", "192.0.2.7") }, access.Unauthenticated},
		"forwarded by another proxy": {func(r *http.Request) { r.Header.Set("Forwarded", "for=192.0.2.7") }, access.Unauthenticated},
		"an invalid address":         {func(r *http.Request) { r.RemoteAddr = "@" }, access.Unauthenticated},
	} {
		r := request("")
		tt.change(r)
		if c := h.Authenticate(r); c.Kind != tt.want || c.Role.Allows(access.Admin) != (tt.want == access.Local) {
			t.Errorf("%s: %+v, want %s", name, c, tt.want)
		}
	}
	h.SetTokens(nil, false)
	if c := h.Authenticate(request("")); c.Kind != access.Unauthenticated || h.LocalAccess() {
		t.Errorf("before the tokens are known: %+v, want it unauthenticated", c)
	}
}

func TestSessionHasTheRoleOfItsToken(t *testing.T) {
	h := newHarness()
	r, cookie := h.login(t, secretOf(access.Trade))
	if c := h.Authenticate(r); c.Kind != access.WithSession || c.Role != access.Trade || c.Name != "trade" {
		t.Errorf("session: %+v", c)
	}
	if !cookie.HttpOnly || cookie.SameSite != http.SameSiteStrictMode || cookie.Secure || cookie.Path != "/" || strings.Contains(cookie.Value, "hh_") {
		t.Errorf("cookie %+v", cookie)
	}
	answer := httptest.NewRecorder()
	h.Logout(answer, r, "/")
	if c := h.Authenticate(r); c.Kind != access.Unauthenticated {
		t.Errorf("after logout: %+v", c)
	}
	if cookies := answer.Result().Cookies(); len(cookies) != 1 || cookies[0].MaxAge >= 0 {
		t.Errorf("cookies after logout: %v", cookies)
	}
}

func TestCookieIsSecureBehindATLSProxy(t *testing.T) {
	h := newHarness()
	answer := httptest.NewRecorder()
	r := request("")
	r.Header.Set("X-Forwarded-Proto", "https")
	if _, err := h.Login(answer, r, secretOf(access.Read), "/"); err != nil {
		t.Fatal(err)
	}
	if cookie := answer.Result().Cookies()[0]; !cookie.Secure {
		t.Errorf("cookie %+v, want it to be secure", cookie)
	}
}

func TestCredentialsExpire(t *testing.T) {
	h := newHarness()
	short := tokensOf(access.Read, access.Admin)
	short[0].Expires = h.time.Add(time.Hour)
	h.SetTokens(short, true)
	expiring, _ := h.login(t, secretOf(access.Read))
	lasting, _ := h.login(t, secretOf(access.Admin))
	h.time = h.time.Add(time.Hour)
	for name, r := range map[string]*http.Request{"token": request(secretOf(access.Read)), "session of the token": expiring} {
		if c := h.Authenticate(r); c.Kind != access.Unauthenticated {
			t.Errorf("%s after it has expired: %+v", name, c)
		}
	}
	if c := h.Authenticate(lasting); c.Kind != access.WithSession {
		t.Errorf("session before it expires: %+v", c)
	}
	h.time = h.time.Add(access.SessionLife)
	if c := h.Authenticate(lasting); c.Kind != access.Unauthenticated {
		t.Errorf("session after it has expired: %+v", c)
	}
}

// ended waits until the context is done and returns the cause.
func ended(t *testing.T, ctx context.Context) error {
	t.Helper()
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(10 * time.Second):
		t.Fatal("the request is not cancelled")
		return nil
	}
}

func TestRequestIsCancelledWhenItsCredentialsEnd(t *testing.T) {
	for name, tt := range map[string]struct {
		enter func(*testing.T, *harness) *http.Request
		end   func(*harness, *http.Request)
	}{
		"the token is revoked": {
			func(*testing.T, *harness) *http.Request { return request(secretOf(access.Read)) },
			func(h *harness, _ *http.Request) { h.SetTokens(tokensOf(access.Admin), true) },
		},
		"the session's token is revoked": {
			func(t *testing.T, h *harness) *http.Request { r, _ := h.login(t, secretOf(access.Read)); return r },
			func(h *harness, _ *http.Request) { h.SetTokens(tokensOf(access.Admin), true) },
		},
		"logout": {
			func(t *testing.T, h *harness) *http.Request { r, _ := h.login(t, secretOf(access.Read)); return r },
			func(h *harness, r *http.Request) { h.Logout(httptest.NewRecorder(), r, "/") },
		},
		"the first token is created": {
			func(_ *testing.T, h *harness) *http.Request { h.SetTokens(nil, true); return request("") },
			func(h *harness, _ *http.Request) { h.SetTokens(tokensOf(access.Admin), true) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness()
			r := tt.enter(t, h)
			ctx, release := h.WithCaller(t.Context(), h.Authenticate(r))
			defer release()
			other, releaseOther := h.WithCaller(t.Context(), h.Authenticate(request(secretOf(access.Admin))))
			defer releaseOther()
			if ctx.Err() != nil || access.CallerFrom(ctx).Kind == access.Unauthenticated {
				t.Fatalf("caller %+v, %v", access.CallerFrom(ctx), context.Cause(ctx))
			}
			tt.end(h, r)
			if err := ended(t, ctx); !errors.Is(err, access.ErrEnded) {
				t.Errorf("ended with %v, want ErrEnded", err)
			}
			if name != "the first token is created" && other.Err() != nil {
				t.Errorf("another caller's request is cancelled too: %v", context.Cause(other))
			}
			late, releaseLate := h.WithCaller(t.Context(), access.CallerFrom(ctx))
			defer releaseLate()
			if !errors.Is(context.Cause(late), access.ErrEnded) {
				t.Error("a request that was authenticated before is not cancelled")
			}
		})
	}
}

func TestRequestIsCancelledWhenItsTokenExpires(t *testing.T) {
	h := newHarness()
	short := tokensOf(access.Read, access.Admin)
	short[0].Expires = h.time.Add(20 * time.Millisecond)
	h.SetTokens(short, true)
	ctx, release := h.WithCaller(t.Context(), h.Authenticate(request(secretOf(access.Read))))
	defer release()
	if err := ended(t, ctx); !errors.Is(err, access.ErrEnded) {
		t.Errorf("ended with %v, want ErrEnded", err)
	}
}

func TestFailedLoginsDoNotLockOutAValidToken(t *testing.T) {
	h := newHarness()
	for range 20 {
		_, _ = h.Login(httptest.NewRecorder(), request(""), "hh_wrong", "/")
	}
	if _, err := h.Login(httptest.NewRecorder(), request(""), "hh_wrong", "/"); !errors.Is(err, access.ErrTooManyTries) {
		t.Errorf("another wrong token: %v, want ErrTooManyTries", err)
	}
	if _, err := h.Login(httptest.NewRecorder(), request(""), secretOf(access.Admin), "/"); err != nil {
		t.Errorf("a valid token from the same address: %v", err)
	}
}

func TestFailedLoginsAreLimitedByAddress(t *testing.T) {
	h := newHarness()
	login := func(remote string, token access.Secret) error {
		r := request("")
		r.RemoteAddr = remote
		_, err := h.Login(httptest.NewRecorder(), r, token, "/")
		return err
	}
	for try := range 5 {
		if err := login("192.0.2.1:1000", "hh_wrong"); !errors.Is(err, access.ErrUnknownToken) {
			t.Fatalf("try %d: %v, want ErrUnknownToken", try, err)
		}
	}
	if err := login("192.0.2.1:2000", "hh_wrong"); !errors.Is(err, access.ErrTooManyTries) {
		t.Errorf("another try: %v, want ErrTooManyTries", err)
	}
	if err := login("192.0.2.2:1000", "hh_wrong"); !errors.Is(err, access.ErrUnknownToken) {
		t.Errorf("another address: %v, want ErrUnknownToken", err)
	}
	h.time = h.time.Add(access.FailureInterval)
	if err := login("192.0.2.1:3000", "hh_wrong"); !errors.Is(err, access.ErrUnknownToken) {
		t.Errorf("after FailureInterval: %v, want ErrUnknownToken", err)
	}
	for host := range 5 { // addresses of one network share a limit
		if err := login(fmt.Sprintf("[2001:db8::%d]:1000", host), "hh_wrong"); !errors.Is(err, access.ErrUnknownToken) {
			t.Errorf("IPv6 try %d: %v", host, err)
		}
	}
	if err := login("[2001:db8::99]:1000", "hh_wrong"); !errors.Is(err, access.ErrTooManyTries) {
		t.Errorf("another address of the network: %v, want ErrTooManyTries", err)
	}
}

func TestManyAddressesDoNotBypassTheLimit(t *testing.T) {
	h := newHarness()
	tried := 0
	for i := range 3000 {
		r := request("")
		r.RemoteAddr = fmt.Sprintf("10.%d.%d.1:1000", i/250, i%250)
		if _, err := h.Login(httptest.NewRecorder(), r, "hh_wrong", "/"); errors.Is(err, access.ErrUnknownToken) {
			tried++
		}
	}
	if tried > 1024+5 {
		t.Errorf("%d tokens were tried, want at most 1029", tried)
	}
}

func TestOnlyInvalidTokensAreLimited(t *testing.T) {
	h := newHarness()
	refused := 0
	for range 10 {
		r := request("hh_wrong")
		if h.LimitFailures(r, h.Authenticate(r)) != nil {
			refused++
		}
	}
	if refused != 5 {
		t.Errorf("%d of 10 invalid tokens exceeded the limit, want 5", refused)
	}
	if r := request(secretOf(access.Read)); h.Authenticate(r).Kind != access.WithToken || h.LimitFailures(r, h.Authenticate(r)) != nil {
		t.Error("a valid token from the same address is refused")
	}
	if r := request(""); h.LimitFailures(r, h.Authenticate(r)) != nil {
		t.Error("a request without a token counts as a failure")
	}
}

func TestTooManyLoginsEndOnlyTheOldestSessionOfTheToken(t *testing.T) {
	h := newHarness()
	admin, _ := h.login(t, secretOf(access.Admin))
	first, _ := h.login(t, secretOf(access.Read))
	h.time = h.time.Add(time.Second)
	second, _ := h.login(t, secretOf(access.Read))
	for range 99 {
		h.time = h.time.Add(time.Second)
		h.login(t, secretOf(access.Read))
	}
	if c := h.Authenticate(first); c.Kind != access.Unauthenticated {
		t.Errorf("the oldest of the token's 101 sessions: %+v, want it unauthenticated", c)
	}
	for name, r := range map[string]*http.Request{"the next one": second, "another token's": admin} {
		if c := h.Authenticate(r); c.Kind != access.WithSession {
			t.Errorf("%s: %+v, want it to stay valid", name, c)
		}
	}
}

func TestTokensAreRandomAndHidden(t *testing.T) {
	seen := make(map[access.Secret]bool)
	for range 100 {
		s := access.NewToken()
		if seen[s] || !access.LooksLikeToken(s.Text()) || len(s.Text()) != 46 {
			t.Fatalf("token of %d characters, seen before: %t", len(s.Text()), seen[s])
		}
		seen[s] = true
	}
	s := access.NewToken()
	var log strings.Builder
	for _, l := range []*slog.Logger{slog.New(slog.NewTextHandler(&log, nil)), slog.New(slog.NewJSONHandler(&log, nil))} {
		l.Info("test", "token", s)
	}
	if text := fmt.Sprintf("%v %s %#v %+v %s", s, s, s, struct{ S access.Secret }{s}, log.String()); strings.Contains(text, s.Text()) {
		t.Error("the token is printed")
	}
	for _, text := range []string{"", "hh_", "hh_short", s.Text()[3:], s.Text() + "A"} {
		if access.LooksLikeToken(text) {
			t.Errorf("%q looks like a token", text)
		}
	}
}

func TestWaitForToken(t *testing.T) {
	admin := access.HashOf(secretOf(access.Admin))
	for _, c := range []struct {
		name          string
		present       bool
		before, after []access.Token // without after, the context is canceled
	}{
		{"added", true, tokensOf(access.Read), tokensOf(access.Admin)},
		{"removed", false, tokensOf(access.Admin), tokensOf(access.Read)},
		{"canceled", true, tokensOf(access.Read), nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newHarness()
				h.SetTokens(c.before, true)
				h.WaitForToken(t.Context(), admin, !c.present) // that is already so; synctest fails the test if it blocks
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				var returned atomic.Bool
				go func() {
					h.WaitForToken(ctx, admin, c.present)
					returned.Store(true)
				}()
				expect := func(want bool, when string) {
					t.Helper()
					synctest.Wait()
					if returned.Load() != want {
						t.Fatalf("%s: has returned %t, want %t", when, !want, want)
					}
				}
				expect(false, "before a change")
				h.SetTokens(append(tokensOf(access.Trade), c.before...), true)
				expect(false, "after another token was added")
				if c.after == nil {
					cancel()
				} else {
					h.SetTokens(c.after, true)
				}
				expect(true, "at the end")
			})
		})
	}
}
