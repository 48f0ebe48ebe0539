package testenv

import (
	"fmt"
	"testing"
)

// LostData marks a failure in which acknowledged data is missing, doubled, stale or diverged. A busy machine cannot
// explain that, so a test whose output has the mark is never repeated.
const LostData = "LOST DATA"

// Lost fails the test, as Errorf does, with a message that begins with [LostData].
func Lost(t testing.TB, format string, args ...any) {
	t.Helper()
	t.Error(LostData + ": " + fmt.Sprintf(format, args...))
}

// Holds polls read, a read of acknowledged data, until its reply formats as want. On timeout it ends the test: with
// [Lost] if the last reply was different data, and as an ordinary failure if it was an error or an error reply.
func Holds(t testing.TB, what, want string, read func() any) {
	t.Helper()
	var reply any
	if Poll(t.Context(), Patience, Until(func() bool {
		reply = read()
		return fmt.Sprint(reply) == want
	})) != nil {
		Mismatch(t, what, reply, want)
	}
}

// Mismatch ends the test because a read of acknowledged data got the wrong reply. It marks the failure with [LostData]
// unless the reply is an error, which says nothing about the data.
func Mismatch(t testing.TB, what string, reply any, want string) {
	t.Helper()
	switch reply.(type) {
	case error, Error:
		t.Errorf("%s: got %.200v, want %.200s", what, reply, want)
	default:
		Lost(t, "%s: got %.200s, want %.200s", what, fmt.Sprint(reply), want)
	}
	t.FailNow()
}
