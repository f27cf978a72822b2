package consensus

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// DamageFile is the file in Config.Dir that describes the latest damage that the node has repaired. Only the user deletes it.
const DamageFile = "raft-damage.txt"

// noteDamage logs damage that is being repaired, and writes it to the DamageFile.
func (s *stores) noteDamage(damage error) error {
	s.logger.Error("damaged raft log is rebuilt from the database: check the disk", "error", damage)
	return os.WriteFile(filepath.Join(filepath.Dir(s.dir), DamageFile), []byte(damage.Error()+"\n"), 0o600)
}

// openSnapshot opens a snapshot if it is intact. The library's CRC covers only the content.
func (s *stores) openSnapshot(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, content, err := s.snapshots.Open(id)
	if err != nil {
		return nil, nil, fmt.Errorf("snapshot %s: %w", id, err)
	}
	file, err := os.Stat(filepath.Join(s.dir, "snapshots", id, "state.bin"))
	if err != nil || file.Size() != meta.Size || !matchesID(meta) || s.snapshots.membersDamaged(meta) {
		return nil, nil, errors.Join(fmt.Errorf("snapshot %s does not match its metadata", id), err, content.Close())
	}
	return meta, content, nil
}

// matchesID reports whether a snapshot has the term and the index after which the library has named its directory.
func matchesID(meta *raft.SnapshotMeta) bool {
	return strings.HasPrefix(meta.ID, fmt.Sprintf("%d-%d-", meta.Term, meta.Index)) && filepath.Base(meta.ID) == meta.ID
}

// inspection is the result of reading the latest snapshot and the whole log.
type inspection struct {
	snapshot    raft.SnapshotMeta // the latest; zero if there is none
	snapshotErr error             // why it cannot be used
	first, last uint64            // of the log
	damaged     uint64            // the last damaged entry; 0 if there is none
	entryErr    error             // what is wrong with that entry
	// state describes a snapshot of the state machine. Its Term or ConfigurationIndex is 0 if the damage has made that unknown.
	state raft.SnapshotMeta
}

// inspect reads the directory of a state machine that has applied the entries up to an index.
func (s *stores) inspect(applied uint64) (inspection, error) {
	first, firstErr := s.log.FirstIndex()
	last, lastErr := s.log.LastIndex()
	list, listErr := s.snapshots.List()
	if err := errors.Join(firstErr, lastErr, listErr); err != nil {
		return inspection{}, err
	}
	in := inspection{first: first, last: last, state: raft.SnapshotMeta{Index: applied}}
	if len(list) > 0 {
		in.snapshot = *list[0]
		_, content, err := s.openSnapshot(in.snapshot.ID)
		if err == nil {
			err = content.Close()
		}
		if hasOtherCause(err) || !matchesID(&in.snapshot) {
			return inspection{}, err
		}
		in.snapshotErr = err
	}
	if first > in.snapshot.Index+1 { // the library does not list a snapshot whose metadata it cannot read
		in.snapshotErr = fmt.Errorf("the snapshot before entry %d is missing", first)
	} else if in.snapshot.ConfigurationIndex <= applied {
		in.state.Configuration, in.state.ConfigurationIndex = in.snapshot.Configuration, in.snapshot.ConfigurationIndex
	}
	if in.snapshot.Index == applied {
		in.state.Term = in.snapshot.Term
	}
	for index := max(first, 1); index <= last; index++ {
		var entry raft.Log
		switch err := s.log.GetLog(index, &entry); {
		case err != nil:
			in.damaged, in.entryErr = index, err
			if index > in.snapshot.Index && mayBeConfiguration(index, &entry) {
				in.state.ConfigurationIndex = 0
			}
		case index == applied:
			in.state.Term = entry.Term
		case index < applied && index > in.state.ConfigurationIndex && entry.Type == raft.LogConfiguration:
			in.state.Configuration, in.state.ConfigurationIndex = raft.DecodeConfiguration(entry.Data), index
		}
	}
	if s.snapshots.membersDamaged(&in.snapshot) {
		in.state.ConfigurationIndex = 0
	}
	return in, nil
}

// mayBeConfiguration reports whether a damaged entry may have changed the group's members. To rule that out, its header
// and its data must both be those of another kind of entry.
func mayBeConfiguration(index uint64, entry *raft.Log) bool {
	return entry.Type == raft.LogConfiguration || validateEntry(entry, index) != nil || bytes.Contains(entry.Data, []byte("Suffrage"))
}

// repair replaces damaged entries and a damaged snapshot with a snapshot of the state machine, before a start. Like
// any compaction, that loses no vote and no entry on which the group relies. If the state machine lacks something that is
// damaged, repair changes nothing and returns an error. If servers is not nil, they are the members of the group.
func (s *stores) repair(fsm *applier, servers []Server) (err error) {
	defer func() { err = wrapCorrupt(s.dir, err) }()
	defer recoverPanic(&err)()
	in, err := s.inspect(fsm.applied)
	found := cmp.Or(in.entryErr, in.snapshotErr)
	if err != nil || found == nil {
		return err
	}
	if servers != nil {
		in.state.Configuration, in.state.ConfigurationIndex = configuration(servers), 1
	}
	if in.snapshotErr != nil || in.damaged > in.snapshot.Index {
		lost := in.damaged > fsm.applied || in.snapshot.Index > max(in.last, fsm.applied)
		if lost || in.state.Term == 0 || in.state.ConfigurationIndex == 0 {
			return found
		}
		if err := s.storeSnapshot(fsm.fsm, in.state); err != nil {
			return err
		}
		time.Sleep(time.Millisecond) // the library names snapshots after their millisecond, and Recover stores another one
	}
	err = s.noteDamage(found)
	if err == nil && in.snapshotErr != nil && in.snapshot.ID != "" {
		err = os.RemoveAll(filepath.Join(s.dir, "snapshots", in.snapshot.ID))
	}
	if err == nil && in.damaged > 0 {
		err = s.log.DeleteRange(in.first, in.damaged)
	}
	if err == nil {
		in, err = s.inspect(fsm.applied)
	}
	return cmp.Or(err, in.entryErr, in.snapshotErr)
}
