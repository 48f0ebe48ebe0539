package resp

import (
	"bytes"
	"encoding/binary"
	"slices"

	"valkey/internal/integer"
)

// Limits bounds what a Parser accepts. Zero fields mean the defaults of the constants below.
type Limits struct {
	InlineMax int // longest unterminated line: an inline request, or an array or string header
	ArgsMax   int // most arguments of one request
	BulkMax   int // longest argument (proto-max-bulk-len)

	// Unauthenticated also enforces UnauthArgsMax and UnauthBulkMax, so that a client cannot make the server buffer much
	// before it has logged in. These two limits have their own error messages.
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

// Parser parses requests from a query buffer. The zero value is ready for use. It remembers its position in an
// incomplete request, so a request that arrives byte by byte costs linear time. It stores nothing per argument: once
// the request is complete, a second pass over the headers collects the arguments.
type Parser struct {
	first int // length of the incomplete request's array header
	count int // argument count given in the array header
	pos   int // bytes of the request that are already parsed
	seen  int // bytes after pos already searched for the end of the line
	left  int // arguments still to come; 0 between requests
	bulk  int // length of the argument at pos; -1 while its header is incomplete
	want  int
}

// Next parses the request at the start of buf. It appends the arguments, which are slices of buf (except the quoted
// words of an inline request), to argv, and returns the grown slice and the length of the request.
//
// n = 0 means that the request is incomplete: call again with the same bytes, which may have moved, followed by more. n
// > 0 without a new argument is an empty request (a blank line, or an array of length 0 or less), to be skipped. An
// error is a *ProtocolError; another call returns it again, unless the limits have changed.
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

// ArgumentBytes is the memory overhead of one argument: the size of its slice header.
const ArgumentBytes = 24

// Overhead returns the memory overhead of the arguments received so far in the incomplete request.
func (p *Parser) Overhead() int { return (p.count - p.left) * ArgumentBytes }

// Want returns how many bytes the current argument still lacks, as of the last call of Next. It is 0 while the parser
// waits for a header or a line, whose length is unknown.
func (p *Parser) Want() int { return p.want }

// Awaited returns the announced length of the incomplete argument, or 0 if there is none.
func (p *Parser) Awaited() int {
	if p.want == 0 {
		return 0
	}
	return p.bulk
}

// Parsed returns how many bytes of the incomplete request are already parsed: its headers and complete arguments.
func (p *Parser) Parsed() int { return p.pos }

// InArray reports whether the request under way is an array whose header has been read.
func (p *Parser) InArray() bool { return p.left > 0 }

// Skip is Next for a request that is being discarded; InArray must hold. The caller must remove the first n bytes of
// buf before the next call. done reports the end of the request.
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

// whole is the fast path for nearly all requests: a complete array in canonical form and within the limits. It keeps no
// state, and returns n = 0 for anything else, including errors, which the slow path then handles.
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

// short is a fast path of number for one or two digits, as most lengths have. It returns -1 for any other input.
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

// number parses digits and CRLF at buf[i:], and returns the value and the index after the line. value is -1 unless
// there are one to nine digits without a leading zero, and the line is complete.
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

// arrayHeader reads "*<count>" and sets p.left. The result n is 0 unless the array is empty; the request is then
// complete, and n is its length in bytes.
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

// arguments advances over the request's arguments until the request is complete (done) or buf ends.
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

// shortHeader is the fast path for the header of a short argument. For any other header it does nothing and returns
// false.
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

// line returns the index of the CR that ends the line at p.pos, or -1 if that CR and the byte after it have not both
// arrived.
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
