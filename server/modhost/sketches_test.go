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

func TestAnExpiryIsAnnouncedBeforeItsKeyIsWrittenAgain(t *testing.T) {
	c := start(t, "sketches").Client(t)
	converse(t, c, "debug set-active-expire 0 => OK\ncf.add lasting => OK\ncf.add k => OK")
	for _, write := range [][]any{
		{"cf.add", "k"}, {"copy", "lasting", "k"}, {"restore", "k", 0, c.Do("dump", "k")},
		{"eval", "return server.call('copy', 'lasting', 'k')", 0},
	} {
		converse(t, c, "pexpire k 1 => 1\nset clock 1 px 2 => OK")
		testenv.Eventually(t, eventWait, "the deadline passes", func() bool { return do(c, "exists clock") == "0" })
		reply := c.Do(write...)
		if do(c, "bf.card k") != "2" {
			t.Fatalf("after %s, which replied %v, the module does not list the key", write[0], reply)
		}
	}
}

func TestWritesThroughStringDMAAreStored(t *testing.T) {
	c := start(t, "sketches").Client(t)
	for _, n := range []int{3, 16<<10 - 1, 16 << 10, 1 << 20} {
		converse(t, c, fmt.Sprintf(`
			set k %s => OK
			cms.bump k => [b bx %d]
			getrange k 0 2 => cxa`, strings.Repeat("a", n), n))
	}
}

func TestASnapshotLacksLaterWritesThroughStringDMA(t *testing.T) {
	c := start(t, "sketches").Client(t)
	converse(t, c, `
		set k `+strings.Repeat("a", 1<<16)+` => OK
		config set rdb-key-save-delay 100000 => OK
		bgsave => Background saving started
		cms.bump k => [b bx 65536]`)
	awaitSnapshot(t, c)
	converse(t, c, "debug reload nosave => OK\ngetrange k 0 2 => aaa")
}

func awaitSnapshot(t *testing.T, c *testenv.Client) {
	t.Helper()
	testenv.Eventually(t, eventWait, "the save ends", func() bool {
		return strings.Contains(do(c, "info persistence"), "rdb_bgsave_in_progress:0")
	})
}

func TestRedisBloomLoadsBesideTheBuiltInModule(t *testing.T) {
	path := filepath.Join(t.TempDir(), "redisbloom.so")
	if err := os.Symlink(library(t, "sketches"), path); err != nil {
		t.Fatal(err)
	}
	converse(t, start(t, "", "--loadmodule", path, "--cf-bucket-size", "4").Client(t), `
		config get cf-bucket-size => [cf-bucket-size 4]
		cf.add theirs => OK
		cf.add more => OK
		bf.add ours a => 1
		debug reload => OK
		type theirs => MBbloomCF
		type ours => bloomfltr
		bf.card theirs => 2
		bf.card ours => 1
		bf.add theirs a => WRONGTYPE…`)
}
