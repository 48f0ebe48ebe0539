package rdb_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"valkey/store/envelope"
	"valkey/store/rdb"
	"valkey/store/streams"
)

// Template 5 has the fields 7, age and name, and all hashes below give them the values x, 42 and ann.
const (
	templateNames   = "\x03\xc0\x07\x03age\x04name"
	template        = "\xf2\x05" + templateNames
	templateStrings = "\x01x\xc0\x2a\x03ann"
	templateFields  = "7=x@0 age=42@0 name=ann@0"
)

var (
	packedNames  = "\x00" + text(listpackOf("\x07", "\x83age", "\x84name"))
	packedValues = text(listpackOf("\x05", "\x81x", "\x2a", "\x83ann"))

	templateHashes = []string{
		keyOf(29, packedNames+packedValues), keyOf(29, "\x01"+templateNames+packedValues), keyOf(30, packedValues),
		keyOf(31, packedNames+templateStrings), keyOf(31, "\x01"+templateNames+templateStrings),
		keyOf(32, "\x05"+templateStrings),
	}
)

func TestHashesWithTemplates(t *testing.T) {
	st, err := everyKind()
	if err != nil {
		t.Fatal(err)
	}
	for _, hash := range templateHashes {
		file := fileOf("REDIS0015", "\xf2\x00\x01\x01f", template, hash, keyOf(rdb.TypeString, "\x01x"))
		it, err := rdb.NewReader(bytes.NewReader(file), rdb.ReadOptions{Kinds: st.Kinds()}).Next()
		if err != nil {
			t.Fatalf("%q: %v", hash, err)
		}
		e, err := it.Put(st.DB(0), st.Hash(it.Key))
		if err != nil || fieldsOf(e) != templateFields {
			t.Errorf("%q: %v", hash, err)
		}
		st.DB(0).Flush(false)
		damage(t, file)
	}
}

func TestTemplatesThatCannotBe(t *testing.T) {
	for name, parts := range map[string]string{
		"defined twice":    template + template,
		"without a field":  "\xf2\x05\x00",
		"not defined":      keyOf(30, packedValues),
		"another id":       template + keyOf(32, "\x06"+templateStrings),
		"no id":            template + keyOf(30, text(listpackOf("\x81x"))),
		"no value":         template + keyOf(30, text(listpackOf("\x05"))),
		"a value too many": template + keyOf(30, text(listpackOf("\x05", "\x01", "\x02", "\x03", "\x04"))),
		"a field twice":    keyOf(31, "\x01\x02\x01f\x01f\x01v\x01v"),
		"no names":         keyOf(31, "\x01\x00"),
		"a name twice":     "\xf2\x05\x02\x01f\x01f",
		"an empty list":    template + keyOf(30, text(listpackOf())),
		"unknown layout":   keyOf(31, "\x02"+templateNames+templateStrings),
	} {
		if _, err := walk(t, fileOf("REDIS0015", parts)); !errors.As(err, new(*rdb.CorruptError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A listpack that repeats one element many times compresses to a few kilobytes, and must not cost much memory to read.
func TestRepetitionsInTemplatesTakeNoMemory(t *testing.T) {
	const elements = 1 << 18
	pack := binary.LittleEndian.AppendUint32(nil, 2*elements+7)
	pack = append(pack, "\xff\xff"+strings.Repeat("\x05\x01", elements)+"\xff"...)
	fives := string(binary.BigEndian.AppendUint32([]byte{0x80}, uint32(len(pack)))) + string(pack)
	for name, parts := range map[string]string{
		"names":              keyOf(29, "\x00"+fives+packedValues),
		"values":             keyOf(29, packedNames+fives),
		"values after an id": template + keyOf(30, fives),
		"a definition":       "\xf2\x05\x80\x00\x08\x00\x00" + strings.Repeat("\x00", 2*elements),
	} {
		file := fileOf("REDIS0015", parts)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := walk(t, file)
		runtime.ReadMemStats(&after)
		if !errors.As(err, new(*rdb.CorruptError)) {
			t.Errorf("%s: %v", name, err)
		}
		if taken := after.TotalAlloc - before.TotalAlloc; taken > 16*uint64(len(file)) {
			t.Errorf("%s: %d bytes are allocated for a file of %d", name, taken, len(file))
		}
	}
}

func TestOnlyNewerRedisMayLeaveAPayloadUnsummed(t *testing.T) {
	for version, want := range map[uint16]bool{11: false, 13: false, 15: true, 17: true, 80: false, 81: false} {
		p := append(binary.LittleEndian.AppendUint16([]byte("\x00\x01v"), version), make([]byte, 8)...)
		_, sound := rdb.PayloadFooter(p)
		var err error
		for _, err = range rdb.PayloadPieces(p, nil, false, nil) {
			continue
		}
		if sound != want || (err == nil) != want {
			t.Errorf("version %d: sound %v, in pieces %v", version, sound, err)
		}
		p[len(p)-1] = 1
		if _, sound := rdb.PayloadFooter(p); sound {
			t.Errorf("version %d: a wrong checksum passes", version)
		}
	}
}

func rawID(ms uint64) string { return string(binary.BigEndian.AppendUint64(nil, ms)) + millis(0) }

// releasing returns a Redis 8.8 stream whose group has 1-0, 2-0 and 3-0 pending. Its consumer owns the first.
func releasing(consumer string, released ...uint64) string {
	s := strings.TrimSuffix(emptyStream, "\x00") + "\x01\x01g\x03\x00\x03" + "\x03"
	for ms := range uint64(3) {
		s += rawID(ms+1) + millis(0) + "\x02"
	}
	s += "\x01" + text(consumer) + millis(9) + millis(9) + "\x01" + rawID(1) + string(rune(len(released)))
	for _, ms := range released {
		s += rawID(ms)
	}
	return s + "\x3c\x02\x00\x00\x00"
}

func TestReleasedEntriesGoToNobody(t *testing.T) {
	for consumer, want := range map[string]string{"c": `"c" "" "" `, streams.ReleasedName: `"" "" "" `} {
		e, err := restored(t, "\x1b"+releasing(consumer, 3, 2), 14)
		if err != nil {
			t.Fatal(err)
		}
		g, _ := streams.Of(e.Value()).Group([]byte("g"))
		owners := ""
		g.Each(streams.ID{}, func(p streams.Pending) bool {
			owners += fmt.Sprintf("%q ", g.Owner(p).Name())
			return p.Count == 2
		})
		if owners != want {
			t.Errorf("the owners are %s, want %s", owners, want)
		}
	}
	for _, released := range [][]uint64{{2}, {2, 3, 3}, {1, 2, 3}, {2, 3, 4}} {
		if _, err := restored(t, "\x1b"+releasing("c", released...), 14); !errors.As(err, new(*rdb.CorruptError)) {
			t.Errorf("released %v: %v", released, err)
		}
	}
	damage(t, fileOf("REDIS0014", keyOf(27, releasing("c", 3, 2)), keyOf(rdb.TypeString, "\x01x")))
}

const embedded = "\xf2*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$4\r\na\r\nb\r\n"

func TestCommandsBetweenKeys(t *testing.T) {
	next := func(parts string, o rdb.ReadOptions) (rdb.Item, error) {
		rd := rdb.NewReader(bytes.NewReader(fileOf("VALKEY081", "\xfe\x02", parts)), o)
		if _, err := rd.Next(); err != nil {
			t.Fatal(err)
		}
		return rd.Next()
	}
	it, err := next(embedded, rdb.ReadOptions{Commands: true})
	if got := fmt.Sprintf("%q", it.Argv); err != nil || it.DB != 2 || got != `["SET" "k" "a\r\nb"]` {
		t.Errorf("%s in database %d: %v", got, it.DB, err)
	}
	if _, err := next(embedded, rdb.ReadOptions{}); !errors.Is(err, rdb.ErrCommands) {
		t.Errorf("for a caller that runs none: %v", err)
	}
	for _, bad := range []string{
		"*0\r\n", "*-1\r\n", "+OK\r\n", "\r\n", "*1\r\n:1\r\n", "*1\r\n$1\r\nab\r\n", "*1\r\n$9223372036854775807\r\n",
		"*" + strings.Repeat("1", 30),
	} {
		if _, err := next("\xf2"+bad, rdb.ReadOptions{Commands: true}); !errors.As(err, new(*rdb.CorruptError)) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

func TestACompressedFileIsRead(t *testing.T) {
	s := newStore(t)
	fill(s, rand.New(rand.NewPCG(1, 2)), 300)
	for _, codec := range []envelope.Codec{envelope.LZ4, envelope.Zstd} {
		file := save(t, s, rdb.SealOptions{Version: rdb.V80, Codec: codec, Checksum: true}, rdb.AgingNone)
		to := newStore(t)
		rd, _, err := load(bytes.NewReader(file), to, rdb.ReadOptions{})
		if err != nil || rd.Codec() != codec || rd.Consumed() != int64(len(file)) || !rdb.IsSnapshot(file[:6]) {
			t.Fatalf("%s: %v", codec, err)
		}
		equal(t, s, to, false)
	}
}

func enveloped(t testing.TB, codec envelope.Codec, file []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w := envelope.NewWriter(&b, codec, envelope.Snapshot)
	if _, err := w.Write(file); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// Valkey leaves the RDB checksum zero in a compressed file, so the compression frame's own checks must detect damage.
func TestTheFrameOfACompressedFileIsChecked(t *testing.T) {
	plain := fileOf("VALKEY081", keyOf(rdb.TypeString, "\x05value"))
	for _, codec := range []envelope.Codec{envelope.LZ4, envelope.Zstd} {
		file := enveloped(t, codec, plain)
		if _, err := walk(t, file); err != nil {
			t.Fatal(err)
		}
		for name, bad := range map[string][]byte{
			"another value":      bytes.Replace(file, []byte("value"), []byte("valid"), 1),
			"more in the frame":  enveloped(t, codec, append(bytes.Clone(plain), 0)),
			"more behind it":     append(bytes.Clone(file), "*1\r\n$4\r\nPING\r\n"...),
			"a second one there": append(bytes.Clone(file), file[7:]...),
		} {
			if _, err := walk(t, bad); !errors.As(err, new(*rdb.CorruptError)) {
				t.Errorf("%s, %s: %v", codec, name, err)
			}
		}
		for n := range file {
			if _, err := walk(t, file[:n]); !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%s, %d of %d bytes: %v", codec, n, len(file), err)
			}
		}
		file[4] = 3
		if _, err := walk(t, file); !rdb.Refused(err) {
			t.Errorf("an unknown codec: %v", err)
		}
	}
}

// FuzzNewerForms reads what follows the header in files of Redis 8.12 and Valkey 9.2.
func FuzzNewerForms(f *testing.F) {
	for _, hash := range templateHashes {
		f.Add(template + hash)
	}
	for _, lacked := range lackedValues {
		f.Add(lacked.parts)
	}
	f.Add(keyOf(27, releasing("c", 3, 2)))
	f.Add(embedded)
	f.Fuzz(func(t *testing.T, parts string) {
		checkError(t, fileOf("REDIS0017", parts))
		checkError(t, fileOf("VALKEY081", parts))
	})
}

// lackedValues are keys of Redis 8.12 that this server cannot represent.
var lackedValues = []struct{ parts, feature string }{
	{keyOf(28, "\x04\x01\x09"+"\x00\x00\x01s"+"\x01\x01"+millis(1)+"\x02\x02"+millis(2)+"\x09\x03\x01s"),
		"an array (Redis 8.8)"},
	{keyOf(28, "\x01\x00"+"\x00\x00\x01s"), "an array (Redis 8.8)"},
	{keyOf(33, "\x20\x04bits"), "a compressed bitmap (Redis 8.12)"},
	{keyOf(34, millis(deadline)+text(listpackOf("\x81m", "\x00"))), "a set whose members expire (Redis 8.12)"},
	{keyOf(35, millis(deadline)+"\x02\x01\x01m\x00\x01n"), "a set whose members expire (Redis 8.12)"},
	{keyOf(36, number(deadline)), "a GCRA rate limiter"},
	{"\xfc" + millis(deadline) + "\xf1" + keyOf(0, "\x01v"), "an exemption from eviction (BLESS of Redis 8.12)"},
}

func TestTheKeyBehindALackedValueIsFound(t *testing.T) {
	for _, c := range lackedValues {
		want := `key "key" in database 0 holds ` + c.feature + "\nlast"
		if got := told(t, fileOf("REDIS0017", c.parts, "\x00\x04last\x01v")); got != want {
			t.Errorf("%q: %s", c.parts, got)
		}
	}
}
