package gavel

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

// decodeText returns the text of a file without surrounding white space. It accepts byte order marks and UTF-16,
// because editors and shells on Windows write them. The files begin with ASCII, so a zero byte identifies UTF-16.
func decodeText(saved []byte) string {
	text := string(saved)
	switch {
	case len(text) < 2:
	case text[:2] == "\xfe\xff" || text[0] == 0:
		text = fromUTF16(saved, binary.BigEndian)
	case text[:2] == "\xff\xfe" || text[1] == 0:
		text = fromUTF16(saved, binary.LittleEndian)
	}
	return strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
}

func fromUTF16(saved []byte, order binary.ByteOrder) string {
	var units []uint16
	for ; len(saved) >= 2; saved = saved[2:] {
		units = append(units, order.Uint16(saved))
	}
	return string(utf16.Decode(units))
}
