package alerts_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/node/alerts"
	"hedgehog/node/api"
)

func TestConfigErrorsNameTheFieldAndNoSecret(t *testing.T) {
	good := alerts.DefaultConfig()
	good.TelegramToken, good.TelegramChats, good.URLs = "1:x", []int64{1}, []exchange.Secret{"ntfy://ntfy.sh/topic", "generic+https://example.com/hook"}
	if err := good.Validate(); err != nil {
		t.Errorf("valid configuration: %v", err)
	}
	for _, test := range []struct {
		want   string
		change func(*alerts.Config)
	}{
		{"the Telegram chats are set without a bot token", func(c *alerts.Config) { c.TelegramChats = []int64{1} }},
		{"invalid Telegram bot token", func(c *alerts.Config) { c.TelegramToken = "planted" }},
		{"invalid Telegram bot token", func(c *alerts.Config) { c.TelegramToken = "1:planted\n" }},
		{"invalid Telegram URL", func(c *alerts.Config) { c.TelegramURL = "http://planted.example" }},
		{"alert URL 1", func(c *alerts.Config) { c.URLs = []exchange.Secret{"planted://x"} }},
		{"alert URL 1", func(c *alerts.Config) { c.URLs = []exchange.Secret{"12:planted"} }},
		{"heartbeat URL", func(c *alerts.Config) { c.HeartbeatURL = "hc-ping.com/planted" }},
		{"alert kinds", func(c *alerts.Config) { c.Kinds = []string{""} }},
		{"alert interval", func(c *alerts.Config) { c.Interval = -1 }},
	} {
		c := alerts.DefaultConfig()
		test.change(&c)
		if err := c.Validate(); err == nil || !strings.HasPrefix(err.Error(), test.want) || strings.Contains(err.Error(), "planted") {
			t.Errorf("error %v, want one about the %s", err, test.want)
		}
	}
}

func TestQuietHoursAreTwoTimes(t *testing.T) {
	if q, err := alerts.ParseQuietHours("22:00-07:30"); err != nil || q != (alerts.QuietHours{From: 1320, To: 450}) {
		t.Errorf("%v, %v", q, err)
	}
	for _, bad := range []string{"", "22:00", "22-7", "22:00-24:00", "07:00-07:00", "22:00-07:00-08:00"} {
		if q, err := alerts.ParseQuietHours(bad); err == nil {
			t.Errorf("%q is %v", bad, q)
		}
	}
}

func TestOnlyUnknownKindsCauseAWarning(t *testing.T) {
	c := alerts.DefaultConfig()
	c.Kinds = append(c.Kinds, api.IssueKinds()...)
	c.Kinds = append(c.Kinds, "entry", "exit", "API Key", "not sold", "books and account differ", "warnings", "order-refused")
	got := c.KindWarnings()
	if len(got) != 2 || !strings.Contains(got[0], `"warnings"`) || !strings.Contains(got[1], `"order-refused"`) {
		t.Errorf("warnings %q, want one for each of the last two names", got)
	}
	if err := c.Validate(); err != nil {
		t.Errorf("unknown kinds are refused: %v", err)
	}
}
