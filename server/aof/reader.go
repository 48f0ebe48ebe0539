package aof

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"valkey/frontend/resp"
	"valkey/internal/integer"
)

// Command is one command of an AOF file.
type Command struct {
	// Argv points into the Batch's buffer.
	Argv [][]byte
	// Start is the command's byte offset in the file, after any annotations that precede it.
	Start int64
	// End is the byte offset just after the command.
	End int64
}

// Batch is a run of commands and annotations from an AOF file, with the buffer that they point into.
type Batch struct {
	Commands []Command
	Notes    []Note
	Stamps   []Timestamp
	buf      []byte
	args     [][]byte
}

// Size returns the bytes of memory that the batch holds.
func (b *Batch) Size() int { return cap(b.buf) }

// Timestamp is an annotation with the time of the commands that follow it.
type Timestamp struct {
	Unix int64
	// Before is how many commands of the batch precede the stamp.
	Before int
	// notes is how many notes of the batch precede it.
	notes int
}

// FormatError reports bytes in an AOF file that are neither a command nor an annotation.
type FormatError struct {
	// Offset is where the invalid command or annotation begins.
	Offset int64
	Reason string
}

// Error returns a one-line description.
func (e *FormatError) Error() string {
	return fmt.Sprintf("bad file format at offset %d: %s", e.Offset, e.Reason)
}

// ErrTruncated means that an AOF file ends inside a command.
var ErrTruncated = errors.New("unexpected end of file")

const (
	// readSize is how much is read at once.
	readSize = 256 << 10
	// annotationMax is the longest annotation.
	annotationMax = 1024
	// stampPrefix begins a timestamp annotation.
	stampPrefix = resp.TimeNote
)

// Reader parses the commands of one AOF file. Its memory is bounded by the largest command that is really in the file,
// whatever a damaged length claims.
type Reader struct {
	in io.Reader
	// offset is the file offset of rest, the bytes that are read but not yet parsed.
	offset int64
	rest   []byte
	eof    bool
	parser resp.Parser
	notes  noteReader
	sums   verifier
	// trace is nil except in FindAuthors.
	trace *tracer

	// noteEnd is the file offset at which the last replication-position annotation ends, or 0 before the first.
	noteEnd   int64
	baseBytes int64
}

// NewReader returns a Reader for in, an AOF file that must already be positioned at offset.
func NewReader(in io.Reader, offset int64) *Reader { return &Reader{in: in, offset: offset} }

// Offset is where the next command or annotation begins.
func (r *Reader) Offset() int64 { return r.offset }

// aofLimits are looser than those of clients: what has been written must be readable.
var aofLimits = resp.Limits{BulkMax: 1<<62 - 1}

// Next fills b with the commands that the next read yields, at least one. io.EOF comes without commands. ErrTruncated,
// a *FormatError or a read error may come with the commands that precede it.
func (r *Reader) Next(b *Batch) error {
	b.Commands = b.Commands[:0]
	b.Notes = b.Notes[:0]
	b.Stamps = b.Stamps[:0]
	b.args = b.args[:0]
	b.buf = append(b.buf[:0], r.rest...)
	for {
		if err := r.parse(b); err != nil || len(b.Commands) > 0 {
			return err
		}
		if r.eof {
			if len(r.rest) == 0 {
				return io.EOF // b may still hold annotations.
			}
			return ErrTruncated
		}
		if len(r.rest) < len(b.buf) { // Drop the annotations already parsed, so that they are not counted again.
			b.buf = append(b.buf[:0], r.rest...)
		}
		if err := r.fill(b); err != nil {
			return err
		}
	}
}

// fill reads more of the file into b's buffer, after an incomplete command. A length in the file may be damaged, so the
// buffer at most doubles each time.
func (r *Reader) fill(b *Batch) error {
	size := readSize
	if want := r.parser.Want(); want > size {
		size = min(want, max(len(b.buf), readSize))
	}
	have := len(b.buf)
	if cap(b.buf)-have < size {
		grown := make([]byte, have, have+size)
		copy(grown, b.buf)
		b.buf = grown
	}
	n, err := io.ReadFull(r.in, b.buf[have:have+size])
	b.buf = b.buf[:have+n]
	r.rest = b.buf
	switch {
	case err == nil:
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		r.eof = true
	default:
		return err
	}
	return nil
}

// parse parses all complete commands and annotations in b's buffer.
func (r *Reader) parse(b *Batch) error {
	p := b.buf
	at, summed := 0, 0
	defer func() {
		r.sums.sum.add(p[summed:at])
		r.offset += int64(at)
		r.rest = b.buf[at:]
	}()
	for at < len(p) {
		if p[at] == '#' {
			end := bytes.IndexByte(p[at:], '\n')
			switch {
			case end >= annotationMax || end < 0 && len(p)-at >= annotationMax:
				return r.bad(at, "an annotation is too long")
			case end < 0:
				return nil
			case bytes.IndexByte(p[at:at+end], 0) >= 0: // Zero bytes suggest damage, which may have wiped out commands.
				return r.bad(at, "an annotation contains zeros")
			}
			line, start := p[at:at+end+1], r.offset+int64(at)
			if header := commandHeaderIn(line); header > 0 {
				following := p[at+len(line):]
				if len(following) == 0 && !r.eof {
					return nil
				}
				if beginsWord(following) {
					at += header
					continue
				}
			}
			at += end + 1
			if r.trace != nil {
				r.trace.annotation(line)
			}
			if bytes.HasPrefix(line, []byte(checksumPrefix)) {
				r.sums.sum.add(p[summed : at-len(line)])
				r.sums.check(line, start)
				summed = at
				r.extendNote(b, start, r.offset+int64(at))
			} else if pos, ok := r.notes.read(line, start); ok {
				r.noteEnd = r.offset + int64(at)
				b.Notes = append(b.Notes, Note{pos, len(b.Commands), r.noteEnd})
			} else if unix, ok := parseNumber(line, stampPrefix); ok {
				b.Stamps = append(b.Stamps, Timestamp{unix, len(b.Commands), len(b.Notes)})
			} else if size, ok := parseNumber(line, basePrefix); ok {
				r.baseBytes = cmp.Or(r.baseBytes, size)
			}
			continue
		}
		if p[at] != '*' {
			return r.bad(at, fmt.Sprintf("expected '*', got %q", p[at]))
		}
		first := len(b.args)
		args, n, err := r.parser.Next(p[at:], b.args, &aofLimits)
		b.args = args
		switch {
		case err != nil:
			return r.bad(at, err.Error())
		case n == 0:
			return nil
		case len(args) == first:
			return r.bad(at, "a command without words")
		}
		start := r.offset + int64(at)
		at += n
		if r.trace != nil {
			r.trace.command(args[first], start)
		}
		b.Commands = append(b.Commands, Command{
			Argv: args[first:len(args):len(args)], Start: start, End: r.offset + int64(at),
		})
	}
	return nil
}

// extendNote moves the end of a replication-position annotation (a [Note]) past the checksum that directly follows it,
// so that truncating the file at that end keeps both.
func (r *Reader) extendNote(b *Batch, start, end int64) {
	switch last := len(b.Notes) - 1; {
	case start == 0 || start != r.noteEnd:
	case last >= 0:
		b.Notes[last].At = end
	default: // The position annotation was the last thing in the previous batch.
		b.Notes = append(b.Notes, Note{Position: r.notes.last, At: end})
	}
}

// parseNumber reads an annotation that is a prefix and a number.
func parseNumber(line []byte, prefix string) (n int64, ok bool) {
	digits, ok := bytes.CutPrefix(line, []byte(prefix))
	if !ok {
		return 0, false
	}
	return integer.Parse(bytes.TrimSuffix(digits, []byte("\r\n")))
}

func (r *Reader) bad(at int, reason string) error {
	return &FormatError{Offset: r.offset + int64(at), Reason: reason}
}
