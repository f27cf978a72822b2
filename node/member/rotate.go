package member

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// The steps of a rotation of the cluster's secret, on every node. The leader begins a step when
// all nodes have done the one before, so that at any time every node accepts what the others send.
const (
	secretAccept = "accept" // accept the new secret as well
	secretUse    = "use"    // use the new secret for everything that is sent
	secretOnly   = "only"   // accept no other secret
)

const (
	rotationTimeout = 30 * time.Second
	// rotationRetry is the time between two attempts to reach a node.
	rotationRetry = 200 * time.Millisecond
	// rotationPatience is how long a node may appear to be gone.
	rotationPatience = 2 * time.Second
	// stepTimeout is how long a node has to do a step before it is asked again.
	stepTimeout = 3 * time.Second
	// maxSecrets limits the secrets that a node accepts, which rotations leave behind that did not end.
	maxSecrets = 10
)

// SecretChange is the leader's request to do a step of a rotation.
type SecretChange struct {
	Step string `json:"step"`
	// Term is the leader's. A former leader can change nothing any more.
	Term   uint64 `json:"term"`
	Secret string `json:"secret"`
}

// AnswerSecretChange does a step of a rotation that the leader has asked for.
func (ss *Secrets) AnswerSecretChange(ctx context.Context, c SecretChange) (struct{}, error) {
	if leader, _ := ss.raft.Leader(); Caller(ctx) != leader.Name {
		return struct{}{}, forbidden("node %q changes the secret, but %q leads", Caller(ctx), leader.Name)
	}
	return struct{}{}, ss.changeSecret(c)
}

// changeSecret does a step of a rotation on this node. It can be repeated.
func (ss *Secrets) changeSecret(c SecretChange) error {
	secret, err := peer.ParseSecret(c.Secret)
	if err != nil {
		return fmt.Errorf("%w: %w", replicated.ErrInvalid, err)
	}
	if term := ss.raft.Term(); term != c.Term {
		return fmt.Errorf("%w in term %d: this node is in term %d", cluster.ErrNotLeader, c.Term, term)
	}
	ss.mu.Lock()
	defer ss.mu.Unlock()
	changed := ss.saved
	known := slices.Contains(ss.secrets, secret)
	others := slices.DeleteFunc(slices.Clone(ss.secrets), func(s peer.Secret) bool { return s == secret })
	switch {
	case c.Step == secretAccept && !known && len(others) < maxSecrets:
		changed.Secrets = append(others, secret)
	case c.Step == secretAccept && known:
		return nil
	case c.Step == secretUse && known:
		changed.Secrets = append([]peer.Secret{secret}, others...)
	case c.Step == secretOnly && known:
		changed.Secrets, changed.Invitations = []peer.Secret{secret}, nil
	default:
		return fmt.Errorf("%w: step %q of a change of the secret does not fit: %d secrets, known %t", replicated.ErrConflict, c.Step, len(ss.secrets), known)
	}
	if err := ss.updateSaved(changed); err != nil {
		return err
	}
	ss.log.Info("cluster secret changes", "step", c.Step, "file", SavedPath(ss.dataDir))
	return nil
}

// Rotate replaces the cluster's secret on all living nodes, through the leader. If it fails,
// the cluster continues and the operator has to repeat it.
func (ss *Secrets) Rotate(ctx context.Context) (api.Rotation, error) {
	leader, ok := ss.raft.Leader()
	if !ok {
		return api.Rotation{}, fmt.Errorf("%w: %w", ErrNotReady, ErrNoLeader)
	}
	if leader.Name != ss.self {
		var done api.Rotation
		return done, ss.calls.Post(ctx, leader.Name, "/api/v1/cluster/rotate-secret", struct{}{}, &done)
	}
	if !ss.rotating.TryLock() {
		return api.Rotation{}, fmt.Errorf("%w: the secret is being replaced already", replicated.ErrConflict)
	}
	defer ss.rotating.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rotationTimeout)
	defer cancel()
	defer context.AfterFunc(ss.committing, cancel)()
	secret, err := peer.NewSecret()
	if err != nil {
		return api.Rotation{}, err
	}
	r := rotation{Secrets: ss, term: ss.raft.Term(), secret: secret, members: make(map[string]bool)}
	if err := r.run(ctx); err != nil {
		return api.Rotation{}, fmt.Errorf("%w: the old secret is still valid on some nodes: run the command again: %w", replicated.ErrConflict, err)
	}
	done := api.Rotation{Nodes: slices.Sorted(maps.Keys(r.members)), Missing: []string{}}
	for _, name := range slices.Sorted(maps.Keys(ss.state().Members)) {
		if !r.members[name] {
			done.Missing = append(done.Missing, name)
		}
	}
	ss.log.Info("cluster secret replaced", "nodes", done.Nodes, "missing", done.Missing)
	return done, nil
}

// rotation is a rotation that this node leads.
type rotation struct {
	*Secrets
	term   uint64
	secret peer.Secret
	// members have accepted the secret.
	members map[string]bool
}

func (r *rotation) run(ctx context.Context) error {
	if err := r.raft.VerifyLeader(ctx); err != nil {
		return err
	}
	// All members are asked first, since a node that has just started can appear to be gone for a
	// moment. Nodes that start meanwhile get the secret as well.
	for next := slices.Collect(maps.Keys(r.state().Members)); len(next) > 0; next = r.livingWithout() {
		reached, err := r.each(ctx, next, secretAccept)
		if err != nil {
			return err
		}
		for _, name := range reached {
			r.members[name] = true
		}
	}
	for _, step := range []string{secretUse, secretOnly} {
		reached, err := r.each(ctx, slices.Collect(maps.Keys(r.members)), step)
		if err != nil {
			return err
		}
		maps.DeleteFunc(r.members, func(name string, _ bool) bool { return !slices.Contains(reached, name) })
	}
	return nil
}

// livingWithout returns the living nodes that have not accepted the secret.
func (r *rotation) livingWithout() []string {
	var names []string
	for _, p := range r.peers() {
		if !r.members[p.Name] {
			names = append(names, p.Name)
		}
	}
	return names
}

// each has the nodes do a step, in parallel. It tries again until a node has done it or is
// gone, and returns those that have done it.
func (r *rotation) each(ctx context.Context, nodes []string, step string) (reached []string, err error) {
	change := SecretChange{Step: step, Term: r.term, Secret: r.secret.Text()}
	errs := make([]error, len(nodes))
	var running sync.WaitGroup
	for i, name := range nodes {
		running.Go(func() { errs[i] = r.ask(ctx, name, change) })
	}
	running.Wait()
	for i, name := range nodes {
		if errs[i] == nil {
			reached = append(reached, name)
		} else if !errors.Is(errs[i], errGone) {
			err = errors.Join(err, fmt.Errorf("node %s: %w", name, errs[i]))
		}
	}
	return reached, err
}

// errGone is returned for a node that is no longer alive.
var errGone = errors.New("the node is gone")

func (r *rotation) ask(ctx context.Context, name string, change SecretChange) error {
	seen := r.now()
	for {
		var err error
		if name == r.self {
			err = r.changeSecret(change)
		} else {
			attempt, cancel := context.WithTimeout(ctx, stepTimeout)
			err = r.calls.Post(attempt, name, SecretPath, change, new(struct{}))
			cancel()
		}
		if err == nil {
			return nil
		}
		if r.raft.Term() != r.term {
			return fmt.Errorf("%w any more: %w", consensus.ErrNotLeader, err)
		}
		if exchange.Sleep(ctx, rotationRetry) != nil {
			return err
		}
		if slices.ContainsFunc(r.peers(), func(p cluster.Peer) bool { return p.Name == name }) {
			seen = r.now()
		} else if r.now().Sub(seen) > rotationPatience {
			return errGone
		}
	}
}
