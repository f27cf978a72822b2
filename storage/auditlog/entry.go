package auditlog

import (
	"context"
	"sync"

	"hedgehog/exchange"
)

// Channel is the way by which a request has arrived. Clients of the API identify themselves as cli or web.
type Channel string

// The channels.
const (
	CLI      Channel = "cli"
	Web      Channel = "web"
	API      Channel = "api"
	Telegram Channel = "telegram"
	Webhook  Channel = "webhook"
)

// Kind is a group of actions. Each kind has its own share of the log, so that many entries of one never displace another.
type Kind string

// The kinds.
const (
	Settings Kind = "settings" // strategies, baskets, scripts and data collection
	Safety   Kind = "safety"   // halts, risk limits and the permission to use real money
	Orders   Kind = "orders"   // manual orders and closed positions
	Signals  Kind = "signals"  // signals to baskets and portfolios
	Cluster  Kind = "cluster"  // nodes, assignments and reconciliation
	Access   Kind = "access"   // tokens and secrets; only admins see these
)

// Kinds returns all kinds.
func Kinds() []Kind { return []Kind{Settings, Safety, Orders, Signals, Cluster, Access} }

// Outcome marks a request that is not known to have succeeded.
type Outcome string

// The outcomes.
const (
	Unknown Outcome = "unknown" // it may have been carried out
	Refused Outcome = "refused" // it was refused after its entry was stored
)

// Author is the sender of a request.
type Author struct {
	Channel Channel `json:"channel"`
	// The token's name, or the Telegram user. Missing for webhooks, and while the cluster has no tokens.
	User string `json:"user,omitempty"`
}

// Entry records one request.
type Entry struct {
	Time exchange.Micros `json:"time_us"`
	Author
	Node    string   `json:"node"` // the node that received the request
	Kind    Kind     `json:"kind"`
	Action  string   `json:"action"`            // named like the command, such as "trade stop"
	Outcome Outcome  `json:"outcome,omitempty"` // missing after a success
	Changes []Change `json:"changes,omitempty"`
	Omitted int      `json:"omitted,omitempty"` // number of further changes that did not fit into the entry
}

// Change has the changed fields of one object, or of the same object in several symbols.
type Change struct {
	Symbols []string `json:"symbols,omitempty"`
	Name    string   `json:"name,omitempty"` // the book, basket, script, token or node
	Fields  []Field  `json:"fields,omitempty"`
}

// Field is a changed value, or a parameter of an action.
type Field struct {
	Name string `json:"name"`          // as in JSON, with dots between levels: assets.USDT.daily_loss
	Old  string `json:"old,omitempty"` // missing if it was not set
	New  string `json:"new,omitempty"` // missing if it is no longer set
}

// Request is a user's request in progress.
type Request struct {
	Author

	once sync.Once
	id   string
}

// ID returns the argument of its first call. The commands of a request share this id, and therefore an entry.
func (r *Request) ID(first string) string {
	r.once.Do(func() { r.id = first })
	return r.id
}

type requestKey struct{}

// WithAuthor returns the context for one request by the author.
func WithAuthor(ctx context.Context, a Author) context.Context {
	a.User = clip(a.User)
	return context.WithValue(ctx, requestKey{}, &Request{Author: a})
}

// WithoutAuthor returns a context whose changes are not recorded.
func WithoutAuthor(ctx context.Context) context.Context {
	return context.WithValue(ctx, requestKey{}, nil)
}

// RequestFrom returns the context's request, or nil if the node acts on its own.
func RequestFrom(ctx context.Context) *Request {
	r, _ := ctx.Value(requestKey{}).(*Request)
	return r
}
