package server_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/testenv"
)

// TestRepeatedMessagesAreRecognizedAfterAnyEvent checks that XADD IDMP still detects duplicates after restarts, a
// failover and an AOF rewrite. The stream is large enough to be saved and loaded in pieces.
func TestRepeatedMessagesAreRecognizedAfterAnyEvent(t *testing.T) {
	const messages = 9000
	for _, args := range [][]string{
		{"--appendonly", "yes", "--aof-use-rdb-preamble", "no"}, {"--appendonly", "no"},
	} {
		f := &searchFleet{startSearchNode(t, args...), startSearchNode(t, args...)}
		var sends [][]any
		for i := range messages {
			sends = append(sends, []any{"XADD", "s", "IDMP", "a:1", i, "*", "text", strings.Repeat("x", 200)})
		}
		f.primary.Pipeline(words("XGROUP CREATE s g $ MKSTREAM"), words("XCFGSET s IDMP-MAXSIZE 9999 IDMP-DURATION 9999"))
		ids := f.primary.Pipeline(sends[:messages/2]...)
		f.replica.follow(f.primary)
		ids = append(ids, f.primary.Pipeline(sends[messages/2:]...)...)
		testenv.SamePlace(t, f.primary.Client, f.replica.Client)
		for _, name := range []string{"a restart of the replica", "a failover", "a rewrite and a restart"} {
			f.events()[name]()
			if fmt.Sprint(f.primary.Pipeline(sends...)) != fmt.Sprint(ids) {
				t.Fatalf("%v, after %s: %v entries", args, name, f.primary.Do("XLEN", "s"))
			}
		}
	}
}
