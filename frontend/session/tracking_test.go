package session_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"valkey/frontend/session"
)

// slowOverlap is the reference for Overlap, and compares all pairs.
func slowOverlap(have, prefixes []string) (prefix, other string, had, found bool) {
	overlap := func(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }
	for i, p := range prefixes {
		for _, q := range have {
			if overlap(p, q) {
				return p, q, true, true
			}
		}
		for _, q := range prefixes[i+1:] {
			if overlap(p, q) {
				return p, q, false, true
			}
		}
	}
	return "", "", false, false
}

func TestOverlap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	random := func(n int) []string {
		list := make([]string, n)
		for i := range list {
			b := make([]byte, r.IntN(7))
			for j := range b {
				b[j] = "ab\xff"[r.IntN(3)]
			}
			list[i] = string(b)
		}
		return list
	}
	free := 0
	for range 50_000 {
		have, prefixes := random(r.IntN(4)), random(r.IntN(6))
		slices.Sort(have)
		for _, _, _, found := slowOverlap(nil, have); found; _, _, _, found = slowOverlap(nil, have) {
			have = have[:len(have)-1]
		}
		prefix, other, had, found := (&session.Tracking{Prefixes: have}).Overlap(prefixes)
		wantPrefix, wantOther, wantHad, want := slowOverlap(have, prefixes)
		if prefix != wantPrefix || other != wantOther || had != wantHad || found != want {
			t.Fatalf("%q beside %q: %q and %q, %v, %v; want %q and %q, %v, %v", prefixes, have, prefix, other, had, found,
				wantPrefix, wantOther, wantHad, want)
		}
		if !found {
			free++
		}
	}
	if free < 1000 {
		t.Errorf("only %d of the lists had no overlap", free)
	}
}
