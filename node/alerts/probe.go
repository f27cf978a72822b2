package alerts

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"hedgehog/strategy"
)

// Result reports whether a service has accepted a test message.
type Result struct {
	Service string `json:"service"`
	// Error says what is wrong and what to do; empty if nothing is.
	Error string `json:"error,omitempty"`
}

// Test sends a test message to each service of a valid configuration, and requests the heartbeat URL.
func Test(ctx context.Context, c Config) []Result {
	client := &http.Client{}
	defer client.CloseIdleConnections()
	t := newTelegram(c, client)
	services := newServices(c, t)
	if c.TelegramToken != "" && len(c.TelegramChats) == 0 {
		services = append(services, &service{name: "Telegram", send: func(ctx context.Context, _ string) error { return t.findChats(ctx) }})
	}
	if c.HeartbeatURL != "" {
		ping := func(ctx context.Context, _ string) error { return get(ctx, client, c.HeartbeatURL) }
		services = append(services, &service{name: "heartbeat", send: ping})
	}
	text := strategy.NoMoney.Label() + "\nThis is a test message from hedgehog alerts test, which uses no account."
	results := make([]Result, len(services))
	var sending sync.WaitGroup
	for i, s := range services {
		sending.Go(func() {
			results[i].Service = s.name
			if err := s.sendOnce(ctx, text); err != nil {
				results[i].Error = err.Error()
			}
		})
	}
	sending.Wait()
	return results
}

// findChats returns an error that names the chats which have sent the bot a message.
func (t telegram) findChats(ctx context.Context) error {
	updates, err := t.updates(ctx, 0, 0)
	if err != nil {
		return err
	}
	var flags []string
	for _, u := range updates {
		if flag := fmt.Sprintf("--telegram-chat %d", u.Message.Chat.ID); u.Message.Chat.ID != 0 && !slices.Contains(flags, flag) {
			flags = append(flags, flag)
		}
	}
	if len(flags) == 0 {
		return errors.New("no chat is allowed: send your bot a message in Telegram and run this command again")
	}
	return fmt.Errorf("no chat is allowed; these have sent the bot a message: %s", strings.Join(flags, ", "))
}
