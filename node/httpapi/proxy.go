package httpapi

import (
	"net/http"
	"regexp"
	"strings"

	"hedgehog/node/api"
)

// withForwardedHost gives a request the host to which the browser has sent it, if a proxy has replaced that. The checks
// of a request's origin compare the two. Pages of other sites cannot make a browser send the header, and a request with it
// never counts as local.
func withForwardedHost(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if first, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Host"), ","); first != "" {
			r = r.Clone(r.Context())
			r.Host = strings.TrimSpace(first)
		}
		next.ServeHTTP(w, r)
	})
}

// validCookiePath matches paths with the characters that a cookie's path can have, which exclude the semicolon.
var validCookiePath = regexp.MustCompile(`^/[!-:<-~]{0,200}$`)

// cookiePath returns the path of the session cookie that a request asks for.
func cookiePath(r *http.Request) (string, error) {
	var q api.SessionQuery
	switch err := api.ReadQuery(r.URL.Query(), &q); {
	case err != nil:
		return "", badRequest("%v", err)
	case q.Path == "":
		return "/", nil
	case !validCookiePath.MatchString(q.Path):
		return "", badRequest("path %.50q: want the web UI's path, such as /bot1/", q.Path)
	default:
		return q.Path, nil
	}
}
