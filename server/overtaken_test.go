package server_test

import (
	"io/fs"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/testenv"
)

// stallingDisk, once armed, blocks one fsync of a file whose name contains text.
type stallingDisk struct {
	vfs.FS
	text string
	// armed counts down the matching fsyncs; the one that brings it to 0 stalls.
	armed           atomic.Int32
	stalled, resume chan struct{}
}

func newStallingDisk(text string) *stallingDisk {
	return &stallingDisk{FS: vfs.NewMem(), text: text, stalled: make(chan struct{}), resume: make(chan struct{})}
}

func (d *stallingDisk) Create(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.Create(name, perm)
	if err != nil || !strings.Contains(filepath.Base(name), d.text) {
		return f, err
	}
	return stallingFile{f, d}, nil
}

type stallingFile struct {
	vfs.File
	disk *stallingDisk
}

func (f stallingFile) Sync() error {
	if f.disk.armed.Add(-1) == 0 {
		close(f.disk.stalled)
		<-f.disk.resume
	}
	return f.File.Sync()
}

func awaitSnapshots(t *testing.T, c *testenv.Client) {
	t.Helper()
	testenv.Eventually(t, time.Minute, "no snapshot runs or is scheduled", func() bool {
		info := say(c, "INFO persistence")
		return !strings.Contains(info, "in_progress:1") && !strings.Contains(info, "scheduled:1")
	})
}

// TestCancelledSaveKeepsTheNewerFile: a save is cancelled during its last fsync, and another save finishes first.
func TestCancelledSaveKeepsTheNewerFile(t *testing.T) {
	disk := newStallingDisk(".rdb")
	c, stop := onDisk(t, disk, t.TempDir(), "--save", "9999 1")
	defer stop()
	disk.armed.Store(1)
	say(c, "SET old 1; BGSAVE")
	<-disk.stalled
	say(c, "FLUSHALL")
	close(disk.resume)
	awaitSnapshots(t, c)
	if got := say(c, "DEBUG RELOAD NOSAVE; DBSIZE"); got != "0" {
		t.Errorf("the file has %s keys", got)
	}
}

// TestLogOffAndOnAtTheEndOfItsStart: the append-only file is turned off and on while its first manifest is written.
func TestLogOffAndOnAtTheEndOfItsStart(t *testing.T) {
	disk := newStallingDisk(".manifest")
	c, stop := onDisk(t, disk, t.TempDir())
	defer stop()
	disk.armed.Store(1)
	say(c, "CONFIG SET appendonly yes")
	<-disk.stalled
	say(c, "CONFIG SET appendonly no; CONFIG SET appendonly yes")
	close(disk.resume)
	awaitSnapshots(t, c)
	if got := say(c, "SET k v; DEBUG LOADAOF; GET k"); got != "v" {
		t.Errorf("the write is not in the file: got %s", got)
	}
}
