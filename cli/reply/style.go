// Package reply formats RESP replies as text: human-readable, raw, CSV or JSON. The formats are those of Valkey's
// valkey-cli, since scripts parse them.
package reply

import (
	"strconv"
	"unicode/utf8"

	"valkey/frontend/resp"
)

// Form is an output format for replies.
type Form int

const (
	// Human numbers elements, quotes strings and names types.
	Human Form = iota
	// Raw writes strings as they are.
	Raw
	// CSV writes a reply on one line.
	CSV
	// JSON writes non-ASCII bytes unchanged, so the output is invalid if a string is not UTF-8.
	JSON
	// QuotedJSON is JSON in plain ASCII. As in Valkey, a string gets \x escapes, whose backslashes are then escaped again.
	QuotedJSON
)

// Style is how a program writes replies.
type Style struct {
	Form Form
	// Between separates the elements of a reply in the Raw form.
	Between string
	// After ends each reply in the Raw form.
	After string
	// Terminal is set if the output goes to a terminal. Control characters are then written as escapes.
	Terminal bool
}

// Append appends the formatted reply v and its terminator to b. If verbatim is set, v is human-readable text such as
// INFO's, and is written raw in every form, without a terminator.
func (s *Style) Append(b []byte, v resp.Value, verbatim bool) []byte {
	switch {
	case verbatim:
		return s.raw(b, v)
	case s.Form == Raw:
		return append(s.raw(b, v), s.After...)
	case s.Form == CSV:
		b = csv(b, v)
	case s.Form == JSON, s.Form == QuotedJSON:
		b = s.json(b, v)
	default:
		return s.human(b, v, "")
	}
	return append(b, '\n')
}

// Text returns the string in v. For a RESP3 verbatim string, it drops the format prefix, such as "txt:".
func Text(v resp.Value) string {
	if v.Kind == resp.KindVerbatim && len(v.Str) >= 4 {
		return v.Str[4:]
	}
	return v.Str
}

// Clean appends text that came from a server. On a terminal it escapes control characters, which could move the cursor,
// change the window title or worse. Tabs and line endings are kept.
func (s *Style) Clean(b []byte, text string) []byte {
	if !s.Terminal {
		return append(b, text...)
	}
	const hex = "0123456789abcdef"
	for i := 0; i < len(text); {
		c, n := utf8.DecodeRuneInString(text[i:])
		switch {
		case c == '\n' || c == '\t' || c == '\r' && i+1 < len(text) && text[i+1] == '\n':
			b = append(b, byte(c))
		case c < ' ' || c >= 0x7f && c < 0xa0 || c == utf8.RuneError && n == 1:
			for _, raw := range []byte(text[i : i+n]) {
				b = append(b, '\\', 'x', hex[raw>>4], hex[raw&15])
			}
		default:
			b = append(b, text[i:i+n]...)
		}
		i += n
	}
	return b
}

func (s *Style) raw(b []byte, v resp.Value) []byte {
	switch v.Kind {
	case resp.KindNull:
		return b
	case resp.KindError, resp.KindBulkError:
		return append(s.Clean(b, v.Str), '\n')
	case resp.KindBool:
		return append(append(append(b, '('), truth(v)...), ')')
	case resp.KindInt:
		return strconv.AppendInt(b, v.Int, 10)
	case resp.KindArray, resp.KindSet, resp.KindPush, resp.KindMap:
		for i, e := range v.Elems {
			switch {
			case i == 0:
			case v.Kind == resp.KindMap && i%2 == 1:
				b = append(b, ' ')
			default:
				b = append(b, s.Between...)
			}
			b = s.raw(b, e)
		}
		return b
	}
	return s.Clean(b, Text(v))
}

func csv(b []byte, v resp.Value) []byte {
	switch v.Kind {
	case resp.KindNull:
		return append(b, "NULL"...)
	case resp.KindError, resp.KindBulkError:
		return resp.AppendQuoted(append(b, "ERROR,"...), v.Str)
	case resp.KindBool:
		return append(b, truth(v)...)
	case resp.KindInt:
		return strconv.AppendInt(b, v.Int, 10)
	case resp.KindDouble, resp.KindBigNumber:
		return append(b, v.Str...)
	case resp.KindArray, resp.KindSet, resp.KindPush, resp.KindMap:
		for i, e := range v.Elems {
			if i > 0 {
				b = append(b, ',')
			}
			b = csv(b, e)
		}
		return b
	}
	return resp.AppendQuoted(b, Text(v))
}

func truth(v resp.Value) string { return strconv.FormatBool(v.Int != 0) }
