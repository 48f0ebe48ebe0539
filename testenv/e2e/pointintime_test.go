//go:build e2e

package e2e

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

var (
	withPast    = []string{"--appendonly", "yes", "--aof-timestamp-enabled", "yes", "--aof-keep-replaced-seconds", "3600"}
	withModules = []string{
		"--loadmodule", "json", "--loadmodule", "bf", "--loadmodule", "search", "--databases", "40",
		"--enable-debug-command", "yes",
	}
)

func checkAOF(t *testing.T, args ...string) (output string, code int) {
	t.Helper()
	cmd := exec.Command(testenv.Ours.Tool(t, "valkey-check-aof"), args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// goBack dumps the state of s at an earlier point in its AOF, and starts a new server from that dump.
func goBack(t *testing.T, s *testenv.Server, point ...string) (c *testenv.Client, output string) {
	t.Helper()
	dir := t.TempDir()
	output, code := checkAOF(t, append(point, "--dump", filepath.Join(dir, "dump.rdb"), s.Dir)...)
	if code != 0 {
		t.Fatalf("%v: %s", point, output)
	}
	info, err := os.Stat(filepath.Join(dir, "dump.rdb"))
	must(t, err)
	if mode := info.Mode().Perm(); mode != 0o600 {
		t.Errorf("the dump has the mode %o, want 600", mode)
	}
	return testenv.Ours.StartIn(t, dir, withModules...).Client(t), output
}

func rewriteLog(t *testing.T, c *testenv.Client) {
	t.Helper()
	begins(t, c.Do("BGREWRITEAOF"), "Background append only file rewriting")
	testenv.Eventually(t, deadline, "the rewrite ends", func() bool {
		return testenv.Info(t, c, "aof_rewrite_in_progress")+testenv.Info(t, c, "aof_rewrite_scheduled") == "00"
	})
}

// endSecond waits for the current second to end, and returns a time within that second.
func endSecond(t *testing.T) time.Time {
	t.Helper()
	now := time.Now()
	testenv.Eventually(t, deadline, "the second ends", func() bool { return time.Now().Unix() > now.Unix() })
	return now
}

func filesOf(t *testing.T, dir string) (list string) {
	t.Helper()
	must(t, filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		data, _ := os.ReadFile(name) // Reading a folder fails, which yields no data.
		list += fmt.Sprintf("%s %x\n", name, data)
		return err
	}))
	return list
}

func TestBackToAPointInTime(t *testing.T) {
	t.Parallel()
	for _, preamble := range []string{"yes", "no"} {
		t.Run("aof-use-rdb-preamble "+preamble, func(t *testing.T) {
			t.Parallel()
			s := testenv.Start(t, append(append([]string{"--aof-use-rdb-preamble", preamble}, withPast...), withModules...)...)
			c := s.Client(t)
			run := func(lines ...string) {
				for _, line := range lines {
					must(t, c.Send([]byte(line+"\r\n")))
					if reply, failed := next(t, c).(testenv.Error); failed {
						t.Fatalf("%s: %v", line, reply)
					}
				}
			}
			run("FT.CREATE early PREFIX 1 h: SCHEMA n NUMERIC", "HSET h:1 n 1", "JSON.SET j $ [1]", "BF.ADD b x",
				`FUNCTION LOAD "#!lua name=lib\nredis.register_function('f', function() return 7 end)"`)
			rewriteLog(t, c)
			run("FT.CREATE late PREFIX 1 h: SCHEMA n TAG", "JSON.ARRAPPEND j $ 2", "BF.ADD b y", "SET lasts v EX 9999",
				"MULTI", "SET saved v PX 1", "PERSIST saved", "EXEC", "SELECT 39", "SET far v", "SELECT 0")
			first, firstAt := c.Do("DEBUG", "DIGEST"), endSecond(t)
			run("HSET h:2 n 2")
			second := c.Do("DEBUG", "DIGEST")
			run("DEBUG SET-ACTIVE-EXPIRE 0", "SET brief v PX 1", "MULTI", "SET half v", "FLUSHALL", "EXEC", "SET after v")
			rewriteLog(t, c)
			s.Stop(t)
			files := filesOf(t, s.Dir)

			old, _ := goBack(t, s, "--at", firstAt.In(time.FixedZone("", -7*3600)).Format(time.RFC3339))
			kept(t, old.Do("DEBUG", "DIGEST"), fmt.Sprint(first))
			old, output := goBack(t, s, "--before-flush", "last")
			kept(t, old.Do("DEBUG", "DIGEST"), fmt.Sprint(second))
			begins(t, old.Do("FCALL", "f", 0), "7")
			begins(t, old.Do("PEXPIRETIME", "lasts"), "1")
			for index, query := range map[string]string{"early": "@n:[2 2]", "late": "@n:{2}"} {
				testenv.Eventually(t, deadline, "the index finds the key", func() bool {
					return fmt.Sprint(old.Do("FT.SEARCH", index, query, "NOCONTENT")) == "[1 h:2]"
				})
			}
			if !strings.Contains(output, "deadlines of 1 keys") {
				t.Errorf("no word of the key that has expired:\n%s", output)
			}

			dump := filepath.Join(t.TempDir(), "dump.rdb")
			for _, tt := range []struct {
				want string
				code int
				args []string
			}{
				{": FLUSHALL at", 0, []string{"--list"}},
				{"before the oldest time", 1, []string{"--dump", dump, "--at", "1 day ago"}},
				{"in the future", 1, []string{"--dump", dump, "--at", "2999-01-01"}},
				{"there is no flush 2", 1, []string{"--dump", dump, "--before-flush", "2"}},
				{"use --list", 1, []string{"--dump", dump}},
				{"another folder", 1, []string{"--dump", s.Dir + "/appendonlydir/x", "--before-flush", "1"}},
			} {
				if output, code := checkAOF(t, append(tt.args, s.Dir)...); code != tt.code || !strings.Contains(output, tt.want) {
					t.Errorf("%v ends with %d: %s", tt.args, code, output)
				}
			}
			if left, _ := os.ReadDir(filepath.Dir(dump)); len(left) > 0 || filesOf(t, s.Dir) != files {
				t.Errorf("the folder has changed, or a failure has left %v", left)
			}

			s.Launch(t)
			goBack(t, s, "--before-flush", "1")
			begins(t, s.Client(t).Do("CONFIG", "SET", "aof-keep-replaced-seconds", "1"), "OK")
			testenv.Eventually(t, deadline, "the replaced files go", func() bool {
				_, err := os.Stat(filepath.Join(s.Dir, "appendonlydir", "replaced"))
				return os.IsNotExist(err)
			})
		})
	}
}

// TestDumpOfALogInUse makes dumps from an AOF while transactions are appended to it and rewrites remove its files.
func TestDumpOfALogInUse(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--appendonly", "yes", "--aof-timestamp-enabled", "yes")
	writer := s.Client(t)
	stop := make(chan struct{})
	stopped := make(chan struct{})
	write := func() { writer.Pipeline([]any{"MULTI"}, []any{"INCR", "a"}, []any{"INCR", "b"}, []any{"EXEC"}) }
	write()
	go func() {
		defer close(stopped)
		for n := 1; ; n++ {
			select {
			case <-stop:
				return
			default:
				write()
			}
			if n%500 == 0 {
				writer.Do("BGREWRITEAOF")
			}
		}
	}()
	defer func() { close(stop); <-stopped }()
	for range 3 {
		old, _ := goBack(t, s, "--at", "now")
		if a, b := old.Do("GET", "a"), old.Do("GET", "b"); a == nil || a != b {
			testenv.Lost(t, "the counters are %v and %v", a, b)
		}
	}
}

func TestValkeyOpensAFolderWithReplacedFiles(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, withPast...)
	c := s.Client(t)
	c.Do("SET", "lost", "v")
	c.Do("FLUSHALL")
	rewriteLog(t, c)
	c.Do("SET", "k", "v")
	s.Stop(t)
	stock := testenv.Valkey.StartIn(t, s.Dir, "--appendonly", "yes").Client(t)
	kept(t, stock.Do("KEYS", "*"), "[k]")
	rewriteLog(t, stock)
	old, _ := goBack(t, s, "--before-flush", "last")
	kept(t, old.Do("KEYS", "*"), "[lost]")
}
