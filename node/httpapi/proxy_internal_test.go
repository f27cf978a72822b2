package httpapi

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
)

func TestOriginsAreComparedWithTheHostOfTheProxy(t *testing.T) {
	handler := withForwardedHost(http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	for _, c := range []struct {
		origin, forwarded string
		want              int
	}{
		{"https://example.org", "example.org", http.StatusOK},
		{"https://example.org", "example.org, inner.example", http.StatusOK},
		{"https://other.example", "example.org", http.StatusForbidden},
		{"https://example.org", "", http.StatusForbidden},
	} {
		r, w := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:8080/", nil), httptest.NewRecorder()
		r.Header = http.Header{"Origin": {c.origin}, "X-Forwarded-Host": {c.forwarded}}
		if handler.ServeHTTP(w, r); w.Code != c.want {
			t.Errorf("%+v: status %d", c, w.Code)
		}
	}
}

func TestCookiePath(t *testing.T) {
	for asked, want := range map[string]string{"": "/", "/bot1/": "/bot1/", "/my%20bot/": "/my%20bot/", "bot1": "", "/a;Domain=b": "", "/a\n": ""} {
		got, err := cookiePath(httptest.NewRequest(http.MethodPost, "/?path="+url.QueryEscape(asked), nil))
		if got != want || (err != nil) != (want == "") {
			t.Errorf("path %q: %q, %v; want %q", asked, got, err, want)
		}
	}
}
