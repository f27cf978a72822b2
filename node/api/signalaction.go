package api

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// action is the meaning of an alert's "action".
type action struct {
	name     string
	position string // that it leaves, if it says so
	// closes is the only direction that an exit closes, since the two alerts of a reversal can arrive in any order.
	closes  string
	side    exchange.Side
	adds    bool // whether it enlarges a position of either direction
	reduces bool // whether it reduces or closes a position of either direction
}

var actions = map[string]action{
	"buy":         {side: exchange.Buy},
	"sell":        {side: exchange.Sell},
	"add":         {adds: true},
	"enter_long":  {position: Long},
	"enter_short": {position: Short},
	"exit":        {position: flat},
	"exit_long":   {position: flat, closes: Long},
	"exit_short":  {position: flat, closes: Short},
}

// tradingWord matches the unknown actions that cannot be ignored, such as close_long.
var tradingWord = regexp.MustCompile(`buy|sell|long|short|flat|enter|entry|exit|close|cover|reduce|cancel`)

// exitWord matches the other actions that name an exit, such as take_profit and TP1.
var exitWord = regexp.MustCompile(`stop|loss|profit|liquidat|trail|trim|unwind|decrease|scale.?out|(tp|sl)([^a-z]|hit|$)`)

// readAction reads an action. Text that says nothing about an order, such as "rebalance", is no action.
func readAction(text string) (action, error) {
	name := strings.ToLower(text)
	a, known := actions[name]
	if !known && tradingWord.MatchString(name) {
		return a, fmt.Errorf("action %.40q: want buy, sell, add, exit, enter_long, exit_long, enter_short or exit_short", text)
	}
	if a.reduces = !known && exitWord.MatchString(name); known || a.reduces {
		a.name = fmt.Sprintf("%.40s", name)
	}
	return a, nil
}

// direction returns long, short or flat for a signal with a symbol.
func (s *Signal) direction() string {
	if s.Weight == nil {
		return s.Position
	}
	return [...]string{Short, flat, Long}[s.Weight.Sign()+1]
}

// side returns the order that the message names for its resolved weights, or "". Only the action can keep a signal from closing
// everything, because some senders put the position's direction in the other fields.
func (s *Signal) side(weights map[string]decimal.Decimal) (exchange.Side, error) {
	side, sign := s.action.side, 0
	for _, w := range weights {
		sign = cmp.Or(sign, w.Sign())
	}
	switch {
	case s.action.adds && sign == 0:
		return "", errors.New("the action add contradicts a position of 0: leave out one of them")
	case sign == 0:
		return side, nil
	case s.action.adds && sign > 0, s.action.reduces && sign < 0:
		side = exchange.Buy
	case s.action.adds, s.action.reduces:
		side = exchange.Sell
	}
	for _, text := range s.sides {
		other := actions[strings.ToLower(string(text))].side
		if side = cmp.Or(side, other); other != "" && other != side {
			return "", fmt.Errorf(`the side %s contradicts the "action" or the other side: send only one`, text)
		}
	}
	return side, nil
}

// checkAction returns an error if the action contradicts the weights or the position.
func (s *Signal) checkAction() error {
	a := &s.action
	if a.name == "" {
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
