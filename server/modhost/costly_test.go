//go:build cgo

package modhost_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// holdCallbacks makes the callbacks of costly.c block until release is called.
func holdCallbacks(t *testing.T, s *testenv.Server) (release func()) {
	t.Helper()
	path := filepath.Join(s.Dir, "hold")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}

func awaitCallback(t *testing.T, s *testenv.Server, what string) {
	t.Helper()
	testenv.Eventually(t, eventWait, what, func() bool { return strings.Contains(s.Log(), what+" has begun") })
}

func awaitField(t *testing.T, c *testenv.Client, field, want string) {
	t.Helper()
	testenv.Eventually(t, eventWait, field+" is "+want, func() bool { return testenv.Info(t, c, field) == want })
}

func TestALargeValueIsFreedBesideCommandsAndCostsNoKey(t *testing.T) {
	for _, removal := range []string{"unlink large => 1", "set large small => OK", "flushall async => OK"} {
		s := start(t, "costly", "--maxmemory-policy", "allkeys-lru", "--save", "")
		c := s.Client(t)
		release := holdCallbacks(t, s)
		converse(t, c, "costly.incr large => 1\n"+removal+"\nset other v => OK")
		awaitCallback(t, s, "freeing")
		awaitField(t, c, "lazyfree_pending_objects", "1")
		converse(t, c, "config set maxmemory 32mb => OK\nset more v => OK")
		release()
		awaitField(t, c, "lazyfree_pending_objects", "0")
		converse(t, c, "exists other more => 2")
	}
}

func TestALargeValueIsSavedBesideCommands(t *testing.T) {
	for name, args := range map[string]string{"plain": "", "the callback reads keys": " reads"} {
		t.Run(name, func(t *testing.T) {
			s := start(t, "")
			c, writer := s.Client(t), s.Client(t)
			release := holdCallbacks(t, s)
			converse(t, c, "module load "+library(t, "costly")+args+` => OK
				costly.incr a => 1
				costly.incr b => 1
				set other old => OK
				bgsave => Background saving started`)
			awaitCallback(t, s, "saving")
			if err := writer.Send([]byte("costly.incr a\r\n")); err != nil {
				t.Fatal(err)
			}
			awaitField(t, c, "blocked_clients", "1")
			converse(t, c, "set other new => OK")
			release()
			if reply, err := writer.Read(); fmt.Sprint(reply) != "2" {
				t.Fatal(reply, err)
			}
			awaitSnapshot(t, c)
			converse(t, c, "debug reload nosave => OK\nget other => old\ncostly.incr a => 2\ncostly.incr b => 2")
		})
	}
}

// The snapshot's walk is stalled in database 0, so it is the write in database 1 that makes the snapshot save the
// module's value there.
func TestACommandWaitsAloneForItsValueWhoseCopyIsCounted(t *testing.T) {
	s := start(t, "costly", "--rdb-key-save-delay", "600000000")
	c, writer := s.Client(t), s.Client(t)
	release := holdCallbacks(t, s)
	converse(t, writer, "select 1 => OK\ncostly.incr a => 1")
	converse(t, c, "debug populate 1000 => OK\nbgsave => Background saving started")
	awaitField(t, c, "current_save_keys_processed", "1") // From here on, the save makes no progress.
	if err := writer.Send([]byte("costly.incr a\r\n")); err != nil {
		t.Fatal(err)
	}
	awaitCallback(t, s, "saving")
	if counted := testenv.Float(testenv.Info(t, c, "mem_not_counted_for_evict")); counted < 1<<18 {
		t.Errorf("%v bytes are counted for a copy of 1 MiB", counted)
	}
	converse(t, c, "bgsave cancel => Background saving cancelled")
	awaitSnapshot(t, c)
	release()
	if reply, err := writer.Read(); fmt.Sprint(reply) != "2" {
		t.Fatal(reply, err)
	}
	awaitField(t, c, "mem_not_counted_for_evict", "0")
}
