package alerts

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/nicholas-fedor/shoutrrr/pkg/router"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

// Config says whom to tell what. Start from DefaultConfig. Except for Node it is the same on all nodes
// of a cluster.
type Config struct {
	// Node is the name of this node, which its messages contain.
	Node string
	// Money is the kind of this node's account. Messages name it while the node lacks the cluster's state.
	Money strategy.Money
	// TelegramToken is the token of a Telegram bot. Empty: no Telegram.
	TelegramToken exchange.Secret
	// TelegramChats are the ids of the chats that get messages and may send commands.
	TelegramChats []int64
	// TelegramURL is the address of Telegram's API, with TLS except on loopback addresses.
	TelegramURL string
	// URLs are addresses of other services, as shoutrrr defines them.
	URLs []exchange.Secret
	// HeartbeatURL is requested every minute while the cluster works. Empty: no heartbeat.
	HeartbeatURL exchange.Secret
	// Kinds selects the issues that are reported, by their severity or kind, and the trades: entry, exit or stop-loss.
	Kinds []string
	// Interval is the minimum time between two messages about the same issue with the same severity.
	Interval time.Duration
	// Quiet is the period without messages. The first message afterwards has what happened in them.
	Quiet QuietHours
	// QuietCritical holds back critical issues too.
	QuietCritical bool
	// Summary is when the daily summary of the profit is sent; nil: never.
	Summary *Clock
	// Location is the time zone of Quiet, of Summary and of the times in messages.
	Location *time.Location
	// Transport sends the requests to Telegram and the heartbeats; nil: http.DefaultTransport.
	Transport http.RoundTripper
}

// DefaultConfig returns a configuration that reports all issues and stop-losses, but has no service to send them to.
func DefaultConfig() Config {
	return Config{
		TelegramURL: "https://api.telegram.org",
		Kinds:       []string{string(api.Critical), string(api.Warning), string(api.Notice), kindStopLoss},
		Interval:    5 * time.Minute,
		Location:    time.Local,
	}
}

// Validate returns an error that names every invalid field. It does not contain secrets.
func (c Config) Validate() error {
	var errs []error
	if c.TelegramToken == "" && len(c.TelegramChats) > 0 {
		errs = append(errs, errors.New("the Telegram chats are set without a bot token: run 'hedgehog setup' and choose alerts, or without setup, set HEDGEHOG_TELEGRAM_TOKEN to the token of your bot"))
	}
	if strings.ContainsAny(string(c.TelegramToken), "/?# \n") || c.TelegramToken != "" && !strings.Contains(string(c.TelegramToken), ":") {
		errs = append(errs, errors.New("invalid Telegram bot token: want one like 123456:ABC-DEF, as BotFather shows it"))
	}
	if !isSecureURL(c.TelegramURL) {
		errs = append(errs, errors.New("invalid Telegram URL: want one like https://api.telegram.org; without TLS (http) only on this machine"))
	}
	for i, u := range c.URLs {
		if serviceName(u) == "" {
			errs = append(errs, fmt.Errorf("alert URL %d: want one of a known service, such as discord://TOKEN@ID; docs/operations/alerts.md has more", i+1))
		}
	}
	if u, err := url.Parse(string(c.HeartbeatURL)); c.HeartbeatURL != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		errs = append(errs, errors.New("heartbeat URL: want one like https://hc-ping.com/ID"))
	}
	if slices.Contains(c.Kinds, "") {
		errs = append(errs, errors.New("alert kinds: one is empty: want critical, warning, notice or the kind of an alert"))
	}
	if c.Interval < 0 {
		errs = append(errs, fmt.Errorf("alert interval %s: want 0 or more", c.Interval))
	}
	return errors.Join(errs...)
}

// isSecureURL reports whether text is a URL with TLS or of this machine.
func isSecureURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return false
	}
	return u.Scheme == "https" || u.Scheme == "http" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// serviceName returns the name of the service that a URL of shoutrrr belongs to, such as "discord", and
// "" if there is none.
func serviceName(u exchange.Secret) string {
	var services router.ServiceRouter
	name, _, err := services.ExtractServiceName(string(u))
	if err != nil {
		return ""
	}
	if _, err := services.NewService(name); err != nil {
		return ""
	}
	return strings.ToLower(name)
}

// nextURL matches a comma or a semicolon before what may be a URL.
var nextURL = regexp.MustCompile(`[,;][A-Za-z][A-Za-z0-9+]*://`)

// SplitURLs splits a list of the URLs of services. These can contain commas, so a comma or a semicolon only
// separates them where a space or the URL of a service follows.
func SplitURLs(list exchange.Secret) []exchange.Secret {
	spaced := nextURL.ReplaceAllStringFunc(string(list), func(text string) string {
		if serviceName(exchange.Secret(text[1:]+"host")) == "" {
			return text
		}
		return " " + text[1:]
	})
	var urls []exchange.Secret
	for text := range strings.FieldsSeq(spaced) {
		if text = strings.TrimRight(text, ",;"); text != "" {
			urls = append(urls, exchange.Secret(text))
		}
	}
	return urls
}

// selects reports whether an issue is one that the configuration selects.
func (c Config) selects(i api.Issue) bool {
	return c.names(string(i.Severity)) || c.names(i.Kind) || c.names(formerKinds[i.Kind])
}

// names reports whether Kinds has a severity or a kind.
func (c Config) names(kind string) bool {
	return slices.ContainsFunc(c.Kinds, func(k string) bool { return strings.EqualFold(k, kind) })
}

// formerKinds are the kinds that issues had in earlier releases, which configurations may still name.
var formerKinds = map[string]string{
	string(audit.Orders): "books and account differ", string(audit.Coins): "books and account differ", // up to 0.4
	api.IssueIsolated: api.IssueNoLeader, api.IssueNetwork: api.IssueNode, api.IssueRebuilt: api.IssueReplica, // up to 0.9
	api.IssueClock: api.IssueKey, // up to 0.11
}

// KindWarnings returns a warning for each name in Kinds that selects nothing. Validate accepts such names, as earlier releases did.
func (c Config) KindWarnings() (warnings []string) {
	general := []string{string(api.Critical), string(api.Warning), string(api.Notice), kindEntry, kindExit, kindStopLoss}
	known := Config{Kinds: slices.Concat(general, api.IssueKinds(), slices.Collect(maps.Values(formerKinds)))}
	for _, name := range c.Kinds {
		if !known.names(name) {
			warnings = append(warnings, fmt.Sprintf("alert-kinds has the unknown name %.50q, which selects no alerts: "+
				"replace it with %s or a kind from docs/operations/troubleshooting.md#alerts", name, strings.Join(general, ", ")))
		}
	}
	return warnings
}

// isQuiet reports whether messages about issues of a severity wait at a time.
func (c Config) isQuiet(now time.Time, s api.Severity) bool {
	return (s != api.Critical || c.QuietCritical) && c.Quiet.contain(clockOf(now.In(c.Location)))
}

// Clock is a time of day in minutes since midnight.
type Clock int

func clockOf(t time.Time) Clock { return Clock(t.Hour()*60 + t.Minute()) }

// String returns a time such as 08:00.
func (c Clock) String() string { return fmt.Sprintf("%02d:%02d", int(c)/60, int(c)%60) }

// ParseClock parses a time such as 22:00.
func ParseClock(text string) (Clock, error) {
	t, err := time.Parse("15:04", text)
	if err != nil {
		return 0, fmt.Errorf("time %.200q: want one like 22:00", text)
	}
	return clockOf(t), nil
}

// QuietHours are the hours from From until To, which can be on the next day. If both are the same,
// there are none.
type QuietHours struct{ From, To Clock }

// ParseQuietHours parses hours such as 22:00-07:00.
func ParseQuietHours(text string) (q QuietHours, err error) {
	from, to, _ := strings.Cut(text, "-")
	q.From, err = ParseClock(from)
	if err == nil {
		q.To, err = ParseClock(to)
	}
	if err != nil || q.From == q.To {
		return QuietHours{}, fmt.Errorf("quiet hours %.200q: want two times like 22:00-07:00", text)
	}
	return q, nil
}

func (q QuietHours) contain(c Clock) bool {
	if q.From <= q.To {
		return q.From <= c && c < q.To
	}
	return c >= q.From || c < q.To
}
