package aof_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/server/aof"
)

// Commands that span blocks of the queue reach the file whole, in order and with right checksums, also after writes
// have failed.
func TestLongQueue(t *testing.T) {
	d := &full{Mem: vfs.NewMem()}
	r := newRig(t, d, aof.Never)
	r.mustStart()
	var want []byte
	for i, size := range []int{10, 700 << 10, 3 << 20, 1, 1<<20 - 1<<10, 900 << 10, 2 << 20, 5} {
		command := resp.AppendCommand(nil, "SET", "k", strings.Repeat(string(rune('a'+i)), size))
		want = append(want, command...)
		r.log.Append(-1, command[:len(command)/2])
		r.log.Continue(command[len(command)/2:])
		r.log.Mark(aof.Position{})
		d.on = i%4 != 3
		r.log.Commit()
		if s := r.log.Status(); d.on && s.Buffered < size || !d.on && s.Buffered != 0 || s.Memory < s.Buffered {
			t.Fatalf("after command %d: %+v", i, s)
		}
	}
	file, err := vfs.ReadFile(d, folder+"/"+stem+".1.incr.aof", 16<<20)
	if err != nil || unnoted(file) != string(want) {
		t.Fatalf("the file's %d bytes are not the commands' %d: %v", len(file), len(want), err)
	}
	reader := aof.NewReader(bytes.NewReader(file), 0)
	for err == nil {
		err = reader.Next(new(aof.Batch))
	}
	if !errors.Is(err, io.EOF) || reader.Mismatch() != nil {
		t.Errorf("reading ends with %v, %v", err, reader.Mismatch())
	}
}
