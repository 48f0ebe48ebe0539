package engine_test

import (
	"bytes"
	"testing"

	"valkey/frontend/resp"
	"valkey/server/commands/keys"
	stringsfamily "valkey/server/commands/strings"
	"valkey/server/commands/transactions"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

// FuzzCommands runs arbitrary command lines on an engine. Each must get one complete reply, unless it blocks, and the
// store must stay consistent. With -tags invariants, handlers are also checked against their declarations.
func FuzzCommands(f *testing.F) {
	for _, seed := range []string{
		"SET k v EX 10\nGET k\nINCR k", "APPEND k 5\nSETRANGE k 300 x\nGETRANGE k 0 -1\nLCS k k IDX", "INCRBYFLOAT f 1e10",
		"MSETEX 2 a 1 b 2 EX 5\nRENAME a b\nCOPY b c DB 1\nMOVE c 2\nSWAPDB 0 1", "MULTI\nSET a 1\nWAIT 1 0\nEXEC",
		"SCAN 0 COUNT 5 MATCH * TYPE string\nKEYS [a-\nOBJECT FREQ a\nFLUSHALL ASYNC",
		"EXPIRE k -1\nGETEX k PXAT 1\nWAIT 1 5",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		s := enginetest.New(t, [][]engine.Command{
			stringsfamily.Commands, keys.Commands, transactions.Commands,
		}...)
		s.Config.ProtoMaxBulkLen = 1 << 20 // A low limit makes the fuzzer explore syntax rather than sizes.
		c := s.Client("c1")
		for line := range bytes.Lines(input) {
			argv, ok := resp.SplitWords(line, nil)
			if !ok || len(argv) == 0 || c.Block != nil {
				continue
			}
			shown := string(line)
			s.Exec(c, argv)
			if n := enginetest.CountReplies(c.W.Buf); n != 1 && (n != 0 || c.Block == nil && !c.CloseASAP) {
				t.Fatalf("%q: %d replies: %q", shown, n, c.W.Buf)
			}
			c.W.Buf = c.W.Buf[:0]
		}
	})
}
