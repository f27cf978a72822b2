package backup

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage/market"
)

const (
	// HistoryDir is the folder with the orders and fills, in a directory of backups.
	HistoryDir = "history"

	historyFormat  = "hedgehog orders"
	historyVersion = 1
	indexName      = "index.gz"
	stateName      = "state.gz"
	daySuffix      = ".orders.gz"
	dayLayout      = "20060102"
	// The folder of the current account begins with currentPrefix, and that of an archive with formerPrefix.
	currentPrefix, formerPrefix = "since-", "until-"

	// maxHistoryFile and maxHistoryLine limit the bytes that are read, after decompression.
	maxHistoryFile, maxHistoryLine = 4 << 30, 64 << 20
)

// historyHeader begins the first line of each file.
type historyHeader struct {
	Format  string          `json:"format"`
	Version int             `json:"version"`
	Time    exchange.Micros `json:"time"` // before the rows were read
}

func newHistoryHeader(now time.Time) historyHeader {
	return historyHeader{historyFormat, historyVersion, exchange.MicrosOf(now)}
}

func (h historyHeader) validate() error {
	switch {
	case h.Format != historyFormat || h.Time <= 0:
		return errors.New("it is not a file of orders")
	case h.Version != historyVersion:
		return fmt.Errorf("its version is %d: want %d", h.Version, historyVersion)
	}
	return nil
}

// index lists the files of an account's folder. It is written after them, so that a reader can tell which ones a copy lacks.
type index struct {
	historyHeader
	Origin market.Origin `json:"origin"`
	// KnowsOrigin is market.DB.KnowsOrigin of an archive.
	KnowsOrigin bool `json:"knows_origin,omitempty"`
	// Days are by the name of their file.
	Days map[string]indexedDay `json:"days"`
}

type indexedDay struct {
	Hash uint64          `json:"hash"` // the sum of the symbols' digests
	Time exchange.Micros `json:"time"` // in the file's header
	Size int64           `json:"size"` // of the file, in bytes
}

// dayHeader is the first line of the file with the orders that were accepted on one day. Each further line is an order with its fills.
type dayHeader struct {
	historyHeader
	Rules []exchange.Symbol `json:"rules"` // an export needs them, and the exchange forgets delisted symbols
}

func dayName(day exchange.Micros) string { return day.Time().UTC().Format(dayLayout) + daySuffix }

func accountFolder(prefix string, switched exchange.Micros) string {
	return prefix + switched.Time().UTC().Format(timeLayout)
}

// compressLines returns a gzip file with the JSON values that write encodes.
func compressLines(write func(*json.Encoder) error) ([]byte, error) {
	var content bytes.Buffer
	compressed := gzip.NewWriter(&content)
	err := errors.Join(write(json.NewEncoder(compressed)), compressed.Close())
	return content.Bytes(), err
}

// readLines calls visit with each line of a gzip file, after it has verified the file's checksum.
func readLines(path string, visit func(line []byte) error) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return errors.New("it is not a regular file")
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	content, err := gzip.NewReader(file)
	if err != nil {
		return err
	}
	switch size, err := io.Copy(io.Discard, io.LimitReader(content, maxHistoryFile)); {
	case err != nil:
		return err
	case size == 0 || size == maxHistoryFile:
		return fmt.Errorf("it has %d bytes: want 1 to %d", size, int64(maxHistoryFile)-1)
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err := content.Reset(file); err != nil {
		return err
	}
	lines := bufio.NewScanner(content)
	lines.Buffer(nil, maxHistoryLine)
	for lines.Scan() {
		if err := visit(lines.Bytes()); err != nil {
			return err
		}
	}
	return lines.Err()
}

func readIndex(dir string) (index, error) {
	var x index
	err := readLines(filepath.Join(dir, indexName), func(line []byte) error { return json.Unmarshal(line, &x) })
	if err == nil {
		err = x.validate()
	}
	if err != nil {
		return index{}, err
	}
	return x, nil
}
