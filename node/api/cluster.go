package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/exchange"
)

// ClusterStatus is the state of the cluster from one node's point of view: GET /cluster.
type ClusterStatus struct {
	Node   string `json:"node"`   // the node that responded
	Leader string `json:"leader"` // name of the Raft leader, empty if none is known
	Term   uint64 `json:"term"`
	// Whether the node is in contact with a leader that has a majority of the voters. Without one, it accepts no changes and places no orders.
	Quorum bool `json:"quorum"`
	// Whether the node has no quorum while other nodes have one, or may have one. What it shows may then be outdated.
	Isolated bool          `json:"isolated,omitempty"`
	Nodes    []ClusterNode `json:"nodes"`
	// Id of the cluster. It is absent until the node has joined one.
	ClusterID string `json:"cluster_id,omitempty"`
	// How many more nodes may fail at the same time, whichever they are, before trading stops. It considers the nodes' disks,
	// and whether they reach each other and the exchange.
	FailureTolerance int `json:"failure_tolerance"`
	// The nodes without which trading would stop.
	Needed []string `json:"needed,omitempty"`
}

// Voters returns the number of voters that are alive and not excluded, and the number of all voters.
func (s ClusterStatus) Voters() (alive, all int) {
	for _, n := range s.Nodes {
		if n.Role == RoleLeader || n.Role == RoleVoter {
			all++
			if n.State == StateAlive && !n.Excluded {
				alive++
			}
		}
	}
	return alive, all
}

// FaultsMakeNeeded reports whether trading would stop without a node because others have faults. A node that is starting or has
// no API key does not count as faulty.
func (s ClusterStatus) FaultsMakeNeeded(name string) bool {
	return slices.Contains(s.Needed, name) && slices.ContainsFunc(s.Nodes, func(n ClusterNode) bool {
		return slices.ContainsFunc(n.Faults, func(f NodeFault) bool { return f.Kind != "account" })
	})
}

// SpareVoters returns how many more voters are alive than a quorum needs.
func (s ClusterStatus) SpareVoters() int {
	alive, all := s.Voters()
	if !s.Quorum {
		return 0
	}
	return max(0, alive-(all/2+1))
}

// WithoutStaleLeader returns the status with no leader if there is no quorum. Raft remembers the last one for a moment.
func (s ClusterStatus) WithoutStaleLeader() ClusterStatus {
	if s.Quorum {
		return s
	}
	s.Leader, s.Nodes = "", slices.Clone(s.Nodes)
	for i, n := range s.Nodes {
		if n.Role == RoleLeader {
			s.Nodes[i].Role = RoleVoter
		}
	}
	return s
}

// NodeState is the state of a node as gossip sees it.
type NodeState string

// The states of a node.
const (
	StateAlive  NodeState = "alive"
	StateFailed NodeState = "failed"
	StateLeft   NodeState = "left"
)

// RaftRole is the role of a node in the Raft group.
type RaftRole string

// The Raft roles of a node.
const (
	RoleLeader   RaftRole = "leader"
	RoleVoter    RaftRole = "voter"
	RoleNonVoter RaftRole = "non-voter"
	RoleNone     RaftRole = "none" // not a member of the Raft group
)

// ClusterNode is a node of the cluster.
type ClusterNode struct {
	Name          string          `json:"name"`
	State         NodeState       `json:"state"`
	Role          RaftRole        `json:"role"`
	Version       string          `json:"version"`
	Release       string          `json:"release,omitempty"` // such as 0.16, if the version names the commit of the last release
	Zone          string          `json:"zone,omitempty"`
	Weight        int             `json:"weight"`
	Draining      bool            `json:"draining"`
	Address       string          `json:"address"` // address for gossip
	Peer          string          `json:"peer"`    // address for TLS connections between nodes
	HTTP          string          `json:"http"`    // URL of the API
	SinceUS       exchange.Micros `json:"since_us"`
	UptimeSeconds int64           `json:"uptime_seconds"`
	ActiveSymbols int             `json:"active_symbols"` // number of symbols that the node owns
	// Why a living node cannot do all of its work, the most severe first. It is absent for a healthy node.
	Faults []NodeFault `json:"faults,omitempty"`
	// Whether the node counts toward no quorum although it is alive. faults has the reason.
	Excluded bool `json:"excluded,omitempty"`
}

// NodeFault is a reason why a node cannot do all of its work.
type NodeFault struct {
	// account, key, exchange, stalled, directory, stuck, behind, stream, database, disk or unstable for the node's health;
	// network for a broken connection with another node; refused, rejoining, replica or silent for an excluded node.
	Kind string `json:"kind"`
	Text string `json:"text"`
}

// ClusterSymbol is the assignment of a symbol: GET /cluster/symbols.
type ClusterSymbol struct {
	Symbol  string          `json:"symbol"`
	Node    string          `json:"node"` // owner of the symbol, empty if there is none yet
	Epoch   uint64          `json:"epoch"`
	SinceUS exchange.Micros `json:"since_us"`       // when the symbol was assigned to its owner
	Next    string          `json:"next,omitempty"` // next owner, during a handover
	Pin     string          `json:"pin,omitempty"`  // the node that the symbol is pinned to
	Weight  int             `json:"weight"`
	Active  bool            `json:"active"` // false if the symbol has been unassigned
}

// AssignRequest assigns symbols to nodes, or unassigns them: POST /cluster/assign.
type AssignRequest struct {
	// Names, or patterns with * and ? that match symbols of the exchange. Only a pattern that ends with .P matches perpetuals.
	// all assigns every spot symbol, or unassigns every symbol.
	Symbols []string `json:"symbols,omitempty" value:"symbol"`
	All     bool     `json:"all,omitempty"`
	// New owner. Other symbols make room, and the response comes after the move, or after ten seconds. If it is empty, the
	// cluster chooses one for each symbol.
	Node string `json:"node,omitempty"`
	// Expected load of each symbol relative to others. 0 keeps the present weight, which is 1 by default.
	Weight int `json:"weight,omitempty"`
	// Remove the symbols from their owners. Their settings are kept.
	Unassign bool `json:"unassign,omitempty"`
	DryRun   bool `json:"dry_run,omitempty"` // return the moves without making them
}

// PinRequest pins symbols to a node: POST /cluster/pin. An empty node unpins them.
type PinRequest struct {
	Symbols []string `json:"symbols" value:"symbol"`
	Node    string   `json:"node"`
	DryRun  bool     `json:"dry_run,omitempty"` // return the moves without making them
}

// NodeRequest names the node to change: POST /cluster/drain, /undrain, /remove, /readmit and /transfer-leader. For the
// last an empty name lets the cluster choose the new leader.
type NodeRequest struct {
	Node   string `json:"node"`
	DryRun bool   `json:"dry_run,omitempty"` // return the moves without making them
}

// Plan lists the symbols that a change moves. It is the response to every POST request below /cluster.
type Plan struct {
	Symbols []string `json:"symbols,omitempty"` // the symbols that the request selected
	Moves   []Move   `json:"moves"`             // the resulting changes of ownership
	Forecast
}

// Move is a change of a symbol's owner. from is empty if it had none, to if it gets none.
type Move struct {
	Symbol string `json:"symbol"`
	From   string `json:"from"`
	To     string `json:"to"`
}

// ClusterEvent is an entry of the cluster's event log: GET /cluster/events.
type ClusterEvent struct {
	TimeUS exchange.Micros `json:"time_us"`
	// leader, member, owner, rules, quorum or change. rules is a change of a symbol at the exchange.
	Kind   string `json:"kind"`
	Node   string `json:"node,omitempty"`
	Symbol string `json:"symbol,omitempty"`
	Text   string `json:"text"`
}

// MaxInviteUses is how many machines can join with one token.
const MaxInviteUses = 20

// InviteRequest asks for a join token: POST /cluster/invite.
type InviteRequest struct {
	// How many machines can join with the token.
	Uses int `json:"uses" minimum:"1" maximum:"20"`
	// When the token expires, at most a day from now.
	ExpiresUS exchange.Micros `json:"expires_us"`
}

// Invitation is a new join token: the response to POST /cluster/invite.
type Invitation struct {
	Token     string          `json:"token"` // the argument of hedgehog join
	Uses      int             `json:"uses" minimum:"1" maximum:"20"`
	ExpiresUS exchange.Micros `json:"expires_us"`
}

// Rotation is the result of a replacement of the cluster's secret: POST /cluster/rotate-secret.
type Rotation struct {
	// The nodes that have the new secret.
	Nodes []string `json:"nodes"`
	// Members that were down. They have to join again with a token.
	Missing []string `json:"missing"`
}

// Cluster returns the state of the cluster from the node's point of view.
func (c *Client) Cluster(ctx context.Context) (ClusterStatus, error) {
	return get[ClusterStatus](ctx, c, "/cluster", nil)
}

// ClusterSymbols returns the assignments of symbols. If all is set, they include symbols
// that have been unassigned.
func (c *Client) ClusterSymbols(ctx context.Context, all bool) ([]ClusterSymbol, error) {
	return get[[]ClusterSymbol](ctx, c, "/cluster/symbols", url.Values{"all": {strconv.FormatBool(all)}})
}

// ClusterEvents returns the latest events that the node has seen, oldest first.
func (c *Client) ClusterEvents(ctx context.Context, limit int, page Page) ([]ClusterEvent, error) {
	return get[[]ClusterEvent](ctx, c, "/cluster/events", page.addTo(url.Values{"limit": {strconv.Itoa(limit)}}))
}

// Assign assigns symbols to nodes, or unassigns them.
func (c *Client) Assign(ctx context.Context, r AssignRequest) (Plan, error) {
	return post[Plan](ctx, c, "/cluster/assign", r)
}

// Pin pins symbols to a node, or unpins them.
func (c *Client) Pin(ctx context.Context, r PinRequest) (Plan, error) {
	return post[Plan](ctx, c, "/cluster/pin", r)
}

// ChangeNode performs an action on a node: drain, undrain, remove, readmit or
// transfer-leader.
func (c *Client) ChangeNode(ctx context.Context, action string, r NodeRequest) (Plan, error) {
	return post[Plan](ctx, c, "/cluster/"+action, r)
}

// Invite creates a join token.
func (c *Client) Invite(ctx context.Context, r InviteRequest) (Invitation, error) {
	return post[Invitation](ctx, c, "/cluster/invite", r)
}

// RotateSecret replaces the cluster's secret.
func (c *Client) RotateSecret(ctx context.Context) (Rotation, error) {
	return post[Rotation](ctx, c, "/cluster/rotate-secret", nil)
}

// Rebalance distributes the symbols evenly over the nodes. It may move many symbols.
func (c *Client) Rebalance(ctx context.Context, dryRun bool) (Plan, error) {
	return fetch[Plan](ctx, c, http.MethodPost, "/cluster/rebalance", url.Values{"dry_run": {strconv.FormatBool(dryRun)}}, nil)
}

// PortCheck reports whether a node reaches a port of another one: GET /cluster/ports.
type PortCheck struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Port    string `json:"port"`    // such as UDP 7946
	Address string `json:"address"` // HOST:PORT
	Open    bool   `json:"open"`    // for UDP: the answer came within the time that the profile allows
	// The time to connect, in microseconds. Only the check of an open TCP port for gossip has it.
	RoundTripUS int64 `json:"round_trip_us,omitempty"`
	// The profile of the node that has tried the port.
	Profile string `json:"profile,omitempty"`
}

// Ports has every node try the ports of all others. It takes up to ten seconds.
func (c *Client) Ports(ctx context.Context) ([]PortCheck, error) {
	return get[[]PortCheck](ctx, c, "/cluster/ports", nil)
}

// DrillRequest kills the process of a node: POST /drill.
type DrillRequest struct {
	Node string `json:"node"`
	// Allows it although the cluster trades with real money.
	RealMoney bool `json:"real_money,omitempty"`
	// Allows it although systemd does not start the node again.
	RestartByHand bool `json:"restart_by_hand,omitempty"`
}

// Drill kills the process of a node.
func (c *Client) Drill(ctx context.Context, r DrillRequest) (Plan, error) {
	return post[Plan](ctx, c, "/drill", r)
}

// MissingHeader is the response header that lists the nodes whose data is missing
// because they did not respond, separated by commas.
const MissingHeader = "Hedgehog-Missing"
