package rdb_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"valkey/store"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

// builder hand-encodes values in any of the RDB forms, old or current.
type builder struct{ bytes.Buffer }

func (b *builder) len(n int) *builder {
	switch {
	case n < 64:
		b.WriteByte(byte(n))
	case n < 1<<14:
		b.Write([]byte{0x40 | byte(n>>8), byte(n)})
	default:
		b.WriteByte(0x80)
		b.Write(binary.BigEndian.AppendUint32(nil, uint32(n)))
	}
	return b
}

func (b *builder) text(s string) *builder {
	b.len(len(s)).WriteString(s)
	return b
}

func (b *builder) raw(p ...byte) *builder {
	b.Write(p)
	return b
}

func (b *builder) zeros(n int) *builder { return b.raw(make([]byte, n)...) }

// value returns a value's bytes.
func value(build func(b *builder)) string {
	var b builder
	build(&b)
	return b.String()
}

// listpack returns a listpack of small numbers and strings.
func listpack(elements ...string) string {
	body := ""
	for _, e := range elements {
		var head string
		switch {
		case len(e) == 1 && e[0] < 128:
			head, e = e, ""
		case len(e) < 64:
			head = string([]byte{0x80 | byte(len(e))})
		case len(e) < 1<<12:
			head = string([]byte{0xe0 | byte(len(e)>>8), byte(len(e))})
		default:
			head = "\xf0" + string(binary.LittleEndian.AppendUint32(nil, uint32(len(e))))
		}
		n := len(head) + len(e)
		back := string([]byte{byte(n)})
		if n > 127 {
			back = string([]byte{byte(n >> 7), byte(n&127) | 128})
		}
		if n > 1<<14 {
			back = string([]byte{byte(n >> 14), byte(n>>7&127) | 128, byte(n&127) | 128})
		}
		body += head + e + back
	}
	out := binary.LittleEndian.AppendUint32(nil, uint32(len(body)+7))
	out = binary.LittleEndian.AppendUint16(out, uint16(len(elements)))
	return string(out) + body + "\xff"
}

// ziplist returns a ziplist of elements that already include their encoding bytes.
func ziplist(elements ...string) string {
	body := ""
	last := 10
	before := 0
	for _, e := range elements {
		last = 10 + len(body)
		one := string([]byte{byte(before)}) + e
		if before > 253 {
			one = "\xfe" + string(binary.LittleEndian.AppendUint32(nil, uint32(before))) + e
		}
		body += one
		before = len(one)
	}
	out := binary.LittleEndian.AppendUint32(nil, uint32(len(body)+11))
	out = binary.LittleEndian.AppendUint32(out, uint32(last))
	out = binary.LittleEndian.AppendUint16(out, uint16(len(elements)))
	return string(out) + body + "\xff"
}

func intset(width int, numbers ...int64) string {
	out := binary.LittleEndian.AppendUint32(nil, uint32(width))
	out = binary.LittleEndian.AppendUint32(out, uint32(len(numbers)))
	for _, n := range numbers {
		out = append(out, binary.LittleEndian.AppendUint64(nil, uint64(n))[:width]...)
	}
	return string(out)
}

var longText = strings.Repeat("long", 100)

// forms has a sample value of every RDB type, with its number of elements. The stream types are tested in package
// streams.
var forms = []struct {
	t        rdb.Type
	value    string
	elements int
}{
	{rdb.TypeList, value(func(b *builder) { b.len(2).text("a").raw(0xc0, 5) }), 2},
	{rdb.TypeSet, value(func(b *builder) { b.len(1).text("a") }), 1},
	{rdb.TypeZSet, value(func(b *builder) {
		b.len(3).text("a").raw(3).raw([]byte("1.5")...).text("b").raw(254).text("c").raw(255)
	}), 3},
	{rdb.TypeZSet2, value(func(b *builder) { b.len(1).text("a").zeros(8) }), 1},
	{rdb.TypeHash, value(func(b *builder) { b.len(1).text("f").text(longText) }), 1},
	{rdb.TypeHash2, value(func(b *builder) { b.len(1).text("f").text("v").zeros(8) }), 1},
	{rdb.TypeModule2, value(func(b *builder) {
		b.raw(0x81).zeros(8).len(1).len(5).len(2).len(5).len(3).zeros(4).len(4).zeros(8).len(5).text("data").len(0)
	}), 1},
	{rdb.TypeHashZipmap, value(func(b *builder) {
		b.text("\x02\x01f\x01\x00v\x02f2\xfe" + "\x90\x01\x00\x00\x02" + longText + "xx\xff")
	}), 2},
	{rdb.TypeListZiplist, value(func(b *builder) {
		b.text(ziplist("\x05hello", "\x41\x90"+longText, "\x80\x00\x00\x01\x90"+longText, "\xc0\x00\x01", "\xd0abcd",
			"\xe0abcdefgh", "\xf0abc", "\xfe\x05", "\xf3"))
	}), 9},
	{rdb.TypeListZiplist, value(func(b *builder) { b.text(ziplist()) }), 0},
	{rdb.TypeSetIntset, value(func(b *builder) { b.text(intset(2, -5, 0, 7)) }), 3},
	{rdb.TypeSetIntset, value(func(b *builder) { b.text(intset(4, -5, 1<<20)) }), 2},
	{rdb.TypeSetIntset, value(func(b *builder) { b.text(intset(8, -1<<60, 1<<60)) }), 2},
	{rdb.TypeZSetZiplist, value(func(b *builder) { b.text(ziplist("\x01a", "\xf2")) }), 1},
	{rdb.TypeHashZiplist, value(func(b *builder) { b.text(ziplist("\x01a", "\xf2", "\x01b", "\xf3")) }), 2},
	{rdb.TypeListQuicklist, value(func(b *builder) { b.len(2).text(ziplist("\x01a")).text(ziplist("\xf2", "\xf3")) }), 3},
	{rdb.TypeListQuicklist2, value(func(b *builder) {
		b.len(2).len(1).text("plain").len(2).text(listpack("a", longText))
	}), 3},
	{rdb.TypeHashListpack, value(func(b *builder) {
		b.text(listpack("f", "v", longText, strings.Repeat(longText, 50)))
	}), 2},
	{rdb.TypeZSetListpack, value(func(b *builder) { b.text(listpack("f", "1")) }), 1},
	{rdb.TypeSetListpack, value(func(b *builder) { b.text(listpack("text", "more")) }), 2},
}

// fileOf returns a file without a checksum, made of header and the already encoded parts.
func fileOf(header string, parts ...string) []byte {
	return []byte(header + strings.Join(parts, "") + "\xff" + strings.Repeat("\x00", 8))
}

func keyOf(t rdb.Type, value string) string { return string([]byte{byte(t)}) + "\x03key" + value }

// walk loads each value of an RDB file, replacing the previous one in the store, and returns the sizes of their
// elements.
func walk(t *testing.T, file []byte) (sizes [][]int, err error) {
	t.Helper()
	st, err := everyKind()
	if err != nil {
		t.Fatal(err)
	}
	rd := rdb.NewReader(bytes.NewReader(file), rdb.ReadOptions{Kinds: st.Kinds()})
	for {
		it, err := rd.Next()
		if errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return sizes, nil
		}
		if refusal, ok := errors.AsType[*rdb.UnsupportedError](err); ok && refusal.Passed {
			sizes = append(sizes, []int{0})
			continue
		}
		var e store.Entry
		if err == nil && it.Kind == rdb.ItemKey {
			e, err = it.Put(st.DB(0), st.Hash(it.Key))
		}
		if err != nil {
			return sizes, err
		}
		if !e.Exists() {
			continue
		}
		of := []int{0}
		if e.Type() != store.String {
			of = nil
			e.Kind().Walk(e.Value(), 0, 1000, func(e store.Element) { of = append(of, len(e.Key)+len(e.Value)) })
		}
		sizes = append(sizes, of)
		st.DB(0).Remove(e)
	}
}

// everyKind returns a shared store that supports every value type, into which the helper walk loads values.
var everyKind = sync.OnceValues(func() (*store.Store, error) {
	return store.New(store.Options{Databases: 1, Kinds: kinds.All(), ReserveBytes: 1 << 30})
})

func TestEveryFormIsRead(t *testing.T) {
	for _, f := range forms {
		file := fileOf("VALKEY080", keyOf(f.t, f.value), keyOf(rdb.TypeString, "\x01x"))
		sizes, err := walk(t, file)
		if err != nil || len(sizes) != 2 || len(sizes[0]) != f.elements {
			t.Errorf("%s: %v, %v", f.t, sizes, err)
			continue
		}
		damage(t, file)
	}
}

// damage truncates a valid file and flips its bits. Each result must be an error of a known kind, or a valid value.
func damage(t *testing.T, file []byte) {
	t.Helper()
	for n := 9; n < len(file)-8; n += 1 + n/500 {
		if _, err := walk(t, file[:n]); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Fatalf("%.20q, %d of %d bytes: %v", file, n, len(file), err)
		}
	}
	for i := 9; i < len(file); i += 1 + i/500 {
		for bit := range 8 {
			bad := bytes.Clone(file)
			bad[i] ^= 1 << bit
			checkError(t, bad)
		}
	}
}

// expected reports whether an error is one of those that bad input may cause.
func expected(err error) bool {
	return errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(*rdb.CorruptError)) ||
		errors.As(err, new(*rdb.ForeignError)) || errors.As(err, new(*rdb.UnsupportedError))
}

// checkError checks that a file is either valid or refused with one of the documented errors.
func checkError(t *testing.T, file []byte) {
	t.Helper()
	_, err := walk(t, file)
	corrupt, _ := errors.AsType[*rdb.CorruptError](err)
	if err != nil && !expected(err) {
		t.Fatalf("%q: %v", file, err)
	}
	if corrupt != nil && (corrupt.Offset < 0 || corrupt.Offset > int64(len(file)) || corrupt.Reason == "") {
		t.Fatalf("%q: offset %d, %q", file, corrupt.Offset, corrupt.Reason)
	}
}

func TestDamagedValuesAreCorrupt(t *testing.T) {
	pack := func(t rdb.Type, blob string) string {
		return keyOf(t, value(func(b *builder) { b.text(blob) }))
	}
	for name, part := range map[string]string{
		"a length that is none":       "\x00\x82",
		"a code in place of a length": "\xfe\xc3",
		"an unknown code":             "\x00\x03key\xc7",
		"a type that there is not":    "\x08\x03key\x00",
		"an opcode that there is not": "\xf0\x03key\x00",
		"more than there can be":      "\x00\x03key\xc3\x02\x80\xff\xff\xff\xff\x00a",
		"does not decompress":         "\x00\x03key\xc3\x02\x05\x1fa",
		"a module's part of kind 9":   keyOf(rdb.TypeModule2, "\x01\x09"),
		"a node of kind 3":            keyOf(rdb.TypeListQuicklist2, "\x01\x03\x01a"),
		"an odd hash":                 pack(rdb.TypeHashListpack, listpack("a")),
		"an odd sorted set":           pack(rdb.TypeZSetZiplist, ziplist("\xf1")),
		"a listpack's count":          pack(rdb.TypeSetListpack, listpack("a")[:4]+"\x05\x00"+listpack("a")[6:]),
		"a listpack's length":         pack(rdb.TypeSetListpack, listpack("a")+"\xff"),
		"a listpack's element":        pack(rdb.TypeSetListpack, "\x09\x00\x00\x00\x01\x00\x85\x01\xff"),
		"a listpack's way back":       pack(rdb.TypeSetListpack, "\x09\x00\x00\x00\x01\x00\x05\x02\xff"),
		"a listpack within":           pack(rdb.TypeSetListpack, "\x0a\x00\x00\x00\x01\x00\x05\x01\xff\xff"),
		"a ziplist's tail":            pack(rdb.TypeListZiplist, ziplist("\xf1")[:4]+"\x09"+ziplist("\xf1")[5:]),
		"a ziplist's way back": pack(rdb.TypeListZiplist,
			strings.Replace(ziplist("\xf1", "\xf2"), "\x02\xf2", "\x03\xf2", 1)),
		"a ziplist's head":      pack(rdb.TypeListZiplist, ziplist("\x90")),
		"an intset's order":     pack(rdb.TypeSetIntset, intset(2, 5, 5)),
		"an intset's width":     pack(rdb.TypeSetIntset, intset(3, 5)),
		"an intset's count":     pack(rdb.TypeSetIntset, intset(2, 5)+"\x00\x00"),
		"a zipmap's count":      pack(rdb.TypeHashZipmap, "\x02\x01f\x01\x00v\xff"),
		"a zipmap's fields":     pack(rdb.TypeHashZipmap, "\x00\xff"),
		"a zipmap's end":        pack(rdb.TypeHashZipmap, "\x01\x01f\x01\x00v"),
		"a zipmap's length":     pack(rdb.TypeHashZipmap, "\x01\xfe\x01\x00\x00\x00f\x01\x00v\xff"),
		"a stream's ID":         keyOf(rdb.TypeStreamListpacks, "\x01\x01a"),
		"a stream's empty node": keyOf(rdb.TypeStreamListpacks, "\x01\x10"+strings.Repeat("i", 16)+"\x07"+listpack()),
		"a slot import's name":  "\xf3\x01a",
	} {
		_, err := walk(t, fileOf("VALKEY080", part))
		if _, corrupt := errors.AsType[*rdb.CorruptError](err); !corrupt {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOpcodesBesideKeys(t *testing.T) {
	job := strings.Repeat("j", 40)
	parts := []string{
		"\xf4\x01\x02\x03",                // slot info
		"\xf3\x28" + job + "\x01\x05\x09", // slot import
		"\xf5\x04code", "\xfa\x01n\x01v",  // function, auxiliary field
		"\xfe\x02\xfb\x05\x01", // database number, table sizes
		// a key with a deadline in seconds and an access counter
		"\xfd\x10\x00\x00\x00\xf9\x07\x00\x01a\x01b",
		// a key with a deadline in milliseconds and an idle time
		"\xfc\x10\x00\x00\x00\x00\x00\x00\x00\xf8\x09" + "\x00\x01c\xc1\x00\x01",
	}
	rd := rdb.NewReader(bytes.NewReader(fileOf("VALKEY080", parts...)), rdb.ReadOptions{})
	var got []string
	for {
		it, err := rd.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%d db%d %s=%s %d/%d %s@%d idle%d freq%d",
			it.Kind, it.DB, it.Name, it.Text, it.Keys, it.Volatile, it.Key, it.ExpireAt, it.Idle, it.Freq))
	}
	want := []string{
		"3 db0 =code 0/0 @-1 idle-1 freq-1",
		"0 db0 n=v 0/0 @-1 idle-1 freq-1",
		"1 db2 = 0/0 @-1 idle-1 freq-1",
		"2 db2 = 5/1 @-1 idle-1 freq-1",
		"4 db2 = 0/0 a@16000 idle-1 freq7",
		"4 db2 = 0/0 c@16 idle9 freq-1",
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Fatalf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestWhatIsForeignIsRefused(t *testing.T) {
	for name, file := range map[string][]byte{
		"a hash of Redis 7.4":      fileOf("REDIS0011", "\x16\x03key\x01"),
		"an opcode of Redis":       fileOf("REDIS0011", "\xf3\x28"+strings.Repeat("j", 40)+"\x00"),
		"functions of a candidate": fileOf("REDIS0010", "\xf6\x01"),
		"a type of Redis in 81":    fileOf("VALKEY081", "\x19\x03key\x01"),
		"a type of the future":     fileOf("REDIS0013", "\x50\x03key\x01"),
	} {
		_, _, err := load(bytes.NewReader(file), newStore(t), rdb.ReadOptions{})
		var foreign *rdb.ForeignError
		if !errors.As(err, &foreign) || rdb.Refused(err) || foreign.Offset < 10 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(small(f))
	for _, form := range forms {
		f.Add(fileOf("VALKEY080", keyOf(form.t, form.value)))
	}
	for _, form := range redisForms {
		f.Add(fileOf("REDIS0013", optionalMeta, keyOf(form.t, form.value)))
	}
	f.Add(fileOf("VALKEY081", pathHash))
	f.Add(fileOf("REDIS0003", "\xf4\x01\x02\x03\xfe\x01\xfb\x05\x01\xf5\x04code\xf7\x01\x02\x01\x00"))
	f.Fuzz(func(t *testing.T, file []byte) {
		checkError(t, file)
		rd := rdb.NewReader(bytes.NewReader(file), rdb.ReadOptions{Relaxed: true, IgnoreChecksum: true})
		for {
			it, err := rd.Next()
			if err != nil {
				return
			}
			if len(it.Key) > len(file)*rdb.RatioMax {
				t.Fatalf("a key of %d bytes in a file of %d", len(it.Key), len(file))
			}
		}
	})
}

func TestNumbersBecomeText(t *testing.T) {
	for _, c := range []struct {
		t     rdb.Type
		blob  string
		sizes string
	}{
		{rdb.TypeSetListpack, listpackOf("\x7f", "\xc0\x05", "\xdf\xff", "\xf1\xfe\xff", "\xf2\x00\x00\x80",
			"\xf3\x00\x00\x00\x80",
			"\xf4\x00\x00\x00\x00\x00\x00\x00\x80"), "3 1 2 2 8 11 20"},
		{rdb.TypeListZiplist, ziplist("\x02ab", "\xc0\x00\x80", "\xf0\xff\xff\xff", "\xfe\x80", "\xf1", "\xfd"),
			"2 6 2 4 1 2"},
		{rdb.TypeHashZipmap, "\x01\x01f\x03\x01valx\xff", "4"},
		{rdb.TypeSetIntset, intset(2, -100, 7), "4 1"},
		{rdb.TypeZSetListpack, listpackOf("\x82ab", "\x0a"), "2"},
	} {
		file := fileOf("VALKEY080", keyOf(c.t, value(func(b *builder) { b.text(c.blob) })))
		if sizes, err := walk(t, file); err != nil || strings.Trim(fmt.Sprint(sizes), "[]") != c.sizes {
			t.Errorf("%s: %v, want %s; %v", c.t, sizes, c.sizes, err)
		}
	}
}

// listpackOf is like listpack, for short elements that already include their encoding bytes.
func listpackOf(elements ...string) string {
	body := ""
	for _, e := range elements {
		body += e + string([]byte{byte(len(e))})
	}
	out := binary.LittleEndian.AppendUint32(nil, uint32(len(body)+7))
	out = binary.LittleEndian.AppendUint16(out, uint16(len(elements)))
	return string(out) + body + "\xff"
}
