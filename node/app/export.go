package app

import (
	"cmp"
	"context"
	"io"
	"strings"

	"hedgehog/data/export"
	"hedgehog/node/api"
	"hedgehog/node/exports"
)

// ExportFile describes the file of an export.
type ExportFile struct {
	Name, ContentType string
	Warnings          []string
}

// Export writes a file to the writer that open returns. An error after the call of open means that the file is truncated.
// Exports run one at a time, since each can hold a database connection for as long as its client takes.
func (mk *Market) Export(ctx context.Context, q api.ExportQuery, open func(ExportFile) io.Writer) error {
	q.Format = cmp.Or(q.Format, string(export.CSV))
	if err := exports.Check(q); err != nil {
		return invalid("%v", err)
	}
	if err := mk.exporting.Acquire(ctx, 1); err != nil {
		return err
	}
	defer mk.exporting.Release(1)
	format := export.Format(q.Format)
	table, warnings, err := exports.Table(ctx, mk.db, q)
	if err == nil && format == export.Parquet {
		table, err = table.Widened(ctx) // a download cannot start again
	}
	if err != nil {
		return err
	}
	_, err = table.Write(ctx, open(exportFile(q, warnings)), format, nil)
	return err
}

func exportFile(q api.ExportQuery, warnings []string) ExportFile {
	name := strings.TrimPrefix(q.Symbol+"-"+q.Kind, "-")
	if q.Format == string(export.Parquet) {
		return ExportFile{name + ".parquet", "application/vnd.apache.parquet", warnings}
	}
	if q.Format != string(export.CSV) {
		name += "-" + q.Format
	}
	return ExportFile{name + ".csv", "text/csv; charset=utf-8", warnings}
}
