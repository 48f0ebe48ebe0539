package server_test

import (
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/testenv"
)

// say sends semicolon-separated commands, and returns the last reply as text.
func say(c *testenv.Client, commands string) (reply string) {
	for command := range strings.SplitSeq(commands, ";") {
		var words []any
		for word := range strings.FieldsSeq(command) {
			words = append(words, word)
		}
		reply = fmt.Sprint(c.Do(words...))
	}
	return reply
}

// TestOddStatesLoadAgain: both the RDB file and the AOF restore unusual states of the data, and loading sends nothing
// to replicas.
func TestOddStatesLoadAgain(t *testing.T) {
	const importing = "CONFIG SET import-mode yes; HSET h f 1 g 2;"
	for _, tt := range []struct{ name, writes, read, want string }{
		{
			"a last ID below a node of tombstones",
			"XADD s 5 f v; XADD s 6 f v; XDEL s 6; XTRIM s MINID 6; XSETID s 6 MAXDELETEDID 0-1; XSETID s 1; XADD s 2 f v",
			"XRANGE s - +", "[[2-0 [f v]]]",
		},
		{
			"an entry behind a tombstone with a higher ID",
			"XADD s 1 f v; XADD s 9 f v; XDEL s 9; XSETID s 9 MAXDELETEDID 0-1; XSETID s 2; XADD s 3 f v",
			"XRANGE s 3 3", "[[3-0 [f v]]]",
		},
		{
			"SORT over an expired field",
			importing + "HPEXPIREAT h 9 FIELDS 1 f; RPUSH l h; SORT l BY no GET *->f GET *->g STORE d", "LRANGE d 0 -1", "[ 2]",
		},
		{"a field that expired at time 0", importing + "HPEXPIREAT h 0 FIELDS 1 f", "HKEYS h", "[g]"},
		{
			"KEEPTTL over an expired field",
			importing + "HPEXPIREAT h 9 FIELDS 1 f; HSETEX h KEEPTTL FIELDS 1 f 3", "HGET h f", "3",
		},
		{
			"SORT over a field that has expired since",
			importing + "HPEXPIREAT h 9 FIELDS 1 f; CLIENT IMPORT-SOURCE ON; RPUSH l h i; SORT l BY *->f STORE d",
			"LRANGE d 0 -1", "[i h]",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, stop := onDisk(t, vfs.NewMem(), t.TempDir(), "--appendonly", "yes")
			defer stop()
			say(c, tt.writes)
			offset := testenv.Info(t, c, "master_repl_offset")
			for _, load := range []string{"DEBUG LOADAOF", "DEBUG RELOAD"} {
				if got := say(c, load) + " " + say(c, tt.read); got != "OK "+tt.want {
					t.Errorf("%s: got %s, want OK %s", load, got, tt.want)
				}
				if got := testenv.Info(t, c, "master_repl_offset"); got != offset {
					t.Errorf("%s moves the replication offset from %s to %s", load, offset, got)
				}
			}
		})
	}
}

// TestWriteAfterReloadLasts: a key or field that DEBUG RELOAD drops as expired is deleted on the replica and in the AOF
// too. Otherwise a later write would inherit its expiry time there.
func TestWriteAfterReloadLasts(t *testing.T) {
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	primary, stop := onDisk(t, vfs.NewMem(), t.TempDir(),
		"--port", port, "--appendonly", "yes", "--repl-diskless-sync-delay", "0")
	defer stop()
	replica, stopReplica := onDisk(t, vfs.NewMem(), t.TempDir())
	defer stopReplica()
	testenv.Follow(t, replica, "127.0.0.1:"+port)
	testenv.Linked(t, replica)

	say(primary, "DEBUG SET-ACTIVE-EXPIRE 0; HSET key f 1; PEXPIRE key 1")
	say(primary, "HSET field f 1 g 1; HPEXPIRE field 1 FIELDS 1 f")
	say(primary, "DEBUG SLEEP 0.005; DEBUG RELOAD; HSET key g 2; HINCRBY field f 3")
	testenv.SamePlace(t, primary, replica)
	say(primary, "DEBUG LOADAOF")
	for copyOf, c := range map[string]*testenv.Client{"the replica": replica, "the log": primary} {
		if got, want := say(c, "HGETALL key")+say(c, "HMGET field f g"), "[g 2][3 1]"; got != want {
			t.Errorf("%s has %s, want %s", copyOf, got, want)
		}
	}
}

// TestNoWriteAfterTheFinalSave: a command that was waiting when the server shut down is not acknowledged.
func TestNoWriteAfterTheFinalSave(t *testing.T) {
	socket := start(t)
	writer, operator := newUser(t, socket), newUser(t, socket)
	operator.do("+OK", "CLIENT", "PAUSE", "100000", "WRITE")
	writer.send("SET", "k", "v")
	operator.blocked(1)
	if _, err := io.WriteString(operator.conn, "CLIENT UNPAUSE\r\nSHUTDOWN NOSAVE\r\n"); err != nil {
		t.Fatal(err)
	}
	if reply, _ := io.ReadAll(writer.in); len(reply) > 0 {
		t.Errorf("the write is answered with %q", reply)
	}
}

// TestReplicaGoesWhileLogIsReloaded: DEBUG LOADAOF sends replicas nothing, and the server still notices a replica that
// disconnects meanwhile.
func TestReplicaGoesWhileLogIsReloaded(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	socket, stop, err := launch(t, vfs.OS{}, dir,
		"--enable-debug-command", "yes", "--appendonly", "yes", "--repl-ping-replica-period", "3600")
	if err != nil {
		t.Fatal(err)
	}
	c := testenv.Connect(t, socket)
	say(c, "SET k v")
	asked(t, socket, "PSYNC ? -1")
	testenv.Eventually(t, time.Minute, "the replica is there", func() bool {
		return testenv.Info(t, c, "connected_slaves") == "1"
	})
	offset := testenv.Info(t, c, "master_repl_offset")
	stockAppends(t, dir, wire("CLIENT", "KILL", "TYPE", "replica"))
	if got := say(c, "DEBUG LOADAOF"); got != "OK" {
		t.Errorf("DEBUG LOADAOF: %s", got)
	}
	for field, want := range map[string]string{"connected_slaves": "0", "master_repl_offset": offset} {
		if got := testenv.Info(t, c, field); got != want {
			t.Errorf("%s is %s, want %s", field, got, want)
		}
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}

// TestPersistenceCounters: rdb_saves counts the saves that a command or a save point has started, and CONFIG RESETSTAT
// resets all persistence counters.
func TestPersistenceCounters(t *testing.T) {
	c, stop := onDisk(t, vfs.OS{}, t.TempDir(), "--save", "1000 1000")
	defer stop()
	counts := func(want string) {
		t.Helper()
		var got []string
		for _, field := range []string{"rdb_saves", "aof_rewrites", "total_forks"} {
			got = append(got, testenv.Info(t, c, field))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("saves, rewrites and snapshots are %s, not %s", got, want)
		}
	}
	say(c, "FLUSHALL; DEBUG RELOAD; SAVE; BGSAVE; BGREWRITEAOF")
	awaitSnapshots(t, c)
	counts("2 1 2")
	say(c, "CONFIG RESETSTAT")
	counts("0 0 0")
}

// TestRenamedSetIsLoaded: a server whose SET has another name starts from the append-only file that it wrote.
func TestRenamedSetIsLoaded(t *testing.T) {
	dir, args := t.TempDir(), []string{"--appendonly", "yes", "--rename-command", "SET", "PUT"}
	c, stop := onDisk(t, vfs.OS{}, dir, args...)
	say(c, "PUT k v EX 1000")
	stop()
	c, stop = onDisk(t, vfs.OS{}, dir, args...)
	defer stop()
	if got := say(c, "GET k"); got != "v" {
		t.Error(got)
	}
}

// lateSave is a disk on which a background save stalls just before its rename, until a foreground save has renamed its
// own file into place.
type lateSave struct {
	vfs.FS
	stalled, saved, ended chan struct{}
}

// inBackground reports whether name is the temporary file of a background save.
func inBackground(name string) bool { return strings.Count(filepath.Base(name), "-") == 2 }

func (d lateSave) Create(name string, mode fs.FileMode) (vfs.File, error) {
	f, err := d.FS.Create(name, mode)
	if err == nil && inBackground(name) {
		f = lateFile{f, d}
	}
	return f, err
}

func (d lateSave) Rename(from, to string) error {
	err := d.FS.Rename(from, to)
	if inBackground(from) {
		close(d.ended)
	} else {
		close(d.saved)
		<-d.ended
	}
	return err
}

func (d lateSave) Remove(name string) error {
	if inBackground(name) {
		defer close(d.ended)
	}
	return d.FS.Remove(name)
}

type lateFile struct {
	vfs.File
	disk lateSave
}

func (f lateFile) Close() error {
	close(f.disk.stalled)
	<-f.disk.saved
	return f.File.Close()
}

// TestReloadDuringSave: DEBUG RELOAD loads the file that it has saved, and not the older one of a background save.
func TestReloadDuringSave(t *testing.T) {
	disk := lateSave{vfs.NewMem(), make(chan struct{}), make(chan struct{}), make(chan struct{})}
	c, stop := onDisk(t, disk, t.TempDir(), "--save", "")
	defer stop()
	say(c, "SET k old; BGSAVE")
	<-disk.stalled
	if got := say(c, "SET k new; DEBUG RELOAD; GET k"); got != "new" {
		t.Errorf("k is %s", got)
	}
}
