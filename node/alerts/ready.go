package alerts

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/node/api"
)

// Parts of messages that name "hedgehog setup".
const (
	// SetupAdvice precedes the advice for a node that is configured in another way.
	SetupAdvice = "Run 'hedgehog setup' on its server, and choose alerts. If you do not use setup,"
	// TokenAdvice says where the bot's token is set.
	TokenAdvice = " that you gave to 'hedgehog setup', or in HEDGEHOG_TELEGRAM_TOKEN"
)

// Obstacle says why alerts of one of the severities cannot reach the user, and what to do. It returns "" if they can.
func (c Config) Obstacle(severities ...api.Severity) string {
	switch {
	case len(c.TelegramChats)+len(c.URLs) > 0:
	case c.TelegramToken != "":
		return "its Telegram bot has no chat. " + SetupAdvice + " set telegram-chat"
	default:
		return "it has no alert service. " + SetupAdvice + " set up Telegram or HEDGEHOG_ALERT_URLS"
	}
	for _, s := range severities {
		if !c.names(string(s)) {
			return fmt.Sprintf("its alert-kinds lack %s. Add that kind", s)
		}
	}
	return ""
}

// SendTest returns an error unless a service accepts a test message. The heartbeat is no such service.
func (a *Alerts) SendTest(ctx context.Context) error {
	text := fmt.Sprintf("%s\nThis is a test alert from node %s, before it allows real money.", a.config.Money.Label(), a.config.Node)
	failed := errors.New("no service has accepted a test alert")
	for _, s := range newServices(a.config, newTelegram(a.config, a.client)) {
		err := s.sendOnce(ctx, text)
		if err == nil {
			return nil
		}
		failed = fmt.Errorf("%w; %s: %w", failed, s.name, err)
	}
	return failed
}
