package resp

import (
	"slices"
	"strconv"
	"strings"

	"valkey/internal/double"
)

// Writer appends replies to Buf in the protocol version Proto (2 or 3). It allocates only when Buf has to grow. A
// Writer is a plain value: its owner may take, truncate or replace Buf between two replies.
type Writer struct {
	Buf []byte
	// Shared lists the parts of the output that lie outside Buf, in order.
	Shared []Shared
	Proto  int
	// Late is set when an aggregate's header is inserted after its elements were written (see [Writer.Later]). The Writer
	// never clears it; its user does.
	Late bool

	// Space provides memory for long replies. If it is nil, every reply stays in Buf.
	Space Space
	// Refused says that Space had no memory, so the current reply is incomplete. The caller must discard it with
	// [Writer.Cut].
	Refused bool

	// marked is the highest Mark that may still be open.
	marked int
	long   forecast
}

// Shared is a part of the output that lies outside Buf, mostly because others hold the same bytes. It is sent just
// before Buf[At]. Writer.Share adds one.
type Shared struct {
	At    int
	Bytes []byte
	// Message marks a pub/sub message, which output limits count only when it is the next to be sent.
	Message bool
	// Own marks a part of a long reply, which is not shared and counts like Buf.
	Own bool
	// Done releases Bytes. It is called once, and may take locks. It is nil if the connection owns Bytes.
	Done func()

	// allBefore is the total length of the earlier entries in Writer.Shared, and ownBefore that of the ones marked Own.
	allBefore, ownBefore int
}

// Unsent describes the output that a connection has queued but not yet written.
type Unsent struct {
	// Bytes is the length of the output that is not shared.
	Bytes int
	// Offered is the length of the shared (uncopied) values that the last write to the socket included. They count in
	// full, since their memory is held until they are completely sent.
	Offered int
	// Waiting is the length of the shared values that no write to the socket has included yet.
	Waiting int
	Chunks  int
}

// SharedMin is the length from which a string is shared instead of copied. It matches Valkey's threshold, so that
// output limits count the same replies.
const SharedMin = 16 << 10

// Len is the length of all that was written.
func (w *Writer) Len() int {
	all, _ := w.Outside()
	return len(w.Buf) + all
}

// Joined returns the output from Buf[from] on, including the pieces in w.Shared, as one slice. It is for checks and
// tests.
func (w *Writer) Joined(from int) []byte {
	if len(w.Shared) == 0 {
		return w.Buf[from:]
	}
	var all []byte
	for _, part := range w.Shared {
		if part.At >= from {
			all = append(append(all, w.Buf[from:part.At]...), part.Bytes...)
			from = part.At
		}
	}
	return append(all, w.Buf[from:]...)
}

// Split moves the output before Buf[at] into a new writer. w.Buf is left as it is, so offsets into it stay valid.
func (w *Writer) Split(at int) Writer {
	n := 0
	for n < len(w.Shared) && w.Shared[n].At < at {
		n++
	}
	first := Writer{Buf: slices.Clone(w.Buf[:at]), Shared: w.Shared[:n:n], Proto: w.Proto, Space: w.Space}
	w.Shared = w.Shared[n:]
	return first
}

// Join appends the output of o from o.Buf[at] on, including the pieces in o.Shared.
func (w *Writer) Join(o *Writer, at int) {
	for _, s := range o.Shared {
		s.At += len(w.Buf) - at
		w.Share(s)
	}
	w.Buf = append(w.Buf, o.Buf[at:]...)
}

// BulkShared is Bulk without a copy. b must stay unchanged until done is called.
func (w *Writer) BulkShared(b []byte, done func()) {
	w.header('$', len(b))
	w.Share(Shared{At: len(w.Buf), Bytes: b, Done: done})
	w.crlf()
}

// BulkParts is Bulk for a string given as non-empty parts. The connection takes ownership of them.
func (w *Writer) BulkParts(parts [][]byte) {
	n := 0
	for _, p := range parts {
		n += len(p)
	}
	w.header('$', n)
	for _, p := range parts {
		w.Share(Shared{At: len(w.Buf), Bytes: p})
	}
	w.crlf()
}

// Mark is the offset in Buf at which an aggregate's header will be inserted, once its length is known. See Later.
type Mark int

// OK writes the status reply OK.
func (w *Writer) OK() { w.Buf = append(w.Buf, "+OK\r\n"...) }

// Simple writes a status reply; s must not hold CR or LF.
func (w *Writer) Simple(s string) {
	w.Buf = append(w.Buf, '+')
	w.Buf = append(w.Buf, s...)
	w.crlf()
}

// Error writes an error reply. The first word of msg is its code ("ERR", "WRONGTYPE"); CR and LF, which may come from a
// client's argument quoted in the text, become spaces.
func (w *Writer) Error(msg string) {
	w.Buf = append(w.Buf, '-')
	if strings.ContainsAny(msg, "\r\n") {
		for i := range len(msg) {
			c := msg[i]
			if c == '\r' || c == '\n' {
				c = ' '
			}
			w.Buf = append(w.Buf, c)
		}
	} else {
		w.Buf = append(w.Buf, msg...)
	}
	w.crlf()
}

// Int writes an integer.
func (w *Writer) Int(n int64) {
	w.Buf = append(w.Buf, ':')
	w.Buf = strconv.AppendInt(w.Buf, n, 10)
	w.crlf()
}

// Bulk writes a string of any bytes. A nil slice is the empty string; absence is Null.
func (w *Writer) Bulk(b []byte) {
	w.header('$', len(b))
	if len(w.Buf)+len(b) >= longReply {
		appendLong(w, b)
	} else {
		w.Buf = append(w.Buf, b...)
	}
	w.crlf()
}

// BulkKept is Bulk that always copies b into Buf. It returns that copy, which is valid until the next write.
func (w *Writer) BulkKept(b []byte) []byte {
	w.header('$', len(b))
	at := len(w.Buf)
	w.Buf = append(w.Buf, b...)
	w.crlf()
	return w.Buf[at : at+len(b)]
}

// BulkString writes a string of any bytes.
func (w *Writer) BulkString(s string) {
	w.header('$', len(s))
	if len(w.Buf)+len(s) >= longReply {
		appendLong(w, s)
	} else {
		w.Buf = append(w.Buf, s...)
	}
	w.crlf()
}

// BulkInt writes the decimal digits of n as a bulk string.
func (w *Writer) BulkInt(n int64) {
	var digits [20]byte
	w.Bulk(strconv.AppendInt(digits[:0], n, 10))
}

// Null writes the absence of a value.
func (w *Writer) Null() {
	if w.Proto == 3 {
		w.Buf = append(w.Buf, "_\r\n"...)
	} else {
		w.Buf = append(w.Buf, "$-1\r\n"...)
	}
}

// NullArray writes the absence of an array; RESP3 has one null for everything.
func (w *Writer) NullArray() {
	if w.Proto == 3 {
		w.Buf = append(w.Buf, "_\r\n"...)
	} else {
		w.Buf = append(w.Buf, "*-1\r\n"...)
	}
}

// Array announces n elements.
func (w *Writer) Array(n int) {
	w.expect(n)
	w.header('*', n)
}

// Map announces n pairs of key and value; in RESP2 an array of 2n elements.
func (w *Writer) Map(n int) {
	w.expect(2 * n)
	w.header(w.mapKind(n))
}

// Set announces n elements without order; in RESP2 an array.
func (w *Writer) Set(n int) {
	w.expect(n)
	w.header(w.setKind(), n)
}

// Push announces an out-of-band message of n elements; in RESP2, where pub/sub messages come as arrays, an array.
func (w *Writer) Push(n int) {
	if w.Proto == 3 {
		w.header('>', n)
	} else {
		w.header('*', n)
	}
}

// Attribute announces n pairs of side information about the reply that follows. RESP2 has no such thing: the caller
// must leave the pairs out too.
func (w *Writer) Attribute(n int) { w.header('|', n) }

// Double writes a floating point number; in RESP2 its text as a bulk string.
func (w *Writer) Double(f float64) {
	var text [double.TextMax]byte
	w.DoubleText(double.Append(text[:0], f))
}

// DoubleText is Double for a number that is already formatted, and may have more digits than a double.
func (w *Writer) DoubleText(s []byte) {
	if w.Proto != 3 {
		w.Bulk(s)
		return
	}
	w.Buf = append(w.Buf, ',')
	w.Buf = append(w.Buf, s...)
	w.crlf()
}

// Bool writes a truth value; in RESP2 the integers 1 and 0.
func (w *Writer) Bool(b bool) {
	text := "#f\r\n"
	switch {
	case w.Proto == 3 && b:
		text = "#t\r\n"
	case w.Proto != 3 && b:
		text = ":1\r\n"
	case w.Proto != 3:
		text = ":0\r\n"
	}
	w.Buf = append(w.Buf, text...)
}

// Verbatim writes text for a human reader with its three-letter format ("txt", "mkd"); in RESP2 a bulk string.
func (w *Writer) Verbatim(format, text string) {
	if w.Proto != 3 {
		w.BulkString(text)
		return
	}
	verbatim(w, format, text)
}

// VerbatimBytes is Verbatim of bytes.
func (w *Writer) VerbatimBytes(format string, text []byte) {
	if w.Proto != 3 {
		w.Bulk(text)
		return
	}
	verbatim(w, format, text)
}

func verbatim[S []byte | string](w *Writer, format string, text S) {
	w.header('=', len(text)+4)
	for i := range 3 {
		if i < len(format) {
			w.Buf = append(w.Buf, format[i])
		} else {
			w.Buf = append(w.Buf, ' ')
		}
	}
	w.Buf = append(w.Buf, ':')
	w.Buf = append(w.Buf, text...)
	w.crlf()
}

// BigNumber writes the decimal digits of an integer of any size; in RESP2 a bulk string.
func (w *Writer) BigNumber(digits string) {
	if w.Proto != 3 {
		w.BulkString(digits)
		return
	}
	w.Buf = append(w.Buf, '(')
	w.Buf = append(w.Buf, digits...)
	w.crlf()
}

// Command appends a command in the form in which clients send it.
func (w *Writer) Command(argv [][]byte) {
	w.Array(len(argv))
	for _, a := range argv {
		w.Bulk(a)
	}
}

// CommandWithout is Command, but omits the bytes of argv[missing]. It returns the offset in Buf where they belong.
func (w *Writer) CommandWithout(argv [][]byte, missing int) (at int) {
	w.Array(len(argv))
	for _, a := range argv[:missing] {
		w.Bulk(a)
	}
	w.header('$', len(argv[missing]))
	at = len(w.Buf)
	w.crlf()
	for _, a := range argv[missing+1:] {
		w.Bulk(a)
	}
	return at
}

// Raw appends bytes that are already RESP-encoded.
func (w *Writer) Raw(b []byte) { w.Buf = append(w.Buf, b...) }

// Later marks the start of an aggregate whose length is not known yet. Write its elements, then call EndArray, EndMap
// or EndSet with the mark. That inserts the header and shifts the elements, so nested marks must end innermost first.
func (w *Writer) Later() Mark {
	w.marked = len(w.Buf)
	return Mark(w.marked)
}

// EndArray puts the header of an array of n elements at m.
func (w *Writer) EndArray(m Mark, n int) { w.insertHeader(m, '*', n) }

// EndMap puts the header of a map of n pairs at m.
func (w *Writer) EndMap(m Mark, n int) {
	kind, n := w.mapKind(n)
	w.insertHeader(m, kind, n)
}

// EndSet puts the header of a set of n elements at m.
func (w *Writer) EndSet(m Mark, n int) { w.insertHeader(m, w.setKind(), n) }

func (w *Writer) mapKind(n int) (byte, int) {
	if w.Proto == 3 {
		return '%', n
	}
	return '*', 2 * n
}

func (w *Writer) setKind() byte {
	if w.Proto == 3 {
		return '~'
	}
	return '*'
}

func (w *Writer) insertHeader(m Mark, kind byte, n int) {
	var space [headerLenMax]byte
	w.Late = true
	w.Insert(m, appendHeader(space[:0], kind, n))
}

// Insert inserts head, which is RESP-encoded, at m, before all that was written since.
func (w *Writer) Insert(m Mark, head []byte) {
	end := len(w.Buf)
	w.marked = int(m)
	w.Buf = append(w.Buf, head...)
	copy(w.Buf[int(m)+len(head):], w.Buf[m:end])
	copy(w.Buf[m:], head)
	for i := len(w.Shared) - 1; i >= 0 && w.Shared[i].At > int(m); i-- {
		w.Shared[i].At += len(head)
	}
}

func (w *Writer) header(kind byte, n int) { w.Buf = appendHeader(w.Buf, kind, n) }

func (w *Writer) crlf() { w.Buf = append(w.Buf, '\r', '\n') }

// headerLenMax is the longest header: a type byte, a sign and 19 digits, and CRLF.
const headerLenMax = 1 + 20 + 2

func appendHeader(b []byte, kind byte, n int) []byte {
	if uint(n) < 10 {
		return append(b, kind, '0'+byte(n), '\r', '\n')
	}
	if uint(n) < 100 {
		return append(b, kind, '0'+byte(n)/10, '0'+byte(n)%10, '\r', '\n')
	}
	b = append(b, kind)
	b = strconv.AppendInt(b, int64(n), 10)
	return append(b, '\r', '\n')
}

// AppendCommand appends a request of the given arguments: an array of bulk strings.
func AppendCommand[S []byte | string](b []byte, args ...S) []byte {
	b = appendHeader(b, '*', len(args))
	for _, a := range args {
		b = appendHeader(b, '$', len(a))
		b = append(b, a...)
		b = append(b, '\r', '\n')
	}
	return b
}
