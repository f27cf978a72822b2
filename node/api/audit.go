package api

import (
	"context"
	"net/url"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/storage/auditlog"
)

// CLIAgent is the User-Agent by which the audit log recognizes the command line.
const CLIAgent = "hedgehog-cli"

// SetUserAgent sets the User-Agent header. It must be called before the first request.
func (c *Client) SetUserAgent(agent string) { c.agent = agent }

// AuditEntry records a user's request that has changed something: GET /audit.
type AuditEntry struct {
	Number int64 `json:"number"` // rises from entry to entry, and is the same on all nodes
	auditlog.Entry
	By    string   `json:"by"`    // the user and channel as text
	Lines []string `json:"lines"` // the changes as text
	// The same lines in the terms of the web UI and the commands, such as "storing candles on". The wording can change.
	Description []string `json:"description,omitempty"`
}

// AuditQuery selects entries of the audit log: GET /audit.
type AuditQuery struct {
	// Words that an entry must contain, such as a symbol and a field. Case, hyphens, slashes and underscores are ignored.
	Search string `query:"search"`
	By     string `query:"by"` // a token's name, a Telegram user or a channel
	// Kinds, separated by commas: settings, safety, orders, signals, cluster or access. All by default.
	Kind string `query:"kind"`
	// Return only rows from this time on, in microseconds since the Unix epoch.
	SinceUS exchange.Micros `query:"since_us" default:"0" minimum:"0" maximum:"4611686018427387904"`
	// Maximum number of rows. The newest are returned.
	Limit int `query:"limit" default:"100" minimum:"1" maximum:"10000"`
	Page
}

// AuditLog returns entries of the audit log, newest first.
func (c *Client) AuditLog(ctx context.Context, q AuditQuery) ([]AuditEntry, error) {
	return get[[]AuditEntry](ctx, c, "/audit", q.addTo(url.Values{
		"search": {q.Search}, "by": {q.By}, "kind": {q.Kind}, "since_us": {strconv.FormatInt(int64(q.SinceUS), 10)}, "limit": {strconv.Itoa(q.Limit)},
	}))
}
