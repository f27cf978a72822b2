package consensus

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
)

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
