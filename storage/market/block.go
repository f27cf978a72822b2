package market

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

const (
	// MaxTradeBlock is the maximum number of trades in a block. Larger blocks are hardly smaller on
	// disk, and reading a single trade takes longer.
	MaxTradeBlock = 8192
	// minBlock is the number of trades or candles below which rewriting a block takes no longer than
	// adding another one.
	minBlock = 64
)

// block is a row of the table trades: trades with consecutive ids. A candleBlock has the same fields
// and checksum, but other data.
//
// Its data has a column for each field of the trades: the differences between the times, the
// differences between the prices, and the quantities, all as varints, then one bit per trade
// for BuyerIsMaker. Times, prices and quantities are divided by their greatest common
// divisors, which are stored before the columns. Aggregate trades have another column: the
// distance of FirstID from the previous LastID, and that of LastID from FirstID. The last
// four bytes are the checksum. If an amount is not plain, exponents come first.
type block struct {
	series
	row         int64 // SQLite's row id; 0 for no block
	first, last int64 // keys
	data        []byte
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// seal appends the checksum to the content of the block. It depends on the first key too, so that the
// trades of a block cannot get other ids, nor its candles other times.
func (b block) seal(content []byte) []byte {
	return binary.LittleEndian.AppendUint32(content, crc32.Update(uint32(b.first), castagnoli, content))
}

// unseal returns the data without the checksum. ok is false if that is wrong.
func (b block) unseal() (content []byte, ok bool) {
	end := len(b.data) - 4
	if end < 0 {
		return nil, false
	}
	return b.data[:end], binary.LittleEndian.Uint32(b.data[end:]) == crc32.Update(uint32(b.first), castagnoli, b.data[:end])
}

// tradeList are trades or aggregate trades with ascending ids.
type tradeList struct {
	trades []exchange.Trade
	parts  []idRange // the trades in each aggregate trade; nil for trades
}

type idRange struct{ first, last int64 }

// slice returns the trades with the indexes from from to to-1.
func (t tradeList) slice(from, to int) tradeList {
	t.trades = t.trades[from:to]
	if t.parts != nil {
		t.parts = t.parts[from:to]
	}
	return t
}

// newBlock returns a block of trades. There must be at least one, and their ids must be
// consecutive.
func newBlock(s series, t tradeList) block {
	n := len(t.trades)
	b := block{series: s, first: t.trades[0].ID, last: t.trades[n-1].ID}
	data := make([]byte, 0, 32+8*n)
	if slices.ContainsFunc(t.trades, func(t exchange.Trade) bool { return !(t.Price | t.Quantity).Plain() }) {
		t.trades = slices.Clone(t.trades)
		prices, quantities := make([]*exchange.Units, n), make([]*exchange.Units, n)
		for i := range t.trades {
			prices[i], quantities[i] = &t.trades[i].Price, &t.trades[i].Quantity
		}
		data = append(data, scaleDown(prices, quantities)...)
	}
	var time, price, quantity uint64
	for i := range t.trades {
		t := &t.trades[i]
		time, price, quantity = gcd(time, uint64(t.Time)), gcd(price, uint64(t.Price)), gcd(quantity, uint64(t.Quantity))
	}
	for _, divisor := range [...]uint64{time, price, quantity} {
		data = binary.AppendUvarint(data, divisor)
	}
	var last uint64
	for i := range t.trades {
		n := uint64(t.trades[i].Time) / time
		data = binary.AppendUvarint(data, n-last) // wraps around in the rare case that times descend
		last = n
	}
	last = 0
	for i := range t.trades {
		n := uint64(t.trades[i].Price) / price
		data = binary.AppendVarint(data, int64(n-last))
		last = n
	}
	for i := range t.trades {
		data = binary.AppendUvarint(data, uint64(t.trades[i].Quantity)/quantity)
	}
	flags := len(data)
	data = append(data, make([]byte, (n+7)/8)...)
	for i := range t.trades {
		if t.trades[i].BuyerIsMaker {
			data[flags+i/8] |= 1 << (i % 8)
		}
	}
	var before idRange
	for _, part := range t.parts {
		data = binary.AppendVarint(data, part.first-before.last)
		data = binary.AppendUvarint(data, uint64(part.last-part.first))
		before = part
	}
	b.data = b.seal(data)
	return b
}

// gcd returns the greatest common divisor of a and b. That of 0 and b is b.
func gcd(a, b uint64) uint64 {
	if a == 1 || a != 0 && b%a == 0 { // nearly always
		return a
	}
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// columns returns the data without the checksum. ok is false if the block is damaged.
func (b block) columns() (columns []byte, ok bool) {
	columns, ok = b.unseal()
	return columns, ok && b.last >= b.first && b.last-b.first < MaxTradeBlock
}

// decodeTrades decodes the trades, or what a Trade has of aggregate trades. It reuses the memory of
// buffer.
func (b block) decodeTrades(buffer []exchange.Trade) ([]exchange.Trade, error) {
	trades, _, err := b.decode(buffer)
	return trades, err
}

// decodeList decodes the trades or aggregate trades.
func (b block) decodeList() (t tradeList, err error) {
	var r columnReader
	if t.trades, r, err = b.decode(nil); err != nil || b.kind != KindAggTrades {
		return t, err
	}
	t.parts = make([]idRange, len(t.trades))
	var last int64
	for i := range t.parts {
		first := last + unzigzag(r.uvarint())
		last = first + int64(r.uvarint())
		t.parts[i] = idRange{first, last}
	}
	if r.failed {
		return tradeList{}, b.damaged()
	}
	return t, nil
}

// decode decodes all columns but that of aggregate trades, which it leaves in rest.
func (b block) decode(buffer []exchange.Trade) (trades []exchange.Trade, rest columnReader, err error) {
	columns, ok := b.columns()
	if !ok {
		return nil, rest, b.damaged()
	}
	n := int(b.last - b.first + 1)
	if trades = buffer[:0]; cap(trades) < n {
		trades = make([]exchange.Trade, n)
	}
	trades = trades[:n]
	r := columnReader{data: columns}
	places, scaled := r.exponents()
	time, price, quantity := r.uvarint(), r.uvarint(), r.uvarint()
	var space [256]uint64
	id, last := b.first, uint64(0)
	for part := range slices.Chunk(trades, len(space)) {
		for i, v := range r.uvarints(space[:len(part)]) {
			last += v
			part[i].ID, part[i].Time = id, exchange.Micros(last*time)
			id++
		}
	}
	last = 0
	var all exchange.Units // the bits of all amounts
	for part := range slices.Chunk(trades, len(space)) {
		for i, v := range r.uvarints(space[:len(part)]) {
			last += uint64(unzigzag(v))
			part[i].Price = exchange.Units(last * price)
			all |= part[i].Price
		}
	}
	for part := range slices.Chunk(trades, len(space)) {
		for i, v := range r.uvarints(space[:len(part)]) {
			part[i].Quantity = exchange.Units(v * quantity)
			all |= part[i].Quantity
		}
	}
	for i := 0; scaled && i < n; i++ {
		r.scaleUp(&trades[i].Price, places.price)
		r.scaleUp(&trades[i].Quantity, places.quantity)
	}
	flags := (n + 7) / 8
	if r.failed || len(r.data) < flags || !scaled && !all.Plain() {
		return nil, rest, b.damaged()
	}
	for i := range trades {
		trades[i].BuyerIsMaker = r.data[i/8]>>(i%8)&1 != 0
	}
	return trades, columnReader{data: r.data[flags:]}, nil
}

func (b block) damaged() error {
	return fmt.Errorf("%w: %s %d to %d of %s are damaged", sqlite.ErrCorrupt, b.kind, b.first, b.last, b.symbol)
}

// columnReader reads varints. After the end of the data it returns 0 and sets failed.
type columnReader struct {
	data   []byte
	failed bool
}

func (r *columnReader) uvarint() uint64 {
	v, n := binary.Uvarint(r.data)
	if n <= 0 {
		r.data, r.failed = nil, true
		return 0
	}
	r.data = r.data[n:]
	return v
}

// uvarints fills v and returns it, or nil if it fails. It is faster than a call of uvarint for each.
func (r *columnReader) uvarints(v []uint64) []uint64 {
	data, at := r.data, 0
	for i := range v {
		var n uint64
		for shift := uint(0); ; shift += 7 {
			if at >= len(data) || shift > 63 {
				r.data, r.failed = nil, true
				return nil
			}
			b := data[at]
			at++
			n |= uint64(b&0x7f) << shift
			if b < 0x80 {
				break
			}
		}
		v[i] = n
	}
	r.data = r.data[at:]
	return v
}

// text reads a length and as many bytes.
func (r *columnReader) text() (text []byte) {
	if n := r.uvarint(); n <= uint64(len(r.data)) {
		text, r.data = r.data[:n], r.data[n:]
	} else {
		r.data, r.failed = nil, true
	}
	return text
}

// unzigzag returns the number that binary.AppendVarint has encoded as u.
func unzigzag(u uint64) int64 { return int64(u>>1) ^ -int64(u&1) }
