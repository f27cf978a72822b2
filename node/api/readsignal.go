package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

const (
	// MaxSignal is the maximum size of a signal's message in bytes.
	MaxSignal = 16 << 10
	// maxSignalName is the maximum length of the name of an asset or a symbol in a signal, in bytes.
	maxSignalName = 64
)

// Signal says what a basket is to hold: POST /baskets/NAME/signals. It has either weights, or a symbol with a weight,
// a position, a part or prices. A basket with on_signal takes only a symbol with a position. It needs a request_id or a time. Unknown
// fields are ignored.
type Signal struct {
	// Chosen by the sender: 1 to 64 letters, digits or ._:/+-. A signal with a known id changes nothing. By default it follows
	// from the time and the weights.
	RequestID string `json:"request_id,omitempty"`
	// When the sender decided. By default when the node received the signal.
	Time time.Time `json:"time,omitzero"`
	// Fractions of the basket's value, by asset or symbol. Symbols that are missing are sold. For perpetuals they are
	// margin, and negative for a short position.
	Weights map[string]decimal.Decimal `json:"weights,omitzero" value:"fraction"`
	// The only asset or symbol that is traded.
	Symbol string `json:"symbol,omitempty" value:"symbol"`
	// Fraction of the basket's value for the symbol.
	Weight *decimal.Decimal `json:"weight,omitempty" value:"fraction"`
	// In place of a weight. long is the weight 1/hold, and flat is 0. short is -1/hold for a perpetual, and otherwise 0.
	Position string `json:"position,omitempty"`
	// long, flat or short: the sender's own position before its order. With it, signals with the same time can arrive in any order, and one
	// that keeps the direction opens nothing. Other values are ignored.
	Previous string `json:"prev_market_position,omitempty"`
	// The share of the symbol's position to sell, above 0 and below 1. It overrides weight and position, and never buys.
	Part decimal.Decimal `json:"close_part,omitzero" value:"fraction"`
	// Price of a stop-loss for the symbol's position. If it is reached already, the position is closed, or not opened.
	Stop decimal.Decimal `json:"own_stop,omitzero" value:"number"`
	// Price of a take-profit for the symbol's position, with the same rule.
	Target decimal.Decimal `json:"own_target,omitzero" value:"number"`
	// An exit sells a deal only if that earns at least this fraction of its cost, after fees and at the current price. Otherwise it changes
	// nothing. It does not affect entries. Only for a basket with on_signal.
	MinProfit *decimal.Decimal `json:"min_profit,omitempty" value:"fraction"`

	ignored []string // see portfolio.Signal
	unread  []string // the further ones that a perpetual's signal names
	action  action
	named   string   // the direction in a field for the position
	implied bool     // whether only the action has named the position
	names   []string // all that the message has for the symbol
	hints   []action // what all fields say about the order

	shortErr error // of the part or the prices beside the position short, which is an exit in a spot portfolio
	alertErr error // see CheckAsAlert
}

// Long and Short are the positions that ReadSignal returns. flat becomes the weight 0.
const (
	Long  = portfolio.Long
	Short = portfolio.Short
	flat  = portfolio.Flat
)

// message is a Signal with the other names that its fields have in the alerts of charting services. Their quantities
// belong to a simulated account, and their "id" is the same in every alert, so neither is here.
type message struct {
	RequestID       scalar   `json:"request_id"`
	Time            scalar   `json:"time"`
	Timestamp       scalar   `json:"timestamp"`
	Weights         scalars  `json:"weights"`
	Weight          optional `json:"weight"`
	Symbol          scalar   `json:"symbol"`
	Ticker          scalar   `json:"ticker"`
	Instrument      scalar   `json:"instrument"`
	TVInstrument    scalar   `json:"tv_instrument"`
	Position        scalar   `json:"position"`
	MarketPosition  scalar   `json:"marketPosition"`
	Sentiment       scalar   `json:"sentiment"`
	Previous        scalar   `json:"prev_market_position"`
	PreviousCamel   scalar   `json:"prevMarketPosition"`
	Action          scalar   `json:"action"`
	Side            scalar   `json:"side"`
	Direction       scalar   `json:"direction"`
	PositionSide    scalar   `json:"position_side"`
	CamelSide       scalar   `json:"positionSide"`
	PosSide         scalar   `json:"posSide"`
	OrderAction     scalar   `json:"order_action"`
	ReduceOnly      scalar   `json:"reduce_only"`
	ReduceOnlyCamel scalar   `json:"reduceOnly"`
	Part            optional `json:"close_part"`
	Stop            scalar   `json:"own_stop"`
	Target          scalar   `json:"own_target"`
	MinProfit       optional `json:"min_profit"`
	MinProfitCamel  optional `json:"minProfit"`
	Strategy        struct {
		Position scalar      `json:"market_position"`
		Previous scalar      `json:"prev_market_position"`
		Order    orderAction `json:"order"`
	} `json:"strategy_info"`
}

// orderAction is the "action" of an object. It is empty for other values.
type orderAction scalar

func (a *orderAction) UnmarshalJSON(data []byte) error {
	var order struct{ Action scalar }
	_ = json.Unmarshal(data, &order)
	*a = orderAction(order.Action)
	return nil
}

// scalar is the text of a JSON value without quotes: templates have numbers with and without them. null is empty.
type scalar string

func (s *scalar) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) != nil {
		text = string(data)
	}
	next := scalar(strings.TrimSpace(text))
	if *s != "" && next != "" && !strings.EqualFold(string(*s), string(next)) {
		return fmt.Errorf("a field appears twice, with %.40q and %.40q", *s, next)
	}
	*s = cmp.Or(next, *s)
	return nil
}

// optional is a scalar that tells a missing field from an empty one.
type optional struct {
	text    scalar
	present bool
}

func (o *optional) UnmarshalJSON(data []byte) error {
	o.present = true
	return o.text.UnmarshalJSON(data)
}

// scalars is a JSON object. Unlike a plain map, it refuses a name that is repeated with another value.
type scalars map[string]scalar

func (s *scalars) UnmarshalJSON(data []byte) error {
	d := json.NewDecoder(bytes.NewReader(data))
	if start, _ := d.Token(); start != json.Delim('{') {
		if start == nil { // null
			return nil
		}
		return errors.New("weights is not an object")
	}
	if *s == nil {
		*s = scalars{}
	}
	for d.More() {
		token, _ := d.Token() // the caller has checked the syntax
		name, _ := token.(string)
		value := (*s)[name]
		if err := d.Decode(&value); err != nil {
			return err
		}
		(*s)[name] = value
	}
	return nil
}

// ReadSignal reads a Signal, or the JSON message of a charting service that has the position after its order. The result has
// weights from -1 to 1 with at most eight decimal places. Its names are not checked.
func ReadSignal(body []byte) (Signal, error) { return ReadSignalIn(body, time.UTC) }

// ReadSignalIn is ReadSignal with the zone for a time of day that has none.
func ReadSignalIn(body []byte, zone *time.Location) (Signal, error) {
	if len(body) > MaxSignal {
		return Signal{}, fmt.Errorf("the message is too long: want at most %d bytes", MaxSignal)
	}
	body, err := human.DecodeText(body)
	if err != nil {
		return Signal{}, fmt.Errorf("the message: %w", err)
	}
	var m message
	if err := json.Unmarshal(body, &m); err != nil {
		const example = `want JSON such as {"time": "2026-03-01T12:00:00Z", "weights": {"BTC": 0.5}}`
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			return Signal{}, fmt.Errorf("%s is not an object: %s", cmp.Or(wrong.Field, "the message"), example)
		}
		return Signal{}, cmp.Or(human.CheckText(string(body)), fmt.Errorf("%w: %s", err, example))
	}
	if errors.Is(human.CheckText(fmt.Sprint(m)), human.ErrNotUTF8) { // m lacks the fields that are not read, such as a comment
		return Signal{}, human.ErrNotUTF8
	}
	s, err := m.signal(zone)
	if err == nil {
		s.ignored = s.ignoredFields(body)
		s.unread = s.unreadFields(&m, body)
	}
	return s, err
}

func (m *message) signal(zone *time.Location) (s Signal, err error) {
	for _, name := range []scalar{m.Symbol, m.Ticker, m.Instrument, m.TVInstrument} {
		// The portfolio decides between a perpetual and its spot market, whichever the chart shows.
		s.names = append(s.names, strings.TrimSuffix(strings.TrimSuffix(string(name), ".P"), "-SWAP"))
	}
	s.RequestID, s.Symbol, s.hints = string(m.RequestID), cmp.Or(s.names...), m.hints()
	if err := strategy.CheckRequestID(s.RequestID); err != nil && s.RequestID != "" {
		return Signal{}, err
	}
	if at := cmp.Or(m.Time, m.Timestamp); at != "" {
		if s.Time, err = readTime(string(at), zone); err != nil {
			return Signal{}, fmt.Errorf("time %.40q: %w", at, err)
		}
	} else if s.RequestID == "" {
		return Signal{}, errors.New(`a signal needs a "request_id" or a "time", so that duplicates are detected`)
	}
	position, err := m.position()
	if err != nil {
		return Signal{}, err
	}
	s.named = positions[strings.ToLower(position)]
	s.Previous = positions[strings.ToLower(string(cmp.Or(m.Previous, m.PreviousCamel, m.Strategy.Previous)))]
	if s.action, err = readAction(string(m.Action)); err != nil {
		return Signal{}, err
	}
	weight := string(m.Weight.text)
	if position == "" && weight == "" && m.Weights == nil {
		position, s.implied = s.action.position, true
	}
	var partErr error
	if m.Part.text != "" || m.Part.present && m.Weights == nil { // a missing share must not turn into an entry
		s.Part, partErr = readPart(string(m.Part.text))
	}
	switch {
	case m.Weights != nil && s.Symbol+weight+position != "":
		err = errors.New(`want either "weights" or a "symbol", not both`)
	case m.Weights != nil:
		s.Weights, err = ReadWeights(m.Weights)
	case s.Symbol == "":
		err = errors.New(`want "weights", or a "symbol" with a "weight" or a "position"`)
	case len(s.Symbol) > maxSignalName:
		err = fmt.Errorf("symbol %.40q: want the name of an asset or a symbol", s.Symbol)
	case !s.Part.IsZero(), partErr != nil && weight+position == "", m.hasOnlyPrices():
	case weight != "" && position != "":
		err = errors.New(`want either a "weight" or a "position", not both`)
	case weight != "":
		s.Weight = new(decimal.Decimal)
		*s.Weight, err = readWeight(s.Symbol, weight)
	case m.Weight.present && s.implied && s.action.enters: // the sender has failed to fill in a size
		err = fmt.Errorf(`the "weight" is empty: give the size for %s, or leave out the field for a full position`, s.action.name)
	default:
		err = s.setPosition(position)
	}
	if err = cmp.Or(err, s.checkAction(), s.readPrices(m, partErr), s.readMinProfit(m)); err != nil {
		return Signal{}, err
	}
	return s, nil
}

// positions has the meanings of the words for a position.
var positions = map[string]string{Long: Long, "bullish": Long, Short: Short, "bearish": Short, flat: flat}

// positionFields returns the fields that can have the position.
func (m *message) positionFields() []scalar {
	return []scalar{m.Position, m.MarketPosition, m.Sentiment, m.Strategy.Position}
}

// position returns the text of the first field that has the position, or an error if another one contradicts it.
func (m *message) position() (string, error) {
	fields := m.positionFields()
	first := string(cmp.Or(fields...))
	for _, field := range fields {
		a, b := positions[strings.ToLower(first)], positions[strings.ToLower(string(field))]
		if a != "" && b != "" && a != b {
			return "", fmt.Errorf("the position %s contradicts the position %s: send only one", first, field)
		}
	}
	return first, nil
}

func (s *Signal) setPosition(text string) error {
	switch position := positions[strings.ToLower(text)]; {
	case position == flat:
		s.Weight = new(decimal.Zero)
	case position != "":
		s.Position = position
	case text == "":
		return errors.New(`want "weight", "position" long, flat or short, or "action" enter_long or exit_long: ` +
			`buy and sell do not say what to hold`)
	default:
		return fmt.Errorf("position %.40q: want long, flat or short", text)
	}
	return nil
}

// readTime reads a time as people write it, or as seconds, milliseconds or microseconds since 1970.
func readTime(text string, zone *time.Location) (time.Time, error) {
	if !strings.Contains(text, ":") {
		zone = time.UTC // the days of the exchange
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t, err = human.ParseTime(text, zone)
	}
	switch n, _ := strconv.ParseFloat(text, 64); {
	case n >= 1e9 && n < 1e10:
		t, err = time.UnixMilli(int64(math.Round(n*1000))), nil
	case n >= 1e10 && n < 1e13:
		t, err = time.UnixMilli(int64(math.Round(n))), nil
	case n >= 1e15 && n < 1e16:
		t, err = time.UnixMicro(int64(n)), nil
	}
	if year := t.UTC().Year(); err == nil && (year < 2000 || year > 2200) {
		err = errors.New("want a time from 2000 to 2200, such as 2026-03-01T12:00:00Z")
	}
	return t.UTC(), err
}

// ReadWeights reads the weights of a Signal, by their names.
func ReadWeights[T ~string](texts map[string]T) (weights map[string]decimal.Decimal, err error) {
	weights = make(map[string]decimal.Decimal, len(texts))
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		if name == "" || len(name) > maxSignalName {
			return nil, fmt.Errorf("weight of %.40q: want the name of an asset or a symbol", name)
		}
		if weights[name], err = readWeight(name, string(texts[name])); err != nil {
			return nil, err
		}
	}
	return weights, nil
}

// readWeight reads a fraction or a percentage. It cuts off the errors of floats, so that weights which add up to 1 do not
// exceed it.
func readWeight(name, text string) (decimal.Decimal, error) {
	w, err := human.ParseFraction(text)
	if f, notNumber := strconv.ParseFloat(text, 64); err != nil && notNumber == nil && math.Abs(f) < 2 { // such as 1e-17
		w, err = decimal.NewFromFloat(f), nil
	}
	if w = w.Truncate(exchange.UnitPlaces); err != nil || w.Abs().GreaterThan(decimal.New(1, 0)) {
		return w, fmt.Errorf("weight %.40q of %.40q: want 0 to 1, or 0%% to 100%%, negative for a short position", text, name)
	}
	return w, nil
}
