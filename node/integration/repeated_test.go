package integration_test

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestRepeatedSymbolCountsOnceOrIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance", 1, 1).start()
		list := `{"symbols":[FIRST` + strings.Repeat(",FIRST", 4999) + "]"
		for _, c := range []struct {
			apiCall
			status int
		}{
			{apiCall{"POST /symbols/start", `,"trading":{"strategy":"naive","budget":"1000"}}`}, http.StatusOK},
			{apiCall{"PATCH /symbols", `,"change":{"book":"naive","trading":{"budget":"2000"}}}`}, http.StatusOK},
			{apiCall{"POST /cluster/assign", `}`}, http.StatusOK},
			{apiCall{"POST /baskets/p/start", `,"trading":{"budget":"1000"}}`}, http.StatusBadRequest},
			{apiCall{"POST /previews", `,"symbol":FIRST}`}, http.StatusBadRequest},
		} {
			began := time.Now()
			status, text := r.call(c.route, list+c.body)
			if status != c.status || len(text) > 10_000 || time.Since(began) > 10*time.Second {
				t.Errorf("%s: status %d with %d bytes after %s: %.300s", c.route, status, len(text), time.Since(began), text)
			}
		}
	})
}
