package alerts

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"hedgehog/exchange/human/phrase"
	"hedgehog/node/api"
)

const (
	// lastAlertFile is an empty file in the data directory, whose modification time is that of the latest alert about a Failure.
	// Unlike content, a time can be stored on a full disk.
	lastAlertFile = "last-alert"
	// A node that fails within loopUptime of its start is in a restart loop, and sends one alert in loopInterval.
	loopUptime, loopInterval = 10 * time.Minute, time.Hour
	// lastAlertTimeout is how long the alert may delay the node's restart.
	lastAlertTimeout = 5 * time.Second
)

// Failure is the end of a node with an error.
type Failure struct {
	Err     error
	Uptime  time.Duration
	DataDir string
}

// SendLast tries to send a critical alert about a failure. It needs neither the cluster nor the database.
func SendLast(ctx context.Context, c Config, f Failure, log *slog.Logger) {
	a, now := New(c, nil, log), time.Now()
	issue := api.Issue{Severity: api.Critical, Kind: api.IssueNode, Node: c.Node, Text: fmt.Sprintf(
		"Node %s "+phrase.EndedWithError+": %v. If it is the only node, "+
			"only orders at the exchange protect your positions until it runs again.",
		c.Node, f.Err)}
	if len(a.services) == 0 || !c.selects(issue) || c.isQuiet(now, issue.Severity) {
		return
	}
	path := filepath.Join(f.DataDir, lastAlertFile)
	if !claimAlert(path, now) && f.Uptime < loopUptime {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lastAlertTimeout)
	defer cancel()
	sender := fallback{Alerts: a, paused: make([]time.Time, len(a.services))}
	err := sender.send(ctx, a.header(c.Money)+fit([]string{issueLine(issue)}))
	if err != nil {
		log.Error("last alert not sent", "error", err)
		now = now.Add(loopUptime - loopInterval) // retry sooner, but not at once: the alert may have arrived
	}
	_ = os.Chtimes(path, now, now) // if it fails, so does the next claim
}

// claimAlert stores the time of an alert unless there was one within loopInterval, and reports whether it has.
func claimAlert(path string, now time.Time) bool {
	if info, err := os.Stat(path); err == nil && now.Sub(info.ModTime()).Abs() < loopInterval {
		return false
	}
	return os.WriteFile(path, nil, 0o600) == nil && os.Chtimes(path, now, now) == nil
}
