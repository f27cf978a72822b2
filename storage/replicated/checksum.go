package replicated

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"maps"
	"slices"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// Checkpoint changes nothing. It marks a log index at which every node computes its Checksum.
type Checkpoint struct{}

func (*Checkpoint) validate() error { return nil }
func (*Checkpoint) scope() Scope    { return Scope{} }

func (*Checkpoint) apply(context.Context, sqlite.Tx) (Result, error) { return Result{Applied: 1}, nil }

var encodedCheckpoint = fmt.Appendf(nil, `{"v":%d,"checkpoint":{}}`, strategy.Checkpoints.Since())

// IsCheckpoint reports whether an encoded command is a Checkpoint without a ProposalID or Term.
func IsCheckpoint(command []byte) bool { return bytes.HasPrefix(command, encodedCheckpoint) }

// Checksum has hashes of the replicated state that decides orders or access. They depend on the values alone, and not on
// which release has encoded them.
type Checksum struct {
	Index uint64 `json:"index"` // of the last applied command
	// Version is the cluster's version at Index, and at least strategy.Oldest. All releases that know a version must compute the
	// same hashes for it, so that replicas are also compared during an upgrade.
	Version strategy.ClusterVersion `json:"version"`
	// Parts has the hashes by names that users read, such as "settings". A part without rows is missing.
	Parts map[string]string `json:"parts"`
}

// Differences returns the names of the parts in which two checksums differ, sorted.
func (c Checksum) Differences(other Checksum) []string {
	parts := slices.AppendSeq(slices.Collect(maps.Keys(c.Parts)), maps.Keys(other.Parts))
	slices.Sort(parts)
	return slices.DeleteFunc(slices.Compact(parts), func(part string) bool { return c.Parts[part] == other.Parts[part] })
}

// Checksum returns the checksum of the snapshot.
func (s *Snapshot) Checksum(ctx context.Context) (Checksum, error) {
	parts := make(map[string]hash.Hash)
	for _, t := range comparedTables {
		err := s.tx.Each(ctx, func(row sqlite.Scanner) error {
			var key, text string
			if err := row.Scan(&key, &text); err != nil {
				return err
			}
			how := t.comparison
			if t.name == "documents" {
				how = documentComparison(key)
			}
			if how.part == "" {
				return nil
			}
			if parts[how.part] == nil {
				parts[how.part] = sha256.New()
			}
			_, err := fmt.Fprintf(parts[how.part], "%s %q %s\n", t.name, key, how.canonical([]byte(text)))
			return err
		}, "SELECT "+t.columns+" FROM "+t.name+" "+t.rows+" ORDER BY 1")
		if err != nil {
			return Checksum{}, fmt.Errorf("checksum of %s: %w", t.name, sqlite.Classify(err))
		}
	}
	c := Checksum{Index: s.head.Index, Version: max(s.head.Version, strategy.Oldest), Parts: make(map[string]string)}
	for part, sum := range parts {
		c.Parts[part] = hex.EncodeToString(sum.Sum(nil))
	}
	return c, nil
}

// canonicalJSON encodes a value with sorted keys and without empty members, also within raw JSON.
func canonicalJSON(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var tree any
	if err := d.Decode(&tree); err != nil {
		return nil, err
	}
	return json.Marshal(withoutEmpty(tree))
}

// withoutEmpty removes null, [] and {} from the objects in decoded JSON. It returns nil if nothing is left.
func withoutEmpty(tree any) any {
	switch tree := tree.(type) {
	case map[string]any:
		for key, member := range tree {
			if tree[key] = withoutEmpty(member); tree[key] == nil {
				delete(tree, key)
			}
		}
		if len(tree) == 0 {
			return nil
		}
	case []any:
		for i, element := range tree {
			tree[i] = withoutEmpty(element)
		}
		if len(tree) == 0 {
			return nil
		}
	}
	return tree
}
