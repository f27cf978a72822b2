package api

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// action is the meaning of an alert's "action", or of another field that says something about its order.
type action struct {
	name     string
	field    string // for messages
	position string // that it leaves, if it says so
	// closes is the only direction that an exit closes, since the two alerts of a reversal can arrive in any order.
	closes  string
	side    exchange.Side
	enters  bool // whether it must leave a position
	adds    bool // whether it enlarges a position of either direction
	reduces bool // whether it reduces or closes a position of either direction
}

var actions = map[string]action{
	"buy":         {side: exchange.Buy},
	"sell":        {side: exchange.Sell},
	"add":         {adds: true},
	"enter_long":  {position: Long, enters: true},
	"enter_short": {position: Short, enters: true},
	"exit":        {position: flat},
	"exit_long":   {position: flat, closes: Long},
	"exit_short":  {position: flat, closes: Short},
}

// tradingWord matches the unknown actions that cannot be ignored, such as close_long.
var tradingWord = regexp.MustCompile(`buy|sell|long|short|flat|enter|entry|exit|close|cover|reduce|cancel`)

// exitWord matches the texts that name an exit, such as take_profit and TP1.
var exitWord = regexp.MustCompile(`exit|close|(^|[^a-z]|to)cover|reduce|stop|loss|profit|liquidat|trail|trim|unwind|decrease|scale.?out|` +
	`target.?(hit|reach|\d)|margin.?call|break.?even|square.?off|(t[/.]?p|s[/.]?l)([^a-z]|hit|$)`)

// readAction reads an action. Text that says nothing about an order, such as "rebalance", is no action.
func readAction(text string) (action, error) {
	name := strings.ToLower(text)
	switch _, known := actions[name]; {
	case !known && tradingWord.MatchString(name):
		return action{}, fmt.Errorf("action %.40q: want buy, sell, add, exit, enter_long, exit_long, enter_short or exit_short; "+
			`the first three also need the "position"`, text)
	case !known && !exitWord.MatchString(name):
		return action{}, nil
	default:
		return readHint("action", scalar(text)), nil
	}
}

// readHint reads a known action, or else the words in a text such as open_long.
func readHint(field string, text scalar) action {
	name := strings.ToLower(string(text))
	has := func(word string) bool { return strings.Contains(name, word) }
	a, known := actions[name]
	if a.field, a.name = field, fmt.Sprintf("%.40s", name); known {
		return a
	}
	a.reduces = exitWord.MatchString(name)
	switch long, short := has(Long) || positions[name] == Long, has(Short) || positions[name] == Short; {
	case has(flat) || has("cancel"):
		a.position = flat
	case long && !short:
		a.position = Long
	case short && !long:
		a.position = Short
	}
	switch buy, sell := has("buy"), has("sell"); {
	case buy && !sell:
		a.side = exchange.Buy
	case sell && !buy:
		a.side = exchange.Sell
	}
	return a
}

// hints reads all fields that can name a direction or an order.
func (m *message) hints() []action {
	hints := []action{readHint("action", m.Action), readHint("side", m.Side), readHint("order_action", m.OrderAction),
		readHint("order's action", scalar(m.Strategy.Order)), readHint("direction", m.Direction),
		readHint("position_side", m.PositionSide), readHint("positionSide", m.CamelSide), readHint("posSide", m.PosSide)}
	for _, text := range m.positionFields() {
		hints = append(hints, readHint("position", text))
	}
	for _, text := range []scalar{m.ReduceOnly, m.ReduceOnlyCamel} {
		if name := strings.ToLower(string(text)); slices.Contains([]string{"true", "1", "yes"}, name) {
			hints = append(hints, action{field: "field", name: "reduce_only", reduces: true})
		}
	}
	return hints
}

// direction returns long, short or flat for a signal with a symbol.
func (s *Signal) direction() string {
	if s.Weight == nil {
		return s.Position
	}
	return [...]string{Short, flat, Long}[s.Weight.Sign()+1]
}

// closes returns the only direction that a signal for a perpetual closes, or "".
func (s *Signal) closes() (direction string, err error) {
	for _, a := range s.hints {
		if direction = cmp.Or(direction, a.closes); a.closes != "" && a.closes != direction {
			return "", fmt.Errorf("the %s %s contradicts exit_%s: send only one", a.field, a.name, direction)
		}
	}
	if s.Weights != nil {
		return "", nil
	}
	return direction, nil
}

// side returns the order that the message names for its resolved weights, or "", and whether that adds to a position. It returns an
// error if a field contradicts the weights or another field.
func (s *Signal) side(weights map[string]decimal.Decimal) (side exchange.Side, adds bool, err error) {
	var long, short bool
	for _, w := range weights {
		long, short = long || w.IsPositive(), short || w.IsNegative()
	}
	if !long && !short { // the other fields often have the direction of the position that is closed
		for _, a := range s.hints {
			if a.adds || a.enters && a.position != s.Position {
				return "", false, fmt.Errorf("the %s %s contradicts a position of 0: leave out one of them", a.field, a.name)
			}
		}
		return s.action.side, false, nil
	}
	opening := exchange.Buy
	if short {
		opening = exchange.Sell
	}
	for _, a := range s.hints {
		if a.position == flat || a.position == Long && short || a.position == Short && long || (a.adds || a.reduces) && long && short {
			return "", false, fmt.Errorf("the %s %s contradicts the weight or the position: leave out one of them", a.field, a.name)
		}
		var implied exchange.Side
		if a.adds {
			implied, adds = opening, true
		} else if a.reduces {
			implied = opening.Opposite()
		}
		for _, other := range [...]exchange.Side{a.side, implied} {
			if side = cmp.Or(side, other); other != "" && other != side {
				return "", false, fmt.Errorf("the %s %s contradicts the order that the message names: send only one", a.field, a.name)
			}
		}
	}
	return side, adds, nil
}

// checkAction returns an error if the action contradicts the weights or the position.
func (s *Signal) checkAction() error {
	a := &s.action
	if a.name == "" || s.keepsWeight() {
		return nil
	}
	if s.Weights != nil {
		allowed := a.name == "exit" || a.name == "sell" || a.reduces
		for _, w := range s.Weights {
			allowed = allowed && w.IsZero()
		}
		if !allowed {
			return fmt.Errorf(`the action %s contradicts "weights", which can buy and sell every symbol: leave out one of them`, a.name)
		}
		return nil
	}
	direction := s.direction()
	switch {
	case (a.position == "" || a.position == direction) && !(a.adds && direction == flat):
		return nil
	case s.Weight == nil || direction == flat:
		return fmt.Errorf("the action %s contradicts the position %s: leave out one of them", a.name, direction)
	default:
		return fmt.Errorf("the action %s contradicts the weight %s, which is a %s position: a short has a negative weight, and an exit 0",
			a.name, s.Weight, direction)
	}
}
