package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api/access"
	"hedgehog/node/member"
	"hedgehog/storage/atomicfile"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

const (
	// partialFile exists in the data directory from a start without the cluster's state until the node has caught up.
	partialFile = "catching-up"
	// changeWait is how long a change waits for the node to catch up. It covers an election.
	changeWait = 10 * time.Second
	// briefWait is the same for other requests. Senders of signals give up after three seconds.
	briefWait = 2 * time.Second
	// catchUpPause is the time after a failed attempt to catch up.
	catchUpPause = 1013 * time.Millisecond
)

// catchUp decides how far a node trusts its own copy of the tokens and secrets until it has caught up with a leader:
//
//   - A node that has joined or is rebuilt has a partial state. It replays the past, in which there were no tokens, or tokens
//     that have been revoked since. It refuses all requests, also after a restart.
//   - A node that has only restarted may have missed changes. Its owner needs it most when there is no leader, so it answers
//     reads and takes halts. Other changes wait.
type catchUp struct {
	path    string // of partialFile
	joining bool
	member  *member.Member
	auth    *access.Authenticator
	log     *slog.Logger
	done    chan struct{} // closed when the node has caught up

	mu      sync.Mutex // guards what follows
	begun   bool
	partial bool
	tokens  []access.Token
}

// setTokens takes the tokens of a new state. The first call comes before Raft runs.
func (c *catchUp) setTokens(s replicated.ClusterState, tokens []access.Token) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.begun {
		if c.partial, err = c.markPartial(s); err != nil {
			return fmt.Errorf("note that the node has to catch up: %w", err)
		}
		c.begun = true
		if !c.partial && !c.joining && len(s.Members) < 2 { // no other node can have changed anything
			close(c.done)
		}
	}
	c.tokens = tokens
	if c.partial {
		tokens = nil
	}
	c.auth.SetTokens(tokens, !c.partial)
	return nil
}

// markPartial reports whether the state with which the node starts is partial, and stores that for the next start.
func (c *catchUp) markPartial(s replicated.ClusterState) (bool, error) {
	if _, err := os.Stat(c.path); !errors.Is(err, fs.ErrNotExist) {
		return true, err
	}
	if s.Index > 0 || c.member.Founding() {
		return false, nil
	}
	return true, atomicfile.WriteDurably(c.path, func(io.Writer) error { return nil })
}

// CatchUp opens the API once the node has applied all that was committed before its start. It returns then, or when ctx ends.
func (srv *Server) CatchUp(ctx context.Context) error {
	c := srv.catchUp
	if c.isDone() {
		return nil
	}
	for c.applyCommitted(ctx) != nil {
		if err := exchange.Sleep(ctx, catchUpPause); err != nil {
			return err
		}
	}
	if err := os.Remove(c.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.log.Error("file not removed; after a restart, the API will wait for a leader", "error", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partial = false
	c.auth.SetTokens(c.tokens, true)
	close(c.done)
	return nil
}

// applyCommitted commits a command without an effect, which leaders of the previous release know too, and waits until the node
// has loaded the state after it.
func (c *catchUp) applyCommitted(ctx context.Context) error {
	result, err := c.member.Propose(ctx, replicated.Command{Upgrade: &replicated.UpgradeChange{Version: strategy.Oldest}})
	for changed := c.member.Changed(); err == nil && c.member.State().Index < result.Index; changed = c.member.Changed() {
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return err
}

func (c *catchUp) isDone() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

func (c *catchUp) isPartial() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.partial
}

// await returns member.ErrNotReady unless the node catches up in time.
func (c *catchUp) await(ctx context.Context, timeout time.Duration) error {
	if c.isDone() {
		return nil
	}
	if c.member.State().Index == 0 && !c.member.Raft().Quorum {
		return fmt.Errorf("%w: the node is joining a cluster; %s", member.ErrNotReady, c.member.Waiting())
	}
	select {
	case <-c.done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(timeout):
	}
	if !c.member.Raft().Quorum {
		return fmt.Errorf("%w: %w", member.ErrNotReady, member.ErrNoLeader)
	}
	return fmt.Errorf("%w: it is behind the cluster, and cannot check access until it has caught up: use another node", member.ErrNotReady)
}

// withoutLeader has the beginnings of the paths whose changes a restarted node takes at once: halts, and what concerns only that node.
var withoutLeader = []string{"halt", "scripts/check", "previews", "backtests", "searches", "history"}

// guard returns the handler of an endpoint, which first waits until the node can check the caller's access.
func (c *catchUp) guard(e endpoint) handler {
	method, path, _ := strings.Cut(e.pattern, " ")
	if e.role == access.None && method != http.MethodPost { // a login checks a token too
		return e.handle
	}
	exempt := func(prefix string) bool { return strings.HasPrefix(path, "/api/v1/"+prefix) }
	changes := method != http.MethodGet && e.role.Allows(access.Trade) && !slices.ContainsFunc(withoutLeader, exempt)
	timeout := briefWait
	if changes && !strings.HasSuffix(path, "/signals") {
		timeout = changeWait
	}
	return func(w http.ResponseWriter, r *http.Request) error {
		if changes || c.isPartial() {
			if err := c.await(r.Context(), timeout); err != nil {
				return err
			}
		}
		return e.handle(w, r)
	}
}
