package httpapi

import (
	"errors"
	"net/http"

	"hedgehog/node/api/access"
	"hedgehog/node/app/live"
)

// getLive sends what happens in the cluster over a websocket until the client leaves.
func (srv *Server) getLive(w http.ResponseWriter, r *http.Request) error {
	release, err := srv.liveConnections.add(access.CallerFrom(r.Context()))
	if err != nil {
		return err
	}
	defer release()
	err = srv.live.Serve(w, r)
	var refused *live.UpgradeError
	if errors.As(err, &refused) {
		return &requestError{status: refused.Status, reason: refused.Reason}
	}
	return err
}
