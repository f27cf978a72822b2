package binance_test

import (
	"context"
	"net/http"
	"testing"
	"time"
)

func TestScheduleOfDelistingsOutlastsItsFailures(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		const announced, never = 1686161202000, 0
		ctx, cancel := context.WithTimeout(ctx, time.Minute) // a pause of all requests would last longer
		defer cancel()
		for _, c := range []struct {
			status int
			body   string
			want   int64
		}{
			{http.StatusNotFound, "", 0},
			{http.StatusOK, `[{"delistTime":1686161202000,"symbols":["OTHER","` + rules().Name + `"]}]`, announced},
			{http.StatusForbidden, "", announced},
			{http.StatusTooManyRequests, "", announced},
			{http.StatusOK, `[{"delistTime":-1}]`, announced},
			{http.StatusOK, "<html>", announced},
			{never, "", announced},
			{http.StatusOK, "[]", 0},
		} {
			s.inject(http.MethodGet, "/sapi/v1/spot/delist-schedule", func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
				if c.status == never {
					<-r.Context().Done()
					return
				}
				w.Header().Set("Retry-After", "600")
				w.WriteHeader(c.status)
				_, _ = w.Write([]byte(c.body))
			})
			info, err := s.client.ExchangeInfo(ctx)
			if symbol, _ := info.Symbol(rules().Name); err != nil || symbol.Delisting.Millis() != c.want {
				t.Errorf("after %d %s: delisting %d, %v, want %d", c.status, c.body, symbol.Delisting.Millis(), err, c.want)
			}
		}
	})
}
