package table

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/klauspost/compress/snappy"
)

// blockSize is the approximate size in bytes of the rows that Reverse holds in memory.
const blockSize = 1 << 20

// Reverse returns the rows from the last to the first. Those that do not fit into one block wait in
// a temporary file. Reading fails when ctx ends.
func Reverse(ctx context.Context, rows Rows) Rows {
	return rowsOf(func(yield func(Row) bool) (err error) {
		var stack blockStack
		defer func() { err = errors.Join(err, stack.close()) }()
		var block []Row
		size := 0
		for row, err := range rows {
			if err != nil {
				return err
			}
			block = append(block, Row{Line: row.Line, Cells: slices.Clone(row.Cells), Share: 1 - row.Share})
			size += 48
			for _, cell := range row.Cells {
				size += len(cell) + 16
			}
			if size >= blockSize {
				if err := stack.push(block); err != nil {
					return fmt.Errorf("reverse the rows in a temporary file (TMPDIR chooses the directory): %w", err)
				}
				block, size = block[:0], 0
			}
		}
		for {
			for _, row := range slices.Backward(block) {
				if !yield(row) {
					return nil
				}
			}
			if ctx.Err() != nil || len(stack.ends) == 0 {
				return context.Cause(ctx)
			}
			if block, err = stack.pop(); err != nil {
				return err
			}
		}
	})
}

// blockStack is a stack of compressed blocks in a temporary file. The zero value is empty.
type blockStack struct {
	file     *os.File
	unlinked bool
	ends     []int64 // offset after each block
}

func (s *blockStack) top() int64 {
	if len(s.ends) == 0 {
		return 0
	}
	return s.ends[len(s.ends)-1]
}

func (s *blockStack) push(block []Row) (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "hedgehog-rows-"); err != nil {
			return err
		}
		s.unlinked = os.Remove(s.file.Name()) == nil // nothing is left after a crash; Windows refuses
	}
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(block); err != nil {
		return err
	}
	n, err := s.file.WriteAt(snappy.Encode(nil, encoded.Bytes()), s.top())
	s.ends = append(s.ends, s.top()+int64(n))
	return err
}

func (s *blockStack) pop() (block []Row, err error) {
	end := s.top()
	s.ends = s.ends[:len(s.ends)-1]
	data := make([]byte, end-s.top())
	if _, err := s.file.ReadAt(data, s.top()); err != nil {
		return nil, err
	}
	if data, err = snappy.Decode(nil, data); err != nil {
		return nil, err
	}
	err = gob.NewDecoder(bytes.NewReader(data)).Decode(&block)
	return block, err
}

func (s *blockStack) close() error {
	if s.file == nil {
		return nil
	}
	err := s.file.Close()
	if !s.unlinked {
		err = errors.Join(err, os.Remove(s.file.Name()))
	}
	return err
}
