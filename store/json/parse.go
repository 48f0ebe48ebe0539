package json

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Parser turns JSON text (RFC 8259) into values, which are valid until Reset. The zero value is ready to use.
//
// If two members have the same name, the last value is kept, at the position of the first. A byte order mark is
// skipped.
type Parser struct {
	// Lenient accepts what other servers may have stored: strings that are not UTF-8, and numbers too large for a double.
	Lenient bool

	text []byte
	out  []byte
	// names is a stack of the hashes of the member names in the objects being parsed, to detect duplicates.
	names    []uint64
	depthMax int
	deepest  int
	err      error
}

var byteOrderMark = []byte("\xef\xbb\xbf")

// Reset invalidates all values returned so far, so that their memory can be reused.
func (p *Parser) Reset() {
	p.out = reuse(p.out)
	p.names = reuse(p.names)
	p.deepest = 0
}

// Depth returns the deepest nesting of containers in the texts parsed since Reset; it is 0 for scalars.
func (p *Parser) Depth() int { return p.deepest }

// Parse parses one JSON text, whose containers may be nested at most depthMax deep.
func (p *Parser) Parse(text []byte, depthMax int) (Value, error) {
	start := len(p.out)
	p.text = bytes.TrimPrefix(text, byteOrderMark)
	p.depthMax = min(depthMax, DepthMax)
	p.err = ErrSyntax
	p.out, p.names = slices.Grow(p.out, len(text)), p.names[:0]
	i := p.value(0, 0)
	whole := i != failed && p.skipSpace(i) == len(p.text)
	p.text = nil
	if !whole {
		p.out = p.out[:start]
		return Value{}, p.err
	}
	return Value{b: p.out[start:]}, nil
}

// ParseAll parses texts as the elements of one array. That array does not count toward depthMax.
func (p *Parser) ParseAll(texts [][]byte, depthMax int) (Value, error) {
	start := len(p.out)
	p.out = openHead(p.out)
	for _, text := range texts {
		if _, err := p.Parse(text, depthMax); err != nil {
			return Value{}, err
		}
	}
	p.out = closeHead(p.out, start, tagArray)
	return Value{b: p.out[start:]}, nil
}

// Int returns n as a Value of type Integer.
func (p *Parser) Int(n int64) Value {
	start := len(p.out)
	p.out = appendInt(p.out, n)
	return Value{b: p.out[start:]}
}

// Float returns a finite number as a Number, with the text of AppendFloat.
func (p *Parser) Float(f float64) Value {
	var room [32]byte
	start := len(p.out)
	p.out = appendNumber(p.out, AppendFloat(room[:0], f))
	return Value{b: p.out[start:]}
}

// The methods below parse from offset i of p.text, append to p.out, and return the offset after what they consumed.

// failed is returned in place of an offset when parsing fails; p.err has the reason.
const failed = -1

func (p *Parser) fail(err error) int {
	p.err = err
	return failed
}

func (p *Parser) skipSpace(i int) int {
	for ; i < len(p.text); i++ {
		if c := p.text[i]; c > ' ' || c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			break
		}
	}
	return i
}

// at returns the byte at offset i, or 0 past the end of the text.
func (p *Parser) at(i int) byte {
	if uint(i) < uint(len(p.text)) {
		return p.text[i]
	}
	return 0
}

func (p *Parser) value(i, depth int) int {
	switch i = p.skipSpace(i); p.at(i) {
	case '"':
		return p.string(i + 1)
	case '{':
		return p.container(i+1, depth+1, tagObject, '}')
	case '[':
		return p.container(i+1, depth+1, tagArray, ']')
	case 'n':
		return p.literal(i, "null", tagNull)
	case 't':
		return p.literal(i, "true", tagTrue)
	case 'f':
		return p.literal(i, "false", tagFalse)
	default:
		return p.number(i)
	}
}

func (p *Parser) literal(i int, word string, tag byte) int {
	if len(p.text)-i < len(word) || string(p.text[i:i+len(word)]) != word {
		return failed
	}
	p.out = append(p.out, tag)
	return i + len(word)
}

func (p *Parser) container(i, depth int, tag, closer byte) int {
	if depth > p.depthMax {
		return p.fail(ErrDepth)
	}
	p.deepest = max(p.deepest, depth)
	if i = p.skipSpace(i); p.at(i) == closer {
		p.out = append(p.out, tag, 0)
		return i + 1
	}
	start, names := len(p.out), len(p.names)
	p.out = openHead(p.out)
	for {
		if tag == tagObject {
			if i = p.name(i); i == failed {
				return failed
			}
		}
		if i = p.value(i, depth); i == failed {
			return failed
		}
		if i = p.skipSpace(i); p.at(i) != ',' {
			break
		}
		i++
	}
	if p.at(i) != closer {
		return failed
	}
	if repeats(p.names[names:]) {
		p.dropRepeated(start + wideHeadBytes)
	}
	p.out, p.names = closeHead(p.out, start, tag), p.names[:names]
	return i + 1
}

// name reads the name of a member and its colon.
func (p *Parser) name(i int) int {
	start := len(p.out)
	if i = p.skipSpace(i); p.at(i) != '"' {
		return failed
	}
	if i = p.string(i + 1); i == failed {
		return failed
	}
	if i = p.skipSpace(i); p.at(i) != ':' {
		return failed
	}
	p.names = append(p.names, hashName(p.out[start:]))
	return i + 1
}

// hashName is a cheap, weak hash: a collision only costs a needless call of dropRepeated.
func hashName(name []byte) (h uint64) {
	for ; len(name) >= 8; name = name[8:] {
		h = (h ^ binary.LittleEndian.Uint64(name)) * 0x9e3779b97f4a7c15
		h ^= h >> 32
	}
	for _, c := range name {
		h = h<<8 | h>>56 ^ uint64(c)
	}
	return h
}

// pairwiseMax is the most hashes that repeats compares pairwise; it sorts longer lists.
const pairwiseMax = 24

// repeats reports whether a hash occurs twice. It may reorder them.
func repeats(hashes []uint64) bool {
	if len(hashes) > pairwiseMax {
		slices.Sort(hashes)
		return len(slices.Compact(hashes)) < len(hashes)
	}
	for i, h := range hashes {
		if slices.Contains(hashes[:i], h) {
			return true
		}
	}
	return false
}

// dropRepeated removes duplicate members from p.out[start:], keeping each name's last value at its first position.
func (p *Parser) dropRepeated(start int) {
	var members [][]byte
	places, size := map[string]int{}, 0
	for rest := p.out[start:]; len(rest) > 0; {
		name, value := split(rest)
		member := rest[:len(name)+sizeOf(value)]
		rest, size = rest[len(member):], size+len(member)
		if i, ok := places[string(name)]; ok {
			members[i], size = member, size-len(members[i])
			continue
		}
		places[string(name)] = len(members)
		members = append(members, member)
	}
	if size < len(p.out)-start {
		p.out = append(p.out[:start], bytes.Join(members, nil)...)
	}
}

// string parses a string; i is the offset after its opening quote.
func (p *Parser) string(i int) int {
	run, ok := p.plain(i)
	if !ok {
		return failed
	}
	i += len(run)
	if p.at(i) == '"' {
		p.out = append(appendStringHead(p.out, len(run), false), run...)
		return i + 1
	}
	start := len(p.out)
	p.out = append(openHead(p.out), run...)
	for p.at(i) != '"' {
		if i = p.escape(i); i == failed {
			return failed
		}
		if run, ok = p.plain(i); !ok {
			return failed
		}
		p.out, i = append(p.out, run...), i+len(run)
	}
	s := p.out[start+wideHeadBytes:]
	p.out = appendString(p.out[:start], s)
	return i + 1
}

// plain returns the string bytes from offset i up to the next quote, backslash or control character. ok is false if
// they are not UTF-8, unless the Parser is Lenient.
func (p *Parser) plain(i int) (run []byte, ok bool) {
	n, ascii := plainLen(p.text[i:])
	if run = p.text[i : i+n]; !ascii && !p.Lenient && !utf8.Valid(run) {
		p.err = ErrEncoding
		return nil, false
	}
	return run, true
}

var unescaped = [256]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

func (p *Parser) escape(i int) int {
	if c := unescaped[p.at(i+1)]; c != 0 && p.at(i) == '\\' {
		p.out = append(p.out, c)
		return i + 2
	}
	r, ok := p.codeUnit(i)
	i += len(`\u0000`)
	if ok && utf16.IsSurrogate(r) {
		low, _ := p.codeUnit(i)
		r, i = utf16.DecodeRune(r, low), i+len(`\u0000`)
		ok = r != utf8.RuneError
	}
	if !ok {
		return failed
	}
	p.out = utf8.AppendRune(p.out, r)
	return i
}

func (p *Parser) codeUnit(i int) (r rune, ok bool) {
	if len(p.text)-i < len(`\u0000`) || p.text[i] != '\\' || p.text[i+1] != 'u' {
		return 0, false
	}
	n, err := strconv.ParseUint(string(p.text[i+2:i+6]), 16, 16)
	return rune(n), err == nil
}

// digits parses the digits at offset i. It returns the offset after them and their value, which wraps on overflow.
func (p *Parser) digits(i int) (next int, n uint64) {
	for ; i < len(p.text) && p.text[i]-'0' <= 9; i++ {
		n = n*10 + uint64(p.text[i]-'0')
	}
	return i, n
}

const (
	intDigitsMax = 19  // digits of the largest int64; any number of that length fits a uint64
	exponentMax  = 308 // largest decimal exponent of a double
)

func (p *Parser) number(start int) int {
	first, limit := start, uint64(math.MaxInt64)
	if p.at(start) == '-' {
		first, limit = first+1, limit+1
	}
	i, n := p.digits(first)
	if i == first || p.text[first] == '0' && i > first+1 {
		return failed
	}
	if c := p.at(i); c != '.' && c|0x20 != 'e' && i-first <= intDigitsMax && n <= limit {
		if first > start {
			n = -n
		}
		p.out = appendInt(p.out, int64(n))
		return i
	}
	mayOverflow := i-first > exponentMax
	if p.at(i) == '.' {
		first = i + 1
		if i, _ = p.digits(first); i == first {
			return failed
		}
	}
	if p.at(i)|0x20 == 'e' {
		if first = i + 1; p.at(first) == '+' || p.at(first) == '-' {
			first++
		}
		if i, _ = p.digits(first); i == first {
			return failed
		}
		mayOverflow = true
	}
	text := p.text[start:i]
	if mayOverflow && !p.Lenient && !inRange(text) {
		return p.fail(ErrRange)
	}
	p.out = appendNumber(p.out, text)
	return i
}

// inRange reports whether a number is a finite double with an exponent that valkey-json accepts; that refuses 0e400.
func inRange(text []byte) bool {
	f, err := strconv.ParseFloat(string(text), 64)
	at := bytes.IndexAny(text, "eE")
	if err != nil || f != 0 || at < 0 {
		return err == nil
	}
	exponent, _ := strconv.Atoi(string(text[at+1:])) // On overflow, Atoi returns the nearest int.
	return exponent <= exponentMax
}
