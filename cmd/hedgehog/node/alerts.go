package node

import (
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/human"
	"hedgehog/node/alerts"
)

// AlertFlags returns the flags that AlertConfig reads.
func AlertFlags() []cli.Flag {
	defaults := alerts.DefaultConfig()
	env := func(name string) []string { return []string{"HEDGEHOG_" + name} }
	return []cli.Flag{
		&cli.StringSliceFlag{Name: "telegram-chat", Usage: "send alerts to the Telegram chat with the `ID`, which can control trading; can be repeated", EnvVars: env("TELEGRAM_CHAT")},
		&cli.StringFlag{Name: "telegram-url", Usage: "reach Telegram's API at `URL`", Value: defaults.TelegramURL, EnvVars: env("TELEGRAM_URL")},
		&cli.StringSliceFlag{Name: "alert-kinds", Usage: "send only alerts of these `KINDS`: critical, warning, notice, the name of a kind, or for trades entry, exit and stop-loss", Value: cli.NewStringSlice(defaults.Kinds...), EnvVars: env("ALERT_KINDS")},
		&cli.DurationFlag{Name: "alert-interval", Usage: "repeat an alert about the same problem at most once in `TIME`", Value: defaults.Interval, EnvVars: env("ALERT_INTERVAL")},
		&cli.StringFlag{Name: "alert-quiet", Usage: "hold back alerts during `HOURS` such as 22:00-07:00, except critical ones", EnvVars: env("ALERT_QUIET")},
		&cli.BoolFlag{Name: "alert-quiet-critical", Usage: "hold back critical alerts too", DisableDefaultText: true, EnvVars: env("ALERT_QUIET_CRITICAL")},
		&cli.StringFlag{Name: "alert-summary", Usage: "send a summary of the profit every day at `TIME` such as 08:00", DefaultText: "never", EnvVars: env("ALERT_SUMMARY")},
		&cli.StringFlag{Name: "alert-timezone", Usage: "the `ZONE` of these times, such as Europe/Berlin", DefaultText: "the machine's time zone", EnvVars: env("ALERT_TIMEZONE")},
	}
}

// AlertConfig returns the configuration of the alerts from the flags and the environment.
func AlertConfig(c *cli.Context) (alerts.Config, error) {
	config := alerts.DefaultConfig()
	config.TelegramURL = c.String("telegram-url")
	config.Kinds = command.List(c, "alert-kinds")
	config.Interval = c.Duration("alert-interval")
	config.QuietCritical = c.Bool("alert-quiet-critical")
	for _, text := range command.List(c, "telegram-chat") {
		id, err := human.ParseInt(text)
		if err != nil {
			return config, command.UsageErrorf(c, "--telegram-chat %.30q: want the id of a chat, such as 123456789; send the bot a message to learn it", text)
		}
		config.TelegramChats = append(config.TelegramChats, id)
	}
	var err error
	if text := c.String("alert-quiet"); text != "" {
		if config.Quiet, err = alerts.ParseQuietHours(text); err != nil {
			return config, command.UsageErrorf(c, "--alert-quiet: %v", err)
		}
	}
	if text := c.String("alert-summary"); text != "" {
		at, err := alerts.ParseClock(text)
		if err != nil {
			return config, command.UsageErrorf(c, "--alert-summary: %v", err)
		}
		config.Summary = &at
	}
	if text := c.String("alert-timezone"); text != "" {
		if config.Location, err = human.ParseZone(text); err != nil {
			return config, command.UsageErrorf(c, "--alert-timezone %.50q: want a time zone such as Europe/Berlin", text)
		}
	}
	if config.TelegramToken, err = readSecret(c, "HEDGEHOG_TELEGRAM_TOKEN"); err != nil {
		return config, err
	}
	if config.HeartbeatURL, err = readSecret(c, "HEDGEHOG_HEARTBEAT_URL"); err != nil {
		return config, err
	}
	urls, err := readSecret(c, "HEDGEHOG_ALERT_URLS")
	config.URLs = alerts.SplitURLs(urls)
	return config, err
}
