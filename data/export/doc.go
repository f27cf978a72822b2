// Package export writes stored data as CSV or Parquet files, for spreadsheets and data
// analysis tools.
//
// A command creates a Table from rows that it reads from the database (Trades, Orders,
// Fills, Candles, Equity, TaxFills) and writes it. Memory use does not depend on the number of rows:
// CSV holds one row in memory, Parquet one row group.
//
// Values are exported exactly as they are stored. CSV files have a header, plain decimals,
// and times in RFC 3339 with microseconds, UTC; missing values are empty. Parquet files
// have typed columns:
//
//	ids and counts            INT64
//	times                     TIMESTAMP(MICROS, UTC)
//	prices, commissions,
//	profits                   DECIMAL(18,8) as INT64
//	quantities                DECIMAL(38,8) as FIXED_LEN_BYTE_ARRAY(16)
//	flags                     BOOLEAN
//	names and states          STRING
//
// If a column cannot represent a decimal exactly, Write fails with an error that names the row
// and the value. WriteFile then gives such columns 38 digits and, for more than 8 decimal places,
// a scale of 18 or what the values need. It writes to a temporary file beside the requested one
// and renames it when it is complete.
package export
