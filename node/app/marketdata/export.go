package marketdata

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"hedgehog/data/export"
	"hedgehog/node/api"
	"hedgehog/node/app/exports"
	"hedgehog/node/app/reports"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
)

// ErrExportsBusy is returned by Export while the node sends as many as it can.
var ErrExportsBusy = fmt.Errorf("the node is sending %d other exports: wait for one to end, or ask another node", sqlite.MaxDownloads)

// ExportFile describes the file of an export.
type ExportFile struct {
	Name, ContentType string
	api.ExportNotes
}

// Export fetches the rows, and writes them to the writer that open returns. After an error, the file is truncated.
// Each export can hold a database connection for as long as its client takes, so their number is limited.
func (mk *Market) Export(ctx context.Context, q api.ExportQuery, open func(ExportFile) io.Writer) (err error) {
	q.Format = cmp.Or(q.Format, string(export.CSV))
	if err := exports.Check(q); err != nil {
		return service.Invalid("%v", err)
	}
	var file ExportFile
	file.Gaps, err = reports.CheckRestored(ctx, mk.db, q)
	if err != nil {
		return err
	}
	if needs, ok := exports.Needs(q); ok {
		gaps, err := mk.history.FetchQuietly(ctx, needs)
		if err != nil {
			return err
		}
		file.Gaps = append(file.Gaps, gaps...)
	}
	if len(file.Gaps) > 0 && !q.AllowGaps {
		return api.WithGaps(&service.Error{Kind: replicated.ErrConflict, Text: "the export may be incomplete: try again later, or add allow_gaps=true"}, file.Gaps)
	}
	file.Name, file.ContentType = exportName(q, len(file.Gaps) > 0)
	if !mk.exporting.TryAcquire(1) {
		return ErrExportsBusy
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
