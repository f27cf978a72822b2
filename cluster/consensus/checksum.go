package consensus

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum is the CRC of an entry. The first log that stores the entry puts it into raft.Log.Extensions, which nodes of
// release 0.10 store and forward unchanged.
type checksum [4]byte

func checksumOf(entry *raft.Log) (sum checksum) {
	var head [17]byte
	binary.BigEndian.PutUint64(head[:], entry.Index)
	binary.BigEndian.PutUint64(head[8:], entry.Term)
	head[16] = byte(entry.Type)
	binary.BigEndian.PutUint32(sum[:], crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, entry.Data))
	return sum
}

// verifyEntries returns an error if an entry does not match its checksum. Entries from a leader of release 0.10 have none.
func verifyEntries(entries ...*raft.Log) error {
	for _, entry := range entries {
		if sum := checksumOf(entry); len(entry.Extensions) > 0 && !bytes.Equal(entry.Extensions, sum[:]) {
			return fmt.Errorf("entry %d does not match its checksum", entry.Index)
		}
	}
	return nil
}

// snapshotStore adds a CRC of the group's members to each snapshot, because the library's CRC covers only the content.
// The CRC is in the name of an empty file, so that a loss of power cannot leave a part of it.
type snapshotStore struct {
	raft.SnapshotStore
	dir string
}

const membersPrefix = "members-"

func membersFile(group raft.Configuration, index uint64) string {
	text := fmt.Appendln(nil, index)
	for _, s := range group.Servers {
		text = fmt.Appendln(text, int(s.Suffrage), s.ID, s.Address)
	}
	return fmt.Sprintf("%s%08x", membersPrefix, crc32.Checksum(text, castagnoli))
}

// Create implements raft.SnapshotStore.
func (s snapshotStore) Create(
	version raft.SnapshotVersion, index, term uint64, group raft.Configuration, groupIndex uint64, trans raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, group, groupIndex, trans)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(s.dir, sink.ID()+".tmp", membersFile(group, groupIndex)), nil, 0o600); err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	return sink, nil
}

// membersDamaged reports whether a snapshot's members contradict their CRC. Snapshots of release 0.10 have none.
func (s snapshotStore) membersDamaged(meta *raft.SnapshotMeta) bool {
	files, _ := os.ReadDir(filepath.Join(s.dir, meta.ID)) // Open reports a directory that cannot be read
	for _, f := range files {
		if strings.HasPrefix(f.Name(), membersPrefix) {
			return f.Name() != membersFile(meta.Configuration, meta.ConfigurationIndex)
		}
	}
	return false
}
