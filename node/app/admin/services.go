package admin

import (
	"log/slog"
	"time"

	"hedgehog/node/api/access"
	"hedgehog/node/member"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/replicated"
)

// Node has the parts of a node that the package uses.
type Node struct {
	DB      *replicated.DB
	Member  *member.Member
	Symbols *symbols.Registry
	Access  *access.Authenticator
	Now     func() time.Time
	Log     *slog.Logger
}

// Services has a type for each subject.
type Services struct {
	Audit   *Audit
	Cluster *Cluster
	Tokens  *Tokens
}

// New returns the services of a node.
func New(n Node) Services {
	return Services{
		Audit:   &Audit{db: n.DB, member: n.Member},
		Cluster: &Cluster{now: n.Now, db: n.DB, member: n.Member, symbols: n.Symbols, log: n.Log},
		Tokens:  &Tokens{now: n.Now, db: n.DB, member: n.Member, access: n.Access, log: n.Log},
	}
}
