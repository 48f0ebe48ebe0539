package keep_test

import (
	"bytes"
	"slices"
	"testing"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// These are the encodings of two successive deltas. Every later release must be able to read them.
const (
	encodedOutline = "\x00\x02<>\x01\x01\x02\x03sub"
	firstDelta     = encodedOutline + "\x00" + "\x00\x12\x01a\x12\x01b\x12\x01c"
	secondDelta    = encodedOutline + "\x0a" + "\x22\x00\x12\x01d"
)

var outline = keep.Outline{Requests: []byte("<>"), Gaps: []keep.Gap{{At: 1, List: 2, Command: "sub"}}}

func scriptOf(words ...string) string { return "<" + string(resp.AppendCommand(nil, words...)) + ">" }

func stateAfter(descriptions ...string) *keep.State {
	var stream []byte
	for _, each := range descriptions {
		stream = report.Append(append(stream, frame(keep.KindState, each)...))
	}
	d, _, _ := decode(stream, 1)
	return &d.State
}

func TestDeltasAddUp(t *testing.T) {
	d := keep.Delta{Outline: outline}
	d.Log.Restart(keep.Lists{2: {"a", "b", "c"}})
	first, position := string(d.Encode(0)), d.Log.End()
	d.Log.Remove(2, 0)
	d.Log.Add(2, "d")
	if second := string(d.Encode(position)); first != firstDelta || second != secondDelta {
		t.Fatalf("the deltas are written as %q and %q", first, second)
	}
	overlapping := string(d.Encode(1))
	for _, next := range []string{secondDelta, overlapping} {
		state, want := stateAfter(first), scriptOf("sub", "c", "b", "d")
		if got, _ := state.ScriptAfter([]byte(next)); string(got) != want {
			t.Errorf("%q would lead to %q", next, got)
		}
		if got := state.Script(); string(got) != scriptOf("sub", "a", "b", "c") {
			t.Errorf("ScriptAfter has changed the state to %q", got)
		}
		if got := stateAfter(first, next).Script(); string(got) != want {
			t.Errorf("%q leads to %q", next, got)
		}
	}
}

func TestDeltasThatDoNotFit(t *testing.T) {
	for name, delta := range map[string]string{
		"missing changes":         encodedOutline + "\x0b\x12\x01d",
		"an earlier end":          encodedOutline + "\x09",
		"a fourth list":           encodedOutline + "\x0a\x13\x01d",
		"an index beyond the end": encodedOutline + "\x0a\x22\x03",
		"an unknown change":       encodedOutline + "\x0a\x32\x00",
		"half a name":             encodedOutline + "\x0a\x12\x02d",
		"a gap beyond the end":    "\x00\x02<>\x01\x03\x02\x03sub\x0a",
	} {
		if script, ok := stateAfter(firstDelta).ScriptAfter([]byte(delta)); ok {
			t.Errorf("a delta with %s leads to %q", name, script)
		}
	}
}

func TestManyNamesTakeSeveralRequests(t *testing.T) {
	for extra := range 2 {
		script := outline.Script(keep.Lists{2: slices.Repeat([]string{"x"}, keep.NamesPerRequestMax+extra)})
		requests, names := bytes.Count(script, []byte("sub")), bytes.Count(script, []byte("x"))
		if requests != 1+extra || names != keep.NamesPerRequestMax+extra {
			t.Errorf("%d names take %d requests", names, requests)
		}
	}
}

func FuzzDelta(f *testing.F) {
	f.Add([]byte(firstDelta))
	f.Add([]byte(secondDelta))
	f.Fuzz(func(t *testing.T, description []byte) {
		state := stateAfter(firstDelta)
		want, fits := state.ScriptAfter(description)
		if d, ok := keep.ParseDelta(description); ok {
			if got, ok := state.ScriptAfter(d.Encode(0)); ok != fits || !bytes.Equal(got, want) {
				t.Errorf("it leads to %q, but once encoded again to %q", want, got)
			}
		}
	})
}
