package consensus

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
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

// legacyEntry identifies an entry that was stored without a checksum, by release 0.10 or an earlier one.
type legacyEntry struct {
	index uint64
	sum   checksum
}

// intactLegacyEntries returns the entries without a checksum whose batch is intact, from the log's files in dir.
// raft-wal stores a CRC after each batch, but verifies only the last one.
func intactLegacyEntries(dir string) (map[legacyEntry]bool, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	intact := make(map[legacyEntry]bool)
	for _, f := range files {
		if filepath.Ext(f.Name()) != ".wal" {
			continue
		}
		file, err := os.Open(filepath.Join(dir, f.Name()))
		if err != nil {
			return nil, err
		}
		err = scanBatches(bufio.NewReader(file), intact)
		_ = file.Close() // it was only read
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, err
		}
	}
	return intact, nil
}

// scanBatches adds the legacy entries of one file to intact. The file has a header and then frames. A frame has its type
// in the first byte, its length or the batch's CRC in bytes 4 to 7, and a payload that is padded to eight bytes.
func scanBatches(file io.Reader, intact map[legacyEntry]bool) error {
	const fileHeader = 32
	crc := crc32.New(castagnoli)
	file = io.TeeReader(file, crc)
	if _, err := io.CopyN(io.Discard, file, fileHeader); err != nil {
		return err
	}
	var batch []legacyEntry
	var payload bytes.Buffer
	for {
		var header [8]byte
		computed := crc.Sum32()
		if _, err := io.ReadFull(file, header[:]); err != nil {
			return err
		}
		switch value := binary.LittleEndian.Uint32(header[4:]); header[0] {
		case segment.FrameCommit:
			for _, entry := range batch {
				intact[entry] = intact[entry] || value == computed
			}
			batch = batch[:0]
			crc.Reset()
		case segment.FrameEntry, segment.FrameIndex:
			payload.Reset()
			if _, err := io.CopyN(&payload, file, (int64(value)+7)&^7); err != nil {
				return err
			}
			var entry raft.Log
			if header[0] == segment.FrameEntry && decodeEntry(payload.Bytes()[:value], &entry) == nil && len(entry.Extensions) == 0 {
				batch = append(batch, legacyEntry{entry.Index, checksumOf(&entry)})
			}
		default: // the unused rest of the file
			return nil
		}
	}
}

func decodeEntry(data []byte, entry *raft.Log) (err error) {
	defer recoverPanic(&err)()
	return new(wal.BinaryCodec).Decode(data, entry)
}
