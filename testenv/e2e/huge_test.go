//go:build e2e

package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"valkey/testenv"
	"valkey/testenv/calls"
)

// TestHugeRestores covers RESTOREs so large that the command takes over the client's query buffer, which holds the
// payload. Later requests must still run in order, even if the payload is refused, and a client may disconnect at any
// time.
func TestHugeRestores(t *testing.T) {
	t.Parallel()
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

// TestHugeValuesInTurmoil has several clients change, copy and dump values so large that the server processes them in
// pieces, while slow saves and full syncs take snapshots of them. The replica must end with the same data.
func TestHugeValuesInTurmoil(t *testing.T) {
	const clients, rounds, batch = 3, 12, 400
	const inflate = `for i = 1, 400 do
		local text = string.rep('z', 200) .. i
		server.pcall('HSET', 'hash:' .. ARGV[1], text, i)
		server.pcall('SADD', 'set:' .. ARGV[1], text)
		server.pcall('ZADD', 'sorted-set:' .. ARGV[1], i, text)
		server.pcall('RPUSH', 'list:' .. ARGV[1], text)
	end`
	args := strings.Fields("--enable-debug-command yes --repl-diskless-sync-delay 0 --rdb-key-save-delay 100 " +
		"--activedefrag yes --active-defrag-ignore-bytes 1 --io-threads 2")
	primary := testenv.Start(t, args...)
	p, r := primary.Client(t), testenv.Start(t, args...).Client(t)
	testenv.Follow(t, r, primary.Addr)
	for round := range rounds {
		testenv.Linked(t, r)
		p.Pipeline([]any{"EVAL", inflate, 0, round % 4}, []any{"DEBUG", "CHANGE-REPL-ID"},
			[]any{"CLIENT", "KILL", "TYPE", "replica"})
		var writers sync.WaitGroup
		for i := range clients {
			c, made := primary.Client(t), calls.New(uint64(round*clients+i), "pfselftest")
			writers.Go(func() {
				defer c.Close()
				for n := range batch {
					call := made.Next()
					if n%10 == 0 && len(call) > 1 {
						call = [][]any{{"COPY", call[1], "copy", "REPLACE"}, {"DUMP", call[1]}, {"BGSAVE"}}[n%3]
					}
					if _, err := c.Call(call...); err != nil {
						t.Errorf("%.40q: %v", call, err)
						return
					}
				}
			})
		}
		writers.Wait()
		testenv.SamePlace(t, p, r)
		if testenv.Digest(t, p) != testenv.Digest(t, r) {
			testenv.Lost(t, "round %d: the replica has other data: %s", round, calls.Differing(p, r, nil))
			t.FailNow()
		}
	}
}
