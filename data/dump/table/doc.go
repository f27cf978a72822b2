// Package table reads a file as rows of text cells, whatever program has saved it. It does not
// know what the cells mean.
//
// The content determines the format, not the name:
//
//   - text with commas, semicolons, tabs, bars or spaces between the cells, in UTF-8, UTF-16 or
//     Windows-1252, with any line ends;
//   - JSON with an array or object for each row;
//   - feather (the file format of Apache Arrow) and Parquet.
//
// Text and JSON can be in a zip or gzip file. Where a format has names for its columns, they are the
// first row. Memory use does not depend on the number of rows.
package table
