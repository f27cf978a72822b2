package api

import (
	"fmt"
	"regexp"
	"strings"

	"hedgehog/exchange"
)

// action is the meaning of an alert's "action".
type action struct {
	name     string
	position string // that it leaves, if it says so
	// closes is the only direction that an exit closes, since the two alerts of a reversal can arrive in any order.
	closes string
	side   exchange.Side
	adds   bool // whether it enlarges a position of either direction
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

// readAction reads an action. Text that says nothing about an order, such as "rebalance", is no action.
func readAction(text string) (action, error) {
	name := strings.ToLower(text)
	a, known := actions[name]
	if !known && tradingWord.MatchString(name) {
		return a, fmt.Errorf("action %.40q: want buy, sell, add, exit, enter_long, exit_long, enter_short or exit_short", text)
	}
	if known {
		a.name = name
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

// checkAction returns an error if the action contradicts the weights or the position.
func (s *Signal) checkAction() error {
	a := &s.action
	if a.name == "" {
		return nil
	}
	if s.Weights != nil {
		allowed := a.name == "exit" || a.name == "sell"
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
