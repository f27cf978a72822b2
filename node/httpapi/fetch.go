package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf16"

	"hedgehog/node/api"
	"hedgehog/node/app/marketdata"
)

// fetchReportEvery is the time between two reports of a fetch's progress.
const fetchReportEvery = 250 * time.Millisecond

// postFetch reports the progress of a fetch, one JSON object a line. The fetch ends when the client leaves.
func (srv *Server) postFetch(w http.ResponseWriter, r *http.Request) error {
	var request api.FetchRequest
	if err := readBody(w, r, &request, maxBody); err != nil {
		return err
	}
	var copied atomic.Int64
	var gaps []api.Gap
	ended := make(chan error)
	go func() {
		var err error
		gaps, err = srv.app.History.Fetch(r.Context(), request, func(rows int64) { copied.Add(rows) })
		ended <- err
	}()
	w.Header().Set("Content-Type", jsonLines)
	w.Header().Set("X-Accel-Buffering", "no")
	body := &steadyResponse{w: w}
	lines := json.NewEncoder(body)
	for ticks := time.Tick(fetchReportEvery); ; {
		select {
		case <-ticks:
			_ = lines.Encode(api.FetchProgress{Copied: copied.Load()}) // a failed write cancels the request
		case err := <-ended:
			if err != nil && !body.started {
				return err
			}
			last := api.FetchProgress{Copied: copied.Load(), Done: err == nil, Gaps: gaps}
			if err != nil && r.Context().Err() == nil {
				last.Error = err.Error()
			}
			_ = lines.Encode(last) // the client may be gone
			return nil
		}
	}
}

// queryList is query for a page of history. The body has the rows, and the headers say what they lack.
func queryList[Q, T any](do func(context.Context, Q) (marketdata.List[T], error)) call {
	return custom(func(w http.ResponseWriter, r *http.Request) error {
		return queryAll(func(ctx context.Context, q Q) ([]T, []string, error) {
			l, err := do(ctx, q)
			setListHeader(w, api.GapsHeader, api.ReportedGaps(l.Gaps, api.MaxHeaderGaps))
			return l.Rows, l.Silent, err
		}).handle(w, r)
	}).asks(*new(Q)).gives([]T{})
}

// setListHeader sets a header to a list in JSON, unless that is empty. It uses only ASCII, since browsers read headers
// as Latin-1.
func setListHeader[T api.Gap | string](w http.ResponseWriter, name string, values []T) {
	if len(values) == 0 {
		return
	}
	encoded, _ := json.Marshal(values) // cannot fail for these types
	var text strings.Builder
	for _, unit := range utf16.Encode([]rune(string(encoded))) {
		if unit < 0x7f {
			text.WriteByte(byte(unit))
		} else {
			_, _ = fmt.Fprintf(&text, `\u%04x`, unit)
		}
	}
	w.Header().Set(name, text.String())
}
