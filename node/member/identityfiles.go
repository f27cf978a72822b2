package member

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"hedgehog/storage/atomicfile"
)

// Files in the data directory.
const (
	// clusterIDFile has the cluster's id.
	clusterIDFile = "cluster-id"
	// bootstrapMark follows the id in the file until Raft has its first leader.
	bootstrapMark = " founding"

	raftDir = "raft"
	// directoryIDFile has the id of the data directory. It is in Raft's directory, so that it is lost with the log.
	directoryIDFile = raftDir + "/directory-id"
)

// newID returns a random id for a cluster or a data directory.
func newID() string { return strings.ToLower(rand.Text()[:16]) }

// readClusterID returns the id in the data directory, "" if there is none. bootstrap is true on a cluster's first node
// until Raft has had a leader.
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

// StoreClusterID makes the cluster with the id that of the node with a data directory. It writes durably, like Raft's
// log: a member that lost its id could not rejoin its cluster, or could admit nodes of another one.
func StoreClusterID(dataDir, id string) error {
	if err := writeLine(filepath.Join(dataDir, clusterIDFile), id); err != nil {
		return fmt.Errorf("cluster id: %w", err)
	}
	return nil
}

// ForgetCluster makes the node with the data directory that of no cluster.
func ForgetCluster(dataDir string) error {
	if err := os.Remove(filepath.Join(dataDir, clusterIDFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("cluster id: %w", err)
	}
	saved, err := ReadSaved(dataDir)
	if err != nil || saved.successor == nil {
		return err
	}
	// The former members may be gone, but the successor knows the present ones.
	saved.Members = map[string]string{saved.successor.Node: saved.successor.Address}
	saved.successor = nil
	return saved.Write(dataDir)
}

// DirectoryID returns the id of a data directory; see consensus.Server. If the directory has no Raft state, it returns a
// new id, and stored is false.
func DirectoryID(dataDir string) (id string, stored bool, err error) {
	path := filepath.Join(dataDir, directoryIDFile)
	content, err := os.ReadFile(path)
	if err == nil {
		return strings.TrimSpace(string(content)), true, nil
	}
	if errors.Is(err, os.ErrNotExist) {
		_, err = os.Stat(filepath.Join(dataDir, raftDir, "log"))
	}
	switch {
	case err == nil:
		return "", true, nil // the log is older than directory ids
	case errors.Is(err, os.ErrNotExist):
		return newID(), false, nil
	default:
		return "", false, fmt.Errorf("id of the data directory: %w", err)
	}
}

// StoreDirectoryID stores the id of a data directory durably.
func StoreDirectoryID(dataDir, id string) error {
	err := os.MkdirAll(filepath.Join(dataDir, raftDir), 0o700)
	if err == nil {
		err = writeLine(filepath.Join(dataDir, directoryIDFile), id)
	}
	if err != nil {
		return fmt.Errorf("id of the data directory: %w", err)
	}
	return nil
}

func writeLine(path, line string) error {
	return atomicfile.WriteDurably(path, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, line)
		return err
	})
}
