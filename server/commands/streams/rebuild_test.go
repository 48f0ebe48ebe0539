package streams_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/commands/keys"
	"valkey/server/commands/streams"
	"valkey/server/engine/enginetest"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

// TestRebuiltByCommands checks that the commands which a slot move or an AOF rewrite generates recreate the same
// stream.
func TestRebuiltByCommands(t *testing.T) {
	var huge strings.Builder // a stream too large for the rebuild's spool to keep in memory
	for i := 1; i <= 140; i++ {
		fmt.Fprintf(&huge, "XADD s %d-1 f %s\n", i, strings.Repeat("v", 9000))
	}
	huge.WriteString("XGROUP CREATE s g 0\nXREADGROUP GROUP g alice COUNT 70 STREAMS s >\nXTRIM s MINID 11\n" +
		"XREADGROUP GROUP g bob COUNT 64 STREAMS s >\nPEXPIRE s 1000000")
	for name, script := range map[string]string{
		"empty":    "XGROUP CREATE s g 5-5 MKSTREAM",
		"no group": "XADD s 1-1 f v\nXADD s 2-1 f v\nXDEL s 2-1",
		"emptied": "XADD s 3-3 f v\nXGROUP CREATE s g 0\nXREADGROUP GROUP g alice STREAMS s >\nXDEL s 3-3\n" +
			"XGROUP CREATE s h 0",
		"full": "XADD s 1-1 f v\nXADD s 2-1 f v g w\nXADD s 3-1 f 12\nXADD s 4-1 f v\nXADD s 5-1 f v\n" +
			"XGROUP CREATE s g 0\nXGROUP CREATE s h 2-1 ENTRIESREAD 2\nXREADGROUP GROUP g alice COUNT 2 STREAMS s >\n" +
			"XREADGROUP GROUP g bob STREAMS s >\nXCLAIM s g bob 0 1-1 RETRYCOUNT 7\nXGROUP CREATECONSUMER s h carol\n" +
			"XDEL s 4-1 2-1",
		"huge": huge.String(),
	} {
		for _, tempFile := range []string{"spool", "no/such/folder"} {
			from := enginetest.NewWith(t, kinds.All(), streams.Commands, keys.Commands)
			to := enginetest.NewWith(t, kinds.All(), streams.Commands, keys.Commands)
			from.Step("run", script)
			var commands bytes.Buffer
			err := aof.Rebuild(snapshotOf(t, from, "s"), &commands, from.Engine.Store.Kinds(), vfs.NewMem(), tempFile)
			if err != nil {
				t.Fatal(err)
			}
			// Advance the clocks, so that a consumer that a replayed command creates would show a later seen-time.
			to.Sleep(1e9)
			from.Sleep(1e9)
			c, in := to.Client("c1"), resp.NewReader(&commands)
			for v, err := in.Read(); err == nil; v, err = in.Read() {
				argv := make([][]byte, len(v.Elems))
				for i := range argv {
					argv[i] = []byte(v.Elems[i].Str)
				}
				to.Exec(c, argv)
			}
			c.W.Buf = nil
			const show = "XINFO STREAM s FULL COUNT 0\nXINFO GROUPS s\nPEXPIRETIME s"
			if got, want := to.Step("run", show), from.Step("run", show); got != want {
				t.Errorf("%s, %s: rebuilt as\n%.2000s\nwant\n%.2000s", name, tempFile, got, want)
			}
		}
	}
}

func snapshotOf(t *testing.T, s *enginetest.Server, key string) *bytes.Buffer {
	t.Helper()
	var draft rdb.Draft
	var file bytes.Buffer
	draft.SelectDB(0)
	draft.Entry(s.Engine.Store.DB(0).Find([]byte(key), s.Engine.Store.Hash([]byte(key))), rdb.AgingNone)
	sealer := rdb.NewSealer(&file, rdb.SealOptions{Version: rdb.V80})
	for _, err := range []error{sealer.Begin(), sealer.Seal(&draft), sealer.End()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return &file
}
