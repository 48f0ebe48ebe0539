//go:build e2e

package e2e

import (
	"fmt"
	"strconv"
	"testing"

	"valkey/testenv"
)

// TestHugeRestores: a task takes over the buffer that its payload arrived in. The requests behind it are still executed
// in order, also after a payload that is refused, and a client may leave at any time.
func TestHugeRestores(t *testing.T) {
	const members = 100_000 // a payload of 1.7 MB
	s := testenv.Start(t)
	c := s.Client(t)
	add := []any{"SADD", "set"}
	for i := range members {
		add = append(add, "the member "+strconv.Itoa(i))
	}
	c.Do(add...)
	payload := c.Do("DUMP", "set").(string)

	gone := s.Client(t)
	must(t, gone.Send(testenv.AppendCommand(nil, "RESTORE", "gone", "0", payload)))
	gone.Close()
	got := c.Pipeline(
		[]any{"RESTORE", "a", "0", payload}, []any{"SCARD", "a"}, []any{"RESTORE", "b", "0", "\x02" + payload},
		[]any{"RESTORE", "b", "0", payload}, []any{"RESTORE", "c", "0", payload},
		[]any{"SINTERCARD", "4", "set", "a", "b", "c"},
	)
	const want = "[OK 100000 ERR DUMP payload version or checksum are wrong OK OK 100000]"
	if fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
