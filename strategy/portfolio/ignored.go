package portfolio

import (
	"cmp"
	"fmt"
	"strings"

	"hedgehog/exchange"
)

const (
	forStop   = "own_stop with a price"
	forTarget = "own_target with a price"
	forSize   = "weight or close_part"
)

// replacements has the fields of other bots that signals ignore, since they can be prices, amounts or percentages.
var replacements = map[string]string{
	"stop": forStop, "stoploss": forStop, "stopprice": forStop, "sl": forStop,
	"target": forTarget, "takeprofit": forTarget, "tp": forTarget,
	"quantity": forSize, "qty": forSize, "qtypercent": forSize, "size": forSize, "amount": forSize, "contracts": forSize,
}

// misspellings has the signals' own fields without their underscore.
var misspellings = map[string]string{"ownstop": forStop, "owntarget": forTarget, "closepart": "close_part"}

// PartField is in Signal.Ignored if an exit has an unusable value for it.
const PartField = "close_part"

// MaxIgnored is the maximum length of Signal.Ignored.
const MaxIgnored = 10

// Replacement returns what to send in place of a field such as stop_loss or stopLoss, or "" if there is no advice.
func Replacement(field string) string {
	if field == PartField {
		return "a share above 0 and below 1"
	}
	field = strings.ToLower(field)
	return cmp.Or(misspellings[field], replacements[strings.Replace(field, "_", "", 1)])
}

// Advice says which fields of a signal were ignored.
type Advice struct {
	Signal int64           `json:"signal"`
	Since  exchange.Micros `json:"since"`
	Text   string          `json:"text"`
}

// noteIgnored adds the ignored fields to a signal's reason, and renews State.Advice once a day.
func (s *State) noteIgnored(r *Record) {
	if len(r.Ignored) == 0 {
		return
	}
	var fields []string
	for _, field := range r.Ignored {
		fields = append(fields, fmt.Sprintf("%s (use %s)", field, Replacement(field)))
	}
	text := strings.Join(fields, ", ")
	r.note("ignored %s", text)
	if r.Received-s.Advice.Since >= exchange.Day {
		s.Advice = Advice{r.Number, r.Received, text}
	}
}
