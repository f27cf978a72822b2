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

// checkParquetPages returns an error if a page of a column claims to be larger than maxBuffer. The library
// allocates whatever a page asks for, and running out of memory ends the program.
func checkParquetPages(content *io.SectionReader, column *format.ColumnMetaData) error {
	start := column.DataPageOffset
	if column.DictionaryPageOffset != 0 {
		start = column.DictionaryPageOffset
	}
	pages := bufio.NewReader(io.NewSectionReader(content, start, column.TotalCompressedSize))
	decoder := thrift.NewDecoder(new(thrift.CompactProtocol).NewReader(pages))
	for {
		if _, err := pages.Peek(1); err == io.EOF {
			return nil
		}
		var page format.PageHeader
		if err := decoder.Decode(&page); err != nil {
			return err
		}
		v2 := &page.DataPageHeaderV2.V
		if _, err := pages.Discard(int(v2.RepetitionLevelsByteLength) + int(v2.DefinitionLevelsByteLength)); err != nil {
			return err
		}
		size := int(page.CompressedPageSize) - int(v2.RepetitionLevelsByteLength) - int(v2.DefinitionLevelsByteLength)
		data, _ := pages.Peek(max(min(size, zstd.HeaderMaxSize), 0)) // Discard reports what is wrong
		unpacked := uint64(page.UncompressedPageSize)
		if !page.DataPageHeaderV2.Valid || !v2.IsCompressed.Valid || v2.IsCompressed.V {
			unpacked = max(unpacked, unpackedSize(column.Codec, data))
		}
		values := max(page.DataPageHeader.V.NumValues, v2.NumValues, page.DictionaryPageHeader.V.NumValues)
		if unpacked > maxBuffer || size > maxBuffer || values > maxPageValues {
			return fmt.Errorf("a page has %d values in %d bytes, want at most %d in %d", values, unpacked, maxPageValues, maxBuffer)
		}
		if _, err := pages.Discard(size); err != nil {
			return fmt.Errorf("a page does not fit into its column: %w", err)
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
