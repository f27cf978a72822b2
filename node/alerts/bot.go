package alerts

import (
	"context"
	"net/http"
	"slices"
	"strings"
)

// Bot is a Telegram bot that is being set up. Its errors do not contain the token.
type Bot struct {
	Name string // such as my_bot

	api telegram
}

// FindBot returns the bot with the configuration's token.
func FindBot(ctx context.Context, c Config) (Bot, error) {
	if err := c.Validate(); err != nil {
		return Bot{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	api := newTelegram(c, &http.Client{Timeout: pollTime + sendTimeout})
	name, err := api.username(ctx)
	return Bot{name, api}, err
}

// Send sends a message to a chat.
func (b Bot) Send(ctx context.Context, chat int64, text string) error {
	return b.api.send(ctx, chat, text)
}

// AwaitCode returns the first chat that sends the code, alone or as "/start CODE". In a group, a bot gets only commands such as
// "/start@my_bot CODE". It discards all messages up to the code, so that no node runs them as commands later.
// No node may read the bot's messages meanwhile.
func (b Bot) AwaitCode(ctx context.Context, code string) (chat int64, err error) {
	var offset int64
	for {
		updates, err := b.api.updates(ctx, offset, pollTime)
		if err != nil {
			return 0, err
		}
		for _, u := range updates {
			offset = u.ID + 1
			c, _ := parseCommand(u.Message.Text)
			starts := c.name == "start" && (c.bot == "" || strings.EqualFold(c.bot, b.Name))
			if u.Message.Text == code || starts && slices.Equal(c.arguments, []string{code}) {
				_, err := b.api.updates(ctx, offset, 0)
				return u.Message.Chat.ID, err
			}
		}
	}
}
