package httpapi

import (
	"io"
	"mime"
	"net/http"
	"time"

	"hedgehog/node/api"
	"hedgehog/node/app/marketdata"
)

// getExport streams a file. If it fails after the first byte, it aborts the connection, so that no client takes
// the part for the whole.
func (srv *Server) getExport(w http.ResponseWriter, r *http.Request) error {
	var q api.ExportQuery
	if err := api.ReadQuery(r.URL.Query(), &q); err != nil {
		return badRequest("%v", err)
	}
	if !r.ProtoAtLeast(1, 1) {
		return badRequest("HTTP/1.0 cannot tell a truncated download from a complete one: let the client or the proxy use HTTP/1.1")
	}
	body := &steadyResponse{w: w}
	err := srv.app.Market.Export(r.Context(), q, func(f marketdata.ExportFile) io.Writer {
		w.Header().Set("Content-Type", f.ContentType)
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": f.Name}))
		setListHeader(w, api.GapsHeader, api.ReportedGaps(f.Gaps, api.MaxHeaderGaps))
		setListHeader(w, api.WarningsHeader, f.Warnings)
		return body
	})
	if err != nil && body.started {
		srv.log.Warn("export aborted", "kind", q.Kind, "symbol", q.Symbol, "error", err)
		panic(http.ErrAbortHandler)
	}
	if err != nil {
		w.Header().Del("Content-Disposition")
	}
	return err
}

// steadyResponse is the body of a response that may take any time, as long as the client keeps reading.
type steadyResponse struct {
	w       http.ResponseWriter
	started bool // the status has been sent
}

func (s *steadyResponse) Write(p []byte) (int, error) {
	s.started = true
	connection := http.NewResponseController(s.w)
	_ = connection.SetWriteDeadline(time.Now().Add(stallTimeout)) // without deadlines there are no limits either
	n, err := s.w.Write(p)
	if err != nil {
		return n, err
	}
	return n, connection.Flush()
}
