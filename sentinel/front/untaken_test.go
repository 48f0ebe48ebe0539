package front

import (
	"bytes"
	"io"
	"strings"
	"sync"
	"testing"

	"valkey/frontend/keep"
)

func TestUntakenRequestsAreWholeOrRefused(t *testing.T) {
	for taken, want := range map[uint64]string{9: "", 10: "abcd", 12: "cd", 15: ""} {
		u := untaken{buffers: &sync.Pool{New: func() any { return new(bytes.Buffer) }}, limit: 8}
		for _, part := range []string{"01234", "56789", "ab", "cd"} { // The second exceeds the limit.
			u.add([]byte(part))
		}
		u.advance(keep.Checkpoint{Taken: taken})
		if rest, whole := u.rewind(taken); string(rest) != want || whole != (want != "") {
			t.Errorf("beyond %d: %q, %t", taken, rest, whole)
		}
	}
}

// A state has passwords and queued writes, so only a server that has agreed may get it.
func FuzzHandshake(f *testing.F) {
	for _, seed := range []string{keep.OK + keep.OK, "-ERR unknown command\r\n", "-NOAUTH\r\n", "\x15\x03\x03\x00\x02"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, answers string) {
		var sent strings.Builder
		err := shakeHands(struct {
			io.Reader
			io.Writer
		}{strings.NewReader(answers), &sent}, []byte("secret"))
		if strings.Contains(sent.String(), "secret") != strings.HasPrefix(answers, keep.OK) ||
			(err == nil) != strings.HasPrefix(answers, keep.OK+keep.OK) {
			t.Errorf("sent %q, and got %v", sent.String(), err)
		}
	})
}
