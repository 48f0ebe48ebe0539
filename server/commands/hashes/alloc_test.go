package hashes_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/internal/invariant"
	"valkey/server/commands/hashes"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

// prepared sets up a server with a small hash, a hash of numbers and a big hash. It returns a function that runs call
// on that server.
func prepared(t testing.TB, call []string) (run func()) {
	t.Helper()
	s := enginetest.New(t, hashes.Commands)
	for i := range 10 {
		s.Do("HSET", "small", fmt.Sprint("f", i), fmt.Sprintf("value%03d", i))
	}
	for i := range 500 {
		s.Do("HSET", "numbers", fmt.Sprint(i), fmt.Sprint(i*1000003))
	}
	for i := range 1000 {
		s.Do("HSET", "big", fmt.Sprint("f", i), strings.Repeat("v", 64))
	}
	argv := make([][]byte, len(call))
	for i, a := range call {
		argv[i] = []byte(a)
	}
	c, batch := s.Client("c1"), make([]engine.Prepared, 1)
	return func() {
		batch[0] = engine.Prepared{Client: c, Argv: argv}
		s.Engine.Prepare(batch)
		s.Engine.Execute(&batch[0])
		if c.W.Buf[0] == '-' {
			t.Fatal(string(c.W.Buf))
		}
		c.W.Buf = c.W.Buf[:0]
	}
}

var usual = [][]string{
	{"HGET", "small", "f5"}, {"HGET", "big", "f5"}, {"HSET", "small", "f5", "value005"},
	{"HSET", "big", "f5", strings.Repeat("x", 64)}, {"HGETALL", "small"}, {"HMGET", "small", "f5", "f6"},
	{"HEXISTS", "big", "f5"}, {"HLEN", "big"},
	{"HRANDFIELD", "numbers", "100", "WITHVALUES"}, {"HRANDFIELD", "numbers", "-100"},
}

// TestNoAllocations checks that the most common commands do not allocate.
func TestNoAllocations(t *testing.T) {
	if invariant.Enabled {
		t.Skip("the checks of invariants allocate")
	}
	for _, call := range usual {
		run := prepared(t, call)
		run()
		if n := testing.AllocsPerRun(200, run); n != 0 {
			t.Errorf("%v allocates %v times", call, n)
		}
	}
}

func BenchmarkExecute(b *testing.B) {
	for _, call := range usual {
		b.Run(call[0]+" "+call[1], func(b *testing.B) {
			run := prepared(b, call)
			for b.Loop() {
				run()
			}
		})
	}
}
