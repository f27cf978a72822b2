package member

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"hedgehog/storage/atomicfile"
)

const (
	// clusterIDFile has the cluster's id, in the data directory.
	clusterIDFile = "cluster-id"
	// bootstrapMark follows the id in the file until Raft has its first leader.
	bootstrapMark = " founding"
)

// clusterID returns the id of the node's cluster, or "" before the node has joined one. The first
// node of a cluster generates the id and the others adopt it, so that two clusters with the same
// secret do not merge. bootstrap is true on the first node until Raft has a leader.
func (m *Member) clusterID() (id string, bootstrap bool, err error) {
	id, bootstrap, err = readClusterID(m.config.DataDir)
	if id != "" || err != nil || len(m.config.Join) > 0 {
		return id, bootstrap, err // without an id it is adopted from the cluster that the node joins
	}
	return strings.ToLower(rand.Text()[:16]), true, nil
}

// readClusterID returns the id in the data directory, "" if there is none.
func readClusterID(dataDir string) (id string, bootstrap bool, err error) {
	content, err := os.ReadFile(filepath.Join(dataDir, clusterIDFile))
	if errors.Is(err, os.ErrNotExist) {
		return "", false, nil
	}
	if err != nil {
		return "", false, fmt.Errorf("cluster id: %w", err)
	}
	id, bootstrap = strings.CutSuffix(strings.TrimSpace(string(content)), bootstrapMark)
	return id, bootstrap, nil
}

// ClusterOf returns the id of the cluster that the data directory belongs to, "" if it belongs to
// none.
func ClusterOf(dataDir string) (string, error) {
	id, _, err := readClusterID(dataDir)
	return id, err
}

// runConsensus runs Raft until ctx ends. The first node of a cluster stores the id only now, so
// that a start that failed earlier leaves nothing behind. The id has a mark until the node leads:
// after a crash before that, the node bootstraps Raft again.
func (m *Member) runConsensus(ctx context.Context) error {
	if m.bootstrapID != "" {
		if err := m.storeClusterID(m.bootstrapID + bootstrapMark); err != nil {
			return err
		}
	}
	return m.consensus.Run(ctx)
}

// finishBootstrap removes the mark from the stored id. It is called when this node leads.
func (m *Member) finishBootstrap() {
	if m.bootstrapID == "" {
		return
	}
	if err := m.storeClusterID(m.bootstrapID); err != nil {
		m.log.Error("cluster id not stored", "error", err)
		return
	}
	m.bootstrapID = ""
}

// learnClusterID adopts the id of the cluster that the node has joined.
func (m *Member) learnClusterID() error {
	if m.meta.ClusterID != "" {
		return nil
	}
	for _, other := range m.gossip.Members() {
		if other.Name == m.config.Name || other.Meta.ClusterID == "" {
			continue
		}
		if err := m.storeClusterID(other.Meta.ClusterID); err != nil {
			return err
		}
		m.meta.ClusterID = other.Meta.ClusterID
		m.id.Store(&other.Meta.ClusterID)
		return m.gossip.SetMeta(m.meta)
	}
	return nil
}

// storeClusterID writes the id durably, like Raft's log. A member that lost its id could not rejoin
// its cluster, or could admit nodes of another one.
func (m *Member) storeClusterID(id string) error { return StoreClusterID(m.config.DataDir, id) }

// StoreClusterID makes the cluster with the id that of the node with a data directory.
func StoreClusterID(dataDir, id string) error {
	err := atomicfile.WriteDurably(filepath.Join(dataDir, clusterIDFile), func(w io.Writer) error {
		_, err := fmt.Fprintln(w, id)
		return err
	})
	if err != nil {
		return fmt.Errorf("cluster id: %w", err)
	}
	return nil
}

// ForgetCluster makes the node with the data directory that of no cluster.
func ForgetCluster(dataDir string) error {
	if err := os.Remove(filepath.Join(dataDir, clusterIDFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("cluster id: %w", err)
	}
	return nil
}
