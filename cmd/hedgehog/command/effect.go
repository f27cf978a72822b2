package command

import (
	"slices"
	"strings"
)

// effect is the most that a command can do to money and data. It limits what the program guesses for the user.
type effect int

const (
	shows effect = iota // changes nothing in a cluster
	stops               // acts only on what a symbol already has, or on its market data
	risky               // can spend money, end a protection or delete data
)

// effects has the commands that are not risky. A new command is risky until it is listed.
var effects = map[effect][]string{
	shows: {"backtest", "balance", "basket", "basket list", "candles", "cluster events", "cluster nodes", "cluster status", "cluster symbols",
		"cluster watch", "completion", "config check", "config show", "data export", "data list", "doctor", "fills", "limits", "log", "man",
		"optimize", "optimize list", "optimize show", "order list", "orders", "position list", "positions", "profit", "status", "strategy check",
		"strategy list", "strategy show", "token list", "top", "trade list", "trade positions", "trades", "version", "watch", "why",
		"aggregate list", "collect list", "stream list"},
	stops: {"aggregate start", "aggregate stop", "collect start", "collect stop", "data download", "data fill", "data import", "stream start",
		"trade finish", "trade remove", "trade stop"},
}

// effectOf returns the effect of a command line such as "hedgehog trade stop".
func effectOf(line string) effect {
	for e, commands := range effects {
		if slices.Contains(commands, strings.TrimPrefix(line, "hedgehog ")) {
			return e
		}
	}
	return risky
}
