package dump

import (
	"encoding/binary"

	"hedgehog/exchange"
)

// parseTrade parses the line at r.pos as a trade in the form of the archive, and moves to the next
// line. It returns false if the line has another form or does not follow the previous one.
func (r *Reader) parseTrade(t *exchange.Trade) bool {
	b, i := r.buf, r.pos
	if t.ID, i = parseInt(b, i); i < 0 || b[i] != ',' {
		return false
	}
	if t.Price, i = parseUnits(b, i+1); i < 0 || t.Price == 0 || b[i] != ',' {
		return false
	}
	if t.Quantity, i = parseUnits(b, i+1); i < 0 || t.Quantity == 0 || b[i] != ',' {
		return false
	}
	if i = skipNumber(b, i+1); i < 0 || b[i] != ',' {
		return false
	}
	return r.parseTail(b, i+1, 6, t)
}

// parseWideTrade is parseTrade for amounts that are not plain. It is apart, so that the others lose no time.
func (r *Reader) parseWideTrade(t *exchange.Trade) bool {
	b, i := r.buf, r.pos
	if t.ID, i = parseInt(b, i); i < 0 || b[i] != ',' {
		return false
	}
	if t.Price, i = parseWide(b, i+1); i < 0 || maxPrice.Less(t.Price) || b[i] != ',' {
		return false
	}
	if t.Quantity, i = parseWide(b, i+1); i < 0 || b[i] != ',' {
		return false
	}
	if i = skipNumber(b, i+1); i < 0 || b[i] != ',' {
		return false
	}
	return r.parseTail(b, i+1, 6, t)
}

// parseAggTrade is parseTrade for an aggregate trade.
func (r *Reader) parseAggTrade(t *exchange.AggTrade) bool {
	b, i := r.buf, r.pos
	if t.ID, i = parseInt(b, i); i < 0 || b[i] != ',' {
		return false
	}
	if t.Price, i = parseUnits(b, i+1); i < 0 || t.Price == 0 || b[i] != ',' {
		return false
	}
	if t.Quantity, i = parseUnits(b, i+1); i < 0 || t.Quantity == 0 || b[i] != ',' {
		return false
	}
	if t.FirstID, i = parseInt(b, i+1); i < 0 || b[i] != ',' {
		return false
	}
	if t.LastID, i = parseInt(b, i+1); i < 0 || t.LastID < t.FirstID || b[i] != ',' {
		return false
	}
	return r.parseTail(b, i+1, 7, &t.Trade)
}

// parseTail parses the rest of a line from the time on. columns is their number without the
// best match, which old files lack.
func (r *Reader) parseTail(b []byte, i, columns int, t *exchange.Trade) bool {
	if t.Time, i = r.timePrefix.parseTime(b, i); i < 0 || b[i] != ',' {
		return false
	}
	if t.BuyerIsMaker, i = parseBool(b, i+1); i < 0 {
		return false
	}
	if binary.LittleEndian.Uint64(b[i:])&(1<<48-1) == textLast {
		columns, i = columns+1, i+len(",True")
	} else {
		if b[i] == ',' {
			columns++
			if _, i = parseBool(b, i+1); i < 0 {
				return false
			}
		}
		if b[i] == '\r' {
			i++
		}
	}
	if b[i] != '\n' || columns != r.width || i-r.pos > maxLine || !r.order.follows(t.ID, t.Time) {
		return false
	}
	r.order.add(t.ID, t.Time)
	r.pos = i + 1
	r.line++
	return true
}
