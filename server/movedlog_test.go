package server_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/internal/vfs"
)

// TestLogFollowsDir: after CONFIG SET dir the next rewrite puts the append-only file where the next start looks for it.
func TestLogFollowsDir(t *testing.T) {
	for _, tt := range []struct{ name, appendonly, rewrite string }{
		{"turned on", "no", "CONFIG SET appendonly yes"},
		{"rewritten", "yes", "BGREWRITEAOF"},
		{"turned on again", "yes", "CONFIG SET appendonly no; CONFIG SET appendonly yes"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			old, dir := t.TempDir(), t.TempDir()
			t.Chdir(old) // This restores the working directory at the end, since CONFIG SET dir changes it.
			c, stop := onDisk(t, vfs.OS{}, dir, "--appendonly", "yes")
			say(c, "SET stale 1")
			stop()
			c, stop = onDisk(t, vfs.OS{}, old, "--enable-protected-configs", "yes", "--appendonly", tt.appendonly)
			say(c, "INCR n; CONFIG SET dir "+dir+"; INCR n; "+tt.rewrite+"; INCR n")
			awaitSnapshots(t, c)
			say(c, "INCR n")
			stop()
			c, stop = onDisk(t, vfs.OS{}, dir, "--appendonly", "yes")
			defer stop()
			if n, keys := say(c, "GET n"), say(c, "DBSIZE"); n != "4" || keys != "1" {
				t.Errorf("n is %s, among %s keys", n, keys)
			}
		})
	}
}

// TestLogStaysWithoutAPlace: if no AOF can be created in the new dir, the rewrite fails and the old AOF stays in use.
func TestLogStaysWithoutAPlace(t *testing.T) {
	t.Run("no folder", func(t *testing.T) { logStays(t, "appendonlydir") })
	t.Run("bad manifest", func(t *testing.T) { logStays(t, "appendonlydir/appendonly.aof.manifest") })
}

// logStays tells a server to move its AOF to a dir in which an empty file named obstacle is in the way.
func logStays(t *testing.T, obstacle string) {
	t.Helper()
	old, dir := t.TempDir(), t.TempDir()
	t.Chdir(old)
	obstacle = filepath.Join(dir, obstacle)
	if err := os.MkdirAll(filepath.Dir(obstacle), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	c, stop := onDisk(t, vfs.OS{}, old, "--enable-protected-configs", "yes", "--appendonly", "yes")
	say(c, "INCR n; CONFIG SET dir "+dir+"; BGREWRITEAOF")
	awaitSnapshots(t, c)
	if !strings.Contains(say(c, "INCR n; INFO persistence"), "aof_last_bgrewrite_status:err") {
		t.Error("INFO does not report the failed rewrite")
	}
	stop()
	c, stop = onDisk(t, vfs.OS{}, old, "--appendonly", "yes")
	defer stop()
	if n := say(c, "GET n"); n != "2" {
		t.Errorf("n is %s", n)
	}
}

// TestLogReplacesAnOldOne: an AOF that is turned on continues the manifest that it finds, and removes the old parts.
func TestLogReplacesAnOldOne(t *testing.T) {
	dir := t.TempDir()
	for _, life := range []string{"CONFIG SET appendonly yes", "BGREWRITEAOF", "CONFIG SET appendonly yes"} {
		c, stop := onDisk(t, vfs.OS{}, dir)
		say(c, life)
		awaitSnapshots(t, c)
		stop()
	}
	bases, err := filepath.Glob(filepath.Join(dir, "appendonlydir", "*.base.*"))
	if err != nil || len(bases) != 1 || filepath.Base(bases[0]) != "appendonly.aof.3.base.rdb" {
		t.Errorf("the bases are %v: %v", bases, err)
	}
}

// TestDirIsResolved: if dir names a symlink, the files stay in its target after the symlink is removed.
func TestDirIsResolved(t *testing.T) {
	dir, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	t.Chdir(dir)
	c, stop := onDisk(t, vfs.OS{}, t.TempDir(), "--enable-protected-configs", "yes")
	defer stop()
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	say(c, "CONFIG SET dir "+link)
	if err := os.Remove(link); err != nil {
		t.Fatal(err)
	}
	say(c, "SAVE")
	if _, err := os.Stat(filepath.Join(dir, "dump.rdb")); err != nil {
		t.Error(err)
	}
}

// TestHalfBaseIsRemoved: startup removes the temporary file of a rewrite that a crash has interrupted.
func TestHalfBaseIsRemoved(t *testing.T) {
	dir := t.TempDir()
	_, stop := onDisk(t, vfs.OS{}, dir, "--appendonly", "yes")
	stop()
	half := filepath.Join(dir, "appendonlydir", "temp-appendonly.aof.base")
	if err := os.WriteFile(half, []byte("VALKEY"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, stop = onDisk(t, vfs.OS{}, dir, "--appendonly", "yes")
	stop()
	if _, err := os.Stat(half); err == nil {
		t.Error("it is still there")
	}
}
