package replicated

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"hedgehog/storage/sqlite"
)

const replicasDocument = "replicas"

// Replicas is the result of comparing the nodes' checksums. In a command it replaces the stored one.
type Replicas struct {
	// Differing are the nodes that have differed from a majority of the voters, by name.
	Differing map[string]Difference `json:"differing,omitempty"`
	// Disputed are the names of nodes that differ among themselves while no majority of the voters agrees, sorted.
	Disputed []string `json:"disputed,omitempty"`
}

// Difference describes a replica that has differed from the majority.
type Difference struct {
	// Directory is the id of the node's data directory. With another one, the node has been rebuilt.
	Directory string `json:"directory"`
	// Parts are those of the Checksum that differed, sorted.
	Parts []string `json:"parts"`
}

func (r *Replicas) validate() (err error) {
	for _, name := range slices.Sorted(maps.Keys(r.Differing)) {
		d := r.Differing[name]
		err = cmp.Or(err, validNode("differing", name, false), validText("directory", d.Directory), validNumber("number of parts", int64(len(d.Parts)), 1))
		for _, part := range d.Parts {
			err = cmp.Or(err, validText("part", part))
		}
	}
	for _, name := range r.Disputed {
		err = cmp.Or(err, validNode("disputed", name, false))
	}
	return err
}

func (r *Replicas) scope() Scope { return Scope{All: true} }

func (r *Replicas) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	return Result{Applied: 1}, putDocument(ctx, tx, replicasDocument, r)
}
