package resp

import (
	"bytes"
	"encoding/binary"
	"slices"

	"valkey/internal/integer"
)

// Limits bounds what a Parser accepts. Zero fields mean the defaults of the constants below.
type Limits struct {
	InlineMax int // longest line without an end: an inline request, or the header of an array or a string
	ArgsMax   int // most arguments of one request
	BulkMax   int // longest argument (proto-max-bulk-len)

	// Unauthenticated adds UnauthArgsMax and UnauthBulkMax, so that a client who has not shown a password cannot make
	// the server hold much; those two are answered with texts of their own.
	Unauthenticated bool
}

const (
	// InlineMax is the default of Limits.InlineMax.
	InlineMax = 64 << 10
	// ArgsMax is the default of Limits.ArgsMax.
	ArgsMax = 1<<31 - 1
	// BulkMax is the default of Limits.BulkMax.
	BulkMax = 512 << 20
	// UnauthArgsMax is the most arguments that an unauthenticated client may send.
	UnauthArgsMax = 10
	// UnauthBulkMax is the longest argument that an unauthenticated client may send.
	UnauthBulkMax = 16 << 10
)

// Parser takes requests out of a query buffer. The zero value is ready. It remembers how far it came in a request that
// is not complete, so a request that arrives byte by byte costs time linear in its size. It keeps nothing for each
// argument: when the last one is there, a second walk from header to header finds them.
type Parser struct {
	first int // length of the incomplete request's own header
	count int // arguments of it
	pos   int // bytes of it that are parsed for good
	seen  int // bytes from pos on that are known not to end the line
	left  int // arguments still to come; 0 between requests
	bulk  int // length of the argument at pos, -1 while its header is not complete
	want  int
}

// Next takes the request at the start of buf. It appends the arguments, which are slices of buf (quoted words of an
// inline request excepted), to argv and returns the grown slice and the number of bytes the request takes.
//
// n = 0 means that buf ends inside the request: call again with the same bytes and more behind them; they may have
// moved. n > 0 without a new argument is an empty request (a blank line, an array of length 0 or less), to be passed
// over. An error is a *ProtocolError; calling again gives it again, unless the limits have changed.
func (p *Parser) Next(buf []byte, argv [][]byte, lim *Limits) (args [][]byte, n int, err error) {
	if p.left == 0 {
		if len(buf) == 0 {
			return argv, 0, nil
		}
		if buf[0] != '*' {
			return p.inline(buf, argv, lim)
		}
		if p.seen == 0 && !lim.Unauthenticated {
			if args, n := whole(buf, argv, lim); n > 0 {
				return args, n, nil
			}
		}
		if n, err := p.arrayHeader(buf, lim); n > 0 || err != nil || p.left == 0 {
			return argv, n, err
		}
	}
	if done, err := p.arguments(buf, lim); !done {
		return argv, 0, err
	}
	argv = p.collect(buf, argv)
	n = p.pos
	p.Reset()
	return argv, n, nil
}

// collect appends the arguments of a request that is known to be complete and well-formed.
func (p *Parser) collect(buf []byte, argv [][]byte) [][]byte {
	argv = slices.Grow(argv, p.count)
	for at := p.first; at < p.pos; {
		length, start := short(buf, at+1)
		if length < 0 {
			start = at + bytes.IndexByte(buf[at:], '\n') + 1
			long, _ := integer.Parse(buf[at+1 : start-2])
			length = int(long)
		}
		end := start + length
		argv = append(argv, buf[start:end:end])
		at = end + 2
	}
	return argv
}

// ArgumentBytes is what a slot of an argument costs beside its bytes.
const ArgumentBytes = 24

// Overhead is what the arguments of the request under way cost beside their bytes, as far as they are here.
func (p *Parser) Overhead() int { return (p.count - p.left) * ArgumentBytes }

// Want returns how many bytes are missing until the argument under way is complete, as of the last call of Next. It is
// 0 when the parser waits for a header or a line, whose length nobody knows.
func (p *Parser) Want() int { return p.want }

// Awaited is the length of the argument that is not complete, 0 when none is begun.
func (p *Parser) Awaited() int {
	if p.want == 0 {
		return 0
	}
	return p.bulk
}

// Parsed is how many bytes at the front of the next call's buffer are understood already: arguments that wait for
// others.
func (p *Parser) Parsed() int { return p.pos }

// InArray reports whether the request under way is an array whose header has been read.
func (p *Parser) InArray() bool { return p.left > 0 }

// Skip is Next for such a request if it is not wanted. The first n bytes of buf belong to it and must not come again.
func (p *Parser) Skip(buf []byte, lim *Limits) (n int, done bool, err error) {
	if done, err = p.arguments(buf, lim); err != nil {
		return 0, false, err
	}
	n, p.pos = p.pos, 0
	if done {
		p.Reset()
	} else if p.bulk > 0 {
		part := min(p.bulk, len(buf)-n)
		n, p.bulk = n+part, p.bulk-part
	}
	return n, done, nil
}

// Reset forgets a half-parsed request; the next call of Next starts at the first byte of its buffer.
func (p *Parser) Reset() { *p = Parser{} }

// whole is the fast way for what nearly every request is: a complete array in its shortest form and within the limits.
// It keeps no state and returns n = 0 for everything else, errors too, which then go the exact way.
func whole(buf []byte, argv [][]byte, lim *Limits) (args [][]byte, n int) {
	bulkMax, argsMax := lim.bulkMax(), lim.argsMax()
	count, i := short(buf, 1)
	if count < 0 {
		count, i = number(buf, 1)
	}
	if count <= 0 || count > argsMax {
		return argv, 0
	}
	args = argv
	for range count {
		if i >= len(buf) || buf[i] != '$' {
			return args[:len(argv)], 0
		}
		length, start := short(buf, i+1)
		if length < 0 {
			length, start = number(buf, i+1)
		}
		end := start + length
		if length < 0 || length > bulkMax || end+2 > len(buf) || buf[end] != '\r' || buf[end+1] != '\n' {
			return args[:len(argv)], 0
		}
		args = append(args, buf[start:end:end])
		i = end + 2
	}
	return args, i
}

// short is number for one or two digits, as most lengths have, read in one word. Other input gives -1.
func short(buf []byte, i int) (value, next int) {
	const crlf = '\r' | '\n'<<8
	if i+4 <= len(buf) {
		w := binary.LittleEndian.Uint32(buf[i : i+4 : i+4])
		first, second := byte(w)-'0', byte(w>>8)-'0'
		if uint16(w>>8) == crlf && first <= 9 {
			return int(first), i + 3
		}
		if w>>16 == crlf && first-1 <= 8 && second <= 9 {
			return int(first*10 + second), i + 4
		}
	}
	return -1, i
}

// number reads digits and CRLF from buf[i:] and returns what stands after them; value is -1 unless it has one to nine
// digits without a leading zero and the line is complete.
func number(buf []byte, i int) (value, next int) {
	start := i
	for ; i < len(buf) && i-start < 9; i++ {
		d := buf[i] - '0'
		if d > 9 {
			break
		}
		value = value*10 + int(d)
	}
	if i == start || buf[start] == '0' && i-start > 1 || i+1 >= len(buf) || buf[i] != '\r' || buf[i+1] != '\n' {
		return -1, start
	}
	return value, i + 2
}

// arrayHeader reads "*<count>" and sets p.left. n > 0 is an empty array, which is the whole request.
func (p *Parser) arrayHeader(buf []byte, lim *Limits) (n int, err error) {
	cr, err := p.line(buf, lim, errBigCount)
	if cr < 0 {
		return 0, err
	}
	if buf[cr+1] != '\n' {
		return 0, errCRLF
	}
	count, ok := integer.Parse(buf[1:cr])
	switch {
	case !ok || count > int64(lim.argsMax()):
		return 0, errCount
	case lim.Unauthenticated && count > UnauthArgsMax:
		return 0, errUnauthCount
	case count <= 0:
		p.Reset()
		return cr + 2, nil
	}
	p.first, p.count = cr+2, int(count)
	p.pos = cr + 2
	p.seen = 0
	p.left = int(count)
	p.bulk = -1
	return 0, nil
}

// arguments reads on until the request is complete (done) or buf ends.
func (p *Parser) arguments(buf []byte, lim *Limits) (done bool, err error) {
	p.want = 0
	for p.left > 0 {
		if p.bulk < 0 && !p.shortHeader(buf, lim) {
			cr, err := p.line(buf, lim, errBigLength)
			if cr < 0 {
				return false, err
			}
			if err := p.bulkHeader(buf, cr, lim); err != nil {
				return false, err
			}
		}
		end := p.pos + p.bulk
		if len(buf)-p.pos < p.bulk+2 {
			p.want = end + 2 - len(buf)
			return false, nil
		}
		if buf[end] != '\r' || buf[end+1] != '\n' {
			return false, errCRLF
		}
		p.pos, p.bulk = end+2, -1
		p.left--
	}
	return true, nil
}

// shortHeader is the fast way for the header of a short argument. It does nothing and reports false for any other.
func (p *Parser) shortHeader(buf []byte, lim *Limits) bool {
	length, start := short(buf, p.pos+1)
	if length < 0 || buf[p.pos] != '$' || length > lim.bulkMax() {
		return false
	}
	p.pos = start
	p.seen = 0
	p.bulk = length
	return true
}

func (p *Parser) bulkHeader(buf []byte, cr int, lim *Limits) error {
	if buf[p.pos] != '$' {
		return errNotBulk(buf[p.pos])
	}
	if buf[cr+1] != '\n' {
		return errCRLF
	}
	length, ok := integer.Parse(buf[p.pos+1 : cr])
	switch {
	case !ok || length < 0 || length > int64(lim.bulkMax()):
		return errLength
	case lim.Unauthenticated && length > UnauthBulkMax:
		return errUnauthLength
	}
	p.pos = cr + 2
	p.seen = 0
	p.bulk = int(length)
	return nil
}

// line finds the CR that ends the line at p.pos and has one more byte behind it; -1 when buf ends before.
func (p *Parser) line(buf []byte, lim *Limits, tooBig error) (cr int, err error) {
	from := p.pos + p.seen
	i := bytes.IndexByte(buf[from:], '\r')
	if i < 0 {
		p.seen = len(buf) - p.pos
		if p.seen > lim.inlineMax() {
			return -1, tooBig
		}
		return -1, nil
	}
	p.seen += i
	if cr = from + i; cr+1 >= len(buf) {
		return -1, nil
	}
	return cr, nil
}

func (l *Limits) inlineMax() int { return orDefault(l.InlineMax, InlineMax) }
func (l *Limits) argsMax() int   { return orDefault(l.ArgsMax, ArgsMax) }
func (l *Limits) bulkMax() int   { return orDefault(l.BulkMax, BulkMax) }

func orDefault(n, def int) int {
	if n == 0 {
		return def
	}
	return n
}
