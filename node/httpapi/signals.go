package httpapi

import (
	"context"
	"io"
	"net/http"

	"hedgehog/node/api"
)

// postSignal sends a basket the signal of a caller with a token.
func (srv *Server) postSignal(w http.ResponseWriter, r *http.Request) error {
	s, err := readSignal(r)
	if err != nil {
		return err
	}
	return answerChange(srv, w, r, func(ctx context.Context) (api.SignalAnswer, error) { return srv.app.Signals.Send(ctx, nameIn(r), s) })
}

// readSignal reads the signal in the body of a request, whatever its content type.
func readSignal(r *http.Request) (api.Signal, error) {
	body, err := io.ReadAll(io.LimitReader(r.Body, api.MaxSignal+1))
	if err != nil {
		return api.Signal{}, badRequest("body: %v", err)
	}
	s, err := api.ReadSignal(body)
	if err != nil {
		return api.Signal{}, badRequest("%v", err)
	}
	return s, nil
}

// getSignals lists the signals of a basket.
func (srv *Server) getSignals(w http.ResponseWriter, r *http.Request) error {
	var q api.SignalsQuery
	if err := api.ReadQuery(r.URL.Query(), &q); err != nil {
		return badRequest("%v", err)
	}
	all, err := srv.app.Signals.List(r.Context(), nameIn(r), q)
	return answer(w, all, err)
}
