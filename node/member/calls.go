package member

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"hedgehog/cluster"
	"hedgehog/node/api"
)

// Paths of the calls between members. The method that answers one stands beside the caller.
const (
	RenewPath    = "/renew"
	ProposePath  = "/propose"
	DismissPath  = "/dismiss"
	SecretPath   = "/secret"
	ChecksumPath = "/checksum"
	ReportPath   = "/report"
	RelayPath    = "/relay"
	HaltPath     = "/halt"
	RebuildPath  = "/rebuild"
)

// ErrForbidden is returned to a node that asks for what only another node may have.
var ErrForbidden = errors.New("forbidden")

func forbidden(format string, args ...any) error {
	return &refusal{text: fmt.Sprintf(format, args...), reason: ErrForbidden}
}

// MaxCall is the maximum size of the body of a call and of its answer, in bytes.
const MaxCall = 64 << 20

// maxProblem is the maximum size of an answer that explains an error.
const maxProblem = 64 << 10

// CallError is another node's refusal of a call.
type CallError struct {
	Node   string
	Status int // of HTTP
	Reason string
}

func (e *CallError) Error() string { return e.Reason }

// Is makes a call to a node that does not lead match cluster.ErrNotLeader.
func (e *CallError) Is(target error) bool {
	return target == cluster.ErrNotLeader && e.Status == http.StatusMisdirectedRequest
}

// Bytes is an answer that is sent as it is, not as JSON.
type Bytes []byte

// rpc calls other nodes, and refuses their calls that arrive too late. It is safe for concurrent use.
type rpc struct {
	client  *http.Client
	started time.Time // when this run of the node began
	now     func() time.Time
	uptimes uptimes
}

// Post sends body to a path of the named node and decodes the answer, both as JSON, unless answer is a *Bytes.
// The node does not begin to act on it after the deadline of ctx.
func (c *rpc) Post(ctx context.Context, node, path string, body, answer any) error {
	return c.call(ctx, c.doExpiring, http.MethodPost, node, path, body, answer)
}

// Query is Post for a call that does no harm if it arrives late.
func (c *rpc) Query(ctx context.Context, node, path string, body, answer any) error {
	return c.call(ctx, c.client.Do, http.MethodPost, node, path, body, answer)
}

// Get decodes the answer of the named node to a query.
func (c *rpc) Get(ctx context.Context, node, path string, answer any) error {
	return c.call(ctx, c.client.Do, http.MethodGet, node, path, nil, answer)
}

func (c *rpc) call(ctx context.Context, do func(*http.Request) (*http.Response, error), method, node, path string,
	request, answer any) (err error) {
	var content []byte
	if request != nil {
		if content, err = json.Marshal(request); err != nil {
			return fmt.Errorf("call %s%s: %w", node, path, err)
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://"+node+path, bytes.NewReader(content))
	if err != nil {
		return fmt.Errorf("call %s%s: %w", node, path, err)
	}
	passPending(r)
	response, err := do(r)
	if err != nil {
		return fmt.Errorf("call %s%s: %w", node, path, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		var p api.Problem
		if err := json.NewDecoder(io.LimitReader(response.Body, maxProblem)).Decode(&p); err != nil || p.Error == "" {
			p.Error = response.Status
		}
		return &CallError{Node: node, Status: response.StatusCode, Reason: p.Error}
	}
	body := io.LimitReader(response.Body, MaxCall)
	if raw, ok := answer.(*Bytes); ok {
		*raw, err = io.ReadAll(body)
	} else if err = json.NewDecoder(body).Decode(answer); err == nil {
		_, _ = io.Copy(io.Discard, body) // or the connection would be closed; a node that a drill kills sends no end
	}
	if err != nil {
		return fmt.Errorf("answer of %s to %s: %w", node, path, err)
	}
	return nil
}
