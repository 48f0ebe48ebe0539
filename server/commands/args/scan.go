package args

import (
	"strings"

	"math"
	"strconv"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/glob"
	"valkey/internal/integer"
	"valkey/store"
)

// scanCount is the default of COUNT.
const scanCount = 10

// Scan holds the options that follow the cursor in SCAN and related commands, and the counters of one call.
type Scan struct {
	// Pattern is the argument of MATCH; nil matches everything.
	Pattern []byte
	Count   int64
	Typed   bool
	Type    store.Type
	// Bare is set by NOVALUES or NOSCORES.
	Bare bool
	// Slot is the argument of SLOT. The caller sets it to a negative number before Parse.
	Slot int

	// OpaqueType looks up a module's data type by name. A scan of keys must set it before Parse.
	OpaqueType func(name string) store.OpaqueType
	// opaque is the module data type that TYPE names, if any.
	opaque store.OpaqueType

	// tag marks the cursors of a session that the front port keeps open across failovers (see keptcursor.go). It is 0 for
	// other clients.
	tag uint64

	// Seen counts the elements examined, whether they matched or not.
	Seen int64
	// Sent counts the strings written to the reply.
	Sent int
}

// ScanOf says what is being scanned, which decides the options allowed besides MATCH and COUNT.
type ScanOf uint8

// The things that can be scanned. OfKeys allows TYPE, OfHash NOVALUES, OfZSet NOSCORES, and OfCluster TYPE and SLOT.
const (
	OfKeys ScanOf = iota
	OfHash
	OfSet
	OfZSet
	OfCluster
)

// Parse reads the options from argument i to the end.
func (o *Scan) Parse(c *session.Call, i int, of ScanOf) error {
	o.tag = cursorTag(c)
	o.Count = scanCount
	for ; i < len(c.Argv); i++ {
		more := i+1 < len(c.Argv)
		switch {
		case c.Is(i, "count") && more:
			i++
			n, err := c.Int(i)
			if err != nil {
				return err
			}
			if n < 1 {
				return session.ErrSyntax
			}
			o.Count = n
		case c.Is(i, "match") && more:
			i++
			o.Pattern = c.Argv[i]
		case (of == OfKeys || of == OfCluster) && c.Is(i, "type") && more:
			i++
			if !o.selectType(c.Argv[i]) {
				return errTypeName(c.Argv[i])
			}
		case of == OfCluster && c.Is(i, "slot") && more:
			i++
			if err := o.selectSlot(c.Argv[i]); err != nil {
				return err
			}
		case c.Is(i, "novalues"):
			o.Bare = true
			if of != OfHash {
				return errNoValues
			}
		case c.Is(i, "noscores"):
			o.Bare = true
			if of != OfZSet {
				return errNoScores
			}
		default:
			return session.ErrSyntax
		}
	}
	return nil
}

func (o *Scan) selectType(name []byte) bool {
	for t := range store.Types {
		if strings.EqualFold(string(name), t.String()) {
			o.Typed, o.Type = true, t
			return true
		}
	}
	o.Typed = true
	o.Type = store.Opaque
	o.opaque = o.OpaqueType(string(name))
	return o.opaque != nil
}

func (o *Scan) selectSlot(number []byte) (err error) {
	if o.Slot >= 0 {
		return errSlotTwice
	}
	o.Slot, err = Slot(number)
	return err
}

// Selects counts the key in Seen and reports whether it passes the TYPE and MATCH filters.
func (o *Scan) Selects(en store.Entry) bool {
	o.Seen++
	return (!o.Typed || o.hasType(en)) && o.Matches(en.Key())
}

func (o *Scan) hasType(en store.Entry) bool {
	return en.Type() == o.Type && (o.Type != store.Opaque || en.Opaque().Type == o.opaque)
}

// Matches reports whether name passes the MATCH filter.
func (o *Scan) Matches(name []byte) bool { return o.Pattern == nil || Matches(o.Pattern, name) }

// Matches is glob.Match with a fast path for "*", the most common pattern.
func Matches(pattern, name []byte) bool { return string(pattern) == "*" || glob.Match(pattern, name) }

// scanBuckets limits a call to COUNT times this many buckets, since buckets may be empty.
const scanBuckets = 10

// Reply continues a scan from cursor and writes the reply. visit handles one bucket: it counts the elements in Seen,
// writes those that match, and counts the written strings in Sent. A zero Scan writes the empty reply of a finished
// scan, given a cursor of 0.
func (o *Scan) Reply(w *resp.Writer, cursor uint64, visit func(cursor uint64) (next uint64)) {
	if o.tag != 0 {
		o.replyKept(w, cursor, visit)
		return
	}
	o.ReplyAs(w, cursor, visit, func(cursor uint64) string { return strconv.FormatUint(cursor, 10) })
}

// ReplyAs is like Reply, but format turns the next cursor into text.
func (o *Scan) ReplyAs(w *resp.Writer, cursor uint64, visit func(uint64) uint64, format func(uint64) string) {
	mark := w.Later()
	for range min(o.Count, math.MaxInt64/scanBuckets) * scanBuckets {
		cursor = visit(cursor)
		if cursor == 0 || o.Seen >= o.Count {
			break
		}
	}
	// The cursor precedes the elements in the reply, but is known only now, so it is inserted afterwards.
	w.EndArray(mark, o.Sent)
	head := resp.Writer{Buf: make([]byte, 0, 64)}
	head.Array(2)
	head.BulkString(format(cursor))
	w.Insert(mark, head.Buf)
}

// ParseCursor parses a cursor like C's strtoull, which accepts leading whitespace, a sign and leading zeros, and wraps
// a negative number around. A negative number in canonical form, such as "-1", is refused.
func ParseCursor(b []byte) (uint64, bool) {
	if n, ok := integer.Parse(b); ok && n < 0 {
		return 0, false
	}
	for len(b) > 0 && (b[0] == ' ' || '\t' <= b[0] && b[0] <= '\r') {
		b = b[1:]
	}
	negative := len(b) > 0 && b[0] == '-'
	if len(b) > 0 && (b[0] == '+' || negative) {
		b = b[1:]
	}
	n, err := strconv.ParseUint(string(b), 10, 64)
	if negative {
		n = -n
	}
	return n, err == nil
}
