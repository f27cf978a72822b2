package app

import (
	"cmp"
	"context"
	"io"
	"strings"

	"hedgehog/data/export"
	"hedgehog/node/api"
	"hedgehog/node/exports"
	"hedgehog/storage/replicated"
)

// ExportFile describes the file of an export.
type ExportFile struct {
	Name, ContentType string
	api.ExportNotes
}

// Export fetches the rows, and writes them to the writer that open returns. After an error, the file is truncated.
// Exports run one at a time, since each can hold a database connection for as long as its client takes.
func (mk *Market) Export(ctx context.Context, q api.ExportQuery, open func(ExportFile) io.Writer) (err error) {
	q.Format = cmp.Or(q.Format, string(export.CSV))
	if err := exports.Check(q); err != nil {
		return invalid("%v", err)
	}
	var file ExportFile
	if needs, ok := exports.Needs(q); ok {
		if file.Gaps, err = mk.history.fetch(ctx, needs); err != nil {
			return err
		}
	}
	if len(file.Gaps) > 0 && !q.AllowGaps {
		return api.WithGaps(&requestError{replicated.ErrConflict, "the export may be incomplete: try again later, or add allow_gaps=true"}, file.Gaps)
	}
	file.Name, file.ContentType = exportName(q, len(file.Gaps) > 0)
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
	file.Warnings = warnings
	_, err = table.Write(ctx, open(file), format, nil)
	return err
}

func exportName(q api.ExportQuery, incomplete bool) (name, contentType string) {
	name = strings.TrimPrefix(q.Symbol+"-"+q.Kind, "-")
	extension, contentType := ".csv", "text/csv; charset=utf-8"
	if q.Format == string(export.Parquet) {
		extension, contentType = ".parquet", "application/vnd.apache.parquet"
	} else if q.Format != string(export.CSV) {
		name += "-" + q.Format
	}
	if incomplete {
		name += "-incomplete"
	}
	return name + extension, contentType
}
