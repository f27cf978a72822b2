package httpapi

import "hedgehog/node/api/access"

// searchEndpoints returns the addresses for searches on this node.
func (srv *Server) searchEndpoints() []endpoint {
	const id = "Id of the optimization."
	return []endpoint{
		{"GET /api/v1/searches", access.Read, "List the latest five optimizations since this node has started, newest first", get(srv.app.Research.ListSearches)},
		{"POST /api/v1/searches", access.Trade, "Start an optimization on the cluster's trades or candles. One runs at a time, for up to an hour",
			send(srv.app.Research.StartSearch).computing().means("The optimization has started. It fails if the script or a value to try is invalid.").fails(404)},
		{"GET /api/v1/searches/{id}", access.Read, "Get an optimization on this node with its progress or its result", getNamed(srv.app.Research.Search).named(id).fails(404)},
		{"DELETE /api/v1/searches/{id}", access.Trade, "Delete an optimization on this node, and cancel it if it runs", remove(srv.app.Research.DeleteSearch).named(id).fails(404)},
	}
}
