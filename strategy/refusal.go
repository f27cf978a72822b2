package strategy

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// The kinds of refusals. They are stored, start each message and label a metric, so they never change.
const (
	RefusedRealMoney    = "real money"
	RefusedHalted       = "halted"
	RefusedPriceAge     = "price age"
	RefusedDistance     = "distance"
	RefusedPositions    = "positions"
	RefusedOrderRate    = "orders a minute"
	RefusedBudget       = "budget"
	RefusedSymbolBudget = "symbol budget"
	RefusedDailyLoss    = "daily loss"
	RefusedDrawdown     = "drawdown"
	RefusedBrake        = "brake"
	RefusedLeverage     = "leverage"
	RefusedMissingLimit = "missing limit"
	RefusedSafetyOrders = "safety orders"
	RefusedDemoOnly     = "demo only"
	RefusedReserve      = "reserve"
	RefusedBalance      = "balance"
	RefusedHeldCoins    = "held coins"
	RefusedLateSale     = "late sale"
	RefusedBasketBudget = "basket budget"
	RefusedBasketFull   = "basket full" // not a problem: another symbol was first, and the book waits for a slot
)

// Resume names the command that ends a halt or a loss limit, for messages.
const Resume = "'hedgehog resume'"

// Refusal is the reason why the risk rules reject a buy order. Each kind sets only the fields that its message needs. Copies of
// an order share their Refusal, so it must not be modified.
//
// Its JSON is its message, as the API returns it. See Stored for the replicated form.
type Refusal struct {
	Kind   string `json:"kind"`
	Symbol string `json:"symbol,omitempty"`
	Asset  string `json:"asset,omitempty"` // the quote asset, which is the unit of all amounts

	Limit  decimal.Decimal `json:"limit,omitzero"`  // an amount, or a fraction for a distance
	Used   decimal.Decimal `json:"used,omitzero"`   // in use, lost, or held by books
	Needed decimal.Decimal `json:"needed,omitzero"` // the order's value
	Free   decimal.Decimal `json:"free,omitzero"`   // available before the order

	Price     decimal.Decimal `json:"price,omitzero"`
	LastPrice decimal.Decimal `json:"last_price,omitzero"`
	Count     int             `json:"count,omitempty"`     // positions or basket slots in use, or the leverage
	MaxCount  int             `json:"max_count,omitempty"` // the limit for positions, slots, leverage or orders a minute
	Age       time.Duration   `json:"age,omitempty"`       // of the last price, or how long a late sale can still arrive
	MaxAge    time.Duration   `json:"max_age,omitempty"`

	Weights   bool `json:"weights,omitempty"`    // the basket has weights instead of slots
	Recovered bool `json:"recovered,omitempty"`  // the loss is below the limit again
	NoBalance bool `json:"no_balance,omitempty"` // the account's balance is not known yet

	// Text is the message of a refusal that was made before V06 or read from the API. Only Kind is set beside it.
	Text string `json:"-"`

	stored bool // see Stored
}

// Error returns the message for users: the kind, a colon, and a sentence.
func (r *Refusal) Error() string { return r.message(0) }

func (r *Refusal) message(v ClusterVersion) string {
	if r.Text != "" {
		return r.Text
	}
	shown := *r
	if v.Has(RefusalValues) {
		shown.Used, shown.Needed, shown.Free = human.RoundMoney(r.Used), human.RoundMoney(r.Needed), human.RoundMoney(r.Free)
	}
	return r.Kind + ": " + shown.sentence(v)
}

// sentence explains the refusal. Clusters before V06 store the result, so a new wording must leave theirs unchanged.
func (r *Refusal) sentence(v ClusterVersion) string {
	switch r.Kind {
	case RefusedRealMoney:
		return "orders with real money are not allowed yet: allow them with 'hedgehog trade allow-real-money'"
	case RefusedHalted:
		return "trading is halted: resume it with " + v.resumeAdvice()
	case RefusedBasketFull:
		if r.Weights {
			return "the basket no longer wants this purchase"
		}
		return fmt.Sprintf("%d of %d %s and %s of %s %s are in use", r.Count, r.MaxCount, v.slots(), r.Used, r.Limit, r.Asset)
	case RefusedBasketBudget:
		if r.Weights {
			return fmt.Sprintf("the order needs %s %s, more than the basket has set aside", r.Needed, r.Asset)
		}
		return fmt.Sprintf("%s %s of %s are in use, and the order needs %s: to allow more, use 'hedgehog basket start' with --budget", r.Used, r.Asset, r.Limit, r.Needed)
	case RefusedPriceAge:
		if r.Asset != "" {
			return fmt.Sprintf("the loss limits lack a current price of %s: nothing is bought with %s until a node has reported one", r.Symbol, r.Asset)
		}
		return fmt.Sprintf("the last price of %s is %s old and the limit is %s", r.Symbol, Duration(r.Age), Duration(r.MaxAge))
	case RefusedLateSale:
		return fmt.Sprintf("a sell order of %s has no answer, and could sell the new coins: purchases wait up to a minute", r.Symbol)
	case RefusedDistance:
		return fmt.Sprintf("the order's price of %s is too far from the last price of %s: the limit is %s %%", r.Price, r.LastPrice, r.Limit.Shift(2))
	case RefusedPositions:
		return fmt.Sprintf("%d positions are open and the limit is %d", r.Count, r.MaxCount)
	case RefusedOrderRate:
		return fmt.Sprintf("the limit is %d", r.MaxCount)
	case RefusedBudget:
		return fmt.Sprintf("%s %s of %s are in use, and the order needs %s: to allow more, use 'hedgehog limits set'", r.Used, r.Asset, r.Limit, r.Needed)
	case RefusedSymbolBudget:
		return fmt.Sprintf("%s %s of %s for %s are in use, and the order needs %s: to allow more, use 'hedgehog limits set'", r.Used, r.Asset, r.Limit, r.Symbol, r.Needed)
	case RefusedDailyLoss:
		if r.Recovered && v.Has(RecoveryExplained) {
			return fmt.Sprintf("the limit was reached earlier today: nothing is bought with %s until midnight UTC, or until %s", r.Asset, v.resumeAdvice())
		}
		return fmt.Sprintf("%s %s were lost today and the limit is %s: nothing is bought until midnight UTC, or until %s", r.Used, r.Asset, r.Limit, v.resumeAdvice())
	case RefusedDrawdown:
		if r.Recovered && v.Has(RecoveryExplained) {
			return fmt.Sprintf("the limit was reached earlier: nothing is bought with %s until %s", r.Asset, v.resumeAdvice())
		}
		return fmt.Sprintf("the profit is %s %s below its highest and the limit is %s: nothing is bought until %s", r.Used, r.Asset, r.Limit, v.drawdownEnd())
	case RefusedBrake:
		return "too many round trips have lost money within an hour: nothing is bought until " + Resume
	case RefusedLeverage:
		return fmt.Sprintf("%d is above the limit of %d: lower the strategy's --leverage, or use 'hedgehog limits set --leverage %[1]d'",
			r.Count, r.MaxCount)
	case RefusedMissingLimit:
		return fmt.Sprintf("perpetuals with real money need a budget and a loss limit: "+
			"use 'hedgehog limits set --asset %s --budget AMOUNT --daily-loss AMOUNT'", r.Asset)
	case RefusedSafetyOrders:
		return "with real money, dca and dca-short need a passed check of this account: " +
			"'hedgehog trade allow-real-money' explains what is missing"
	case RefusedDemoOnly:
		return "grid-long and grid-short take no real money in this release: use a demo account or paper trading, or another strategy"
	case RefusedReserve:
		if r.NoBalance {
			return "the account's balance is not known yet"
		}
		return fmt.Sprintf("%s %s would be left after the order and the limit is %s", r.Free.Sub(r.Needed), r.Asset, r.Limit)
	case RefusedBalance:
		return fmt.Sprintf("the order needs %s %s and %s are free", r.Needed, r.Asset, r.Free)
	case RefusedHeldCoins:
		return fmt.Sprintf("the order needs %s %s, and the account has %s beside other buy orders and the %s that books hold: deposit %s, or lower a budget",
			r.Needed, r.Asset, r.Free, r.Used, r.Asset)
	default:
		return "the order exceeds this limit"
	}
}

// Validate bounds a refusal from another node. The result does not depend on this release's wording.
func (r *Refusal) Validate() error {
	const maxText, maxExponent = 1000, 1000 // amounts are sums of products, with more digits than exchange.CheckAmount allows
	if r.Kind == "" && r.Text == "" {
		return errors.New("refused: want a kind")
	}
	for _, text := range []string{r.Text, r.Kind, r.Symbol, r.Asset} {
		if len(text) > maxText || !utf8.ValidString(text) {
			return fmt.Errorf("refused %.40q: want at most %d bytes of UTF-8", text, maxText)
		}
	}
	for _, d := range []decimal.Decimal{r.Limit, r.Used, r.Needed, r.Free, r.Price, r.LastPrice} {
		if e := d.Exponent(); e < -maxExponent || e > maxExponent || len(d.String()) > maxText {
			return fmt.Errorf("refused %.40q: want amounts of at most %d digits", r.Kind, maxText)
		}
	}
	return nil
}

// Stored returns a copy whose JSON is an object with its fields, for the replicated log and state. It returns r itself if r is
// nil or has only a Text.
func (r *Refusal) Stored() *Refusal {
	if !r.hasFields() {
		return r
	}
	c := *r
	c.stored = true
	return &c
}

func (r *Refusal) hasFields() bool { return r != nil && r.Text == "" }

// refusalFields is a Refusal without its JSON methods.
type refusalFields Refusal

// MarshalJSON implements json.Marshaler.
func (r *Refusal) MarshalJSON() ([]byte, error) {
	if r.stored {
		return json.Marshal((*refusalFields)(r))
	}
	return json.Marshal(r.Error())
}

// UnmarshalJSON implements json.Unmarshaler for a message or an object. It rejects unknown fields.
func (r *Refusal) UnmarshalJSON(data []byte) error {
	*r = Refusal{}
	if bytes.HasPrefix(data, []byte(`"`)) {
		return r.unmarshalMessage(data)
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	return d.Decode((*refusalFields)(r))
}

// hasRefusalFields reports whether an order has a refusal that is stored as an object, which needs V06.
func (p *Position) hasRefusalFields() bool {
	return slices.ContainsFunc(p.Orders, func(o Order) bool { return o.Refused.hasFields() })
}

// Stored returns the position to encode for the replicated log and state; see Refusal.Stored. It does not modify p.
func (p *Position) Stored() *Position {
	if !p.hasRefusalFields() {
		return p
	}
	c := p.Clone()
	for i := range c.Orders {
		c.Orders[i].Refused = c.Orders[i].Refused.Stored()
	}
	return c
}
