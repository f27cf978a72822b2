package link_test

import (
	"net/http"
	"testing"
	"time"

	"hedgehog/exchange/link"
)

func TestRetryAfter(t *testing.T) {
	const date = "Wed, 18 Feb 2026 12:00:00 GMT"
	for _, c := range []struct {
		name, value string
		status      int
		want        time.Duration
	}{
		{"seconds", "30", 429, 30 * time.Second},
		{"a ban of three days", "259200", 418, 72 * time.Hour},
		{"a date", "Wed, 18 Feb 2026 12:01:30 GMT", 429, 90 * time.Second},
		{"a date in the past", "Wed, 18 Feb 2026 11:00:00 GMT", 429, 0},
		{"no header after 429", "", 429, time.Minute},
		{"no header after 418", "", 418, 2 * time.Minute},
		{"a negative number", "-5", 429, time.Minute},
		{"a year", "31536000", 429, time.Minute},
		{"invalid text", "soon", 418, 2 * time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			header := http.Header{"Date": {date}, "Retry-After": {c.value}}
			if got := link.RetryAfter(c.status, header); got != c.want {
				t.Errorf("RetryAfter(%d, %q) = %s, want %s", c.status, c.value, got, c.want)
			}
		})
	}
}
