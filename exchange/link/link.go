package link

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/exchange"
)

// Protocol is what a Link needs to know about its exchange.
type Protocol struct {
	// SampleClock requests the exchange's time.
	SampleClock func(context.Context) (exchange.ClockSample, error)
	// MayHaveExecuted reports whether an error response of the exchange leaves it open whether the request was executed.
	MayHaveExecuted func(error) bool
	// Dials limits the rate of new websockets.
	Dials *rate.Limiter
	// RedialEvery is the average pause between a stream's attempts to connect during a long outage.
	RedialEvery time.Duration
	// Restriction returns an error while the exchange must not be contacted, and for how long. It is optional.
	Restriction func() (time.Duration, error)
	// Banned reports whether only exits and stops are sent; see exchange.Config.SharedBans. It is optional.
	Banned func() bool
}

// Link connects a client to its exchange. It is safe for concurrent use.
type Link struct {
	// Clock is the exchange's clock.
	Clock *Clock

	cfg      exchange.Config
	protocol Protocol
	log      *slog.Logger
	pool     atomic.Pointer[pool]

	// clockDoubted makes Run measure the clock at once.
	clockDoubted chan struct{}

	// badFrames limits the log of invalid messages.
	badFrames rate.Sometimes

	outages outages

	readTimes sync.Map    // by path: how long the latest read has waited for its response
	tooSlow   atomic.Bool // the latest ping has expired on its way

	stats struct{ requests, connections, badFrames atomic.Int64 }
}

// New returns a Link for a valid configuration. It connects when its methods are called.
func New(cfg exchange.Config, p Protocol, log *slog.Logger) *Link {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Dial == nil {
		cfg.Dial = (&net.Dialer{KeepAlive: 15 * time.Second}).DialContext
	}
	l := &Link{cfg: cfg, protocol: p, log: log, badFrames: rate.Sometimes{First: 10, Interval: 10 * time.Second}}
	l.pool.Store(l.newPool())
	l.clockDoubted = make(chan struct{}, 1)
	l.Clock = &Clock{sample: p.SampleClock, banned: p.Banned, now: cfg.Now, maxAge: 2 * cfg.ClockRefresh, measuring: make(chan struct{}, 1)}
	return l
}

// Close closes idle connections.
func (l *Link) Close() { l.pool.Load().CloseIdleConnections() }

// Run measures the exchange's clock every Config.ClockRefresh until ctx ends, and returns the cause.
func (l *Link) Run(ctx context.Context) error {
	ticker := time.NewTicker(l.cfg.ClockRefresh)
	defer ticker.Stop()
	for {
		if _, err := l.Clock.Replace(ctx, l.Clock.Last()); err != nil && ctx.Err() == nil && !errors.Is(err, exchange.ErrRestrictedLocation) {
			l.log.Warn("failed to measure the exchange's clock", "error", err)
		}
		select {
		case <-ticker.C:
		case <-l.clockDoubted:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// ServerTime requests the time of the exchange's clock.
func (l *Link) ServerTime(ctx context.Context) (time.Time, error) {
	sample, err := l.protocol.SampleClock(ctx)
	if err != nil {
		return time.Time{}, fmt.Errorf("server time: %w", err)
	}
	return sample.Server.UTC(), nil
}

// Stats returns the counters, with the state of the client's rate limits.
func (l *Link) Stats(limits []exchange.LimitUsage, pausedFor time.Duration) exchange.ClientStats {
	return exchange.ClientStats{
		Requests: l.stats.requests.Load(), Connections: l.stats.connections.Load(), BadFrames: l.stats.badFrames.Load(),
		Limits: limits, PausedFor: pausedFor,
	}
}

// BadFrame counts and logs an invalid event that is skipped.
func (l *Link) BadFrame(err error) {
	l.stats.badFrames.Add(1)
	l.badFrames.Do(func() { l.log.Warn("invalid event of the exchange skipped", "error", err) })
}

func (l *Link) dialNetwork(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, l.cfg.DialTimeout)
	defer cancel()
	if l.cfg.IPv4 {
		network = "tcp4"
	}
	return l.cfg.Dial(ctx, network, address)
}

// header returns the headers that every request has.
func (l *Link) header() http.Header {
	h := http.Header{"User-Agent": {l.cfg.UserAgent}}
	maps.Copy(h, l.cfg.Header)
	return h
}

// DefaultConfig returns a configuration with the URLs and the default times, without keys.
func DefaultConfig(rest, stream, api string) exchange.Config {
	return exchange.Config{
		RESTURL:          rest,
		StreamURL:        stream,
		APIURL:           api,
		RecvWindow:       5 * time.Second,
		UserAgent:        "hedgehog",
		DialTimeout:      10 * time.Second,
		RequestTimeout:   15 * time.Second,
		OrderTimeout:     time.Minute,
		ReadTimeout:      time.Minute,
		MaxConnectionAge: 23*time.Hour + 30*time.Minute,
		Overlap:          5 * time.Second,
		ClockRefresh:     30 * time.Second,
		MaxLead:          time.Minute,
		Jitter:           0.5,
	}
}

// SimulatedConfig is DefaultConfig for a simulated exchange at baseURL, such as http://host:port. It allows trade times
// up to a day ahead, because the simulated exchange can replay a recorded day faster than real time.
func SimulatedConfig(baseURL, apiPath string) exchange.Config {
	baseURL = strings.TrimRight(baseURL, "/")
	socket := baseURL
	if rest, ok := strings.CutPrefix(baseURL, "http"); ok {
		socket = "ws" + rest
	}
	c := DefaultConfig(baseURL, socket, socket+apiPath)
	c.MaxLead = 24 * time.Hour
	return c
}
