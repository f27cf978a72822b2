package httpapi

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strings"

	"hedgehog/node/api"
)

// postPreview runs a backtest until the client leaves.
func (srv *Server) postPreview(w http.ResponseWriter, r *http.Request) error {
	var request api.BacktestRequest
	if err := readBody(w, r, &request, maxScriptBody); err != nil {
		return err
	}
	packed, err := srv.app.Research.Preview(r.Context(), request)
	if err != nil {
		return err
	}
	return writePacked(w, r, packed)
}

func (srv *Server) getBacktestChart(w http.ResponseWriter, r *http.Request) error {
	packed, err := srv.app.Research.BacktestChart(r.PathValue("id"))
	if err != nil {
		return err
	}
	return writePacked(w, r, packed)
}

// writePacked writes JSON that is compressed with gzip. It decompresses it for clients that cannot.
func writePacked(w http.ResponseWriter, r *http.Request, packed []byte) (err error) {
	var body io.Reader = bytes.NewReader(packed)
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
	} else if body, err = gzip.NewReader(body); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = io.Copy(w, body) // the caller may be gone
	return nil
}

func (srv *Server) postBacktest(w http.ResponseWriter, r *http.Request) error {
	var request api.BacktestRequest
	if err := readBody(w, r, &request, maxScriptBody); err != nil {
		return err
	}
	b, err := srv.app.Research.StartBacktest(r.Context(), request)
	if err != nil {
		return err
	}
	return writeJSONStatus(w, http.StatusAccepted, b)
}

// reportPolicy isolates a report from the page and the API: it has an origin of its own, and
// can load and send nothing.
const reportPolicy = "sandbox allow-scripts; default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; frame-ancestors 'self'"

func (srv *Server) getBacktestReport(w http.ResponseWriter, r *http.Request) error {
	page, err := srv.app.Research.BacktestReport(r.PathValue("id"))
	if err != nil {
		return err
	}
	defer page.Close()
	info, err := page.Stat()
	if err != nil {
		return err
	}
	w.Header().Set("Content-Security-Policy", reportPolicy)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	http.ServeContent(w, r, "", info.ModTime(), page)
	return nil
}
