package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"
)

// entryVersion is the newest entry format that this ledger reads. It may be raised only together with a rule by which
// all members of a group begin to read the new format at the same index; until then all members refuse a newer entry.
const entryVersion = 1

// ErrNewer marks an entry of a newer version than this ledger reads: some member runs a newer program.
var ErrNewer = errors.New("the entry is of a newer version")

// Errors for bytes that do not decode as an entry. Callers see them as the reason why the entry was refused.
var (
	errDamaged = errors.New("the entry is damaged")
	errLarge   = errors.New("the entry is larger than the limit")
)

// codec either encodes or decodes, depending on reading. Each record lists its fields once, in a code method that
// serves both directions, so that encoder and decoder cannot disagree.
type codec struct {
	buf     []byte
	reading bool
	// bad is set once the input has turned out to be malformed.
	bad bool
	// list is the maximum length of a decoded list.
	list int
}

// Encode serializes records as one log entry.
func Encode(records ...Record) []byte {
	c := &codec{list: listMax}
	c.buf = append(c.buf, entryVersion)
	n := uint64(len(records))
	c.uint(&n)
	for _, r := range records {
		k := uint64(r.kind())
		c.uint(&k)
		r.code(c)
	}
	return c.buf
}

// Decode parses a log entry into its records. It fails for an entry that is damaged, too large or of a newer version.
func Decode(data []byte) ([]Record, error) {
	switch {
	case len(data) > entryBytesMax:
		return nil, errLarge
	case len(data) == 0:
		return nil, errDamaged
	case data[0] > entryVersion:
		return nil, fmt.Errorf("%w: %d, this one reads %d", ErrNewer, data[0], entryVersion)
	case data[0] == 0:
		return nil, errDamaged
	}
	c := &codec{buf: data[1:], reading: true, list: listMax}
	n := c.length(0, recordsMax)
	records := make([]Record, 0, n)
	for range n {
		var k uint64
		c.uint(&k)
		r := blank(kind(k))
		if c.bad || r == nil {
			return nil, errDamaged
		}
		r.code(c)
		records = append(records, r)
	}
	if c.bad || len(c.buf) != 0 || n == 0 || n > 1 && slices.ContainsFunc(records, needsNoLevel) {
		return nil, errDamaged
	}
	return records, nil
}

func (c *codec) uint(v *uint64) {
	if !c.reading {
		c.buf = binary.AppendUvarint(c.buf, *v)
		return
	}
	x, n := binary.Uvarint(c.buf)
	if n <= 0 {
		c.bad, c.buf = true, nil
		return
	}
	*v, c.buf = x, c.buf[n:]
}

// length encodes the count v, or decodes a count of at most limit, and returns it. A decoded count may not exceed the
// remaining bytes either, so that a forged entry cannot cause an allocation out of proportion to its size.
func (c *codec) length(v, limit int) int {
	n := uint64(v)
	c.uint(&n)
	if c.reading && (n > uint64(limit) || n > uint64(len(c.buf))) {
		c.bad, c.buf = true, nil
		return 0
	}
	return int(n)
}

func (c *codec) text(s *string) {
	n := c.length(len(*s), nameBytesMax)
	if !c.reading {
		c.buf = append(c.buf, *s...)
		return
	}
	*s, c.buf = string(c.buf[:n]), c.buf[n:]
}

func (c *codec) int(v *int) {
	u := uint64(*v)
	c.uint(&u)
	if *v = int(u); *v < 0 {
		c.bad = true
	}
}

func (c *codec) epoch(v *Epoch) { c.uint((*uint64)(v)) }

func (c *codec) duration(v *time.Duration) {
	u := uint64(*v)
	c.uint(&u)
	*v = time.Duration(u)
}

func (c *codec) bool(v *bool) {
	var u uint64
	if *v {
		u = 1
	}
	c.uint(&u)
	*v = u == 1
	c.bad = c.bad || u > 1
}

// small encodes or decodes an enumeration value, which must be below limit.
func small[T ~uint8](c *codec, v *T, limit T) {
	u := uint64(*v)
	c.uint(&u)
	if u >= uint64(limit) {
		c.bad, u = true, 0
	}
	*v = T(u)
}

func (c *codec) addr(a *Addr) {
	c.text(&a.Host)
	c.int(&a.Port)
	c.bad = c.bad || a.Port > 65535
}

func (c *codec) ref(r *Ref) {
	c.text(&r.Name)
	c.uint(&r.Incarnation)
}

// each encodes or decodes a list, calling item for each element.
func each[T any](c *codec, list *[]T, item func(*T)) {
	n := c.length(len(*list), c.list)
	if c.reading {
		*list = make([]T, n)
		if n == 0 {
			*list = nil
		}
	}
	for i := range *list {
		item(&(*list)[i])
	}
}

func (c *codec) seen(s *Seen) {
	c.addr(&s.Addr)
	c.int(&s.History)
	c.int(&s.Priority)
	c.uint(&s.Offset)
	c.text(&s.RunID)
	c.text(&s.Excluded)
}

func (r *Watch) code(c *codec) {
	c.text(&r.Name)
	c.addr(&r.Addr)
	c.epoch(&r.ConfigEpoch)
}

func (r *Unwatch) code(c *codec) {
	c.ref(&r.Ref)
	each(c, &r.Absent, c.text)
}

func (r *Forget) code(c *codec)   { c.text(&r.Member) }
func (r *Withdraw) code(c *codec) { c.ref(&r.Ref) }
func (r *Up) code(c *codec)       { c.ref(&r.Ref) }

func (r *Report) code(c *codec) {
	c.ref(&r.Ref)
	c.addr(&r.Addr)
	c.text(&r.Reason)
	c.duration(&r.Silence)
}

func (r *Down) code(c *codec) {
	c.ref(&r.Ref)
	c.int(&r.Quorum)
	each(c, &r.Counted, c.text)
}

// targetFollows is a flag in the encoded kind of an Intent, set if a target address follows. Without a target the
// record has the encoding that level 1 reads.
const targetFollows Kind = 1 << 2

func (r *Intent) code(c *codec) {
	tag := r.Kind
	if r.Target != (Addr{}) {
		tag |= targetFollows
	}
	c.ref(&r.Ref)
	small(c, &tag, (Forced|targetFollows)+1)
	c.epoch(&r.EpochSeen)
	r.Kind = tag &^ targetFollows
	if tag&targetFollows != 0 {
		c.addr(&r.Target)
		c.bad = c.bad || r.Target.Host == "" || r.Target.Port == 0
	}
}

func (r *Takeover) code(c *codec) {
	c.ref(&r.Ref)
	c.uint(&r.Fence)
	c.text(&r.Why)
}

func (r *Candidate) code(c *codec) {
	c.ref(&r.Ref)
	c.uint(&r.Fence)
	c.addr(&r.Addr)
	c.text(&r.RunID)
	small(c, &r.Way, Switchover+1)
	each(c, &r.Considered, c.seen)
}

func (r *Fallback) code(c *codec) {
	c.ref(&r.Ref)
	c.uint(&r.Fence)
	c.text(&r.Why)
}

func (r *Promoted) code(c *codec) {
	c.ref(&r.Ref)
	c.uint(&r.Fence)
}

func (r *Abort) code(c *codec) {
	c.ref(&r.Ref)
	c.uint(&r.Fence)
	c.text(&r.Why)
	each(c, &r.Considered, c.seen)
}

func (r *End) code(c *codec) {
	c.ref(&r.Ref)
	c.uint(&r.Fence)
	c.bool(&r.TimedOut)
}

func (r *Lineage) code(c *codec) {
	c.ref(&r.Ref)
	c.addr(&r.Addr)
	c.text(&r.ID)
}

func (r *Upgrade) code(c *codec) { c.int(&r.Level) }

func (r *Synced) code(c *codec) {
	c.ref(&r.Ref)
	c.addr(&r.Addr)
	c.text(&r.RunID)
	c.bool(&r.Durable)
	each(c, &r.Replicas, c.copy)
}

func (c *codec) copy(v *Copy) {
	c.addr(&v.Addr)
	c.text(&v.RunID)
}
