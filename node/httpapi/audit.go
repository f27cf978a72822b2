package httpapi

import (
	"context"
	"net/http"

	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/app/admin"
	"hedgehog/storage/auditlog"
)

// authorOf returns the author of a request to the API.
func authorOf(r *http.Request, caller access.Caller) auditlog.Author {
	a := auditlog.Author{Channel: auditlog.API, User: caller.Name}
	switch {
	case caller.Kind == access.WithSession, r.Header.Get("Origin") != "":
		a.Channel = auditlog.Web
	case r.UserAgent() == api.CLIAgent:
		a.Channel = auditlog.CLI
	}
	return a
}

// act is send for an action that no replicated command describes; see admin.Recorded.
func act[B, A any](srv *Server, kind auditlog.Kind, action string, do func(context.Context, B) (A, error)) call {
	return send(admin.Recorded(srv.app.Audit, kind, action, do))
}

// noBody adapts a method without a request to send and act.
func noBody[A any](do func(context.Context) (A, error)) func(context.Context, none) (A, error) {
	return func(ctx context.Context, _ none) (A, error) { return do(ctx) }
}
