package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
)

// Response headers of lists and exports. Their values are JSON.
const (
	GapsHeader     = "Hedgehog-Gaps"     // a list of Gaps: what the response lacks
	WarningsHeader = "Hedgehog-Warnings" // a list of sentences about an export
)

// MaxHeaderGaps is the maximum number of gaps in GapsHeader. Proxies allow about 4 KB for all headers.
const MaxHeaderGaps = 4

// FetchRequest asks a node to copy the history that it lacks from other nodes and the exchange: POST /history/fetch.
type FetchRequest struct {
	Kind    string          `json:"kind" enum:"trades,candles,orders"` // orders include their fills
	Symbols []string        `json:"symbols,omitempty" value:"symbol"`  // all symbols by default
	Minutes int             `json:"minutes,omitempty"`                 // length of the candles; all lengths by default
	FromUS  exchange.Micros `json:"from_us,omitempty"`
	ToUS    exchange.Micros `json:"to_us,omitempty"` // exclusive; no limit by default
}

// FetchProgress is a line of the response to POST /history/fetch.
type FetchProgress struct {
	Copied int64  `json:"copied"`          // number of rows so far
	Done   bool   `json:"done"`            // whether the node has fetched all that it could
	Gaps   []Gap  `json:"gaps,omitempty"`  // what is still missing when it is done
	Error  string `json:"error,omitempty"` // why the fetch failed
}

// ClusterCoverage says which nodes have which history: GET /history/coverage.
type ClusterCoverage struct {
	Ranges []Coverage `json:"ranges"`
	// Members that do not answer. Their copies are not listed.
	Silent []string `json:"silent,omitempty"`
}

// Fetch makes the node copy history, and returns what it still lacks. It calls progress from time to time. The node stops
// when ctx is done, and keeps what it has copied.
func (c *Client) Fetch(ctx context.Context, r FetchRequest, progress func(copied int64)) ([]Gap, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(c.timeout, func() { cancel(c.timeoutError(http.MethodGet)) })
	defer silence.Stop()
	response, err := c.send(ctx, http.MethodPost, "/history/fetch", nil, r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	var last FetchProgress
	err = eachLine(ctx, "fetch "+r.Kind, response.Body, func(line []byte) error {
		silence.Reset(c.timeout)
		if err := json.Unmarshal(line, &last); err != nil {
			return fmt.Errorf("fetch %s: line %.100q: %w", r.Kind, line, err)
		}
		progress(last.Copied)
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case last.Error != "":
		return nil, errors.New(last.Error)
	case !last.Done:
		return nil, fmt.Errorf("fetch %s: the node closed the connection; it may be stopping", r.Kind)
	}
	return last.Gaps, nil
}

// Coverage returns which nodes have which history of a symbol, or of all symbols if it is empty.
func (c *Client) Coverage(ctx context.Context, symbol string) (ClusterCoverage, error) {
	return get[ClusterCoverage](ctx, c, "/history/coverage", url.Values{"symbol": {symbol}})
}

// ReportedGaps prepares gaps of one kind for a response: it sets their Text, and returns at most limit. If there are more,
// the last one spans all the rest.
func ReportedGaps(gaps []Gap, limit int) []Gap {
	reported := slices.Clone(gaps[:min(len(gaps), limit)])
	if len(gaps) > limit {
		reported[limit-1] = spanning(gaps[limit-1:])
	}
	for i := range reported {
		reported[i].Text = reported[i].String()
	}
	return reported
}

func spanning(gaps []Gap) Gap {
	first := gaps[0]
	all := Gap{Kind: first.Kind, Symbol: first.Symbol, FromUS: first.FromUS, ToUS: first.ToUS, Uncertain: true}
	for _, g := range gaps {
		if g.Symbol != all.Symbol {
			all.Symbol = ""
		}
		if all.ToUS != 0 && (g.ToUS == 0 || g.ToUS > all.ToUS) {
			all.ToUS = g.ToUS
		}
		all.FromUS, all.Nodes = min(all.FromUS, g.FromUS), append(all.Nodes, g.Nodes...)
	}
	slices.Sort(all.Nodes)
	all.Nodes, all.Reason = slices.Compact(all.Nodes), "there are more gaps"
	if len(all.Nodes) > 0 {
		all.Reason += ", whose rows may be on " + strings.Join(all.Nodes, ", ")
	}
	return all
}

// GapTexts returns the sentences of the first ten gaps, and the number of the others.
func GapTexts(gaps []Gap) (texts []string) {
	for i, g := range gaps {
		if i == 10 {
			return append(texts, fmt.Sprintf("further gaps: %d; choose one symbol or a shorter period to see them", len(gaps)-i))
		}
		texts = append(texts, g.String())
	}
	return texts
}

// WithGaps adds gaps to an error that they may have caused. It returns nil if err is nil.
func WithGaps(err error, gaps []Gap) error {
	if err == nil || len(gaps) == 0 {
		return err
	}
	return fmt.Errorf("%w; %s", err, strings.Join(GapTexts(gaps), "; "))
}

// headerList decodes a response header that has a list in JSON.
func headerList[T any](response *http.Response, name string) (list []T, err error) {
	if text := response.Header.Get(name); text != "" {
		if err := json.Unmarshal([]byte(text), &list); err != nil {
			return nil, fmt.Errorf("response header %s: %w", name, err)
		}
	}
	return list, nil
}
