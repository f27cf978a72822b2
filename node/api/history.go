package api

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"hedgehog/data/imported"
	"hedgehog/exchange"
)

// HistoryQuery selects a symbol: GET /history.
type HistoryQuery struct {
	Symbol string `query:"symbol" needed:"true"` // name of the symbol, such as XRPUSDT
}

// History is the past of a symbol that a node has stored: GET /history.
type History struct {
	Symbol string `json:"symbol"`
	// The exchange lists the symbol, so its history can be downloaded.
	Listed bool `json:"listed"`
	// Trades, aggregate trades and the candles of each length, as far as there are any.
	Stored []StoredHistory `json:"stored"`
	// Trades and candles that only other nodes have. A backtest fetches those of its period.
	Elsewhere []StoredHistory `json:"elsewhere,omitempty"`
	// The latest download of the symbol since the node has started.
	Download *Download `json:"download,omitempty"`
}

// StoredHistory describes the stored rows of one kind.
type StoredHistory struct {
	Kind    string          `json:"kind" enum:"trades,aggTrades,candles"`
	Minutes int             `json:"minutes,omitempty"` // length of the candles
	Count   int64           `json:"count"`
	FromUS  exchange.Micros `json:"from_us"` // time of the first trade, or start of the first candle
	ToUS    exchange.Micros `json:"to_us"`   // time of the last trade, or end of the last candle
	// Number of rows that are missing between the first and the last. A missing candle can be a time without trades.
	Missing int64 `json:"missing"`
}

// StoredRange describes the rows of one kind that a node has of a symbol, and their gaps: GET /history/ranges.
type StoredRange struct {
	Symbol    string          `json:"symbol"`
	Kind      string          `json:"kind" enum:"trades,aggTrades,candles,funding"`
	Minutes   int             `json:"minutes,omitempty"` // length of the candles
	Count     int64           `json:"count"`
	FirstID   int64           `json:"first_id,omitempty"` // only for trades
	LastID    int64           `json:"last_id,omitempty"`  // only for trades
	FirstTime exchange.Micros `json:"first_time"`         // for candles, the start time
	LastTime  exchange.Micros `json:"last_time"`          // for candles, the start time
	// Number of rows that are missing between the first and the last. It includes the ids that a perpetual skips.
	Missing   int64  `json:"missing"`
	HoleCount int64  `json:"hole_count"` // number of gaps
	Holes     []Hole `json:"holes"`      // the first 100 gaps
}

// Hole is a gap between two stored rows. One between candles can be a time without trades.
type Hole struct {
	FirstID int64           `json:"first_id,omitempty"` // first missing id of trades
	LastID  int64           `json:"last_id,omitempty"`  // last missing id of trades
	Missing int64           `json:"missing"`            // number of rows
	After   exchange.Micros `json:"after"`              // time of the last row before it
	Before  exchange.Micros `json:"before"`             // time of the first row after it
}

// DownloadRequest asks a node to download history from its exchange: POST /history/downloads.
type DownloadRequest struct {
	Symbol string `json:"symbol" value:"symbol"`
	// Length of the candles in minutes: 1, 5, 15, 60, 240 or 1440. Without it, trades are downloaded.
	Minutes int             `json:"minutes,omitempty"`
	FromUS  exchange.Micros `json:"from_us"`
	ToUS    exchange.Micros `json:"to_us,omitempty"` // exclusive; now by default
	// Take the candles from Binance's archive, which also has delisted symbols. They replace generated prices. A node with play
	// money does so unasked for a symbol whose history is from there.
	Archive bool `json:"archive,omitempty"`
}

// DownloadState is the state of a download.
type DownloadState string

// The states of a download.
const (
	DownloadRunning  DownloadState = "running"
	DownloadDone     DownloadState = "done" // all that the exchange has is stored
	DownloadFailed   DownloadState = "failed"
	DownloadCanceled DownloadState = "canceled"
)

// Download is a download of a node. What it has stored stays, however it ends.
type Download struct {
	DownloadRequest
	State    DownloadState `json:"state"`
	Progress float64       `json:"progress"`          // completed part, 0 to 1
	Written  int64         `json:"written"`           // number of trades or candles that were not stored before
	Waiting  string        `json:"waiting,omitempty"` // why no requests are sent at the moment
	Notes    []string      `json:"notes,omitempty"`   // what the exchange lacks, and which rows were left out
	Error    string        `json:"error,omitempty"`   // why the download failed
}

// FileQuery describes a file of trades or candles: POST /history/files. All but the name are the flags of
// "hedgehog data import", which errors name if a file can be read in two ways.
type FileQuery struct {
	// Name of the file, without a directory. It can have the symbol.
	Name     string `query:"name" needed:"true" example:"BTC_USDT-1h.feather"`
	Symbol   string `query:"symbol"`   // symbol of the rows; selects the rows of a file with a column of symbols
	Interval string `query:"interval"` // length of the candles: 1m, 5m, 15m, 1h, 4h or 1d
	Columns  string `query:"columns"`  // names of the columns, such as time,open,high,low,close,-,volume
	Dates    string `query:"dates"`    // day-first or month-first
	Decimal  string `query:"decimal"`  // point or comma
	Timezone string `query:"timezone"` // zone of times that have none, such as Europe/Berlin; UTC by default
}

// ImportedFile is the result of importing a file.
type ImportedFile struct {
	imported.FileResult
	Content string `json:"content"` // what the file was read as, such as "BTCUSDT 1h candles"
	Note    string `json:"note"`    // remarks on the import
}

// History returns the past of a symbol that the node has stored.
func (c *Client) History(ctx context.Context, symbol string) (History, error) {
	return get[History](ctx, c, "/history", url.Values{"symbol": {symbol}})
}

// StoredRanges returns the history that the node has of a symbol, or of all symbols if it is empty.
func (c *Client) StoredRanges(ctx context.Context, symbol string) ([]StoredRange, error) {
	return get[[]StoredRange](ctx, c, "/history/ranges", url.Values{"symbol": {symbol}})
}

// StartDownload starts a download of history from the node's exchange.
func (c *Client) StartDownload(ctx context.Context, r DownloadRequest) (Download, error) {
	return post[Download](ctx, c, "/history/downloads", r)
}

// Download returns the latest download of a symbol.
func (c *Client) Download(ctx context.Context, symbol string) (Download, error) {
	return get[Download](ctx, c, "/history/downloads/"+url.PathEscape(symbol), nil)
}

// CancelDownload cancels the download of a symbol, and returns when it has ended.
func (c *Client) CancelDownload(ctx context.Context, symbol string) error {
	return c.call(ctx, http.MethodDelete, "/history/downloads/"+url.PathEscape(symbol), nil, nil, nil)
}

// ImportFile sends a file to the node, and returns when the node has imported it. An invalid file is no error of the
// call, but one in the result. If content is an open file, nothing must have been read from it.
func (c *Client) ImportFile(ctx context.Context, q FileQuery, content io.Reader) (f ImportedFile, err error) {
	query, err := url.ParseQuery(EncodeQuery(q))
	if err != nil {
		return f, err
	}
	response, err := c.send(ctx, http.MethodPost, "/history/files", query, content)
	if err != nil {
		return f, err
	}
	defer response.Body.Close()
	if err := json.NewDecoder(io.LimitReader(response.Body, maxResponse)).Decode(&f); err != nil {
		return f, fmt.Errorf("result of importing %s: %w", q.Name, err)
	}
	return f, nil
}
