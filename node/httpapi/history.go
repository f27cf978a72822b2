package httpapi

import (
	"io"
	"net/http"
	"time"

	"hedgehog/node/api"
	"hedgehog/node/api/access"
)

// historyEndpoints returns the addresses for the history of this node.
func (srv *Server) historyEndpoints() []endpoint {
	return []endpoint{
		{"GET /api/v1/history", access.Read, "Get the periods for which this node has trades and candles of a symbol", query(srv.app.Research.History)},
		{"GET /api/v1/history/ranges", access.Read, "List the history that this node has stored, with its gaps", query(srv.app.History.Ranges)},
		{"GET /api/v1/history/coverage", access.Read, "List which nodes have which ranges of the cluster's history", query(srv.app.History.Coverage)},
		{"POST /api/v1/history/fetch", access.Read, "Copy the cluster's history that this node lacks, and stream the progress; closing the connection stops it",
			custom(srv.postFetch).takes(api.FetchRequest{}).gives(api.FetchProgress{}).as(jsonLines).means("Lines of JSON, each a FetchProgress.")},
		{"POST /api/v1/history/downloads", access.Trade, "Start a download of trades or candles from the exchange of this node", send(srv.app.Research.StartDownload).
			means("The download has started.").fails(404, 409)},
		{"GET /api/v1/history/downloads/{symbol}", access.Read, "Get the latest download of a symbol on this node", getNamed(srv.app.Research.Download).named(symbolName).fails(404)},
		{"DELETE /api/v1/history/downloads/{symbol}", access.Trade, "Cancel the download of a symbol; downloaded data is kept",
			remove(srv.app.Research.CancelDownload).named(symbolName).fails(404)},
		{"POST /api/v1/history/files", access.Trade, "Import a file of trades or candles, of up to 1 GB, on this node; closing the connection stops the import",
			custom(srv.postFile).asks(api.FileQuery{}).takesFile().gives(api.ImportedFile{}).fails(409).
				means("The import has ended. If the file is invalid, the result has an error, and the rows before it are stored.")},
	}
}

// postFile is exempt from the server's time limits for whole requests, since large files take longer.
func (srv *Server) postFile(w http.ResponseWriter, r *http.Request) error {
	var q api.FileQuery
	if err := api.ReadQuery(r.URL.Query(), &q); err != nil {
		return badRequest("%v", err)
	}
	connection := http.NewResponseController(w)
	_ = connection.SetWriteDeadline(time.Time{}) // without deadlines there are no limits either
	imported, err := srv.app.Research.ImportFile(r.Context(), q, steadyBody{r.Body, connection}, r.ContentLength)
	_ = connection.SetWriteDeadline(time.Now().Add(stallTimeout))
	return answer(w, imported, err)
}

// stallTimeout is how long an upload or a download may pause.
const stallTimeout = time.Minute

// steadyBody is the body of a request that may take any time, as long as data keeps arriving.
type steadyBody struct {
	body       io.Reader
	connection *http.ResponseController
}

func (b steadyBody) Read(p []byte) (int, error) {
	_ = b.connection.SetReadDeadline(time.Now().Add(stallTimeout))
	n, err := b.body.Read(p)
	if err == io.EOF {
		_ = b.connection.SetReadDeadline(time.Time{}) // it would cancel the request
	}
	return n, err
}
