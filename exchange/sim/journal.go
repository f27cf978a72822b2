package sim

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// JournalEntry is one line of the journal. The journal records all orders with their fills,
// cancels and rejections, so that tests can check what a trader did.
type JournalEntry struct {
	Time            exchange.Micros    `json:"time_us"` // of the exchange's clock
	Event           JournalEvent       `json:"event"`
	Symbol          string             `json:"symbol"`
	OrderID         int64              `json:"order_id,omitempty"`
	ClientOrderID   string             `json:"client_order_id"`
	Tag             string             `json:"tag,omitempty"` // see Terms
	OrderListID     int64              `json:"order_list_id"` // exchange.NoList if none
	Side            exchange.Side      `json:"side"`
	Type            exchange.OrderType `json:"type"`
	Price           decimal.Decimal    `json:"price"` // of the fill, otherwise the order's limit price
	StopPrice       decimal.Decimal    `json:"stop_price,omitzero"`
	Quantity        decimal.Decimal    `json:"quantity"` // of the fill, otherwise of the order
	Status          exchange.Status    `json:"status"`   // after the event
	TradeID         int64              `json:"trade_id,omitempty"`
	Commission      decimal.Decimal    `json:"commission,omitzero"` // of a fill, in CommissionAsset
	CommissionAsset string             `json:"commission_asset,omitempty"`
	Code            wire.Code          `json:"code,omitempty"` // reason of a reject
	Account         string             `json:"account"`
	UserAgent       string             `json:"user_agent"` // of the request; for a fill, that of its order

	// Only for perpetuals.
	Leverage   int             `json:"leverage,omitempty"`
	ReduceOnly bool            `json:"reduce_only,omitempty"`
	Funding    decimal.Decimal `json:"funding,omitzero"` // received; negative if paid
	// Position is the account's signed size after a fill, with Config.Netting.
	Position decimal.Decimal `json:"position,omitzero"`
}

// JournalEvent is the kind of a JournalEntry.
type JournalEvent string

// The kinds of journal entries. Rejected requests to cancel or amend are not journalled.
const (
	JournalOrder   JournalEvent = "order"   // order accepted
	JournalTrigger JournalEvent = "trigger" // stop price reached
	JournalFill    JournalEvent = "fill"    // order filled by a trade, completely or in part
	JournalAmend   JournalEvent = "amend"   // terms changed; the entry has the new ones
	JournalCancel  JournalEvent = "cancel"  // order cancelled
	JournalExpire  JournalEvent = "expire"  // order ended by the exchange
	JournalReject  JournalEvent = "reject"  // order rejected

	JournalFunding     JournalEvent = "funding"     // funding paid or received
	JournalLiquidation JournalEvent = "liquidation" // position closed for lack of margin
	JournalADL         JournalEvent = "adl"         // position reduced by auto-deleveraging
	JournalSettlement  JournalEvent = "settlement"  // position closed at the end of a listing
)

// openJournal opens the journal for appending. last are the journal lines of the last change in
// the state log. If the process was killed after it had written the log but not the journal,
// openJournal appends them.
func openJournal(path string, last []byte) (*appendFile, error) {
	_, err := os.Stat(path)
	existed := err == nil
	f, err := openAppendFile(path)
	if err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	if len(last) == 0 || !existed {
		return f, nil
	}
	if err := completeJournal(f, last); err != nil {
		return nil, errors.Join(fmt.Errorf("journal %s: %w", path, err), f.close())
	}
	return f, nil
}

// completeJournal appends lines if they are missing. Rejects do not count, since they are not in
// the state log.
func completeJournal(f *appendFile, lines []byte) error {
	want := lines[bytes.LastIndexByte(lines[:len(lines)-1], '\n')+1:]
	var last []byte
	file := bufio.NewReader(io.NewSectionReader(f.file, 0, f.size))
	for {
		line, err := file.ReadBytes('\n')
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		if !bytes.Contains(line, []byte(`"event":"`+JournalReject+`"`)) {
			last = line
		}
	}
	if bytes.Equal(last, want) {
		return nil
	}
	return f.append(lines)
}

// journalEntries returns the journal entries of a record. It must be called before apply.
func (s *state) journalEntries(r *record) []JournalEntry {
	if r.Kind == kindBill {
		return billEntries(r)
	}
	if len(r.Changes) == 0 {
		return nil
	}
	entries := make([]JournalEntry, 0, len(r.Changes))
	for i := range r.Changes {
		c := &r.Changes[i]
		account, userAgent, event := r.Account, r.UserAgent, journalEvents[c.Execution]
		if o := s.stored(&c.Order); o != nil {
			account = o.account.name
			if r.Kind == kindTrade {
				userAgent = o.userAgent
			}
			if event == JournalOrder {
				event = JournalTrigger
			}
		}
		entry := orderEntry(event, account, userAgent, c.Order.Order, c.Order.UpdateTime)
		entry.Tag, entry.Leverage, entry.ReduceOnly = c.Order.Tag, int(c.Order.Leverage), c.Order.ReduceOnly
		if c.Fill != nil {
			entry.Price, entry.Quantity, entry.TradeID = c.Fill.Price, c.Fill.Quantity, c.Fill.TradeID
			entry.Commission, entry.CommissionAsset = c.Fill.Commission, c.Fill.CommissionAsset
			if s.nets(s.market(entry.Symbol)) {
				entry.Event = cmp.Or(c.Order.Forced(), event)
				entry.Position = s.sizeAfter(r.Changes[:i+1], account, r.Account, entry.Symbol)
			}
		}
		entries = append(entries, entry)
	}
	return entries
}

var journalEvents = map[string]JournalEvent{
	ExecutionNew:       JournalOrder,
	ExecutionTrade:     JournalFill,
	ExecutionAmended:   JournalAmend,
	ExecutionCanceled:  JournalCancel,
	ExecutionExpired:   JournalExpire,
	ExecutionPrevented: JournalExpire,
}

func orderEntry(event JournalEvent, account, userAgent string, o exchange.Order, at exchange.Micros) JournalEntry {
	return JournalEntry{
		Time:          at,
		Event:         event,
		Symbol:        o.Symbol,
		OrderID:       o.ID,
		ClientOrderID: o.ClientID,
		OrderListID:   o.ListID,
		Side:          o.Side,
		Type:          o.Type,
		Price:         o.Price,
		StopPrice:     o.StopPrice,
		Quantity:      o.OriginalQuantity,
		Status:        o.Status,
		Account:       account,
		UserAgent:     userAgent,
	}
}

// JournalRejected journals an order that was rejected before it reached the Engine, for
// its signature, timestamp or parameters.
func (e *Engine) JournalRejected(r PlaceRequest, rejected *wire.Error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.journalReject(r, rejected)
}

// journalReject journals a rejected order. It only logs an error of the journal, because
// the client must get the reason for the rejection. Unreasonable numbers are journalled as
// zero.
func (e *Engine) journalReject(r PlaceRequest, rejected *wire.Error) {
	if !e.journalEnabled() {
		return
	}
	if !reasonable(r.Order.Price, r.Order.StopPrice, r.Order.Quantity) {
		r.Order.Price, r.Order.StopPrice, r.Order.Quantity = decimal.Zero, decimal.Zero, decimal.Zero
	}
	var o Order
	o.init(&r.Order, 0, e.micros())
	o.Status = exchange.Rejected
	entry := orderEntry(JournalReject, r.Account, r.UserAgent, o.Order, o.Time)
	entry.Code, entry.Tag = rejected.Code, r.Terms.Tag
	entry.Leverage, entry.ReduceOnly = r.Order.Leverage, r.Order.ReduceOnly
	entries := []JournalEntry{entry}
	if err := e.writeJournal(entries); err != nil {
		e.cfg.Log.Error("rejected order not journalled", "symbol", r.Order.Symbol, "client_order_id", r.Order.ClientID, "error", err)
	}
	e.notifyJournal(entries)
}

// encodeEntries returns the entries as lines of JSON.
func encodeEntries(entries []JournalEntry) []byte {
	var lines []byte
	for _, entry := range entries {
		line, err := json.Marshal(entry)
		if err != nil {
			// Entries are plain structs of strings and numbers.
			panic(fmt.Sprintf("journal entry: %v", err))
		}
		lines = append(append(lines, line...), '\n')
	}
	return lines
}

// journalEnabled reports whether there is a journal file or Config.OnJournalEntry is set.
func (e *Engine) journalEnabled() bool { return e.journal != nil || e.cfg.OnJournalEntry != nil }

// writeJournal appends the entries to the journal file, if there is one.
func (e *Engine) writeJournal(entries []JournalEntry) error {
	if e.journal == nil || len(entries) == 0 {
		return nil
	}
	return e.journal.append(encodeEntries(entries))
}

// notifyJournal calls Config.OnJournalEntry, if set, with entries that are written.
func (e *Engine) notifyJournal(entries []JournalEntry) {
	if e.cfg.OnJournalEntry == nil {
		return
	}
	for _, entry := range entries {
		e.cfg.OnJournalEntry(entry)
	}
}
