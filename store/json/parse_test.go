package json

import (
	"bytes"
	stdjson "encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"valkey/store"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"\xef\xbb\xbf { \"a\" :\r\n[ 1 ] }\n":           `{"a":[1]}`,
		`{"a":1,"b":2,"\u0061":[3]}`:                    `{"a":[3],"b":2}`,
		`[-0,-0.0,63,64,-129,1E+2,1e-999]`:              `[0,-0.0,63,64,-129,1E+2,1e-999]`,
		`[-9223372036854775808,9223372036854775808]`:    `[-9223372036854775808,9223372036854775808]`,
		`"\/\u001f\ud83d\ude00\b12345678\"é\u0000abcd"`: `"/\u001F😀\b12345678\"é\u0000abcd"`,
	} {
		if got := string(mustParse(text).AppendJSON(nil)); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for want, texts := range map[error][]string{
		ErrSyntax:   {"", "01", "1.", "-", "1e", "[1,]", `{"a"}`, `{"a":1,}`, "\"\n\"", `"\udc00"`, `"\x"`, `"a`},
		ErrEncoding: {"\"\xff\"", "{\"12345678\xc3\":1}", "\"\\n\xed\xa0\x80\""},
		ErrRange:    {"1e309", "-2e308", "0e400", strings.Repeat("9", 309)},
		ErrDepth:    {"[[[]]]", strings.Repeat(`{"a":`, 1<<20)},
	} {
		for _, text := range texts {
			if _, err := new(Parser).Parse([]byte(text), 2); !errors.Is(err, want) {
				t.Errorf("%.20q: %v, want %v", text, err, want)
			}
			_, err := (&Parser{Lenient: true}).Parse([]byte(text), 2)
			if tolerated := errors.Is(want, ErrEncoding) || errors.Is(want, ErrRange); tolerated != (err == nil) {
				t.Errorf("%.20q, lenient: %v", text, err)
			}
		}
	}
}

// FuzzParse compares the parser and the printer with package encoding/json.
func FuzzParse(f *testing.F) {
	f.Add([]byte(`{"a":[1,-2.5e3,true,null],"b":"\u00e9\n0123456789","a":{}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var want, got any
		invalid := stdjson.Unmarshal(bytes.TrimPrefix(text, byteOrderMark), &want)
		v, err := new(Parser).Parse(text, DepthMax)
		if err != nil {
			mayHaveSurrogate := bytes.Contains(bytes.ToLower(text), []byte(`\ud`))
			if invalid == nil && utf8.Valid(text) && !mayHaveSurrogate && !errors.Is(err, ErrRange) {
				t.Fatal(err)
			}
			return
		}
		out := v.AppendJSON(nil)
		if !stdjson.Valid(bytes.TrimPrefix(text, byteOrderMark)) || !utf8.Valid(out) || len(out) != v.TextLen() {
			t.Fatalf("accepted as %s, of %d bytes", out, v.TextLen())
		}
		if err := stdjson.Unmarshal(out, &got); err != nil || invalid == nil && !reflect.DeepEqual(got, want) {
			t.Fatalf("printed as %s: %v", out, err)
		}
	})
}

func TestWhiteSpaceIsBounded(t *testing.T) {
	for limit, exceeded := range map[int]bool{7: false, 6: true} {
		f := Format{Indent: []byte(" "), Newline: []byte("\n"), BytesMax: limit}
		if got := f.Append(nil, mustParse("[1,2,3]"), 0); f.Exceeded() != exceeded || len(got) > 7+limit {
			t.Errorf("within %d: %q", limit, got)
		}
	}
}

func TestSmallDocumentsAllocateNothing(t *testing.T) {
	st, text := newStore(t), []byte(`{"a":{"n":1,"s":"x\\n"},"b":[2.5,true]}`)
	put(st, "null")
	var p Parser
	var e Editor
	var ed store.Edit
	out, trail := make([]byte, 0, 100), Trail{{Name: []byte("b"), Index: ByName}, {Index: 0}}
	if n := testing.AllocsPerRun(100, func() {
		p.Reset()
		v, _ := p.Parse(text, DepthMax)
		ed = st.DB(0).Edit(entry(st))
		e.Set(&ed, nil, v)
		e.Set(&ed, trail, p.Int(1<<40))
		out = Of(ed.End().Value()).AppendJSON(out[:0])
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
