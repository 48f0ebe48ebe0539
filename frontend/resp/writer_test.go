package resp

import (
	"bytes"
	"math"
	"strings"
	"testing"
)

func TestSplitWriter(t *testing.T) {
	var w Writer
	w.Int(1)
	w.BulkShared([]byte("first"), nil)
	at := len(w.Buf)
	w.Array(2)
	first := w.Split(at)
	w.BulkShared([]byte("second"), nil)
	w.Int(3)
	first.Int(2)
	first.Join(&w, at)
	const want = ":1\r\n$5\r\nfirst\r\n:2\r\n*2\r\n$6\r\nsecond\r\n:3\r\n"
	if got := string(first.Joined(0)); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWriter(t *testing.T) {
	cases := []struct {
		name  string
		write func(w *Writer)
		// An empty resp3 means the same as resp2.
		resp2, resp3 string
	}{
		{"ok", func(w *Writer) { w.OK() }, "+OK\r\n", ""},
		{"simple", func(w *Writer) { w.Simple("PONG") }, "+PONG\r\n", ""},
		{"error", func(w *Writer) { w.Error("ERR no") }, "-ERR no\r\n", ""},
		{"error with line ends", func(w *Writer) { w.Error("ERR a\r\nb") }, "-ERR a  b\r\n", ""},
		{"int", func(w *Writer) { w.Int(-42) }, ":-42\r\n", ""},
		{"smallest int", func(w *Writer) { w.Int(math.MinInt64) }, ":-9223372036854775808\r\n", ""},
		{"bulk", func(w *Writer) { w.Bulk([]byte("a\r\nb")) }, "$4\r\na\r\nb\r\n", ""},
		{"nil bulk", func(w *Writer) { w.Bulk(nil) }, "$0\r\n\r\n", ""},
		{"long bulk", func(w *Writer) { w.BulkString("0123456789") }, "$10\r\n0123456789\r\n", ""},
		{"bulk int", func(w *Writer) { w.BulkInt(math.MinInt64) }, "$20\r\n-9223372036854775808\r\n", ""},
		{"null", func(w *Writer) { w.Null() }, "$-1\r\n", "_\r\n"},
		{"null array", func(w *Writer) { w.NullArray() }, "*-1\r\n", "_\r\n"},
		{"array", func(w *Writer) { w.Array(12) }, "*12\r\n", ""},
		{"map", func(w *Writer) { w.Map(2) }, "*4\r\n", "%2\r\n"},
		{"set", func(w *Writer) { w.Set(2) }, "*2\r\n", "~2\r\n"},
		{"push", func(w *Writer) { w.Push(3) }, "*3\r\n", ">3\r\n"},
		{"double", func(w *Writer) { w.Double(1.5) }, "$3\r\n1.5\r\n", ",1.5\r\n"},
		{"true", func(w *Writer) { w.Bool(true) }, ":1\r\n", "#t\r\n"},
		{"false", func(w *Writer) { w.Bool(false) }, ":0\r\n", "#f\r\n"},
		{"verbatim", func(w *Writer) { w.Verbatim("txt", "hi") }, "$2\r\nhi\r\n", "=6\r\ntxt:hi\r\n"},
		{"big number", func(w *Writer) { w.BigNumber("12345678901234567890") },
			"$20\r\n12345678901234567890\r\n", "(12345678901234567890\r\n"},
		{"raw", func(w *Writer) { w.Raw([]byte(":1\r\n")) }, ":1\r\n", ""},
		{"later", func(w *Writer) {
			outer := w.Later()
			w.Int(1)
			inner := w.Later()
			w.Int(2)
			w.EndSet(inner, 1)
			empty := w.Later()
			w.EndArray(empty, 0)
			w.EndMap(outer, 100)
		}, "*200\r\n:1\r\n*1\r\n:2\r\n*0\r\n", "%100\r\n:1\r\n~1\r\n:2\r\n*0\r\n"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if c.resp3 == "" {
				c.resp3 = c.resp2
			}
			for proto, want := range map[int]string{2: c.resp2, 3: c.resp3} {
				w := Writer{Buf: []byte(">>"), Proto: proto}
				c.write(&w)
				if got := string(w.Buf); got != ">>"+want {
					t.Errorf("RESP%d: got %q, want %q", proto, got, want)
				}
			}
		})
	}
}

func TestWriterAllocatesNothing(t *testing.T) {
	w := Writer{Buf: make([]byte, 0, 1024), Proto: 3}
	value := []byte("value")
	if n := testing.AllocsPerRun(100, func() {
		w.Buf = w.Buf[:0]
		m := w.Later()
		w.OK()
		w.Bulk(value)
		w.Int(123456)
		w.BulkInt(-5)
		w.Double(0.1)
		w.Error("ERR no")
		w.Null()
		w.EndArray(m, 7)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestAppendCommand(t *testing.T) {
	if got := string(AppendCommand(nil, "GET", "k")); got != "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n" {
		t.Errorf("got %q", got)
	}
	if got := string(AppendCommand([]byte("x"), []byte("PING"))); got != "x*1\r\n$4\r\nPING\r\n" {
		t.Errorf("got %q", got)
	}
}

func BenchmarkWriter(b *testing.B) {
	w := Writer{Buf: make([]byte, 0, 16<<10), Proto: 2}
	value := bytes.Repeat([]byte("x"), 64)
	for b.Loop() {
		w.Buf = w.Buf[:0]
		w.Bulk(value)
		w.OK()
		w.Int(12345)
	}
}

func TestSplitWordsLeavesTheLineAlone(t *testing.T) {
	line := []byte(`save "a\x41" 'b'`)
	before := string(line)
	words, ok := SplitWords(line, nil)
	if !ok || len(words) != 3 || string(words[1]) != "aA" || string(words[2]) != "b" {
		t.Errorf("got %q, %v", words, ok)
	}
	if string(line) != before {
		t.Errorf("the line became %q", line)
	}
	if words, ok := SplitWords([]byte(strings.Repeat(" ", 5)), nil); !ok || len(words) != 0 {
		t.Errorf("blanks: %q, %v", words, ok)
	}
}

// A shared string keeps its position in the output, even when a header is inserted before it later.
func TestSharedStrings(t *testing.T) {
	w := Writer{Proto: 2}
	w.Int(7)
	mark := w.Later()
	w.BulkShared([]byte("abc"), nil)
	w.Bulk([]byte("d"))
	w.BulkParts([][]byte{[]byte("e"), []byte("f")})
	w.EndArray(mark, 3)
	const list = "*3\r\n$3\r\nabc\r\n$1\r\nd\r\n$2\r\nef\r\n"
	if got := string(w.Joined(0)); got != ":7\r\n"+list || w.Len() != len(got) {
		t.Errorf("%q, %d bytes", got, w.Len())
	}
	if got := string(w.Joined(int(mark))); got != list {
		t.Errorf("from the mark on %q", got)
	}
}
