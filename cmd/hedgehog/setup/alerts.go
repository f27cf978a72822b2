package setup

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange/human"
	"hedgehog/node/alerts"
)

func (p *plan) hasAlerts() bool {
	return len(p.node.Alerts.TelegramChats) > 0 || len(p.node.Alerts.URLs) > 0
}

// askAlerts asks for Telegram and the heartbeat. A skipped one stays as it is.
func (s *setup) askAlerts() {
	s.Sayf("\nFor alerts in Telegram, you need a bot: send /newbot to @BotFather. Enter skips this step.")
	s.Repeat(s.askTelegram)
	if len(s.node.Alerts.TelegramChats) > 0 {
		s.askTradeMessages()
	}
	s.Sayf("\nA dead server sends no alerts, so let a service such as healthchecks.io watch its heartbeat. Enter skips this step.")
	s.Repeat(s.askHeartbeat)
}

func (s *setup) askTelegram() error {
	next := s.node.Alerts
	next.TelegramToken = s.Secret("The bot's token")
	if next.TelegramToken == "" {
		return nil
	}
	bot, err := alerts.FindBot(s.c.Context, next)
	if err != nil {
		return errors.New(withoutVariables.Replace(err.Error()))
	}
	chat, err := s.findChat(bot, s.running && next.TelegramToken == s.node.Alerts.TelegramToken)
	if err != nil {
		return err
	}
	if err := bot.Send(s.c.Context, chat, "This is a test message from hedgehog setup."); err != nil {
		return err
	}
	s.Sayf("  A test message was delivered. Only chat %d will get alerts and control trading.", chat)
	isFirst := !s.hasAlerts()
	next.TelegramChats = []int64{chat}
	s.node.Alerts = next
	if isFirst && !s.c.IsSet("alert-summary") {
		s.enableSummary()
	}
	s.secrets["telegram-token"] = next.TelegramToken
	s.settings["telegram-chat"] = strconv.FormatInt(chat, 10)
	return nil
}

// askTradeMessages asks whether each trade gets a message. The other kinds of alerts stay.
func (s *setup) askTradeMessages() {
	const yes, no = 0, 1
	present := no
	if s.reportsTrades() {
		present = yes
	}
	chosen := s.Choose("Report each purchase and sale", present, "yes", "no")
	if chosen == present {
		return
	}
	kinds := withTrades(s.node.Alerts.Kinds, chosen == yes)
	s.node.Alerts.Kinds = kinds
	s.settings["alert-kinds"] = strings.Join(kinds, ",")
}

func (p *plan) reportsTrades() bool {
	return hasKind(p.node.Alerts.Kinds, "entry") && hasKind(p.node.Alerts.Kinds, "exit")
}

func hasKind(kinds []string, kind string) bool {
	return slices.ContainsFunc(kinds, func(k string) bool { return strings.EqualFold(k, kind) })
}

// withTrades returns the kinds of alerts with or without those for each trade. Stop-losses, which are exits too, are still reported.
func withTrades(kinds []string, wanted bool) []string {
	trades := []string{"entry", "exit"}
	others := slices.DeleteFunc(slices.Clone(kinds), func(k string) bool { return hasKind(trades, k) })
	switch {
	case wanted:
		return append(others, trades...)
	case hasKind(others, "stop-loss"):
		return others
	default:
		return append(others, "stop-loss")
	}
}

// enableSummary turns on the daily summary.
func (s *setup) enableSummary() {
	at := alerts.Clock(8 * 60)
	s.node.Alerts.Summary, s.settings["alert-summary"] = &at, at.String()
	s.Sayf("  It gets a summary %s. To turn that off, remove alert-summary from %s, and restart the node.", s.summaryTime(), s.path)
}

// summaryTime says when the daily summary is sent.
func (p *plan) summaryTime() string {
	if p.node.Alerts.Summary == nil {
		return "off"
	}
	return fmt.Sprintf("daily at %s %s", p.node.Alerts.Summary, time.Now().In(p.node.Alerts.Location).Format("MST"))
}

// findChat returns the chat that a code proves to be the user's. A node that uses the bot would consume a message with the
// code, so the code then travels from the chat to the terminal.
func (s *setup) findChat(bot alerts.Bot, inUse bool) (int64, error) {
	number, err := rand.Int(rand.Reader, big.NewInt(1e8))
	if err != nil {
		return 0, err
	}
	code := fmt.Sprintf("%08d", number)
	if !inUse && s.before.cluster {
		inUse = s.Choose("Does another server use this bot", 0, "yes", "no") == 0
	}
	if !inUse {
		s.Sayf("  Send %s to @%s, or open https://t.me/%[2]s?start=%[1]s.\n"+
			"  For a group, add the bot to it, and send there: /start@%[2]s %[1]s\n  Waiting ...", code, bot.Name)
		return bot.AwaitCode(s.c.Context, code)
	}
	s.Sayf("  The bot tells a new chat its id. hedgehog setup shows the present chat on a server that has it.")
	chat, err := human.ParseInt(s.Text("The chat's id", ""))
	if err != nil {
		return 0, err
	}
	if err := bot.Send(s.c.Context, chat, "Your code for hedgehog setup is "+code); err != nil {
		return 0, err
	}
	if s.Text("The code that the chat has received", "") != code {
		return 0, errors.New("the code is wrong")
	}
	return chat, nil
}

func (s *setup) askHeartbeat() error {
	test := alerts.DefaultConfig()
	test.HeartbeatURL = s.Secret("The ping URL")
	if test.HeartbeatURL == "" {
		return nil
	}
	if err := test.Validate(); err != nil {
		return err
	}
	if failure := alerts.Test(s.c.Context, test)[0].Error; failure != "" {
		return errors.New(failure)
	}
	s.Sayf("  A heartbeat was delivered. The node will send one every minute.")
	s.node.Alerts.HeartbeatURL, s.secrets["heartbeat-url"] = test.HeartbeatURL, test.HeartbeatURL
	return nil
}
