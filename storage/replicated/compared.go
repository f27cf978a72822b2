package replicated

import (
	"encoding/json"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/basket"
	"hedgehog/strategy/risk"
)

// comparison says how a row enters a Checksum. Healthy nodes can have different text in a row, because different releases
// have written it. So JSON is decoded into its type first, and messages for users are left out.
type comparison struct {
	part  string                         // of the checksum; empty if the row is not compared
	value func(text []byte) (any, error) // nil if the text itself is compared
}

// comparedTables are the tables of a Checksum. columns selects a unique key and a text, and rows can restrict the rows.
// The reasons why other tables are left out are in the test of this list.
var comparedTables = []struct {
	name, columns, rows string
	comparison
}{
	{"streaming_settings", "symbol, enabled", "", comparison{"settings", nil}},
	{"collecting_settings", "symbol, json_array(trade_events, orders, ohlc)", "", comparison{"settings", nil}},
	{"aggregating_settings", "symbol, enabled", "", comparison{"settings", nil}},
	{"books", "json_array(symbol, book), settings", "", comparison{"settings", decoded[strategy.Settings]}},
	{"book_states", "json_array(symbol, book), state", "", comparison{"books", decoded[strategy.BookState]}},
	{"positions", "json_array(symbol, book, number, end_time), position", "INDEXED BY positions_unsettled WHERE settled = 0",
		comparison{"open positions", comparedPosition}},
	{"members", "name, json_array(zone, weight, draining, address, joined_time)", "", comparison{"members", nil}},
	{"removed_members", "name, removed_time", "", comparison{"members", nil}},
	{"replicated", "'generation', generation", "", comparison{"assignments", nil}},
	{"cluster_symbols", "symbol, json_array(assigned, weight, pin)", "", comparison{"assignments", nil}},
	{"assignments", "symbol, json_array(node, run, epoch, since_time, next)", "", comparison{"assignments", nil}},
	{"tokens", "name, json_array(role, hash, created_time, expires_time)", "", comparison{"tokens", nil}},
	{"commissions", "json_array(symbol, read_time), rates", "", comparison{"account", decoded[exchange.Commission]}},
	{"scripts", "json_array(name, version), script", "", comparison{"scripts", decoded[strategy.Script]}},
	{"symbol_risks", "symbol, risk", "", comparison{"loss counters", decoded[risk.Symbol]}},
	{"asset_risks", "asset, risk", "", comparison{"loss counters", decoded[risk.Asset]}},
	{"documents", "name, document", "", comparison{}}, // see documentComparison
}

// comparedDocuments has the comparisons of documents, by the start of their names.
var comparedDocuments = []struct {
	prefix string
	comparison
}{
	{signalDocument, comparison{"baskets", func([]byte) (any, error) { return nil, nil }}}, // the id alone makes a signal a duplicate
	{basketDocument, comparison{"baskets", comparedBasket}},
	{removedDocument, comparison{"baskets", comparedBasket}},
	{rankingDocument, comparison{"baskets", decoded[[]basket.Choice]}},
	{haltDocument, comparison{"halt", comparedHalt}},
	{limitsDocument, comparison{"limits", decoded[strategy.Limits]}},
	{accountDocument, comparison{"account", decoded[Account]}},
	{formerAccountsDocument, comparison{"account", decoded[formerAccounts]}},
	{reconciledDocument, comparison{"account", decoded[Reconciliation]}},
	{unclaimedDocument, comparison{"account", decoded[Unclaimed]}},
	{untradedDocument, comparison{"loss counters", decoded[map[string]*risk.Asset]}},
	{rollbackDocument, comparison{"records", decoded[storedRollback]}},
	{collectionDocument, comparison{}}, // it concerns only stored market data
}

// documentComparison returns the comparison of a document. One that is not listed is compared as plain JSON.
func documentComparison(name string) comparison {
	for _, d := range comparedDocuments {
		if strings.HasPrefix(name, d.prefix) {
			return d.comparison
		}
	}
	return comparison{"records", decoded[json.RawMessage]}
}

// canonical returns what is hashed for a text. Text that cannot be decoded stays as it is: an error would exempt the
// damaged node from the comparison.
func (c comparison) canonical(text []byte) []byte {
	if c.value == nil {
		return text
	}
	value, err := c.value(text)
	if err != nil {
		return text
	}
	canonical, err := canonicalJSON(value)
	if err != nil {
		return text
	}
	return canonical
}

func decoded[T any](text []byte) (any, error) {
	value := new(T)
	return value, decode(text, value)
}

func comparedPosition(text []byte) (any, error) {
	var p strategy.Position
	err := decode(text, &p)
	return p.Stored(), err
}

func comparedHalt(text []byte) (any, error) {
	var h storedHalt
	err := decode(text, &h)
	return []any{h.Level, h.Restored}, err
}

func comparedBasket(text []byte) (any, error) {
	var b Basket
	err := decode(text, &b)
	if b.Follow != nil {
		for _, work := range b.Follow.Open {
			if work.Record != nil {
				work.Record.Reason = ""
			}
		}
	}
	return &b, err
}
