package alerts

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"hedgehog/exchange/human"
)

// Sizes of messages in characters. urlClient divides a message for services with lower limits.
const (
	maxLine = 600
	maxText = 1800
)

// fit joins lines to the text of a message, which says how many of them it has no room for. Every alert and answer passes through it.
// Any line may contain text from webhooks, scripts, users or the exchange, so only what is marked as active can act in a chat.
func fit(lines []string) string {
	var kept []string
	for _, line := range lines[:fitting(lines)] {
		kept = append(kept, render(line))
	}
	if left := len(lines) - len(kept); left > 0 {
		kept = append(kept, fmt.Sprintf("and %d more", left))
	}
	return strings.Join(kept, "\n")
}

// shorten joins the lines of an answer. If a message has no room for all, it ends with advice on how to get the others.
func shorten(lines []string, advice string) string {
	if fitting(lines) == len(lines) {
		return strings.Join(lines, "\n")
	}
	last := func(left int) string { return active(fmt.Sprintf("and %d more: %s", left, advice)) }
	n := fitting(append([]string{last(len(lines))}, lines...)) - 1
	return strings.Join(lines[:n], "\n") + "\n" + last(len(lines)-n)
}

// fitting returns the number of lines that fit in a message.
func fitting(lines []string) int {
	size := 0
	for i, line := range lines {
		size += utf8.RuneCountInString(render(line)) + 1
		if size > maxText {
			return i
		}
	}
	return len(lines)
}

// activeMark encloses active text. It is random and never leaves the process, so no sender can forge it.
var activeMark = rand.Text()

// active marks the bot's own text within a line, whose commands the reader can tap.
func active(text string) string { return activeMark + text + activeMark }

var (
	// linkOrMention matches the start of https://host, @everyone, Discord's <@&role> and Slack's <!channel>.
	linkOrMention = regexp.MustCompile(`://|@\b|@[&!]|<[!#]`)
	// commandOrPath matches /halt with the character before it, and the start of /var/lib.
	commandOrPath = regexp.MustCompile(`(?:^|[^\pL\pN_<>])/\w+/?`)
	// cutPath matches the rest of a shortened path, which could be a command.
	cutPath = regexp.MustCompile(`/\w+$`)
)

// render returns a line as it is sent.
func render(line string) string {
	parts := strings.Split(human.Printable(line), activeMark)
	for i := 0; i < len(parts); i += 2 {
		parts[i] = inert(parts[i])
	}
	line = strings.Join(parts, "")
	if runes := []rune(line); len(runes) > maxLine {
		return cutPath.ReplaceAllString(string(runes[:maxLine-1]), "") + "…"
	}
	return line
}

// inert adds a space to all that chats turn into a command, a link or a mention even in plain text.
func inert(text string) string {
	text = linkOrMention.ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '<' {
			return "< " + match[1:]
		}
		return match + " "
	})
	return commandOrPath.ReplaceAllStringFunc(text, func(match string) string {
		name := strings.LastIndexByte(match, '/') + 1
		if name == len(match) { // Telegram does not take a path for a command, and people copy paths into shells
			return match
		}
		return match[:name] + " " + match[name:]
	})
}
