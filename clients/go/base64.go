package gavel

import "encoding/binary"

// base64Bits has the bits that a digit contributes at each of the four places of a group, in the upper three bytes.
// The lowest bit is set for a byte that is no digit.
var base64Bits = func() (table [4][256]uint32) {
	for place := range table {
		for c := range table[place] {
			table[place][c] = 1
		}
		for digit, c := range "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/" {
			table[place][c] = uint32(digit) << (26 - 6*place)
		}
	}
	return table
}()

func base64Group(a, b, c, d byte) uint32 {
	return base64Bits[0][a] | base64Bits[1][b] | base64Bits[2][c] | base64Bits[3][d]
}

// decodePlainBase64 returns nil unless the text has only digits and padding. It is faster than
// encoding/base64, which would also accept line breaks.
func decodePlainBase64(text []byte) []byte {
	if len(text) == 0 {
		return []byte{}
	} else if len(text)%4 != 0 {
		return nil
	}
	value := make([]byte, len(text)/4*3)
	rest, all := value, uint32(0)
	for ; len(text) > 8 && len(rest) >= 8; text, rest = text[8:], rest[6:] {
		first, second := base64Group(text[0], text[1], text[2], text[3]), base64Group(text[4], text[5], text[6], text[7])
		binary.BigEndian.PutUint64(rest, uint64(first)<<32|uint64(second)<<8)
		all |= first | second
	}
	for ; len(text) > 0; text, rest = text[4:], rest[3:] {
		c, d := text[2], text[3]
		if len(text) == 4 && d == '=' {
			if d, value = 'A', value[:len(value)-1]; c == '=' {
				c, value = 'A', value[:len(value)-1]
			}
		}
		group := base64Group(text[0], text[1], c, d)
		rest[0], rest[1], rest[2] = byte(group>>24), byte(group>>16), byte(group>>8)
		all |= group
	}
	if all&1 != 0 {
		return nil
	}
	return value
}
