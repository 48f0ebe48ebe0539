package core_test

import (
	"strings"
	"testing"
	"time"

	"valkey/protocol/syncset"
	"valkey/server/strict/core"
)

// absenteesAfter follows sets as the server a. A letter is an address, and its capital a new process there. The n-th
// set comes at the offset n and after n seconds.
func absenteesAfter(sets string) *core.Absentees {
	var a core.Absentees
	for n, members := range strings.Fields(sets) {
		x := syncset.Set{Number: syncset.Number{Round: 1, Count: uint64(n + 1)}}
		for _, run := range members {
			x.Members = append(x.Members, syncset.Member{Run: string(run), Address: strings.ToLower(string(run))})
		}
		a.Follow(x, "a", int64(n+1), time.Duration(n+1)*time.Second)
	}
	return &a
}

func TestStreamIsRetainedFromTheFirstAbsence(t *testing.T) {
	for sets, want := range map[string]int64{
		"a ab abc": 0, "abc ab": 2, "cab ab ba": 2, "abc abC": 0, "abc ab abC": 0, "abc ab abx": 0, "cab cb": 0,
		"abcd abc ab": 2, "abcd abc ab abD": 3, "abcd abc ab abC": 2, "abc ab abC aC": 4,
	} {
		if got, ok := absenteesAfter(sets).Oldest(); got != want || ok != (want > 0) {
			t.Errorf("after the sets %q: from %d, want %d", sets, got, want)
		}
	}
}

func TestAbsenteesAreGivenUpOneByOne(t *testing.T) {
	a := absenteesAfter("abcd abc ab")
	if a.GiveUp(2, 2*time.Second) {
		t.Error("a server is given up early")
	}
	a.GiveUp(3, 0)
	if got, _ := a.Oldest(); got != 3 {
		t.Errorf("the stream is retained from %d", got)
	}
	a.GiveUp(0, 4*time.Second)
	if _, ok := a.Oldest(); ok {
		t.Error("a server outlasts its time")
	}
}
