package member

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/node/member/backup"
	"hedgehog/storage/replicated"
)

const (
	// differedDir has a backup of each replica that a rebuild has discarded, in the data directory.
	differedDir = "differed"
	// maxRebuilds is the number of these backups at which the node is not rebuilt any more: the cause would be lasting.
	maxRebuilds = 3
	// quorumLeases is how long a node with a damaged Raft directory looks for a leader, in leases.
	quorumLeases = 6
)

// ErrRebuild is returned by Run if the node's replica has been set aside. The caller must discard it together with the Raft
// directory, and start the node again.
var ErrRebuild = errors.New("the node's state is damaged or differs from the majority's, and has been set aside")

// RebuildRequest asks a node to replace its replica by the majority's.
type RebuildRequest struct {
	Directory string `json:"directory"` // the id of the data directory that has differed
}

// rebuildable returns the nodes that may discard their replica. nodes are those before a comparison, own and sums the
// checksums of the leader and of each of them, and after is the result. The nodes that agree with the leader must outnumber
// those that differ: a single voter is a majority, but proves nothing.
func rebuildable(nodes []Node, own replicated.Checksum, sums []replicated.Checksum, after replicated.Replicas) []Node {
	agreeing := 0
	for _, sum := range sums {
		if sum.Index != 0 && maps.Equal(sum.Parts, own.Parts) {
			agreeing++
		}
	}
	if len(after.Disputed) > 0 || agreeing <= len(after.Differing) {
		return nil
	}
	// The comparison's checkpoint has committed the loss of the vote. So no quorum counts on the node's log any more.
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return len(n.Differs) == 0 || n.Server.Voter || n.State != gossip.Alive })
}

// requestRebuild asks a node to rebuild its replica. It cannot be left to the log, which a wrong replica may not apply.
func (rs *Replicas) requestRebuild(ctx context.Context, n Node) {
	ctx, cancel := context.WithTimeout(ctx, rs.timing.Lease)
	defer cancel()
	if err := rs.calls.Post(ctx, n.Name, RebuildPath, RebuildRequest{Directory: n.Meta.Directory}, new(struct{})); err != nil {
		rs.log.Debug("node could not be asked to rebuild its replica", "peer", n.Name, "error", err) // the next comparison asks again
	}
}

// AnswerRebuild makes SetAside go on, if the caller leads and means this data directory.
func (rs *Replicas) AnswerRebuild(ctx context.Context, r RebuildRequest) (struct{}, error) {
	if rs.leader() != Caller(ctx) || r.Directory != rs.identity().directory {
		return struct{}{}, forbidden("node %q does not lead, or means another data directory", Caller(ctx))
	}
	rs.rebuild.Notify()
	return struct{}{}, nil
}

// SetAside blocks until the leader requests a rebuild. It then writes a backup of the replica, and makes Member.Run return
// ErrRebuild. If it cannot, it waits for the next request.
func (rs *Replicas) SetAside(ctx context.Context) error {
	for logged := false; ; logged = true {
		select {
		case <-rs.rebuild.Wait():
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		err := rs.backUpDiffering(ctx)
		if err == nil {
			rs.stop(ErrRebuild)
			return nil
		}
		if !logged {
			rs.log.Error("replica not rebuilt", "error", err)
		}
	}
}

// setAsideCorrupt takes the error with which Raft has ended. If the Raft directory is beyond repair and the other nodes have
// a quorum, it writes a backup of the replica and returns ErrRebuild. Otherwise it returns the error.
func (rs *Replicas) setAsideCorrupt(ctx context.Context, ended error) error {
	if !errors.Is(ended, consensus.ErrCorrupt) || len(rs.Disputed()) > 0 || !rs.othersCommit(ctx) {
		return ended
	}
	if err := rs.backUpDiffering(ctx); err != nil {
		return fmt.Errorf("%w; the node is not rebuilt: %w", ended, err)
	}
	rs.log.Error("raft directory is damaged, and will be rebuilt: check the disk", "error", ended)
	return ErrRebuild
}

// othersCommit reports whether another member commits a command in time. While this node's Raft is down, that proves that the
// others have every committed entry, and need no vote of this node.
func (rs *Replicas) othersCommit(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, quorumLeases*rs.timing.Lease)
	defer cancel()
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(rs.state().Members)), func(name string) bool { return name == rs.self })
	checkpoint, err := replicated.Command{Checkpoint: new(replicated.Checkpoint)}.Encode()
	commits := func(node string) bool {
		ctx, cancel := context.WithTimeout(ctx, rs.timing.Lease)
		defer cancel()
		var o Outcome
		return rs.calls.Post(ctx, node, ProposePath, Proposal{Command: checkpoint}, &o) == nil && o.Refusal == ""
	}
	for err == nil && len(others) > 0 {
		if slices.ContainsFunc(others, commits) {
			return true
		}
		err = exchange.Sleep(ctx, rs.timing.Renew)
	}
	return false
}

func (rs *Replicas) backUpDiffering(ctx context.Context) error {
	dir, kept := rs.Discarded()
	if kept >= maxRebuilds {
		return fmt.Errorf("it has been rebuilt %d times: check the machine's disk and memory, and delete %s to allow it again", kept, dir)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	header := backup.Header{Time: rs.now(), Cluster: rs.identity().cluster, Node: rs.self, Release: rs.release}
	if err := backup.Write(ctx, dir, header, rs.db); err != nil {
		return fmt.Errorf("keep its state in %s: %w", dir, err)
	}
	return nil
}

// Discarded returns the directory with the backups of the replicas that rebuilds have discarded, and their number.
func (rs *Replicas) Discarded() (dir string, count int) {
	dir = filepath.Join(rs.dataDir, differedDir)
	files, _ := os.ReadDir(dir) // usually it does not exist
	return dir, len(files)
}

// DamageNote returns the path of the file that describes repaired damage of the Raft directory, or "" if there is none.
func (rs *Replicas) DamageNote() string {
	path := filepath.Join(rs.dataDir, consensus.DamageFile)
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}
