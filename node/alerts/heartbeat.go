package alerts

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"hedgehog/exchange"
)

// checkTradingEvery is the time between two checks for a heartbeat. It does not divide a minute.
const checkTradingEvery = 7 * time.Second

// sendHeartbeats requests the heartbeat URL after each minute in which this node has led and the cluster could trade, unless all
// alert services fail. A node that keeps restarting therefore sends none.
func (a *Alerts) sendHeartbeats(ctx context.Context) {
	minutes := time.NewTicker(time.Minute)
	defer minutes.Stop()
	var hindrance error // the first of this minute
	var failed bool
	for {
		select {
		case <-time.After(checkTradingEvery):
			hindrance = cmp.Or(hindrance, a.cluster.CheckTrading())
		case <-minutes.C:
			err := cmp.Or(hindrance, a.cluster.CheckTrading(), a.checkServices(ctx))
			if err == nil {
				err = a.sendHeartbeat(ctx)
			}
			if err != nil && !failed && ctx.Err() == nil {
				a.log.Warn("heartbeat not sent, trying again every minute", "error", err)
			}
			failed, hindrance = err != nil, nil
		case <-ctx.Done():
			return
		}
	}
}

// undeliverableAfter is how long the attempts at a service must have failed to count against a heartbeat. It is short enough for a
// new leader to know that before its first heartbeat.
const undeliverableAfter = 15 * time.Second

// checkServices returns an error if there are services, and all of them keep failing. It sends a test message to those for which
// nothing is being retried, since only a delivery shows that their outage has ended.
func (a *Alerts) checkServices(ctx context.Context) error {
	works := func(s *service) bool { return a.outages.of(s.name).duration() < undeliverableAfter }
	if len(a.services) == 0 || slices.ContainsFunc(a.services, works) {
		return nil
	}
	text := a.headed(ctx, "Messages arrive again. Some may have been lost: see hedgehog status.")
	for _, s := range a.services {
		if time.Since(a.outages.of(s.name).last) > retryGap && s.sendOnce(ctx, text) == nil {
			return nil
		}
	}
	return errors.New("no alert service accepts messages")
}

func (a *Alerts) sendHeartbeat(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	if _, err := a.cluster.Load(ctx); err != nil {
		return fmt.Errorf("no quorum: %w", err)
	}
	return a.outages.record(heartbeatService, get(ctx, a.client, a.config.HeartbeatURL))
}

// unknownCheck is the answer of healthchecks.io, with status 200, to a ping of a mistyped or deleted check.
const unknownCheck = "OK (not found)"

// errUnknownCheck is returned when the answer to a heartbeat is unknownCheck.
var errUnknownCheck = errors.New("the service has no check with this URL: copy the ping URL again")

// heartbeatService is the name of the heartbeat URL in outages.
const heartbeatService = "the heartbeat URL"

// HasUnknownCheck reports whether heartbeats have failed for a minute, and the latest one because the service does not know its URL.
func (a *Alerts) HasUnknownCheck() bool {
	o := a.outages.of(heartbeatService)
	return o.unknownCheck && o.duration() >= outageAfter
}

// get requests the heartbeat URL. Its errors do not contain the URL.
func get(ctx context.Context, client *http.Client, url exchange.Secret) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, string(url), nil)
	if err != nil {
		return errors.New("invalid URL")
	}
	response, err := client.Do(request)
	if err != nil {
		return withoutURL(err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode >= 300 {
		return fmt.Errorf("the answer has status %d: check the URL", response.StatusCode)
	}
	answer, _ := io.ReadAll(io.LimitReader(response.Body, 64)) // after an error, the status decides
	if string(bytes.TrimSpace(answer)) == unknownCheck {
		return errUnknownCheck
	}
	return nil
}
