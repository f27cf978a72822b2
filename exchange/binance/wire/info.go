package wire

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// infoJSON is the exchange info document. In this type and those below, fields of type
// any are written but not used when a document is read, where they may hold anything.
type infoJSON struct {
	Timezone        string            `json:"timezone"`
	ServerTime      int64             `json:"serverTime"`
	RateLimits      []rateLimitJSON   `json:"rateLimits"`
	ExchangeFilters any               `json:"exchangeFilters"`
	Symbols         []json.RawMessage `json:"symbols"` // each a symbolJSON
}

type rateLimitJSON struct {
	Type        string `json:"rateLimitType"`
	Interval    string `json:"interval"`
	IntervalNum int    `json:"intervalNum"`
	Limit       int    `json:"limit"`
}

type symbolJSON struct {
	Symbol              string          `json:"symbol"`
	Status              string          `json:"status"`
	BaseAsset           string          `json:"baseAsset"`
	BaseAssetPrecision  json.RawMessage `json:"baseAssetPrecision"`
	QuoteAsset          string          `json:"quoteAsset"`
	QuotePrecision      json.RawMessage `json:"quotePrecision"`
	QuoteAssetPrecision json.RawMessage `json:"quoteAssetPrecision"`
	BaseCommission      any             `json:"baseCommissionPrecision"`
	QuoteCommission     any             `json:"quoteCommissionPrecision"`
	OrderTypes          any             `json:"orderTypes"`
	IcebergAllowed      any             `json:"icebergAllowed"`
	OCOAllowed          any             `json:"ocoAllowed"`
	OTOAllowed          any             `json:"otoAllowed"`
	QuoteAmountAllowed  any             `json:"quoteOrderQtyMarketAllowed"`
	TrailingAllowed     any             `json:"allowTrailingStop"`
	ReplaceAllowed      any             `json:"cancelReplaceAllowed"`
	MarginAllowed       any             `json:"isMarginTradingAllowed"`
	SpotAllowed         any             `json:"isSpotTradingAllowed"`
	Filters             []filterJSON    `json:"filters"`
	Permissions         any             `json:"permissions"`
	PermissionSets      json.RawMessage `json:"permissionSets,omitempty"`
	SelfTradeDefault    any             `json:"defaultSelfTradePreventionMode"`
	SelfTradeModes      any             `json:"allowedSelfTradePreventionModes"`
	ContractType        string          `json:"contractType,omitempty"`    // only for futures
	DeliveryDate        json.RawMessage `json:"deliveryDate,omitempty"`    // only for futures
	Generated           string          `json:"generatedPrices,omitempty"` // only at the simulated exchange
}

// filterJSON is the union of the fields of all filters. Numbers are raw because they are
// parsed only for filters of a known type.
type filterJSON struct {
	Type              string          `json:"filterType"`
	MinPrice          json.RawMessage `json:"minPrice,omitempty"`
	MaxPrice          json.RawMessage `json:"maxPrice,omitempty"`
	TickSize          json.RawMessage `json:"tickSize,omitempty"`
	MinQty            json.RawMessage `json:"minQty,omitempty"`
	MaxQty            json.RawMessage `json:"maxQty,omitempty"`
	StepSize          json.RawMessage `json:"stepSize,omitempty"`
	MinNotional       json.RawMessage `json:"minNotional,omitempty"`
	MaxNotional       json.RawMessage `json:"maxNotional,omitempty"`
	ApplyToMarket     json.RawMessage `json:"applyToMarket,omitempty"`
	ApplyMinToMarket  json.RawMessage `json:"applyMinToMarket,omitempty"`
	ApplyMaxToMarket  json.RawMessage `json:"applyMaxToMarket,omitempty"`
	MultiplierUp      json.RawMessage `json:"multiplierUp,omitempty"`
	MultiplierDown    json.RawMessage `json:"multiplierDown,omitempty"`
	BidMultiplierUp   json.RawMessage `json:"bidMultiplierUp,omitempty"`
	BidMultiplierDown json.RawMessage `json:"bidMultiplierDown,omitempty"`
	AskMultiplierUp   json.RawMessage `json:"askMultiplierUp,omitempty"`
	AskMultiplierDown json.RawMessage `json:"askMultiplierDown,omitempty"`
	AvgPriceMins      json.RawMessage `json:"avgPriceMins,omitempty"`
	MaxNumOrders      json.RawMessage `json:"maxNumOrders,omitempty"`
	MaxNumAlgoOrders  json.RawMessage `json:"maxNumAlgoOrders,omitempty"`
	MaxPosition       json.RawMessage `json:"maxPosition,omitempty"`
	Notional          json.RawMessage `json:"notional,omitempty"` // only for futures, as the next one
	Limit             json.RawMessage `json:"limit,omitempty"`
}

// ParseExchangeInfo parses an exchange info document, the response of
// GET /api/v3/exchangeInfo.
//
// An invalid symbol does not affect the others: it is listed in Skipped with the invalid
// field and value. This includes symbols with an invalid value in a known filter, because
// orders that ignore the filter could be rejected or larger than intended. Filters of
// unknown types are ignored: the exchange adds new ones occasionally, and checks every
// order itself.
func ParseExchangeInfo(document []byte) (exchange.ExchangeInfo, error) {
	return parseInfo(document, parseSymbol)
}

// parseInfo parses an exchange info document with a function for its symbols.
func parseInfo(document []byte, parse func(symbolJSON) (exchange.Symbol, error)) (exchange.ExchangeInfo, error) {
	var doc infoJSON
	if err := json.Unmarshal(document, &doc); err != nil {
		return exchange.ExchangeInfo{}, fmt.Errorf("exchange info: %w", err)
	}
	if doc.Symbols == nil {
		return exchange.ExchangeInfo{}, errors.New("exchange info: field symbols is missing")
	}
	info := exchange.ExchangeInfo{
		ServerTime: exchange.MicrosOfTimestamp(doc.ServerTime),
		Symbols:    make([]exchange.Symbol, 0, len(doc.Symbols)),
	}
	for _, l := range doc.RateLimits {
		info.RateLimits = append(info.RateLimits, exchange.RateLimit(l))
	}
	permissions := make(map[string][][]string) // by their JSON: most symbols have the same hundred
	for _, raw := range doc.Symbols {
		var s symbolJSON
		err := json.Unmarshal(raw, &s)
		var symbol exchange.Symbol
		if err == nil {
			symbol, err = parse(s)
		}
		if err != nil {
			info.Skipped = append(info.Skipped, exchange.SkippedSymbol{Name: fmt.Sprintf("%.60s", s.Symbol), Reason: err})
			continue
		}
		sets, known := permissions[string(s.PermissionSets)]
		if !known && json.Unmarshal(s.PermissionSets, &sets) != nil {
			sets = nil // the exchange decides
		}
		permissions[string(s.PermissionSets)] = sets
		symbol.Permissions = sets
		symbol.Generated, _ = exchange.ParsePriceKind(s.Generated) // empty for real prices
		info.Symbols = append(info.Symbols, symbol)
	}
	return info, nil
}

func parseSymbol(s symbolJSON) (exchange.Symbol, error) {
	switch {
	case !exchange.ValidSymbolName(s.Symbol):
		return exchange.Symbol{}, fmt.Errorf("symbol %.60q: not a valid name", s.Symbol)
	case !validAsset(s.BaseAsset):
		return exchange.Symbol{}, fmt.Errorf("baseAsset %.60q: not a valid name", s.BaseAsset)
	case !validAsset(s.QuoteAsset):
		return exchange.Symbol{}, fmt.Errorf("quoteAsset %.60q: not a valid name", s.QuoteAsset)
	}
	symbol := exchange.Symbol{
		Name:       s.Symbol,
		Status:     s.Status,
		BaseAsset:  s.BaseAsset,
		QuoteAsset: s.QuoteAsset,
	}
	quotePrecision := 0 // the former name of quoteAssetPrecision
	if err := cmp.Or(
		setCount(&symbol.BaseAssetPrecision, "baseAssetPrecision", s.BaseAssetPrecision),
		setCount(&symbol.QuoteAssetPrecision, "quoteAssetPrecision", s.QuoteAssetPrecision),
		setCount(&quotePrecision, "quotePrecision", s.QuotePrecision),
	); err != nil {
		return exchange.Symbol{}, err
	}
	if symbol.QuoteAssetPrecision == 0 {
		symbol.QuoteAssetPrecision = quotePrecision
	}
	for _, f := range s.Filters {
		if err := applyFilter(&symbol.Filters, f); err != nil {
			return exchange.Symbol{}, fmt.Errorf("filter %s: %w", f.Type, err)
		}
	}
	return symbol, nil
}

// validAsset reports whether s is a valid asset name. The rules are those for symbols,
// but lower-case letters are allowed.
func validAsset(s string) bool { return exchange.ValidSymbolName(strings.ToUpper(s)) }

func missing(value json.RawMessage) bool { return len(value) == 0 || string(value) == "null" }

// setCount sets target to the whole number in value, if there is one.
func setCount(target *int, name string, value json.RawMessage) error {
	if missing(value) {
		return nil
	}
	n, err := strconv.Atoi(string(value))
	if err != nil || n < 0 {
		return fmt.Errorf("%s %.50q: want a whole number of 0 or more", name, strings.Trim(string(value), `"`))
	}
	*target = n
	return nil
}

func applyFilter(to *exchange.Filters, f filterJSON) error {
	var err error
	set := func(target *decimal.Decimal, name string, value json.RawMessage, required bool) {
		switch {
		case err != nil:
		case !missing(value):
			*target, err = parseAmount(name, value)
		case required:
			err = fmt.Errorf("%s is missing", name)
		}
	}
	count := func(target *int, name string, value json.RawMessage) {
		if err == nil {
			err = setCount(target, name, value)
		}
	}
	flag := func(target *bool, name string, value json.RawMessage) {
		if err == nil && !missing(value) && json.Unmarshal(value, target) != nil {
			err = fmt.Errorf("%s %.50q: want true or false", name, value)
		}
	}
	switch f.Type {
	case "PRICE_FILTER":
		set(&to.MinPrice, "minPrice", f.MinPrice, true)
		set(&to.MaxPrice, "maxPrice", f.MaxPrice, true)
		set(&to.TickSize, "tickSize", f.TickSize, true)
	case "LOT_SIZE":
		set(&to.MinQuantity, "minQty", f.MinQty, true)
		set(&to.MaxQuantity, "maxQty", f.MaxQty, true)
		set(&to.StepSize, "stepSize", f.StepSize, true)
	case "MARKET_LOT_SIZE":
		set(&to.MarketMinQuantity, "minQty", f.MinQty, true)
		set(&to.MarketMaxQuantity, "maxQty", f.MaxQty, true)
		set(&to.MarketStepSize, "stepSize", f.StepSize, true)
	case "MIN_NOTIONAL", "NOTIONAL":
		to.NotionalFilter = f.Type
		set(&to.MinNotional, "minNotional", f.MinNotional, true)
		set(&to.MaxNotional, "maxNotional", f.MaxNotional, false)
		flag(&to.ApplyMinToMarket, "applyToMarket", f.ApplyToMarket)
		flag(&to.ApplyMinToMarket, "applyMinToMarket", f.ApplyMinToMarket)
		flag(&to.ApplyMaxToMarket, "applyMaxToMarket", f.ApplyMaxToMarket)
		if to.PercentPriceFilter == "" { // its minutes are used for both
			count(&to.AvgPriceMinutes, "avgPriceMins", f.AvgPriceMins)
		}
	case "PERCENT_PRICE":
		to.PercentPriceFilter = f.Type
		set(&to.BidMultiplierUp, "multiplierUp", f.MultiplierUp, true)
		set(&to.BidMultiplierDown, "multiplierDown", f.MultiplierDown, true)
		to.AskMultiplierUp, to.AskMultiplierDown = to.BidMultiplierUp, to.BidMultiplierDown
		count(&to.AvgPriceMinutes, "avgPriceMins", f.AvgPriceMins)
	case "PERCENT_PRICE_BY_SIDE":
		to.PercentPriceFilter = f.Type
		set(&to.BidMultiplierUp, "bidMultiplierUp", f.BidMultiplierUp, true)
		set(&to.BidMultiplierDown, "bidMultiplierDown", f.BidMultiplierDown, true)
		set(&to.AskMultiplierUp, "askMultiplierUp", f.AskMultiplierUp, true)
		set(&to.AskMultiplierDown, "askMultiplierDown", f.AskMultiplierDown, true)
		count(&to.AvgPriceMinutes, "avgPriceMins", f.AvgPriceMins)
	case "MAX_NUM_ORDERS":
		count(&to.MaxNumOrders, "maxNumOrders", f.MaxNumOrders)
	case "MAX_NUM_ALGO_ORDERS":
		count(&to.MaxNumAlgoOrders, "maxNumAlgoOrders", f.MaxNumAlgoOrders)
	case "MAX_POSITION":
		set(&to.MaxPosition, "maxPosition", f.MaxPosition, true)
	}
	return err
}

// parseAmount parses an amount of 0 or more, given as a JSON string or number.
func parseAmount(name string, raw json.RawMessage) (decimal.Decimal, error) {
	text := strings.Trim(string(raw), `"`)
	d, err := exchange.ParseAmount(text)
	switch {
	case err != nil:
		return decimal.Zero, fmt.Errorf("%s %.50q: %w", name, text, err)
	case d.IsNegative():
		return decimal.Zero, fmt.Errorf("%s %s: want 0 or more", name, d)
	default:
		return d, nil
	}
}

// rawAmount encodes an amount as the exchange does, as a string.
func rawAmount(d decimal.Decimal) json.RawMessage { return json.RawMessage(`"` + d.String() + `"`) }

func rawCount(n int) json.RawMessage { return json.RawMessage(strconv.Itoa(n)) }

func rawFlag(b bool) json.RawMessage { return json.RawMessage(strconv.FormatBool(b)) }

// MarshalExchangeInfo encodes info as the exchange does. Skipped symbols are left out.
func MarshalExchangeInfo(info exchange.ExchangeInfo) ([]byte, error) {
	doc := infoJSON{
		Timezone:        "UTC",
		ServerTime:      info.ServerTime.Millis(),
		RateLimits:      []rateLimitJSON{},
		ExchangeFilters: []struct{}{},
		Symbols:         make([]json.RawMessage, 0, len(info.Symbols)),
	}
	for _, l := range info.RateLimits {
		doc.RateLimits = append(doc.RateLimits, rateLimitJSON(l))
	}
	for _, s := range info.Symbols {
		var permissions json.RawMessage
		if s.Permissions != nil {
			var err error
			if permissions, err = json.Marshal(s.Permissions); err != nil {
				return nil, fmt.Errorf("exchange info: symbol %q: %w", s.Name, err)
			}
		}
		symbol, err := json.Marshal(symbolJSON{
			Symbol:              s.Name,
			Status:              s.Status,
			BaseAsset:           s.BaseAsset,
			BaseAssetPrecision:  rawCount(s.BaseAssetPrecision),
			QuoteAsset:          s.QuoteAsset,
			QuotePrecision:      rawCount(s.QuoteAssetPrecision),
			QuoteAssetPrecision: rawCount(s.QuoteAssetPrecision),
			BaseCommission:      8,
			QuoteCommission:     8,
			OrderTypes: []exchange.OrderType{exchange.Limit, exchange.LimitMaker, exchange.Market, exchange.StopLoss,
				exchange.StopLossLimit, exchange.TakeProfit, exchange.TakeProfitLimit},
			SpotAllowed: true, OCOAllowed: true, QuoteAmountAllowed: true, ReplaceAllowed: true,
			MarginAllowed: false, OTOAllowed: false, IcebergAllowed: false, TrailingAllowed: false,
			SelfTradeDefault: "NONE", SelfTradeModes: SelfTradePreventionModes,
			Filters:     filtersJSON(s.Filters),
			Permissions: []string{"SPOT"}, PermissionSets: permissions,
			Generated: string(s.Generated),
		})
		if err != nil {
			return nil, fmt.Errorf("exchange info: symbol %q: %w", s.Name, err)
		}
		doc.Symbols = append(doc.Symbols, symbol)
	}
	return json.Marshal(doc)
}

func filtersJSON(f exchange.Filters) []filterJSON {
	filters := []filterJSON{
		{Type: "PRICE_FILTER", MinPrice: rawAmount(f.MinPrice), MaxPrice: rawAmount(f.MaxPrice), TickSize: rawAmount(f.TickSize)},
		{Type: "LOT_SIZE", MinQty: rawAmount(f.MinQuantity), MaxQty: rawAmount(f.MaxQuantity), StepSize: rawAmount(f.StepSize)},
	}
	if f.MarketMinQuantity.Sign() > 0 || f.MarketMaxQuantity.Sign() > 0 || f.MarketStepSize.Sign() > 0 {
		filters = append(filters, filterJSON{Type: "MARKET_LOT_SIZE", MinQty: rawAmount(f.MarketMinQuantity), MaxQty: rawAmount(f.MarketMaxQuantity),
			StepSize: rawAmount(f.MarketStepSize)})
	}
	switch f.NotionalFilter {
	case "MIN_NOTIONAL":
		filters = append(filters, filterJSON{Type: f.NotionalFilter, MinNotional: rawAmount(f.MinNotional), ApplyToMarket: rawFlag(f.ApplyMinToMarket), AvgPriceMins: rawCount(f.AvgPriceMinutes)})
	case "NOTIONAL":
		filters = append(filters, filterJSON{Type: f.NotionalFilter, MinNotional: rawAmount(f.MinNotional), MaxNotional: rawAmount(f.MaxNotional),
			ApplyMinToMarket: rawFlag(f.ApplyMinToMarket), ApplyMaxToMarket: rawFlag(f.ApplyMaxToMarket), AvgPriceMins: rawCount(f.AvgPriceMinutes)})
	}
	switch f.PercentPriceFilter {
	case "PERCENT_PRICE":
		filters = append(filters, filterJSON{Type: f.PercentPriceFilter, MultiplierUp: rawAmount(f.BidMultiplierUp), MultiplierDown: rawAmount(f.BidMultiplierDown),
			AvgPriceMins: rawCount(f.AvgPriceMinutes)})
	case "PERCENT_PRICE_BY_SIDE":
		filters = append(filters, filterJSON{Type: f.PercentPriceFilter, BidMultiplierUp: rawAmount(f.BidMultiplierUp), BidMultiplierDown: rawAmount(f.BidMultiplierDown),
			AskMultiplierUp: rawAmount(f.AskMultiplierUp), AskMultiplierDown: rawAmount(f.AskMultiplierDown), AvgPriceMins: rawCount(f.AvgPriceMinutes)})
	}
	if f.MaxNumOrders > 0 {
		filters = append(filters, filterJSON{Type: "MAX_NUM_ORDERS", MaxNumOrders: rawCount(f.MaxNumOrders)})
	}
	if f.MaxNumAlgoOrders > 0 {
		filters = append(filters, filterJSON{Type: "MAX_NUM_ALGO_ORDERS", MaxNumAlgoOrders: rawCount(f.MaxNumAlgoOrders)})
	}
	if f.MaxPosition.Sign() > 0 {
		filters = append(filters, filterJSON{Type: "MAX_POSITION", MaxPosition: rawAmount(f.MaxPosition)})
	}
	return filters
}
