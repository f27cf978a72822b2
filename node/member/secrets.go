package member

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/peer"
)

// Secrets keeps a node's Saved, and makes its ports use the secrets and invitations in it. It admits machines with a join token, and
// replaces the cluster's secret. Its methods are safe for concurrent use after open.
type Secrets struct {
	self, dataDir string
	loopbackOnly  bool
	settings      map[string]string // for machines that join
	now           func() time.Time
	calls         *rpc
	state         func() *cluster.State
	peers         func() []cluster.Peer
	claims        func() peer.Claims
	meet          func(peer.Remote) error
	change        proposer
	committing    context.Context // ends when the node can commit nothing any more
	log           *slog.Logger

	// These need the secret, so they are set after open.
	address string // of the port, as other nodes know it
	port    Port
	gossip  Gossip
	raft    Consensus

	mu      sync.Mutex // guards what follows
	saved   Saved
	secrets []peer.Secret // the first is used, the others are accepted

	rotating sync.Mutex // held while this node replaces the cluster's secret
}

// open reads what the node has stored, and returns the secret to use. A stored secret replaces the configured one.
func (ss *Secrets) open(configured peer.Secret) (_ peer.Secret, err error) {
	if ss.saved, err = ReadSaved(ss.dataDir); err != nil {
		return configured, err
	}
	ss.secrets = ss.saved.Secrets
	if len(ss.secrets) == 0 {
		ss.secrets = []peer.Secret{configured}
	} else if !slices.Contains(ss.secrets, configured) {
		ss.log.Info("the configured cluster secret is not used: the data directory has a newer one", "file", SavedPath(ss.dataDir))
	}
	return ss.secrets[0], nil
}

// updateSaved stores the changed copy of what the node has stored, and then uses it. ss.mu
// must be locked.
func (ss *Secrets) updateSaved(changed Saved) error {
	if err := changed.Write(ss.dataDir); err != nil {
		return err
	}
	ss.saved = changed
	if len(changed.Secrets) > 0 {
		ss.secrets = changed.Secrets
	}
	return ss.useSecrets()
}

// certify gives the port new certificates with the node's present claims.
func (ss *Secrets) certify() error {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	return ss.useSecrets()
}

// useSecrets makes the ports use the secrets and the open invitations. ss.mu must be locked.
func (ss *Secrets) useSecrets() error {
	now := ss.now()
	var members, guests []peer.Identity
	var keys [][]byte
	for _, secret := range ss.secrets {
		id, err := peer.NewMemberIdentity(secret, ss.self, now, ss.claims(), ss.meet)
		if err != nil {
			return err
		}
		members, keys = append(members, id.WithClock(ss.now)), append(keys, secret.GossipKey())
	}
	for _, i := range ss.saved.Invitations {
		if !i.IsOpen(now) {
			continue
		}
		id, err := i.Identity(ss.self)
		if err != nil {
			return err
		}
		guests = append(guests, id)
	}
	ss.port.SetIdentities(members, guests)
	return ss.gossip.SetKeys(keys)
}

// saveMembers stores the addresses of the other nodes, so that this one finds them after a restart.
func (ss *Secrets) saveMembers() error {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	removed := ss.state().Removed
	members := make(map[string]string)
	for name, address := range ss.saved.Members {
		if !removed[name] {
			members[name] = address
		}
	}
	for _, other := range ss.gossip.Members() {
		if other.Name != ss.self && !removed[other.Name] {
			members[other.Name] = other.Address
		}
	}
	if maps.Equal(members, ss.saved.Members) {
		return nil
	}
	changed := ss.saved
	changed.Members = members
	if err := changed.Write(ss.dataDir); err != nil {
		return err
	}
	ss.saved = changed
	return nil
}

// stored returns what the node has stored. Its maps and slices must not be changed.
func (ss *Secrets) stored() Saved {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	return ss.saved
}

// saveSuccessor stores a successor, unless the node knows one of the same or a later generation.
func (ss *Secrets) saveSuccessor(s successor) error {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	if known := ss.saved.successor; known != nil && known.Generation >= s.Generation {
		return nil
	}
	ss.saved.successor = &s
	return ss.saved.Write(ss.dataDir)
}
