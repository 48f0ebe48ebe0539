package server_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
)

// between encodes a command as it is embedded between the keys of an RDB file.
func between(words ...string) string { return string(resp.AppendCommand([]byte{0xf2}, words...)) }

// saved92 writes an RDB file in Valkey 9.2's format to a new working directory. It returns the directory and the file's
// content.
func saved92(t *testing.T, parts ...string) (dir, file string) {
	t.Helper()
	dir, file = t.TempDir(), "VALKEY081"+strings.Join(parts, "")+"\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	t.Chdir(dir)
	if err := os.WriteFile("dump.rdb", []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir, file
}

func library(name string) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function('%[1]s', function() return 7 end)", name)
}

func TestCommandsInASnapshotRunInTheirPlace(t *testing.T) {
	const longAgo = "\xfc\x01\x00\x00\x00\x00\x00\x00\x00"
	dir, file := saved92(t, "\xf5\x40"+string(rune(len(library("head"))))+library("head"),
		"\xfe\x00\x00\x07flushed\x01v", between("FLUSHALL"),
		"\x00\x01n\x011", between("MULTI"), between("INCRBY", "n", "4"),
		"\xfe\x01", between("SET", "other", "v"), between("EXEC"), between("PING"),
		between("SWAPDB", "1", "2"), "\xfe\x02\x00\x05later\x01v",
		"\xfe\x00"+longAgo+"\x00\x05saved\x011", between("PERSIST", "saved"),
		longAgo+"\x00\x04gone\x011", between("INCR", "gone"),
		between("FUNCTION", "LOAD", library("body")))
	socket := start(t, "--dir", dir, "--save", "3600 1", "--enable-debug-command", "yes")
	if now, _ := os.ReadFile("dump.rdb"); string(now) != file {
		t.Error("the load has replaced its file")
	}
	for range 2 {
		wantLines(t, socket, "INCRBY n 0", ":5", "EXISTS flushed gone", ":0", "TTL saved", ":-1", "FCALL head 0", ":7",
			"FCALL body 0", ":7", `EVAL "redis.call('select',2) return redis.call('exists','other','later')" 0`, ":2",
			"DEBUG RELOAD NOSAVE", "+OK")
	}
}

func TestASnapshotRunsOnlyWritesThatWork(t *testing.T) {
	for want, command := range map[string]string{
		`"CONFIG" in the snapshot: it is not a write`: between("CONFIG", "SET", "hz", "5"),
		`"EVAL" in the snapshot: it is not a write`:   between("EVAL", "return 1", "0"),
		`"NOSUCH" in the snapshot: it is not a write`: between("NOSUCH", "k"),
		`"LPUSH" in the snapshot: it has failed`:      between("LPUSH", "k", "v"),
		`"SET" in the snapshot: ERR wrong number`:     between("SET", "k"),
		`key "p" in database 0 holds a path hash`:     between("PHSET", "p", "/", "FIELDS", "1", "f", "v"),
	} {
		dir, _ := saved92(t, "\x00\x01k\x01v", command)
		_, stop, err := launch(t, vfs.OS{}, dir, "--dir", dir)
		if err == nil {
			err = stop()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
