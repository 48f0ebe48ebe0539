package checkaof

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"valkey/frontend/resp"
)

// writeIncrement makes folder an AOF with one incremental file. Commas separate its commands.
func writeIncrement(t *testing.T, folder string, seq int, commands string) {
	t.Helper()
	data := []byte("#TS:100\r\n")
	for command := range strings.SplitSeq(commands, ",") {
		data = resp.AppendCommand(data, strings.Fields(command)...)
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	part := fmt.Sprintf("a.%d.incr.aof", seq)
	manifest := fmt.Appendf(nil, "file %s seq %d type i\n", part, seq)
	for name, content := range map[string][]byte{part: data, "a.manifest": manifest} {
		if err := os.WriteFile(filepath.Join(folder, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// prints runs the program, checks its exit code and a part of its output, and returns all of that.
func prints(t *testing.T, code int, want string, words ...string) string {
	t.Helper()
	var out strings.Builder
	got := run(append([]string{"valkey-check-aof"}, words...), nil, &out)
	if got != code || !strings.Contains(out.String(), want) {
		t.Fatalf("%q ends with %d, want %d and %q:\n%s", words, got, code, want, &out)
	}
	return out.String()
}

func TestListedFlushKeepsItsID(t *testing.T) {
	const current = "SET a 1,FLUSHALL,MSET a 1 b 2,FLUSHALL,MSET a 1 b 2 c 3,FLUSHALL"
	folder, dump := t.TempDir(), filepath.Join(t.TempDir(), "dump.rdb")
	oldest := filepath.Join(folder, "replaced", "19700101T000140Z-2")
	writeIncrement(t, oldest, 1, "SET z 1,FLUSHALL") // The next file has a flush at the same offset and time.
	writeIncrement(t, folder, 2, current)
	listed := regexp.MustCompile(`flush (\d+): FLUSHALL`).FindAllStringSubmatch(prints(t, 0, "", "--list", folder), -1)

	// A rewrite replaces the current AOF, and the oldest comes due.
	writeIncrement(t, filepath.Join(folder, "replaced", "19700101T000140Z-3"), 2, current)
	writeIncrement(t, folder, 3, "FLUSHALL")
	if err := os.RemoveAll(oldest); err != nil {
		t.Fatal(err)
	}
	prints(t, 1, "has been deleted", "--dump", dump, "--before-flush", listed[0][1], folder)
	for n := 1; n <= 3; n++ {
		for _, flush := range []string{listed[n][1], strconv.Itoa(n)} {
			prints(t, 0, fmt.Sprintf("with %d keys", n), "--dump", dump, "--before-flush", flush, folder)
		}
	}
}

func TestRenamedCommands(t *testing.T) {
	const renamed = " --rename-command FLUSHALL=WIPE --rename-command set=put"
	folder, dump := t.TempDir(), filepath.Join(t.TempDir(), "dump.rdb")
	writeIncrement(t, folder, 1, "FLUSHDB,put a 1,JSON.SET b $ 2,BF.ADD c 3,wipe ASYNC,PUT d 4")
	for _, tt := range []struct {
		words string
		code  int
		want  string
	}{
		{"--list", 0, `unknown commands ["put" "wipe"]`},
		{"--before-flush last", 0, `unknown commands ["put" "wipe"]`},
		{"--at now", 1, "add --rename-command"},
		{"--list" + renamed, 0, ": FLUSHALL at"},
		{"--before-flush last" + renamed, 0, "with 3 keys"},
		{"--before-flush last --keys a" + renamed, 0, "with 1 keys"},
		{"--at now" + renamed, 0, "with 1 keys"},
		{"--salvage" + renamed, 0, "with 1 keys"},
		{"--list --rename-command wipe", 1, "OLD=NEW"},
		{"--list --rename-command wipe=FLUSHALL", 1, "wipe=FLUSHALL: "},
	} {
		words := append(strings.Fields(tt.words), folder)
		if words[0] != "--list" {
			words = append(words, "--dump", dump)
		}
		out := prints(t, tt.code, tt.want, words...)
		if strings.HasSuffix(tt.words, renamed) && strings.Contains(out, "Warning") {
			t.Errorf("%s: %s", tt.words, out)
		}
	}
}
