package alerts

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"hedgehog/storage/auditlog"
)

const (
	// replyFor is how long an answer to a command is tried again.
	replyFor = time.Minute
	// actTimeout bounds the time of a command.
	actTimeout = 30 * time.Second
	// maxCommands is how many commands run at the same time, so that a slow one does not hold up /halt.
	maxCommands = 16
	// maxForecasts is how many of them may wait for their effects, and forecastTimeout for how long.
	maxForecasts    = 4
	forecastTimeout = 6 * time.Second
	// maxRejections is how many answers to chats that are not allowed are sent at the same time.
	maxRejections = 4
	// unknownChatPause is the time between two answers to a chat that is not allowed, and maxUnknownChats
	// the number of such chats that get one.
	unknownChatPause = time.Hour
	maxUnknownChats  = 50
)

// remote carries out commands from Telegram.
type remote struct {
	*Alerts
	state *sharedState
	// offset is the id from which updates are read; 0 before the state is loaded.
	offset int64
	// username is the name of the bot, empty until a command contains one.
	username string
	// unknownChats has when chats that are not allowed got an answer.
	unknownChats map[int64]time.Time
	// rejections sends these answers. They must not delay commands.
	rejections errgroup.Group

	// forecasts counts the commands that wait for their effects.
	forecasts atomic.Int32

	mu      sync.Mutex
	pending map[int64]confirmation // by chat
}

// run reads and carries out commands until ctx ends.
func (r *remote) run(ctx context.Context) {
	var acting errgroup.Group
	acting.SetLimit(maxCommands)
	r.rejections.SetLimit(maxRejections)
	defer func() { _, _ = acting.Wait(), r.rejections.Wait() }() // the functions return nil
	for ctx.Err() == nil {
		_ = retry(ctx, 0, func() error { return r.poll(ctx, &acting) }, func(err error) {
			r.log.Warn("commands from Telegram not read, trying again", "error", err)
		})
	}
}

// poll waits for commands and starts them.
func (r *remote) poll(ctx context.Context, acting *errgroup.Group) error {
	if r.offset == 0 {
		state, err := r.state.load(ctx)
		if err != nil {
			return err
		}
		r.offset = state.Update + 1
		r.telegram.chats.restore(state.Chats)
		r.showMenu(ctx)
	}
	waiting, cancel := context.WithTimeout(ctx, pollTime+sendTimeout)
	defer cancel()
	updates, err := r.telegram.updates(waiting, r.offset, pollTime)
	if r.outages.record(commandsService, err) != nil {
		return err
	}
	before := r.offset
	for _, u := range updates {
		if u.ID == 0 {
			continue
		}
		if err := r.receive(ctx, u, acting); err != nil {
			return err
		}
		r.offset = u.ID + 1 // can be lower than before; see claim
	}
	if len(updates) > 0 && r.offset == before {
		return errors.New("telegram getUpdates: the answer repeats itself")
	}
	return nil
}

// showMenu has Telegram list the commands in its app. The bot works without it.
func (r *remote) showMenu(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	if err := r.telegram.call(ctx, "setMyCommands", map[string]any{"commands": menu}, nil); err != nil {
		r.log.Debug("menu of commands not sent to Telegram", "error", err)
	}
}

// receive starts the command of an update, if it has one. An error means that the command is not
// committed and has to be read again.
func (r *remote) receive(ctx context.Context, u update, acting *errgroup.Group) error {
	chat := u.Message.Chat.ID
	if to := u.Message.MigrateTo; to != 0 {
		r.telegram.chats.move(chat, to)
	}
	if from := u.Message.MigrateFrom; from != 0 {
		r.telegram.chats.move(from, chat)
	}
	if !r.telegram.chats.allow(chat) {
		r.rejectChat(ctx, chat)
		return nil
	}
	c, ok := parseCommand(u.Message.Text)
	if !ok || c.bot != "" && !r.isName(ctx, c.bot) {
		return nil
	}
	c.chat, c.by = chat, "Telegram user "+strconv.FormatInt(u.Message.From.ID, 10)
	if u.Message.From.Username != "" {
		c.by = "Telegram user @" + u.Message.From.Username
	}
	first, err := r.state.claim(ctx, u)
	if err != nil || !first {
		return err
	}
	acting.Go(func() error {
		r.log.Info("command from Telegram", "command", c.name, "arguments", c.arguments, "chat", chat, "by", c.by)
		limited, cancel := context.WithTimeout(ctx, actTimeout)
		defer cancel()
		author := auditlog.Author{Channel: auditlog.Telegram, User: strings.TrimPrefix(c.by, "Telegram user ")}
		text, err := r.act(auditlog.WithAuthor(limited, author), c)
		if err != nil {
			text = active("/"+c.name) + " failed: " + err.Error()
		}
		text = fit(strings.Split(text, "\n"))
		if err == nil { // errors are written for the command line, whose status has more than /status
			text = chatAdvice(text)
		}
		r.reply(ctx, chat, r.headed(ctx, text))
		return nil
	})
	return nil
}

// isName reports whether name is that of this bot. It is taken for it as long as Telegram does not say.
func (r *remote) isName(ctx context.Context, name string) bool {
	if r.username == "" {
		ctx, cancel := context.WithTimeout(ctx, sendTimeout)
		defer cancel()
		var err error
		if r.username, err = r.telegram.username(ctx); err != nil {
			r.log.Warn("name of the Telegram bot not read, so commands for other bots are carried out, too", "error", err)
			return true
		}
	}
	return strings.EqualFold(name, r.username)
}

// rejectChat tells a chat that is not allowed its id, which the operator needs to allow it. If too many
// answers are on their way, it does nothing.
func (r *remote) rejectChat(ctx context.Context, chat int64) {
	now := time.Now()
	for other, last := range r.unknownChats {
		if now.Sub(last) >= unknownChatPause {
			delete(r.unknownChats, other)
		}
	}
	if _, answered := r.unknownChats[chat]; answered || chat == 0 || len(r.unknownChats) >= maxUnknownChats {
		return
	}
	if r.rejections.TryGo(func() error {
		r.reply(ctx, chat, "This chat has no access. Its id is "+strconv.FormatInt(chat, 10))
		return nil
	}) {
		r.unknownChats[chat] = now
		r.log.Warn("message from a Telegram chat that is not allowed; to allow it: --telegram-chat", "chat", chat)
	}
}

func (r *remote) reply(ctx context.Context, chat int64, text string) {
	failed := func(err error) { r.log.Warn("Telegram message not sent", "chat", chat, "error", err) }
	_ = retry(ctx, replyFor, func() error {
		ctx, cancel := context.WithTimeout(ctx, sendTimeout)
		defer cancel()
		return r.telegram.send(ctx, chat, text)
	}, failed)
}
