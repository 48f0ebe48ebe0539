package aof_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"valkey/server/aof"
)

// readPart returns the offset after the last whole command, and the error with which the part ends.
func readPart(t *testing.T, text string) (end int64, err error) {
	t.Helper()
	r, err := aof.NewPartReader(strings.NewReader(text), 0, int64(len(text)))
	for b := new(aof.Batch); err == nil; {
		err = r.Next(b)
		for _, c := range b.Commands {
			end = c.End
		}
	}
	return end, err
}

func zeroed(text string, from, to int) string {
	return text[:from] + strings.Repeat("\x00", to-from) + text[to:]
}

func TestZerosAtTheEndAreATornEnd(t *testing.T) {
	synced := wire("SET a 1")
	whole := synced + "#TS:1\r\n" + wire("SET key value")
	for from := len(synced); from <= len(whole); from++ {
		for _, more := range []int{1, 70, 9000} {
			want := len(synced)
			if from == len(whole) {
				want = from
			}
			end, err := readPart(t, zeroed(whole, from, len(whole))+strings.Repeat("\x00", more))
			if end != int64(want) || !errors.Is(err, aof.ErrTruncated) {
				t.Fatalf("zeros from %d and %d more: ends at %d with %v", from, more, end, err)
			}
		}
	}
	if _, err := readPart(t, wire("SET k \x00\x00\x00")); !errors.Is(err, io.EOF) {
		t.Errorf("a value of zeros: %v", err)
	}
}

func TestZerosBeforeTheEnd(t *testing.T) {
	synced, tx := wire("SET a 1"), wire("MULTI", "SET b 2", "SET c 3", "EXEC")
	for name, c := range map[string]struct {
		rest string
		torn bool
	}{
		"in the last command":        {zeroed(wire("SET key value"), 0, 10) + "#TS:1\r\n", true},
		"in the last transaction":    {zeroed(tx, 20, 30), true},
		"over its MULTI":             {zeroed(tx, 0, 18), true},
		"before another command":     {zeroed(wire("SET key value"), 0, 10) + wire("SET b 2"), false},
		"before another transaction": {zeroed(wire("SET key value"), 0, 10) + tx, false},
		"in an earlier transaction":  {zeroed(tx, 20, 30) + wire("SET b 2"), false},
		"in an annotation":           {zeroed("#TS:1\r\n"+wire("DEL b", "SET b 2"), 3, 24), false},
		"other damage":               {"?" + wire("SET key value")[1:], false},
	} {
		_, err := readPart(t, synced+c.rest)
		_, damaged := errors.AsType[*aof.FormatError](err)
		if errors.Is(err, aof.ErrTruncated) != c.torn || damaged == c.torn {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestValkeyContinuesATornNote truncates an AOF annotation at every byte, and appends the commands that Valkey writes
// first after a restart. The result must be readable to its end.
func TestValkeyContinuesATornNote(t *testing.T) {
	const note = "#RH:27 0123456789012345678901234567890123456789 27 0\r\n"
	for _, appended := range []string{wire("SELECT 0", "SET b 2"), wire("MULTI", "SELECT 0", "SET b 2", "EXEC")} {
		for kept := range len(note) {
			text := wire("SET a 1") + note[:kept] + appended
			if end, err := readPart(t, text); end != int64(len(text)) || !errors.Is(err, io.EOF) {
				t.Fatalf("%q: ends at %d with %v", text, end, err)
			}
		}
	}
}
