package basket

import (
	"fmt"
	"io"
	"strings"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

// writeBasket writes the settings of a basket, what it uses, and its members.
func writeBasket(w io.Writer, b api.Basket, params command.Params, zone *time.Location) {
	if b.Cash != nil {
		writeWeights(w, b, zone)
		return
	}
	command.Row(w, "basket", command.FormatBasket(b))
	rule := fmt.Sprintf("the top %d in %s", b.Top, b.Quote)
	if len(b.Symbols) > 0 {
		rule = strings.Join(b.Symbols, ", ")
	}
	if len(b.Without) > 0 {
		rule += ", without " + strings.Join(b.Without, ", ")
	}
	command.Row(w, "symbols", rule)
	if b.OnSignal {
		command.Row(w, "start", describeStart(&b))
	}
	command.Row(w, "each", command.FormatSettings(b.Book, api.Budget{Given: b.Book.Budget}, params))
	switch {
	case b.Choosing:
		command.Row(w, "next choice", "now")
	case b.NextChoiceUS != 0:
		command.Row(w, "next choice", b.NextChoiceUS.Time().In(zone).Format("2006-01-02 15:04 MST"))
	}
	if len(b.Members) == 0 {
		return
	}
	fmt.Fprintln(w)
	command.Row(w, "SYMBOL", "RANK", "VOLUME A DAY", "POSITIONS", "USED", "PROFIT", "STATE")
	for _, m := range b.Members {
		state := string(m.State)
		isRegular := m.State == api.MemberReady || m.State == api.MemberOpen || m.State == api.MemberWaiting
		switch {
		case m.Signal != "" && isRegular:
			state = signalStates[m.Signal]
		case m.State == api.MemberWaiting:
			state = "waiting for a position to close"
		case m.Reason != "":
			state += ": " + m.Reason
		}
		command.Row(w, m.Symbol, rank(m.BasketCandidate), volume(b, m.BasketCandidate), m.Positions, human.Money(m.Used), human.Money(m.Profit), state)
	}
}

func rank(c api.BasketCandidate) any {
	if c.Rank == 0 {
		return "-"
	}
	return c.Rank
}

// volume returns the volume of a symbol, which is not known for given ones.
func volume(b api.Basket, c api.BasketCandidate) any {
	if len(b.Symbols) > 0 {
		return "-"
	}
	return c.Volume.Round(0)
}

// examples is the number of symbols that are named for each reason, unless all are listed.
const examples = 4

// writeOthers writes why other symbols are not in: for all of them, or for each reason with some examples.
func writeOthers(w io.Writer, b api.Basket, all bool) {
	if len(b.Others) == 0 {
		return
	}
	fmt.Fprintln(w)
	if all {
		command.Row(w, "NOT IN", "RANK", "VOLUME A DAY", "WHY")
		for _, c := range b.Others {
			command.Row(w, c.Symbol, rank(c), volume(b, c), c.Reason)
		}
		return
	}
	var reasons []string
	symbols := make(map[string][]string)
	for _, c := range b.Others {
		if symbols[c.Reason] == nil {
			reasons = append(reasons, c.Reason)
		}
		symbols[c.Reason] = append(symbols[c.Reason], c.Symbol)
	}
	command.Row(w, "NOT IN", "SYMBOLS")
	for _, reason := range reasons {
		list := symbols[reason]
		text := strings.Join(list[:min(len(list), examples)], ", ")
		if len(list) > examples {
			text += fmt.Sprintf(" and %d more: hedgehog basket %s", len(list)-examples, b.Name)
		}
		command.Row(w, reason, text)
	}
}
