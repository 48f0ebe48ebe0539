package debug

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"valkey/configs"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/index"
	"valkey/store/rdb"
)

// object shows how a value is stored, on one line of name:value pairs.
func object(c *engine.Call) error {
	en := raw(c, c.Argv[2])
	if !en.Exists() {
		return engine.ErrNoKey
	}
	b := fmt.Appendf(nil, "Value at:%p refcount:1 encoding:%s", en.Key(), en.Encoding())
	fast := len(c.Argv) > 3 && c.Is(3, "fast")
	if !fast {
		b = fmt.Appendf(b, " serializedlength:%d", serializedLen(en))
	}
	if usesLFU(c) {
		b = fmt.Appendf(b, " lfu_freq:%d lfu_access_time_minutes:%d", en.Freq(), c.Wall().Seconds()/60&math.MaxUint16)
	} else {
		b = fmt.Appendf(b, " lru:%d lru_seconds_idle:%d", lastAccess(c, en)&(1<<24-1), en.Idle())
	}
	c.Reply.Simple(string(b) + shape(en, fast))
	return nil
}

// lastAccess returns the Unix time of an entry's last use under LRU. Idle counts the monotonic clock's seconds, which
// begin apart from the wall clock's, so the result is steady only if measured from the start of one of them.
func lastAccess(c *engine.Call, en store.Entry) int64 {
	startOfSecond := c.Now() / 1000 * 1000
	return c.Front.Clocks().WallOf(startOfSecond).Seconds() - int64(en.Idle())
}

func usesLFU(c *engine.Call) bool {
	return c.Config.MaxmemoryPolicy == configs.PolicyAllkeysLFU || c.Config.MaxmemoryPolicy == configs.PolicyVolatileLFU
}

// serializedLen returns the uncompressed length of a value in an RDB file. A string that holds a small integer uses the
// shortest integer encoding; any other string takes a length prefix and its bytes.
func serializedLen(en store.Entry) int {
	if en.Type() != store.String {
		return rdb.SerializedLen(en)
	}
	if n, ok := en.Int(); ok {
		switch {
		case n == int64(int8(n)):
			return 2
		case n == int64(int16(n)):
			return 3
		case n == int64(int32(n)):
			return 5
		}
	}
	switch n := en.Len(); {
	case n < 1<<6:
		return 1 + n
	case n < 1<<14:
		return 2 + n
	case n <= math.MaxUint32:
		return 5 + n
	default:
		return 9 + n
	}
}

// tableStats handles DEBUG HTSTATS: it describes a database's two hash tables, for all keys and for keys with a TTL.
func tableStats(c *engine.Call) error {
	n, err := c.Int(2)
	if err != nil {
		return err
	}
	if n < 0 || n >= int64(c.Store.Databases()) {
		return errDatabase
	}
	full := len(c.Argv) > 3 && c.Is(3, "full")
	keys, volatile := c.Store.DB(int(n)).Stats(full)
	c.Reply.Verbatim("txt", "[Dictionary HT]\n"+describe(keys, full)+"[Expires HT]\n"+describe(volatile, full))
	return nil
}

func describe(s index.Stats, full bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Hash table 0 stats (main hash table):\n table size: %d\n number of entries: %d\n"+
		" rehashing index: -1\n", s.Capacity, s.Entries)
	if !full {
		return b.String()
	}
	fmt.Fprintf(&b, " top-level buckets: %d\n child buckets: %d\n longest chain, in entries: %d\n"+
		" chains by their entries:\n", s.Buckets, s.Overflow, s.Longest)
	for n, count := range s.Histogram {
		if count > 0 {
			fmt.Fprintf(&b, "   %d: %d (%.2f%%)\n", n, count, 100*float64(count)/float64(s.Buckets))
		}
	}
	return b.String()
}

// valueTableStats handles DEBUG HTSTATS-KEY. No type reports hash table statistics, so it always returns an error.
func valueTableStats(c *engine.Call) error {
	if !raw(c, c.Argv[2]).Exists() {
		return engine.ErrNoKey
	}
	return errNoTable
}

// populate handles DEBUG POPULATE, which creates many string keys. Clients that watch the keys are notified, but the
// keys are not replicated and do not add to the count of changes.
func populate(c *engine.Call) error {
	count, err := positive(c, 2)
	if err != nil {
		return err
	}
	prefix, size := "key", int64(0)
	if len(c.Argv) > 3 {
		prefix = string(c.Argv[3])
	}
	if len(c.Argv) > 4 {
		if size, err = positive(c, 4); err != nil {
			return err
		}
	}
	if size > c.Config.ProtoMaxBulkLen {
		return engine.ErrTooBigString
	}
	name := []byte(nil)
	value := []byte(nil)
	padded := make([]byte, size)
	c.Server.Effects.NoteGap()
	for i := range count {
		name = strconv.AppendInt(append(append(name[:0], prefix...), ':'), i, 10)
		w := c.WriteAsIs(c.DynamicKey(name))
		if w.Exists() {
			continue
		}
		value = strconv.AppendInt(append(value[:0], "value:"...), i, 10)
		text := value
		if size > 0 {
			clear(padded)
			copy(padded, value)
			text = padded
		}
		w.SetString(text, store.NoExpire)
		w.Also(0, "")
		c.KeepPace()
	}
	c.NoEffect()
	c.Reply.OK()
	return nil
}

func positive(c *engine.Call, i int) (int64, error) {
	n, ok := integer.Parse(c.Argv[i])
	if !ok || n < 0 {
		return 0, engine.ErrNotPositive
	}
	return n, nil
}
