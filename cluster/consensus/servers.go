package consensus

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// Server is a member of the group. A server that is not a Voter replicates the log, but
// does not vote.
type Server struct {
	Name string
	// Directory is the id of the node's data directory. A node that returns with another one is another server: it has
	// none of the votes and entries of the former. It is empty for a server that is known by its name alone.
	Directory string
	Address   string // host:port of its Raft
	Voter     bool
}

// id returns the id by which the library knows the server.
func (s Server) id() raft.ServerID {
	if s.Directory == "" {
		return raft.ServerID(s.Name)
	}
	return raft.ServerID(s.Name + "/" + s.Directory)
}

// serverOf is the inverse of Server.id.
func serverOf(id raft.ServerID, address raft.ServerAddress, voter bool) Server {
	name, directory, _ := strings.Cut(string(id), "/")
	return Server{Name: name, Directory: directory, Address: string(address), Voter: voter}
}

// Servers returns the members of the group, sorted by name. The latest change may not
// be committed yet.
func (c *Consensus) Servers() []Server {
	r := c.running()
	if r == nil {
		return nil
	}
	return c.servers(r)
}

func (c *Consensus) servers(r *raft.Raft) []Server {
	future := r.GetConfiguration() // answered at once
	if future.Error() != nil {
		return nil
	}
	return servers(future.Configuration())
}

// servers converts the library's configuration to a list of servers, sorted by name.
func servers(conf raft.Configuration) []Server {
	list := make([]Server, len(conf.Servers))
	for i, s := range conf.Servers {
		list[i] = serverOf(s.ID, s.Address, s.Suffrage == raft.Voter)
	}
	slices.SortFunc(list, func(a, b Server) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// configuration converts servers to the library's configuration.
func configuration(servers []Server) raft.Configuration {
	var conf raft.Configuration
	for _, s := range servers {
		suffrage := raft.Nonvoter
		if s.Voter {
			suffrage = raft.Voter
		}
		conf.Servers = append(conf.Servers, raft.Server{Suffrage: suffrage, ID: s.id(), Address: raft.ServerAddress(s.Address)})
	}
	return conf
}

// validateServers returns an error if servers cannot form a group.
func validateServers(servers []Server) error {
	names, addresses := make(map[string]bool), make(map[string]string)
	voters := 0
	for _, s := range servers {
		switch {
		case s.Name == "":
			return fmt.Errorf("server at %q has no name", s.Address)
		case s.Address == "":
			return fmt.Errorf("server %s has no address", s.Name)
		case names[s.Name]:
			return fmt.Errorf("server %s is named twice", s.Name)
		case addresses[s.Address] != "":
			return fmt.Errorf("servers %s and %s have the same address %s", addresses[s.Address], s.Name, s.Address)
		}
		names[s.Name], addresses[s.Address] = true, s.Name
		if s.Voter {
			voters++
		}
	}
	if voters == 0 {
		return fmt.Errorf("no voter among the servers")
	}
	return nil
}

func hasOtherVoter(servers []Server, self string) bool {
	return slices.ContainsFunc(servers, func(s Server) bool { return s.Voter && s.Name != self })
}

func isOnlyVoter(servers []Server, id raft.ServerID) bool {
	return len(servers) > 0 && !slices.ContainsFunc(servers, func(s Server) bool { return s.Voter && s.id() != id })
}

// SetServers changes the members of the group to want, one committed step at a time.
// See nextStep for the order. New voters get their vote once they have caught up with
// the log. SetServers returns nil when the group is as wanted. If ctx is done first,
// the error says what SetServers was waiting for, and the steps made so far remain.
// Only one call runs at a time; others wait.
//
// If this node itself loses its vote, it transfers leadership after all other steps and
// returns ErrNotLeader. The new leader must then finish the change.
func (c *Consensus) SetServers(ctx context.Context, want []Server) error {
	if err := validateServers(want); err != nil {
		return fmt.Errorf("set servers: %w", err)
	}
	select {
	case c.serversLock <- struct{}{}:
		defer func() { <-c.serversLock }()
	case <-ctx.Done():
		return fmt.Errorf("set servers: %w", ctx.Err())
	}
	var known uint64    // log index from which on a server knows the present members
	var promoted string // the server promoted last, until it knows that it is a voter
	for {
		r := c.running()
		if r == nil {
			return fmt.Errorf("set servers: %w", ErrStopped)
		}
		changed := c.acks.watch()
		now := c.leadership(r)
		if !now.Leading {
			return fmt.Errorf("set servers: %w", c.notLeader(r))
		}
		if known == 0 {
			known = r.LastIndex()
		}
		healthy := c.caughtUp(now.Term, known)
		next := nextStep(c.servers(r), want, c.config.Name, healthy)
		if promoted != "" && !healthy[promoted] {
			next = step{stepWait, Server{Name: promoted}}
		}
		switch next.kind {
		case stepDone:
			return nil
		case stepWait:
			select {
			case <-changed:
			case <-ctx.Done():
				return fmt.Errorf("set servers: %s: %w", next, ctx.Err())
			case <-c.stopped:
				return fmt.Errorf("set servers: %s: %w", next, ErrStopped)
			}
		case stepAdd:
			if err := c.shortenReplay(ctx, r); err != nil {
				return fmt.Errorf("set servers: %s: %w", next, err)
			}
			fallthrough
		default:
			index, err := c.applyStep(ctx, next)
			if err != nil {
				return fmt.Errorf("set servers: %s: %w", next, err)
			}
			if known = index; next.kind == stepPromote {
				promoted = next.server.Name
			}
		}
	}
}

// applyStep makes one step, waits until it is committed, and returns its log index.
func (c *Consensus) applyStep(ctx context.Context, s step) (uint64, error) {
	if s.kind == stepTransfer {
		if err := c.TransferLeadership(ctx, s.server.Name); err != nil {
			return 0, err
		}
		return 0, &NotLeaderError{}
	}
	id, address := s.server.id(), raft.ServerAddress(s.server.Address)
	future, err := c.call(ctx, func(r *raft.Raft, timeout time.Duration) raft.Future {
		switch s.kind {
		case stepAdd:
			return r.AddNonvoter(id, address, 0, timeout)
		case stepPromote:
			return r.AddVoter(id, address, 0, timeout)
		case stepDemote:
			return r.DemoteVoter(id, 0, timeout)
		default:
			return r.RemoveServer(id, 0, timeout)
		}
	})
	if err != nil {
		return 0, err
	}
	c.acks.notify() // the transport may be waiting for a server that has been removed
	c.log.Info("raft membership changed", "change", s.kind.String(), "member", s.server.Name, "address", s.server.Address)
	return future.(raft.IndexFuture).Index(), nil
}

// caughtUp returns the peers that have recently responded to this node as the leader of
// term, and that have the log up to the index known. A voter without the latest
// configuration entry may refuse to vote, which could cost the quorum.
func (c *Consensus) caughtUp(term, known uint64) map[string]bool {
	since := time.Now().Add(-2 * c.config.Timing.Heartbeat)
	peers := c.acks.peersWhere(func(a ack) bool {
		return a.term == term && a.at.After(since) && a.lastLog >= known
	})
	peers[c.config.Name] = true
	return peers
}
