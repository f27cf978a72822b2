package api

// Cause is a reason for a problem that usually ends by itself, so that an alert can wait. Other problems have none.
type Cause string

// The causes.
const (
	CauseOutage Cause = "outage" // the exchange is slow, busy or unreachable
	CausePacing Cause = "pacing" // a purchase waits for a request limit, a current price, the first balance or an unanswered sale
)
