package packed

import (
	"bytes"
	"math"
	"slices"
	"testing"
)

func TestBothFormsOfTrailingLengths(t *testing.T) {
	for _, tt := range []struct {
		text int
		// the back length that each server writes after the text
		redis, valkey string
	}{
		{16377, "\x7f\xfe", "\x7f\xfe"},
		{16378, "\x00\xff\xff", "\x7f\xff"},
		{16379, "\x01\x80\x80", "\x01\x80\x80"},
		{2097145, "\x7f\xff\xfe", "\x7f\xff\xfe"},
		{2097146, "\x00\xff\xff\xff", "\x7f\xff\xff"},
		{2097147, "\x01\x80\x80\x80", "\x01\x80\x80\x80"},
	} {
		text := bytes.Repeat([]byte("x"), tt.text)
		one := Append(nil, text)
		body, ok := bytes.CutSuffix(one, []byte(tt.redis))
		if !ok || len(body) != tt.text+5 || SizeOf(text) != len(one) || Size(one) != len(one) || LastSize(one) != len(one) {
			t.Fatalf("%d bytes are written as %d that end with %x", tt.text, len(one), one[len(one)-4:])
		}
		seven := AppendInt(nil, 7)
		for _, back := range []string{tt.redis, tt.valkey} {
			listpack := AppendListpack(nil, slices.Concat(body, []byte(back), seven, body, []byte(back)), 3)
			var lengths []int
			why := WalkListpack(listpack, func(e Element) { lengths = append(lengths, e.Len()) })
			if why != "" || !slices.Equal(lengths, []int{tt.text, 1, tt.text}) {
				t.Fatalf("%d bytes and %x: elements of %v: %s", tt.text, back, lengths, why)
			}
			if !bytes.Equal(Run(listpack), slices.Concat(one, seven, one)) {
				t.Errorf("%d bytes and %x: the run is not in the form of Redis", tt.text, back)
			}
		}
	}
}

func TestFirstInt(t *testing.T) {
	for shift := range 64 {
		for _, want := range []int64{math.MaxInt64 >> shift, math.MinInt64 >> shift, 1 << shift} {
			run := AppendInt(nil, want)
			if n, size := FirstInt(run); n != want || size != len(run) || Size(run) != len(run) {
				t.Errorf("%d in %d bytes is read as %d in %d", want, len(run), n, size)
			}
		}
	}
	if n, size := FirstInt([]byte("\x8212\x03")); n != 12 || size != 4 {
		t.Errorf("a number as text is read as %d in %d bytes", n, size)
	}
}
