package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// keepsWeight reports whether the signal has a part or prices in place of a weight.
func (s *Signal) keepsWeight() bool {
	return !s.Part.IsZero() || s.Weights == nil && s.Weight == nil && s.Position == ""
}

// hasOnlyPrices reports whether the message has a stop or a target, and asks for no position or order.
func (m *message) hasOnlyPrices() bool {
	trades := func(a action) bool { return a.position != "" || a.side != "" || a.adds }
	return m.Stop+m.Target != "" && !m.Weight.present && cmp.Or(m.positionFields()...) == "" && !slices.ContainsFunc(m.hints(), trades)
}

func readPart(text string) (decimal.Decimal, error) {
	part, err := readWeight("", text)
	if err != nil || part.Sign() <= 0 || !part.LessThan(decimal.New(1, 0)) {
		return decimal.Zero, fmt.Errorf(`close_part %.40q: want a share above 0 and below 1, such as 0.5 or "50%%"; the "position" flat sells all`, text)
	}
	return part, nil
}

// isExit reports whether the signal closes every position that it concerns, in any portfolio.
func (s *Signal) isExit() bool {
	for _, w := range s.Weights {
		if !w.IsZero() {
			return false
		}
	}
	return s.Part.IsZero() && (s.Weights != nil || s.direction() == flat)
}

// readPrices reads the stop and the target, and returns their error or partErr. An exit ignores all three, since its template may have
// no numbers to fill in.
func (s *Signal) readPrices(m *message, partErr error) error {
	if s.isExit() {
		return nil
	}
	if s.Weights != nil && m.Part.text+m.Stop+m.Target != "" {
		return errors.New(`"close_part", "own_stop" and "own_target" are for one position: send a "symbol" in place of "weights"`)
	}
	stop, stopErr := readOwnPrice("own_stop", m.Stop)
	target, targetErr := readOwnPrice("own_target", m.Target)
	switch err := cmp.Or(partErr, stopErr, targetErr); {
	case err == nil:
		s.Stop, s.Target = stop, target
	case s.Position == Short:
		s.shortErr = err
	default:
		return err
	}
	return nil
}

func (s *Signal) readMinProfit(m *message) error {
	if !m.MinProfit.present && !m.MinProfitCamel.present {
		return nil
	}
	text := string(cmp.Or(m.MinProfit.text, m.MinProfitCamel.text))
	profit, err := readWeight("", text)
	if err != nil || !profit.Abs().LessThan(decimal.New(1, 0)) {
		return fmt.Errorf("min_profit %.40q: want a percentage between -100%% and 100%% with its sign, such as 1%%", text)
	}
	if !strings.Contains(text, "%") && !profit.Abs().LessThan(decimal.New(1, -1)) {
		s.alertErr = fmt.Errorf("min_profit %.40q would be %s: add the percent sign", text, human.Percent(profit))
	}
	s.MinProfit = &profit
	return nil
}

// CheckAsAlert returns an error for a fraction that the author of an alert has likely meant as a percentage, as other bots read it.
func (s *Signal) CheckAsAlert() error { return s.alertErr }

func readOwnPrice(field string, text scalar) (decimal.Decimal, error) {
	if text == "" {
		return decimal.Zero, nil
	}
	price, err := human.ParseNumber(string(text))
	if f, notNumber := strconv.ParseFloat(string(text), 64); err != nil && notNumber == nil && f > 0 && f < 1 { // too many places
		price, err = decimal.NewFromFloat(f).Truncate(exchange.MaxPlaces), nil
	}
	if err != nil || price.Sign() <= 0 {
		return price, fmt.Errorf("%s %.40q: want a price above 0 such as 95000, not a percentage", field, text)
	}
	return price, exchange.CheckAmount(field, price)
}

// ignoredFields returns the fields of a message that have a value and a portfolio.Replacement, sorted.
func (s *Signal) ignoredFields(body []byte) []string {
	var fields map[string]scalar
	_ = json.Unmarshal(body, &fields) // the caller has read it as an object
	if !s.Part.IsZero() {
		delete(fields, portfolio.PartField)
	}
	maps.DeleteFunc(fields, func(name string, value scalar) bool { return value == "" || portfolio.Replacement(name) == "" })
	return slices.Sorted(maps.Keys(fields))[:min(len(fields), portfolio.MaxIgnored)]
}

var (
	// readFields are the paths of the fields of a message, in lower case.
	readFields = strings.Fields(`request_id time timestamp weights weight symbol ticker instrument tv_instrument position marketposition
		sentiment action side direction position_side positionside posside order_action reduce_only reduceonly close_part own_stop own_target
		min_profit minprofit strategy_info.market_position strategy_info.order.action`)
	// harmlessFields cannot ask for a size or limit a risk. They are in lower case and without underscores, and count at any depth.
	harmlessFields = strings.Fields(`id orderid name comment note message strategy source exchange tvexchange interval timeframe time
		prevmarketposition prevmarketpositionsize secret passphrase token signaltoken botuuid`)
	// quotedFields are harmless only at the top. Within an object, they can be a stop.
	quotedFields = strings.Fields("price open high low close")
	// namesRisk matches the unknown fields that count on spot too, since they seem to ask for a size or an exit.
	namesRisk = regexp.MustCompile(`(?i)stop.?loss|stop.?price|take.?profit|size|qty|quantity|amount`)
)

// unreadFields returns all that a message says without effect, except for harmlessFields. An exit has no risk, so it has no such fields.
func (s *Signal) unreadFields(m *message, body []byte) []string {
	if s.isExit() {
		return nil
	}
	unread := unreadPaths("", body)
	position, _ := m.position() // the caller has checked it
	weight, err := readWeight("", string(m.Weight.text))
	isFlat := positions[strings.ToLower(position)] == flat || err == nil && weight.IsZero()
	if isFlat {
		unread = append(unread, portfolio.FlatField)
	}
	return unread
}

// maxFieldDepth is the number of nested objects whose fields are named one by one.
const maxFieldDepth = 2

// unreadPaths returns the paths of an object's unknown fields with a value, and of an empty weight, stop or target.
func unreadPaths(prefix string, object []byte) (paths []string) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(object, &fields) // the caller has checked the syntax
	for name, raw := range fields {
		var value scalar
		_ = value.UnmarshalJSON(raw) // only a second value fails
		path := strings.ToLower(prefix + name)
		switch {
		case value == "":
			if path == "weight" || path == "own_stop" || path == "own_target" {
				paths = append(paths, path)
			}
		case slices.Contains(readFields, path), slices.Contains(quotedFields, path) && raw[0] != '{':
		case raw[0] == '{' && portfolio.Replacement(path) == "" && strings.Count(prefix, ".") < maxFieldDepth:
			paths = append(paths, unreadPaths(prefix+name+".", raw)...)
		case !slices.Contains(harmlessFields, strings.ReplaceAll(strings.ToLower(name), "_", "")):
			paths = append(paths, strategy.ShortLine(fmt.Sprintf("%.40s", prefix+name)))
		}
	}
	return paths
}
