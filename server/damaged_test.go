package server_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/internal/vfs"
)

// TestDamagedDataFile: the log says what a load has dropped or refused, in the words that operators search for.
func TestDamagedDataFile(t *testing.T) {
	for name, c := range map[string]struct {
		// value is one RDB entry: the type byte, the key and the encoded value.
		value  string
		starts bool
		log    []string
	}{
		"a set without a member": {"\x02\x04gone\x00", true, []string{
			"skipping empty key: gone", "0 keys; left out: 0 expired keys, empty keys skipped: 1, 0 expired hashes",
		}},
		"a zipmap without an end": {"\x09\x01z\x01\x00", false, []string{
			"Internal error in RDB reading offset", "Zipmap integrity check failed",
			"Terminating server after rdb file reading failure.",
		}},
		"a field twice": {"\x04\x01h\x02\x01f\x01v\x01f\x01v", false, []string{
			"integrity check failed", "Terminating server after rdb file reading failure.",
		}},
	} {
		dir := t.TempDir()
		file := "REDIS0011\xfe\x00" + c.value + "\xff" + strings.Repeat("\x00", 8)
		if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		_, stop, err := launch(t, vfs.OS{}, dir, "--dir", dir, "--hide-user-data-from-log", "no")
		if (err == nil) != c.starts {
			t.Errorf("%s: %v", name, err)
		}
		if err == nil {
			if err := stop(); err != nil {
				t.Error(err)
			}
		}
		log, _ := os.ReadFile(filepath.Join(dir, "log"))
		for _, want := range c.log {
			if !strings.Contains(string(log), want) {
				t.Errorf("%s: the log lacks %q:\n%s", name, want, log)
			}
		}
	}
}

// TestRefusedRestore: the reply does not tell what is wrong with a value; the log does.
func TestRefusedRestore(t *testing.T) {
	socket := start(t, "--loglevel", "verbose", "--enable-debug-command", "yes")
	lines := asked(t, socket, "DEBUG SET-SKIP-CHECKSUM-VALIDATION 1",
		`RESTORE z 0 "\x09\x01\x00\x0b\x00\x00\x00\x00\x00\x00\x00\x00\x00"`)
	if ok, got := readLine(t, lines), readLine(t, lines); ok != "+OK" || got != "-ERR Bad data format" {
		t.Fatal(ok, got)
	}
	log, err := os.ReadFile(filepath.Join(filepath.Dir(socket), "log"))
	if !strings.Contains(string(log), "Zipmap integrity check failed") {
		t.Errorf("%v: %s", err, log)
	}
}
