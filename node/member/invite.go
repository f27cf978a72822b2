package member

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/cluster/invite"
	"hedgehog/storage/replicated"
)

const (
	// maxInvitations limits how many invitations of a node are open at a time.
	maxInvitations = 20
	// maxClockDifference is by how much the clock of a new machine may differ from this one's.
	// Nodes tolerate a day, but times in logs and queries would be wrong.
	maxClockDifference = time.Minute
)

// Invite creates a join token for uses machines, valid until expires.
func (ss *Secrets) Invite(uses int, expires time.Time) (invite.Token, error) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	if ss.loopbackOnly {
		return invite.Token{}, fmt.Errorf("%w: this node only accepts nodes on its own machine: stop it, run 'hedgehog cluster init' there, and start it again", replicated.ErrConflict)
	}
	changed := ss.saved
	changed.Invitations = ss.openInvitations()
	if len(changed.Invitations) >= maxInvitations {
		return invite.Token{}, fmt.Errorf("%w: %d join tokens are open already: wait until one expires", replicated.ErrConflict, maxInvitations)
	}
	invitation, token := invite.New(ss.address, uses, expires)
	changed.Invitations = append(changed.Invitations, invitation)
	if err := ss.updateSaved(changed); err != nil {
		return invite.Token{}, err
	}
	ss.log.Info("join token created", "uses", uses, "expires", expires)
	return token, nil
}

// openInvitations returns a new list of the invitations that can still be used.
func (ss *Secrets) openInvitations() []invite.Invitation {
	now := ss.now()
	return slices.DeleteFunc(slices.Clone(ss.saved.Invitations), func(i invite.Invitation) bool { return !i.IsOpen(now) })
}

// admit answers a machine that wants to join. Only an answer with the secret uses up the
// invitation.
func (ss *Secrets) admit(ctx context.Context, g invite.Guest) invite.Answer {
	if reason := ss.refusal(g); reason != "" {
		return invite.Answer{Refusal: reason}
	}
	if ss.state().Removed[g.Node] {
		if _, err := ss.change(ctx, replicated.Command{Member: &replicated.MemberChange{Name: g.Node, Readmit: true}}); err != nil {
			return invite.Answer{Refusal: fmt.Sprintf("node %s was removed from the cluster and cannot be allowed again now: %v", g.Node, err)}
		}
	}
	unreachable := invite.Unreachable(ctx, g.Request)
	ss.mu.Lock()
	defer ss.mu.Unlock()
	changed := ss.saved
	var reason string
	if changed.Invitations, reason = ss.useInvitation(g.Invitation); reason != "" { // since the first check
		return invite.Answer{Refusal: reason}
	}
	if err := ss.updateSaved(changed); err != nil {
		ss.log.Error("machine not admitted", "peer", g.Node, "error", err)
		return invite.Answer{Refusal: "the node cannot store that the token was used; its log has the reason"}
	}
	ss.log.Info("machine joins with a token", "peer", g.Node, "host", g.Host, "version", g.Version, "unreachable", unreachable)
	members := map[string]string{ss.self: ss.gossip.Address()}
	for _, other := range ss.gossip.Members() {
		if other.State == gossip.Alive && other.Name != g.Node && len(members) < invite.MaxMembers {
			members[other.Name] = other.Address
		}
	}
	return invite.Answer{
		Secret: ss.secrets[0].Text(), Node: ss.self, Host: g.Host, Members: members,
		Settings: ss.settings, Unreachable: unreachable,
	}
}

// useInvitation returns the open invitations with one use less of that with the id, or why no machine can
// join with it. ss.mu must be locked.
func (ss *Secrets) useInvitation(id string) (left []invite.Invitation, refusal string) {
	if len(ss.secrets) > 1 {
		return nil, "the cluster's secret is being replaced: try again when 'hedgehog cluster rotate-secret' has ended"
	}
	left = ss.openInvitations()
	used := slices.IndexFunc(left, func(i invite.Invitation) bool { return i.ID() == id })
	if used < 0 {
		return nil, "the token has expired or was used: create another with 'hedgehog cluster invite'"
	}
	left[used].Uses--
	return left, ""
}

// refusal returns why a machine cannot join, and what to do about it; "" if it can.
func (ss *Secrets) refusal(g invite.Guest) string {
	ss.mu.Lock()
	_, closed := ss.useInvitation(g.Invitation)
	ss.mu.Unlock()
	r := g.Request
	difference := r.Time.Sub(ss.now()).Round(time.Second)
	id := ss.claims().Cluster
	switch {
	case closed != "":
		return closed
	case difference.Abs() > maxClockDifference:
		direction := "ahead of"
		if difference < 0 {
			direction = "behind"
		}
		return fmt.Sprintf("your machine's clock is %s %s that of this node: correct the wrong one, for example with 'timedatectl set-ntp true', then join again", difference.Abs(), direction)
	case id == "":
		return "this node has not joined its cluster yet: wait until it has, then join again"
	case r.Cluster != "" && r.Cluster != id:
		return "your data directory belongs to another cluster: stop its node, move the directory away and join again, or choose another one with --data-dir"
	}
	for _, other := range ss.gossip.Members() {
		if other.Name == r.Node && other.State == gossip.Alive {
			return fmt.Sprintf("a node with the name %s runs at %s: choose another name with --name", r.Node, other.Address)
		}
	}
	return ""
}
