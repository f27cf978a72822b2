package python

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Decode returns a file as UTF-8 with plain line feeds. It recognizes UTF-16, and reads other invalid UTF-8 as Latin-1.
func Decode(source []byte) string {
	var text string
	switch {
	case bytes.HasPrefix(source, []byte{0xff, 0xfe}), len(source) > 1 && source[1] == 0:
		text = decodeUTF16(source, binary.LittleEndian)
	case bytes.HasPrefix(source, []byte{0xfe, 0xff}), len(source) > 1 && source[0] == 0:
		text = decodeUTF16(source, binary.BigEndian)
	case utf8.Valid(source):
		text = string(source)
	default:
		var latin strings.Builder
		for _, b := range bytes.TrimPrefix(source, []byte("\ufeff")) {
			latin.WriteRune(rune(b))
		}
		text = latin.String()
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.TrimPrefix(text, "\ufeff"))
}

func decodeUTF16(source []byte, order binary.ByteOrder) string {
	units := make([]uint16, len(source)/2)
	for i := range units {
		units[i] = order.Uint16(source[2*i:])
	}
	return string(utf16.Decode(units))
}
