package reply

import (
	"bytes"
	"strconv"

	"valkey/frontend/resp"
)

func (s *Style) json(b []byte, v resp.Value) []byte {
	switch v.Kind {
	case resp.KindNull:
		return append(b, "null"...)
	case resp.KindError, resp.KindBulkError:
		return s.jsonString(append(b, "error:"...), v.Str)
	case resp.KindBool:
		return append(b, truth(v)...)
	case resp.KindInt:
		return strconv.AppendInt(b, v.Int, 10)
	case resp.KindDouble, resp.KindBigNumber:
		return append(b, v.Str...)
	case resp.KindArray, resp.KindSet, resp.KindPush:
		b = append(b, '[')
		for i, e := range v.Elems {
			if i > 0 {
				b = append(b, ',')
			}
			b = s.json(b, e)
		}
		return append(b, ']')
	case resp.KindMap:
		b = append(b, '{')
		for i := 0; i+1 < len(v.Elems); i += 2 {
			if i > 0 {
				b = append(b, ',')
			}
			b = append(s.jsonKey(b, v.Elems[i]), ':')
			b = s.json(b, v.Elems[i+1])
		}
		return append(b, '}')
	}
	return s.jsonString(b, Text(v))
}

// jsonKey appends a map key, adding quotes if necessary, since JSON keys must be strings.
func (s *Style) jsonKey(b []byte, v resp.Value) []byte {
	at := len(b)
	if b = s.json(b, v); b[at] != '"' && !v.IsError() {
		text := bytes.Clone(b[at:])
		b = append(append(append(b[:at], '"'), text...), '"')
	}
	return b
}

func (s *Style) jsonString(b []byte, text string) []byte {
	if s.Form == QuotedJSON {
		quoted := resp.AppendQuoted(nil, text)
		return append(b, bytes.ReplaceAll(quoted, []byte(`\`), []byte(`\\`))...)
	}
	b = append(b, '"')
	for i := 0; i < len(text); i++ {
		c := text[i]
		if s.Terminal && c == 0xc2 && i+1 < len(text) && text[i+1] < 0xa0 { // The C1 control characters, U+0080 to U+009F.
			i++
			b = appendCode(b, text[i])
			continue
		}
		switch letter := jsonEscapes[c]; {
		case letter != 0:
			b = append(b, '\\', letter)
		case c < ' ' || s.Terminal && c == 0x7f:
			b = appendCode(b, c)
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}

// jsonEscapes maps each byte that has a short JSON escape to the letter after the backslash.
var jsonEscapes = [256]byte{'\\': '\\', '"': '"', '\n': 'n', '\f': 'f', '\r': 'r', '\t': 't', '\b': 'b'}

func appendCode(b []byte, c byte) []byte {
	const hex = "0123456789abcdef"
	return append(b, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
}
