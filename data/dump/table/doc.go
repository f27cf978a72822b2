// Package table reads a file as rows of text cells, whatever program has saved it. It does not
// know what the cells mean.
//
// The content determines the format, not the name:
//
//   - text with commas, semicolons, tabs, bars or spaces between the cells, with any line ends;
//   - JSON with an array or object for each row;
//   - feather (the file format of Apache Arrow) and Parquet.
//
// Text and JSON are UTF-8, or UTF-16 with a byte order mark. Cells keep their stray bytes; see human.CheckText.
//
// Text and JSON can be in a zip or gzip file. Where a format has names for its columns, they are the
// first row. Memory use does not depend on the number of rows.
package table
