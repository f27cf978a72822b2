package trader

import (
	"fmt"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// answerTime is how long after its deadline a pending order counts as unanswered, and how long giving it up usually takes.
const answerTime = 5 * exchange.Second

// Doubt describes an order that the exchange does not have but may still accept, with what to do about it. It returns "" for other
// orders. Commands and the web UI all show this text.
func Doubt(o *strategy.Order, now exchange.Micros) string {
	name := fmt.Sprintf("The %s order %s of %s", strings.ToLower(string(o.Side)), o.ClientID, o.Symbol)
	switch {
	case isPairedStop(o): // its limit order stands for both
		return ""
	case canAppear(o, now):
		return fmt.Sprintf("%s is not at the exchange, and was given up. There is nothing to cancel. Hedgehog looks for it until %s.", name, Clock(o.SendBy+missingFor))
	case !isUnknown(o) && (o.State != strategy.Pending || now < o.SendBy+answerTime):
		return ""
	case now < o.GiveUpTime()+answerTime:
		return fmt.Sprintf("%s has no answer, and may still arrive. There is nothing to cancel yet: wait until %s.", name, Clock(o.GiveUpTime()))
	default:
		return name + " has no answer, and no node has been able to ask the exchange for it. Look for it there, and at 'hedgehog status'."
	}
}

// Doubts returns the results of Doubt for the orders of a position that have one.
func Doubts(p *strategy.Position, now exchange.Micros) (doubts []string) {
	for i := range p.Orders {
		if o := &p.Orders[i]; CanFill(o, now) && o.State != strategy.Open {
			if text := Doubt(o, now); text != "" {
				doubts = append(doubts, text)
			}
		}
	}
	return doubts
}

// Clock formats the end of a wait for a message, rounded up to a second.
func Clock(t exchange.Micros) string {
	return (t + exchange.Second - 1).Time().UTC().Format(time.TimeOnly) + " UTC"
}
