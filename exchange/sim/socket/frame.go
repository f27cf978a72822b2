package socket

import (
	"encoding/binary"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
)

func closeFrame(code int, reason string) queuedFrame {
	return queuedFrame{opcode: websocket.CloseMessage, payload: websocket.FormatCloseMessage(code, reason)}
}

// frameWriter encodes queued frames and writes many of them at once.
type frameWriter struct {
	conn   *Conn
	frames []queuedFrame
	buf    []byte
}

// flush writes all queued frames. closed is true if one of them was a close frame; later frames are not
// written.
func (w *frameWriter) flush() (closed bool, err error) {
	c := w.conn
	clear(w.frames) // so that the trades can be garbage collected
	var full bool
	if w.frames, full = c.out.take(w.frames); full {
		return false, errTooSlow
	}
	w.buf = w.buf[:0]
	for i, frame := range w.frames {
		switch {
		case frame.trade != nil:
			w.buf = appendTradeFrame(w.buf, frame.trade, c.cfg.AppendTrade)
		case frame.build != nil:
			for _, payload := range frame.build() {
				w.buf = appendFrame(w.buf, websocket.TextMessage, payload)
			}
		default:
			w.buf = appendFrame(w.buf, frame.opcode, frame.payload)
		}
		closed = frame.opcode == websocket.CloseMessage
		if len(w.buf) < writeChunk && i < len(w.frames)-1 && !closed {
			continue
		}
		c.extendDeadline()
		if _, err := c.ws.NetConn().Write(w.buf); err != nil {
			return false, err
		}
		if closed {
			return true, nil
		}
		w.buf = w.buf[:0]
	}
	return false, nil
}

// appendFrame appends an unfragmented, unmasked websocket frame (RFC 6455, section 5.2) to b.
//
// The websocket library would write each frame separately. With many frames in one write, a client
// receives 577,000 trades per second over loopback instead of 193,000 (BenchmarkStream).
func appendFrame(b []byte, opcode byte, payload []byte) []byte {
	b = appendHeader(b, opcode, len(payload))
	return append(b, payload...)
}

func appendHeader(b []byte, opcode byte, length int) []byte {
	const final = 0x80
	b = append(b, final|opcode)
	switch {
	case length < 126:
		return append(b, byte(length))
	case length <= 0xffff:
		b = append(b, 126)
		return binary.BigEndian.AppendUint16(b, uint16(length))
	default:
		b = append(b, 127)
		return binary.BigEndian.AppendUint64(b, uint64(length))
	}
}

// appendTradeFrame appends a trade as a text frame. The header's length depends on that of the
// payload; nearly all payloads take 4 bytes, which are reserved first.
func appendTradeFrame(b []byte, t *exchange.TradeEvent, appendTrade func([]byte, *exchange.TradeEvent) []byte) []byte {
	start := len(b)
	b = append(b, 0, 0, 0, 0)
	b = appendTrade(b, t)
	payload := b[start+4:]
	b = appendHeader(b[:start], websocket.TextMessage, len(payload))
	return append(b, payload...) // in place if the header has 4 bytes
}
