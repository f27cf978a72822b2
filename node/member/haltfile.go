package member

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"hedgehog/storage/atomicfile"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// haltFile has a knownHalt, in the data directory. Unlike the replicated state, it survives snapshots and resets.
const haltFile = "halt.json"

// knownHalt is the latest halt or resume that a node has ever had in its replica.
type knownHalt struct {
	// Cluster is the prefix of the cluster's order ids, which a restored cluster keeps.
	Cluster string          `json:"cluster"`
	Halt    replicated.Halt `json:"halt"`
}

// in returns the halt if it is one of the cluster, and otherwise the zero value.
func (k knownHalt) in(cluster string) replicated.Halt {
	if k.Cluster != trader.ClusterPrefix(cluster) {
		return replicated.Halt{}
	}
	return k.Halt
}

// with returns what a node knows after it has seen h in the replica of a cluster.
func (k knownHalt) with(cluster string, h replicated.Halt) knownHalt {
	if cluster == "" || !supersedes(h, k.in(cluster)) {
		return k
	}
	return knownHalt{trader.ClusterPrefix(cluster), h}
}

// supersedes reports whether a halt or resume is later than another. At the same time, a halt wins.
func supersedes(h, other replicated.Halt) bool {
	return h.Time > other.Time || h.Time == other.Time && h.Level != strategy.NotHalted && other.Level == strategy.NotHalted
}

func readKnownHalt(dataDir string) (k knownHalt, err error) {
	path := filepath.Join(dataDir, haltFile)
	content, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return k, nil
	}
	if err != nil {
		return k, fmt.Errorf("latest halt: %w", err)
	}
	if err = json.Unmarshal(content, &k); err == nil {
		err = validHalt(k.Halt)
	}
	if err != nil {
		return knownHalt{}, fmt.Errorf("%s is damaged: remove it, and run 'hedgehog halt' if trading should be halted: %w", path, err)
	}
	return k, nil
}

// validHalt returns an error unless h could be committed.
func validHalt(h replicated.Halt) error {
	_, err := replicated.Command{Halt: &h}.Encode()
	return err
}

func (k knownHalt) write(dataDir string) error {
	err := atomicfile.WriteDurably(filepath.Join(dataDir, haltFile), func(w io.Writer) error { return json.NewEncoder(w).Encode(k) })
	if err != nil {
		return fmt.Errorf("store the latest halt: %w", err)
	}
	return nil
}

// RememberHalt makes sure that a stopped node still knows the halt of its replica after that has been discarded.
func RememberHalt(dataDir string, h replicated.Halt) error {
	cluster, err := ClusterOf(dataDir)
	if err != nil {
		return err
	}
	before, err := readKnownHalt(dataDir)
	if after := before.with(cluster, h); err == nil && after != before {
		return after.write(dataDir)
	}
	return err
}

// open reads the halt that the node has stored.
func (hs *Halts) open() error {
	known, err := readKnownHalt(hs.dataDir)
	hs.known.Store(&known)
	return err
}

// remember is RememberHalt for a running node. Only loadState calls it.
func (hs *Halts) remember(h replicated.Halt) {
	before := *hs.known.Load()
	if after := before.with(hs.cluster(), h); after != before {
		hs.known.Store(&after)
		if err := after.write(hs.dataDir); err != nil { // the next start tries again
			hs.log.Error("latest halt not stored outside the database", "error", err)
		}
	}
}

// Latest returns the latest halt or resume that this node has seen. Its replica can have an earlier one.
func (hs *Halts) Latest() replicated.Halt { return hs.known.Load().in(hs.cluster()) }
