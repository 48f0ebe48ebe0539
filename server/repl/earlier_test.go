package repl

import (
	"slices"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/internal/golden"
)

func TestEarlierHistories(t *testing.T) {
	a, b := strings.Repeat("a", 40), strings.Repeat("b", 40)
	h := New(a, 1<<20)
	h.Activate()
	h.Append(AnyDB, []byte("12345"))
	h.Follow(b)
	h.Append(AnyDB, []byte("678"))
	h.Shift()
	if got := h.Earlier(); !slices.Equal(got, []Span{{a, 5}}) {
		t.Errorf("after two failovers: %v", got)
	}
	if !h.Includes(a, 5) || h.Includes(a, 6) || !h.Includes(b, 8) || h.Includes(b, 9) || h.Includes("", 0) {
		t.Error("Includes does not end where the histories do")
	}
	last := h.ID()
	h.Outgrow()
	want := []Span{{a, 5}, {b, 8}, {last, 8}}
	if got := h.Earlier(); !slices.Equal(got, want) || len(h.Current()) != 1 {
		t.Errorf("after a restore: %v and %v", got, h.Current())
	}
	golden.Check(t, "repl-earlier/two", 1, []byte(FormatSpans(want[:2])))
	if got := ParseSpans("x@1 @ " + string(golden.Bytes(t, "repl-earlier/two", 1))); !slices.Equal(got, want[:2]) {
		t.Errorf("read %v", got)
	}
	for range 2 * earlierMax {
		h.Shift()
	}
	if n := len(h.Earlier()); n != earlierMax {
		t.Errorf("%d are remembered", n)
	}
	h.Renew()
	if got := h.Earlier(); got != nil {
		t.Errorf("data without a past includes %v", got)
	}
}

func TestTailBeginsInItsDatabase(t *testing.T) {
	write, h := resp.AppendCommand(nil, "DEL", strings.Repeat("k", 1000)), New(NewID(), 1<<20)
	h.Adopt(NewID(), 0, 3)
	want := func(from int64, db int, rest []byte, exact bool) {
		t.Helper()
		got, gotExact := h.Tail(h.Offset() - from)
		if gotExact != exact || exact && string(got) != string(appendSelect(nil, db))+string(rest) {
			t.Errorf("from %d: %.60q, exact %t", from, got, gotExact)
		}
	}
	h.Append(3, write)
	want(0, 3, write, true)
	for range 300 { // These fill several blocks.
		h.Append(5, write)
	}
	want(0, 0, nil, false)
	from := h.Offset()
	h.Append(5, write)
	h.Append(7, write)
	want(from, 5, slices.Concat(write, appendSelect(nil, 7), write), true)
}
