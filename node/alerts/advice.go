package alerts

import (
	"context"
	"strings"
	"time"
)

// chatAdvice replaces shell commands in a rendered message with the bot's commands that do the same. Foreign text can quote a shell
// command too, so each of these must only read, or ask before it acts.
var chatAdvice = strings.NewReplacer(
	"run 'hedgehog resume'", "send /resume",
	"'hedgehog resume'", "/resume",
	"'hedgehog position close'", "/close",
	"'hedgehog status' there", "'hedgehog status' there", // on a node that is not in the cluster
	"'hedgehog status'", "/status",
	"still be open: check 'hedgehog positions'", "still be open: check /status", // other advice needs the columns of the table
).Replace

// commandsService is the name under which outages has the reading of commands.
const commandsService = "Telegram commands"

// takesCommands reports whether the bot is known to get the commands of a chat. It gets none from a channel.
func (t telegram) takesCommands(ctx context.Context, chat int64) bool {
	if chat > 0 { // a private chat
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // an alert waits
	defer cancel()
	var found struct {
		Type string `json:"type"`
	}
	err := t.call(ctx, "getChat", map[string]any{"chat_id": t.chats.current(chat)}, &found)
	return err == nil && found.Type != "channel"
}
