package link

import (
	"net/http"
	"strconv"
	"time"
)

// maxRetryAfter is the longest pause that RetryAfter believes. The exchange bans an
// address for up to 3 days.
const maxRetryAfter = 7 * 24 * time.Hour

// RetryAfter returns how long to wait before the next request after a response with the
// given status and header. Without a usable Retry-After header this is 2 minutes, the
// shortest ban, after status 418 and 1 minute otherwise.
func RetryAfter(status int, header http.Header) time.Duration {
	pause := time.Duration(-1)
	value := header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil {
		pause = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(value); err == nil {
		if now, err := http.ParseTime(header.Get("Date")); err == nil {
			pause = max(0, at.Sub(now))
		}
	}
	switch {
	case pause >= 0 && pause <= maxRetryAfter:
		return pause
	case status == http.StatusTeapot:
		return 2 * time.Minute
	default:
		return time.Minute
	}
}
