package engine_test

import (
	"bytes"
	"strings"
	"testing"

	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
	"valkey/store/rdb"
)

func TestPayloadsStayWithinTheHeadroom(t *testing.T) {
	for _, write := range []string{
		"'APPEND', 'k', v", "'RPUSH', 'k', v", "'SADD', 'k', v", "'HSET', 'k', i, v", "'ZADD', 'k', i, v",
		"'XADD', 'k', i, 'f', v",
	} {
		s := enginetest.New(t, families.All()...)
		s.Do("EVAL", "for i = 1, 200 do local v = i .. string.rep('v', 10000) redis.call("+write+") end", "0")
		en := s.Store.DB(0).Find([]byte("k"), s.Store.Hash([]byte("k")))
		parts, err := rdb.WholePayloadParts(s.Store, en, false, nil)
		if err != nil || !bytes.Equal(bytes.Join(parts, nil), rdb.DumpPayload(en, false)) {
			t.Errorf("%s: the payload differs when it is made in parts: %v", write, err)
		}
		small := string(rdb.DumpPayload(en, true))
		s.Do("CONFIG", "SET", "rdbcompression", "no")
		run := func(call []string) string {
			var argv [][]byte
			for _, word := range call {
				argv = append(argv, []byte(word))
			}
			s.Exec(s.Client("a"), argv)
			return finish(t, s, "a")
		}
		for _, call := range [][]string{
			{"DUMP", "k"}, {"EVAL", "return #redis.call('DUMP', 'k')", "0"}, {"RESTORE", "k", "0", small, "REPLACE"},
			{"EVAL", "return redis.call('RESTORE', 'k', 0, ARGV[1], 'REPLACE')", "0", small},
		} {
			s.Headroom.Limit(3 << 19)
			if got := run(call); !strings.HasPrefix(got, "-OOM") {
				t.Errorf("%s: %.40q without room: %.80s", write, call, got)
			}
			s.Headroom.Limit(1 << 30)
			if got := run(call); strings.HasPrefix(got, "-") {
				t.Errorf("%s: %.40q: %.80s", write, call, got)
			}
		}
	}
}
