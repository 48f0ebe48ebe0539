package resp

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
)

// replyStreams are sample streams, each with the number of replies in it and its first error.
var replyStreams = []struct {
	in      string
	replies int
	refusal string
}{
	{"+OK\r\n+OK\r\n", 2, ""},
	{"$3\r\na\r\n\r\n$-1\r\n$0\r\n\r\n", 3, ""},
	{"*2\r\n*1\r\n:1\r\n$1\r\nx\r\n*0\r\n*-1\r\n_\r\n", 4, ""},
	{"%1\r\n+k\r\n~2\r\n#t\r\n,1.5\r\n=5\r\ntxt:x\r\n(12\r\n", 3, ""},
	{">2\r\n+message\r\n*1\r\n+x\r\n>0\r\n:1\r\n", 1, ""},
	{"|1\r\n+k\r\n+v\r\n:1\r\n", 1, ""},
	{"*1\r\n-inner\r\n-ERR no\r\n-ERR again\r\n", 3, "ERR no"},
}

func TestCounterCountsWhatReaderReads(t *testing.T) {
	for _, s := range replyStreams {
		for size := 1; size <= len(s.in); size++ {
			var c Counter
			total := 0
			for rest := []byte(s.in); len(rest) > 0; {
				n := min(size, len(rest))
				got, err := c.Count(rest[:n])
				if err != nil {
					t.Fatalf("%q in pieces of %d: %v", s.in, size, err)
				}
				total, rest = total+got, rest[n:]
			}
			if total != s.replies || c.Refusal != s.refusal {
				t.Errorf("%q in pieces of %d: %d replies, refusal %q", s.in, size, total, c.Refusal)
			}
		}
	}
}

func TestCounterRefusesWhatIsNoReply(t *testing.T) {
	for _, in := range []string{"\r\n", "+OK\n", "?1\r\n", "$x\r\n", "*99999999999\r\n",
		"+" + strings.Repeat("x", LineMax)} {
		var c Counter
		if _, err := c.Count([]byte(in)); !errors.Is(err, ErrReply) {
			t.Errorf("%.20q: %v", in, err)
		}
	}
}

func TestCounterKeepsNothing(t *testing.T) {
	in := bytes.Repeat([]byte("*2\r\n$3\r\nabc\r\n:1\r\n"), 100)
	var c Counter
	if n := testing.AllocsPerRun(10, func() { _, _ = c.Count(in) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestQuotedWordsAreReadBack(t *testing.T) {
	all := make([]byte, 256)
	for i := range all {
		all[i] = byte(i)
	}
	words, ok := SplitWords(AppendQuoted(nil, all), nil)
	if !ok || len(words) != 1 || !bytes.Equal(words[0], all) {
		t.Errorf("%q, %t", words, ok)
	}
}

// FuzzCounter compares Counter with Reader on all streams that Reader accepts.
func FuzzCounter(f *testing.F) {
	for _, s := range replyStreams {
		f.Add([]byte(s.in), 3)
	}
	f.Fuzz(func(t *testing.T, in []byte, size int) {
		var c Counter
		counted := 0
		for rest := in; len(rest) > 0; {
			n := min(max(size, 1), len(rest))
			got, err := c.Count(rest[:n])
			if err != nil {
				return
			}
			counted, rest = counted+got, rest[n:]
		}
		r, read := NewReader(bytes.NewReader(in)), 0
		for {
			v, err := r.Read()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return
			}
			if v.Kind != KindPush && v.Kind != KindAttribute {
				read++
			}
		}
		if read != counted {
			t.Errorf("%q: %d replies read, %d counted", in, read, counted)
		}
	})
}
