package rdb_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"testing"

	"valkey/store"
	"valkey/store/rdb"
	"valkey/store/streams"
)

const deadline = 4102444800000

func millis(n uint64) string { return string(binary.LittleEndian.AppendUint64(nil, n)) }

func number(n uint64) string { return string(binary.BigEndian.AppendUint64([]byte{0x81}, n)) }

func text(s string) string { return value(func(b *builder) { b.text(s) }) }

// triples is a listpack of (field, value, deadline) triples for the fields a, b and c.
var triples = text(listpackOf(
	"\x81a", "\x81x", "\xf4"+millis(deadline), "\x81b", "\x07", "\xf4"+millis(deadline+7), "\x81c", "\x81z", "\x00"))

const timedFields = "a=x@4102444800000 b=7@4102444800007 c=z@0"

// emptyStream has the last ID 5-1 and no group.
const emptyStream = "\x00\x00\x05\x01\x00\x00\x00\x00\x01\x00"

// redisForms are the types that Redis alone writes.
var redisForms = []struct {
	t     rdb.Type
	value string
}{
	{22, "\x03" + number(deadline) + "\x01a\x01x" + number(deadline+7) + "\x01b\xc0\x07" + "\x00\x01c\x01z"},
	{23, triples},
	{24, millis(deadline) + "\x03" + "\x01\x01a\x01x" + "\x08\x01b\xc0\x07" + "\x00\x01c\x01z"},
	{25, millis(deadline) + triples},
	{26, emptyStream + "\x3c\x02" + "\x01\x01p" + "\x01\x01m" + number(deadline) + "\x01" + "\x01\x00"},
}

const (
	optionalMeta = "\xf3\x01\x01\x83\x10\x00\x02\x07\x00" // key metadata of the class ABCD
	requiredMeta = "\xf3\x01\x00\x83\x10\x00\x02\x07\x00"
	vectorSetID  = "\x81\xbd\xe7\x2d\xa2\xbb\x1e\xb4\x00"
	pathHash     = "\x17\x04path\x01\x02/a\x01\x01f\x01v"
)

// restored stores the value in body, read as a payload of the given version.
func restored(t *testing.T, body string, version uint16) (store.Entry, error) {
	t.Helper()
	st, err := everyKind()
	if err != nil {
		t.Fatal(err)
	}
	p := binary.LittleEndian.AppendUint16([]byte(body), version)
	v, err := rdb.ReadPayload(append(p, make([]byte, 8)...), st.Kinds())
	if err != nil {
		return store.Entry{}, err
	}
	t.Cleanup(func() { st.DB(0).Flush(false) })
	st.DB(0).Flush(false)
	return v.Put(st.DB(0), []byte("k"), st.Hash([]byte("k")), store.NoExpire)
}

func fieldsOf(e store.Entry) string {
	var fields []string
	e.Kind().Walk(e.Value(), 0, math.MaxInt32, func(f store.Element) {
		fields = append(fields, fmt.Sprintf("%s=%s@%d", f.Key, f.Value, f.Num))
	})
	slices.Sort(fields)
	return strings.Join(fields, " ")
}

func TestTypesOfRedis(t *testing.T) {
	for _, f := range redisForms {
		e, err := restored(t, optionalMeta+string(rune(f.t))+f.value, 13)
		switch {
		case err != nil:
			t.Errorf("type %d: %v", f.t, err)
		case e.Type() == store.Hash:
			if got := fieldsOf(e); got != timedFields {
				t.Errorf("type %d has %s", f.t, got)
			}
		default:
			s := streams.Of(e.Value())
			id, ok := s.Recall([]byte("p"), []byte("m"), deadline)
			if !ok || id.Ms != deadline || s.Window().Seconds != 60 || s.LastID() != (streams.ID{Ms: 5, Seq: 1}) {
				t.Errorf("the stream ends at %v, has %+v and recalls %v", s.LastID(), s.Window(), id)
			}
		}
		damage(t, fileOf("REDIS0013", keyOf(f.t, f.value), keyOf(rdb.TypeString, "\x01x")))
	}
}

func TestTheVersionDecidesWhatATypeMeans(t *testing.T) {
	// For Valkey the deadline follows the field, for Redis a number precedes it.
	const either = "\x16\x01" + "\x01\x01\x01\x01\x02\x00\x00\x00\x00\x00\x00\x00"
	for version, want := range map[uint16]string{
		80: "\x01=\x01@2", 81: "\x01=\x01@2", 12: "\x01=\x02@1",
	} {
		if e, err := restored(t, either, version); err != nil || fieldsOf(e) != want {
			t.Errorf("version %d: %v, want %q", version, err, want)
		}
	}
}

func TestDeadlinesThatRedisCannotHaveWritten(t *testing.T) {
	for name, body := range map[string]string{
		"too late":       "\x16\x01" + number(1<<48) + "\x01f\x01v",
		"wraps round":    "\x18" + millis(5) + "\x01" + number(math.MaxUint64) + "\x01f\x01v",
		"late beginning": "\x18" + millis(math.MaxUint64) + "\x01\x02\x01f\x01v",
		"negative":       "\x17" + text(listpackOf("\x81f", "\x81v", "\xdf\xff")),
		"a text":         "\x17" + text(listpackOf("\x81f", "\x81v", "\x81x")),
		"missing":        "\x17" + text(listpackOf("\x81f", "\x81v")),
		"a field twice":  "\x16\x02\x00\x01f\x01v\x00\x01f\x01v",
		"no window":      "\x1a" + emptyStream + "\x00\x02\x00\x00\x00",
	} {
		if _, err := restored(t, body, 12); !errors.As(err, new(*rdb.CorruptError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAnExpiredFieldTwiceIsRefused(t *testing.T) {
	for _, second := range []uint64{1, 1 << 42} {
		body := "\x16\x02\x01f\x01v" + millis(1) + "\x01f\x01v" + millis(second)
		if _, err := restored(t, body, 80); !errors.As(err, new(*rdb.CorruptError)) {
			t.Errorf("with the deadlines 1 and %d: %v", second, err)
		}
	}
}

// TestALibraryOfOver4GiBIsNotCutShort declares lengths above 4 GiB whose low 32 bits match the bytes that follow, so
// that truncating a length would make the payload seem valid.
func TestALibraryOfOver4GiBIsNotCutShort(t *testing.T) {
	footer := string(make([]byte, 10))
	for _, body := range []string{"\xf5" + number(1<<32+4) + "code", "\xf5\xc3\x05" + number(1<<32+4) + "\x03code"} {
		if libraries, err := rdb.ReadFunctions([]byte(body + footer)); err == nil {
			t.Errorf("%q is read as %q", body, libraries)
		}
	}
}

// told reads a file and returns a listing of its keys, and of what was skipped or refused.
func told(t *testing.T, file []byte) string {
	t.Helper()
	st, err := everyKind()
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	rd := rdb.NewReader(bytes.NewReader(file), rdb.ReadOptions{
		Relaxed: true, Kinds: st.Kinds(), Skipped: func(what string) { lines = append(lines, "skips "+what) },
	})
	for {
		it, err := rd.Next()
		refusal, _ := errors.AsType[*rdb.UnsupportedError](err)
		switch {
		case errors.Is(err, io.EOF):
			return strings.Join(lines, "\n")
		case err != nil:
			lines = append(lines, strings.TrimSuffix(err.Error(), ", which this server cannot represent"))
			if refusal == nil || !refusal.Passed {
				return strings.Join(lines, "\n")
			}
		case it.Kind == rdb.ItemKey:
			lines = append(lines, string(it.Key))
		}
	}
}

func TestWhatCannotBeRepresentedIsNamed(t *testing.T) {
	const last = "\x00\x04last\x01v"
	for _, c := range []struct{ header, parts, want string }{
		{"REDIS0012", "\xf7" + vectorSetID + "\x02\x01\x05\x01x\x00", "skips data of the module type \"vectorset\"\nlast"},
		{"REDIS0013", optionalMeta, "skips optional key metadata of the module class \"ABCD\"\nlast"},
		{"REDIS0013", requiredMeta + "\x00\x01k\x01v",
			"key \"k\" in database 0 holds metadata of the module class \"ABCD\"\nlast"},
		{"REDIS0012", "\xfe\x03\x07\x02v\n" + vectorSetID + "\x02\x01\x00",
			"key \"v\\n\" in database 3 holds a value of the module type \"vectorset\", for which Redis ships no library: " +
				"build one from modules/vector-sets of Redis's source and name it in 'loadmodule', " +
				"or delete the key in Redis\nlast"},
		{"REDIS0015", "\x21\x01a\x00", "key \"a\" in database 0 holds a compressed bitmap (Redis 8.12)"},
		{"VALKEY081", pathHash, "key \"path\" in database 0 holds a path hash (Valkey 9.2)\nlast"},
		{"VALKEY081", "\xf2*2\r\n$5\r\nphdel\r\n$1\r\np\r\n", "key \"p\" in database 0 holds a path hash (Valkey 9.2)\nlast"},
		{"VALKEY081", "\xf3\x28" + strings.Repeat("j", 40) + "\x00", "last"},
		{"VCS\x02\x01\x00\x01", "", "the header of the compressed data is not one of Valkey 9.2: 56 43 53 02 01 00 01"},
	} {
		if got := told(t, fileOf(c.header, c.parts, last)); got != c.want {
			t.Errorf("%q: got\n%s\nwant\n%s", c.header+c.parts, got, c.want)
		}
	}
}
