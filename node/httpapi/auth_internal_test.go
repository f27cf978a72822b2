package httpapi

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"hedgehog/node/api/access"
	"hedgehog/node/member"
)

// newAuthServer returns a Server that can only authenticate, with a token hh_ROLE for each of
// the roles.
func newAuthServer(t *testing.T, roles ...access.Role) *Server {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	srv := &Server{log: log, auth: access.New("hedgehog", time.Now)}
	srv.member = member.New(member.Config{}, member.Environment{Now: time.Now}, nil, log)
	var tokens []access.Token
	for _, role := range roles {
		tokens = append(tokens, access.Token{Name: role.String(), Role: role, Hash: access.HashOf(access.Secret("hh_" + role.String()))})
	}
	srv.auth.SetTokens(tokens, true)
	return srv
}

func TestEveryEndpointRequiresItsRole(t *testing.T) {
	srv := newAuthServer(t, access.Read, access.Trade, access.Admin)
	endpoints := srv.endpoints()
	for i := range endpoints {
		endpoints[i].handle = func(w http.ResponseWriter, _ *http.Request) error {
			w.WriteHeader(http.StatusTeapot)
			return nil
		}
		endpoints[i].handle = srv.requireRole(endpoints[i])
	}
	mux := http.NewServeMux()
	srv.route(mux, endpoints)
	for _, e := range srv.endpoints() {
		method, path, _ := strings.Cut(e.pattern, " ")
		path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "x")
		for _, has := range []access.Role{access.None, access.Read, access.Trade, access.Admin} {
			r := httptest.NewRequest(method, "http://127.0.0.1:8080"+path, nil)
			r.RemoteAddr = "127.0.0.1:50000"
			if has != access.None {
				r.Header.Set("Authorization", "Bearer hh_"+has.String())
			}
			answer := httptest.NewRecorder()
			mux.ServeHTTP(answer, r)
			want := http.StatusTeapot
			switch {
			case has.Allows(e.role):
			case has == access.None:
				want = http.StatusUnauthorized
			default:
				want = http.StatusForbidden
			}
			if answer.Code != want {
				t.Errorf("%s with the role %s: %d, want %d", e.pattern, has, answer.Code, want)
			}
		}
	}
}
