package table

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// maxPageValues is the maximum number of values in a page of a Parquet file. Writers stop at about a million.
const maxPageValues = maxBuffer / 16

// checkParquetGroup returns an error if the pages of a row group claim to be too large. The library allocates whatever a
// page asks for, and running out of memory ends the program.
func checkParquetGroup(content *io.SectionReader, group *format.RowGroup) error {
	var sum uint64
	for i := range group.Columns {
		largest, err := checkParquetPages(content, &group.Columns[i].MetaData)
		if err != nil {
			return err
		}
		sum += largest
	}
	return checkHeld(sum)
}

// checkParquetPages returns the size of the largest page of a column, or an error if that is larger than maxBuffer.
func checkParquetPages(content *io.SectionReader, column *format.ColumnMetaData) (largest uint64, err error) {
	start := column.DataPageOffset
	if column.DictionaryPageOffset != 0 {
		start = column.DictionaryPageOffset
	}
	pages := bufio.NewReader(io.NewSectionReader(content, start, column.TotalCompressedSize))
	decoder := thrift.NewDecoder(new(thrift.CompactProtocol).NewReader(pages))
	for {
		if _, err := pages.Peek(1); err == io.EOF {
			return largest, nil
		}
		var page format.PageHeader
		if err := decoder.Decode(&page); err != nil {
			return 0, err
		}
		v2 := &page.DataPageHeaderV2.V
		if _, err := pages.Discard(int(v2.RepetitionLevelsByteLength) + int(v2.DefinitionLevelsByteLength)); err != nil {
			return 0, err
		}
		size := int(page.CompressedPageSize) - int(v2.RepetitionLevelsByteLength) - int(v2.DefinitionLevelsByteLength)
		data, _ := pages.Peek(max(min(size, zstd.HeaderMaxSize), 0)) // Discard reports what is wrong
		unpacked := uint64(page.UncompressedPageSize)
		if !page.DataPageHeaderV2.Valid || !v2.IsCompressed.Valid || v2.IsCompressed.V {
			unpacked = max(unpacked, unpackedSize(column.Codec, data))
		}
		values := max(page.DataPageHeader.V.NumValues, v2.NumValues, page.DictionaryPageHeader.V.NumValues)
		if unpacked > maxBuffer || size > maxBuffer || values > maxPageValues {
			return 0, fmt.Errorf("a page has %d values in %d bytes, want at most %d in %d", values, unpacked, maxPageValues, maxBuffer)
		}
		largest = max(largest, unpacked)
		if _, err := pages.Discard(size); err != nil {
			return 0, fmt.Errorf("a page does not fit into its column: %w", err)
		}
	}
}

// unpackedSize returns the size that compressed data begins with, or 0 if it has none.
func unpackedSize(codec format.CompressionCodec, data []byte) (size uint64) {
	var header zstd.Header
	switch {
	case codec == format.Snappy:
		size, _ = binary.Uvarint(data)
	case codec == format.Zstd && header.Decode(data) == nil:
		size = header.FrameContentSize
	}
	return size
}
