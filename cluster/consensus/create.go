package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Create creates Dir/raft for a new group whose only member is self. The group starts with the
// present state of fsm, whose last command was in the log at term. It returns an os.ErrExist if
// there is a Raft directory.
func Create(dir string, fsm StateMachine, term uint64, self Server) error {
	if _, err := os.Lstat(filepath.Join(dir, "raft")); err == nil {
		return fmt.Errorf("create %s: %w", filepath.Join(dir, "raft"), os.ErrExist)
	}
	stores, err := openStores(dir, hclog.NewNullLogger())
	if err != nil {
		return fmt.Errorf("create: %w", err)
	}
	if err := errors.Join(stores.create(fsm, term, self), stores.close()); err != nil {
		return fmt.Errorf("create %s: %w", stores.dir, err)
	}
	return nil
}

// Recreate is Create for a Raft directory whose damage Recover cannot repair. It keeps the old directory as Dir/raft-damaged, and
// writes the DamageFile. Entries that fsm has not applied are lost. The node must not be running.
func Recreate(dir string, fsm StateMachine, term uint64, self Server, damage error) error {
	staging, kept := filepath.Join(dir, "raft-new"), filepath.Join(dir, "raft-damaged")
	if err := errors.Join(os.RemoveAll(staging), os.RemoveAll(kept)); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(staging) }()
	if err := Create(staging, fsm, term, self); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, DamageFile), []byte(damage.Error()+"\n"), 0o600); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(dir, "raft"), kept); err != nil {
		return err
	}
	return os.Rename(filepath.Join(staging, "raft"), filepath.Join(dir, "raft"))
}

// create stores a snapshot of the state, from which every member will start, and the term: later
// entries of the log must not have a lower one.
func (s *stores) create(fsm StateMachine, term uint64, self Server) error {
	index, err := fsm.LastIndex()
	if err != nil {
		return err
	}
	if err := s.log.SetUint64([]byte("CurrentTerm"), term); err != nil { // the library's key
		return err
	}
	group := configuration([]Server{self})
	return s.storeSnapshot(fsm, raft.SnapshotMeta{Index: index, Term: term, Configuration: group, ConfigurationIndex: 1})
}

// storeSnapshot stores a snapshot of the present state, which meta describes.
func (s *stores) storeSnapshot(fsm StateMachine, meta raft.SnapshotMeta) error {
	write, release, err := fsm.Snapshot()
	if err != nil {
		return err
	}
	defer release()
	_, trans := raft.NewInmemTransport("") // only used to encode addresses
	sink, err := s.snapshots.Create(raft.SnapshotVersionMax, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, trans)
	if err != nil {
		return err
	}
	return (&snapshot{write: write}).Persist(sink)
}
