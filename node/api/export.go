package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"hedgehog/exchange"
)

// ExportQuery selects the rows and the format of a file: GET /export.
type ExportQuery struct {
	// trades, aggtrades, orders, fills, candles, funding, or equity for closed positions.
	Kind   string `query:"kind" needed:"true" example:"fills"`
	Symbol string `query:"symbol"` // name of the symbol, such as XRPUSDT; all symbols by default
	// Export only rows from this time on, in microseconds since the Unix epoch.
	FromUS exchange.Micros `query:"from_us" default:"0" minimum:"0" maximum:"4611686018427387904"`
	// Export only rows before this time. 0 means no limit.
	ToUS exchange.Micros `query:"to_us" default:"0" minimum:"0" maximum:"4611686018427387904"`
	// Length of the candles in minutes. All lengths by default.
	Minutes int `query:"minutes" default:"0" minimum:"0" maximum:"1440"`
	// csv (the default) or parquet. For fills also koinly or cointracking. With any format, the header Hedgehog-Warnings has warnings as a JSON array.
	Format string `query:"format"`
	// Send the file even if rows are missing. Otherwise the request fails with status 409.
	AllowGaps bool `query:"allow_gaps"`
}

// ExportNotes is what the reader of an exported file should know.
type ExportNotes struct {
	Gaps     []Gap    `json:"gaps,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// Export downloads a file to w. If it returns an error, w may have received a part of the file.
func (c *Client) Export(ctx context.Context, q ExportQuery, w io.Writer) (notes ExportNotes, err error) {
	query, err := url.ParseQuery(EncodeQuery(q))
	if err != nil {
		return notes, err
	}
	response, err := c.send(ctx, http.MethodGet, "/export", query, nil)
	if err != nil {
		return notes, err
	}
	defer func() { _ = response.Body.Close() }()
	if n, err := io.Copy(w, response.Body); err != nil {
		return notes, fmt.Errorf("the download from %s failed after %d bytes: %w", c.base.Host, n, err)
	}
	if notes.Gaps, err = headerList[Gap](response, GapsHeader); err != nil {
		return notes, err
	}
	notes.Warnings, err = headerList[string](response, WarningsHeader)
	return notes, err
}
