//go:build e2e

package e2e

import (
	"os"
	"strings"
	"testing"

	"valkey/testenv"
)

// TestStartComparesEveryType starts from an AOF and the dump of another server, which packs its values differently.
// Only a dump with other data may be set aside.
func TestStartComparesEveryType(t *testing.T) {
	t.Parallel()
	const fill = `for name, n in pairs{small = 5, large = 3000} do for i = 1, n do
		local v = i % 2 == 0 and i or 'v' .. i
		server.call('RPUSH', name .. 'list', v)
		server.call('SADD', name .. 'set', v)
		server.call('SADD', name .. 'ints', i)
		server.call('HSET', name .. 'hash', v, i)
		server.call('ZADD', name .. 'zset', i / 4, v)
		server.call('XADD', name .. 'stream', i, 'f', v)
		server.call('APPEND', name .. 'text', string.rep(v, 50))
		server.call('SET', 'number', i)
	end end return 'OK'`
	changes := []string{"PING", "DEL number", "SET new 1", "INCR number", "EXPIRE number 1000", "MOVE number 1"}
	for _, change := range []string{
		"LMOVE @list @list LEFT RIGHT", "SREM @set 2", "SADD @ints 0", "HSET @hash 2 3", "HEXPIRE @hash 1000 FIELDS 1 2",
		"ZADD @zset 9 2", "XDEL @stream 2", "SETRANGE @text 99 !",
	} {
		changes = append(changes, strings.ReplaceAll(change, "@", "small"), strings.ReplaceAll(change, "@", "large"))
	}
	dumper := testenv.Start(t)
	for _, change := range changes {
		s := testenv.Start(t, "--appendonly", "yes", "--list-max-listpack-size", "3", "--hash-max-listpack-entries", "0",
			"--set-max-listpack-entries", "0", "--set-max-intset-entries", "0", "--zset-max-listpack-entries", "0",
			"--stream-node-max-entries", "7")
		begins(t, s.Client(t).Do("EVAL", fill, 0), "OK")
		s.Kill()
		var words []any
		for word := range strings.FieldsSeq(change) {
			words = append(words, word)
		}
		dumper.Client(t).Pipeline([]any{"FLUSHALL"}, []any{"EVAL", fill, 0}, words, []any{"SAVE"})
		must(t, os.Rename(dumper.Dir+"/dump.rdb", s.Dir+"/dump.rdb"))
		s.Launch(t)
		if items := keptFiles(s, "", "note.txt"); (len(items) == 0) != (change == "PING") {
			t.Errorf("after %s the items are %q", change, items)
		}
		s.Kill()
	}
}
