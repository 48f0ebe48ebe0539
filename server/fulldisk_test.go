package server_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/internal/vfs/vfstest"
	"valkey/testenv"
)

// fullDisk is a file system on which writes to the append-only file fail, as on a full disk, while on is set.
type fullDisk struct {
	vfs.FS
	on atomic.Bool
}

func (d *fullDisk) OpenAppend(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.OpenAppend(name, perm)
	if err != nil {
		return nil, err
	}
	return &fullDiskFile{f, d}, nil
}

type fullDiskFile struct {
	vfs.File
	d *fullDisk
}

func (f *fullDiskFile) Write(p []byte) (int, error) {
	if f.d.on.Load() {
		return 0, syscall.ENOSPC
	}
	return f.File.Write(p)
}

// TestNoLogNoError: turning off an AOF that cannot be written lets clients write again. Turned back on, the AOF reports
// its current state, not the old error.
func TestNoLogNoError(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	disk := &fullDisk{FS: vfs.OS{}}
	socket, stop, err := launch(t, disk, dir, "--appendonly", "yes")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	}()
	for range 2 {
		disk.on.Store(true)
		testenv.Eventually(t, time.Minute, "writes are refused", func() bool {
			return strings.HasPrefix(readLine(t, asked(t, socket, "SET k v")), "-MISCONF")
		})
		if got := readLine(t, asked(t, socket, "CONFIG SET appendonly no")); got != "+OK" {
			t.Fatal(got)
		}
		if got := readLine(t, asked(t, socket, "SET k v")); got != "+OK" {
			t.Errorf("without an append-only file: %s", got)
		}
		if got := readLine(t, asked(t, socket, "PING")); got != "+PONG" {
			t.Errorf("without an append-only file: %s", got)
		}
		info := readBulk(t, asked(t, socket, "INFO persistence"))
		if !strings.Contains(info, "aof_last_write_status:err\r\n") {
			t.Error("INFO does not tell how the file ended")
		}
		disk.on.Store(false)
		if got := readLine(t, asked(t, socket, "CONFIG SET appendonly yes")); got != "+OK" {
			t.Fatal(got)
		}
		testenv.Eventually(t, time.Minute, "the append-only file is on again", func() bool { return logIsOn(t, socket) })
		info = readBulk(t, asked(t, socket, "INFO persistence"))
		if !strings.Contains(info, "aof_last_write_status:ok\r\n") {
			t.Error("INFO tells of the file before")
		}
	}
}

// TestNoPlaceForLog: if the append-only file cannot be created, the command that turns it on fails. The error does not
// just go to the log.
func TestNoPlaceForLog(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	place := filepath.Join(dir, "appendonlydir")
	if err := os.Symlink(filepath.Join(dir, "none", "at", "all"), place); err != nil {
		t.Fatal(err)
	}
	socket := start(t, "--dir", dir)
	want := "-ERR CONFIG SET failed (possibly related to argument 'appendonly') - " +
		"Unable to turn on AOF. Check server logs."
	if got := readLine(t, asked(t, socket, "CONFIG SET appendonly yes")); got != want {
		t.Errorf("without a place: %s", got)
	}
	if logIsOn(t, socket) {
		t.Error("it is on all the same")
	}
	if err := os.Remove(place); err != nil {
		t.Fatal(err)
	}
	if got := readLine(t, asked(t, socket, "CONFIG SET appendonly yes")); got != "+OK" {
		t.Errorf("with a place: %s", got)
	}
}

// TestNoWritesWithoutABase turns the AOF on while its base cannot be written. Writes must be refused, as no restart
// could replay them.
func TestNoWritesWithoutABase(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	var full atomic.Bool
	full.Store(true)
	disk := vfstest.NewWatched(vfs.OS{}, func(op, name string) error {
		if full.Load() && op == "write" && strings.HasSuffix(name, ".base") {
			return syscall.ENOSPC
		}
		return nil
	})
	socket, stop, err := launch(t, disk, dir)
	if err != nil {
		t.Fatal(err)
	}
	answers := func(command, prefix string) func() bool {
		return func() bool { return strings.HasPrefix(readLine(t, asked(t, socket, command)), prefix) }
	}
	if !answers("CONFIG SET appendonly yes", "+OK")() {
		t.Fatal("the log is not turned on")
	}
	testenv.Eventually(t, time.Minute, "writes are refused", answers("SET k v", "-MISCONF"))
	if !answers("SHUTDOWN", "-ERR Errors trying to SHUTDOWN")() {
		t.Error("the server stops, although no file has its data")
	}
	full.Store(false)
	asked(t, socket, "BGREWRITEAOF") // The automatic retry may be five seconds away.
	testenv.Eventually(t, time.Minute, "writes are taken", answers("SET k v", "+OK"))
	if err := stop(); err != nil {
		t.Error(err)
	}
}
