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

// Scan is what the words after the cursor of SCAN and its kin say.
type Scan struct {
	Pattern []byte // nil matches all
	Count   int64
	Typed   bool
	Type    store.Type
	Bare    bool // NOVALUES, NOSCORES
	Slot    int  // SLOT; the caller makes it negative before Parse

	// OpaqueType finds the type of a library; a scan of keys sets it before Parse.
	OpaqueType func(name string) store.OpaqueType
	opaque     store.OpaqueType // that TYPE names, if any

	tag uint64 // The cursors of a kept session carry it. It is 0 for other clients.

	Seen int64 // what was looked at, selected or not
	Sent int   // strings of the reply
}

// ScanOf is what is scanned; it decides which words there are beside MATCH and COUNT.
type ScanOf uint8

// What is scanned: keys have TYPE, a hash NOVALUES, a sorted set NOSCORES, a cluster's keys TYPE and SLOT.
const (
	OfKeys ScanOf = iota
	OfHash
	OfSet
	OfZSet
	OfCluster
)

// Parse reads the words from argument i to the end.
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

// Selects counts a key as seen and reports whether it has the type and the name that are asked for.
func (o *Scan) Selects(en store.Entry) bool {
	o.Seen++
	return (!o.Typed || o.hasType(en)) && o.Matches(en.Key())
}

func (o *Scan) hasType(en store.Entry) bool {
	return en.Type() == o.Type && (o.Type != store.Opaque || en.Opaque().Type == o.opaque)
}

// Matches reports whether a name is selected.
func (o *Scan) Matches(name []byte) bool { return o.Pattern == nil || Matches(o.Pattern, name) }

// Matches is glob.Match with a short cut for the pattern that most callers give.
func Matches(pattern, name []byte) bool { return string(pattern) == "*" || glob.Match(pattern, name) }

// scanBuckets bounds how many buckets, which may be empty, a call visits for each element that it is to look at.
const scanBuckets = 10

// Reply answers a scan that goes on from a cursor. visit goes through one bucket: it counts in Seen what is there,
// writes what is selected, and counts that in Sent. The reply of a zero Scan is that of a walk that has ended.
func (o *Scan) Reply(w *resp.Writer, cursor uint64, visit func(cursor uint64) (next uint64)) {
	if o.tag != 0 {
		o.replyKept(w, cursor, visit)
		return
	}
	o.ReplyAs(w, cursor, visit, func(cursor uint64) string { return strconv.FormatUint(cursor, 10) })
}

// ReplyAs is Reply with a cursor that is not written as a number.
func (o *Scan) ReplyAs(w *resp.Writer, cursor uint64, visit func(uint64) uint64, format func(uint64) string) {
	mark := w.Later()
	for range min(o.Count, math.MaxInt64/scanBuckets) * scanBuckets {
		cursor = visit(cursor)
		if cursor == 0 || o.Seen >= o.Count {
			break
		}
	}
	w.EndArray(mark, o.Sent) // the cursor, which is known only now, stands before it
	head := resp.Writer{Buf: make([]byte, 0, 64)}
	head.Array(2)
	head.BulkString(format(cursor))
	w.Insert(mark, head.Buf)
}

// ParseCursor reads a cursor as C's strtoull does, which lets blanks, a sign and leading zeros pass and takes a
// negative number as its complement; but a negative number in plain form is refused first.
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
