//go:build e2e

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

var envelopes = map[string]string{"no": "VALKEY0", "lz4": "VCS\x01\x01\x00\x01", "zstd": "VCS\x01\x02\x00\x01"}

// startDigesting starts a server that allows DEBUG DIGEST.
func startDigesting(t *testing.T, dir string, args ...string) *testenv.Server {
	t.Helper()
	return testenv.Ours.StartIn(t, dir, append(args, "--enable-debug-command", "yes")...)
}

func wantCodec(t *testing.T, pattern, codec string) {
	t.Helper()
	names, _ := filepath.Glob(pattern)
	if len(names) != 1 {
		t.Fatalf("%s: %q", pattern, names)
	}
	if file, err := os.ReadFile(names[0]); err != nil || !bytes.HasPrefix(file, []byte(envelopes[codec])) {
		t.Errorf("%s begins with %.9q, want %s: %v", names[0], file, codec, err)
	}
}

func TestCompressedFilesLoadWhateverTheSetting(t *testing.T) {
	t.Parallel()
	for _, codec := range []string{"lz4", "zstd"} {
		for _, appendonly := range []string{"no", "yes"} {
			dir := t.TempDir()
			c := startDigesting(t, dir, "--rdbcompression", codec, "--appendonly", appendonly).Client(t)
			w := testenv.NewWorkload(1)
			w.Write(t, c, 300)
			file := filepath.Join(dir, "dump.rdb")
			if appendonly == "yes" {
				c.Do("BGREWRITEAOF")
				testenv.Eventually(t, time.Minute, "the rewrite ends", func() bool {
					replaced, _ := filepath.Glob(filepath.Join(dir, "appendonlydir", "*.1.*"))
					return testenv.Info(t, c, "aof_rewrite_in_progress") == "0" && len(replaced) == 0
				})
				w.Write(t, c, 50)
				file = filepath.Join(dir, "appendonlydir", "*.2.base.rdb")
			} else {
				c.Do("SAVE")
			}
			wantCodec(t, file, codec)
			copied := t.TempDir()
			if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			testenv.SameData(t, file, c, startDigesting(t, copied, "--appendonly", appendonly).Client(t))
		}
	}
}

// linkIsCompressed tells from the bytes that a primary sends whether its link to a replica is compressed.
func linkIsCompressed(t *testing.T, primary, replica *testenv.Client) bool {
	t.Helper()
	const valueBytes = 3 << 20
	sent := func() int {
		n, _ := strconv.Atoi(testenv.Info(t, primary, "total_net_repl_output_bytes"))
		return n
	}
	before := sent()
	primary.Do("SET", "long", strings.Repeat("abc", valueBytes/3))
	testenv.InSync(t, "after a long value", primary, replica)
	return sent()-before < valueBytes/10
}

func TestCompressedLinks(t *testing.T) {
	t.Parallel()
	// The slow load makes the replica buffer the stream.
	const dual = "--dual-channel-replication-enabled yes --key-load-delay 2000"
	for _, c := range []struct{ primary, replica, more, want string }{
		{"zstd", "zstd", "", "zstd"},
		{"zstd", "yes", "--repl-diskless-load swapdb --replicate-acl yes", "lz4"},
		{"lz4", "zstd", "--repl-diskless-sync no", "lz4"},
		{"lz4", "lz4", "--repl-diskless-sync no --rdbcompression lz4", "lz4"},
		{"lz4", "lz4", dual, "lz4"},
		{"zstd", "zstd", dual + " --io-threads 2", "zstd"},
		{"zstd", "no", "--repl-diskless-sync no --rdbcompression zstd", ""},
		{"no", "zstd", "", ""},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			start := func(codec string) *testenv.Server {
				args := strings.Fields("--repl-diskless-sync-delay 0 --repl-compression " + codec + " " + c.more)
				return startDigesting(t, t.TempDir(), args...)
			}
			p, r := start(c.primary), start(c.replica)
			primary := p.Client(t)
			replica := r.Client(t)
			w := testenv.NewWorkload(2)
			w.Write(t, primary, 200)
			testenv.Follow(t, replica, p.Addr)
			testenv.Eventually(t, time.Minute, "the full sync begins", func() bool {
				return testenv.Info(t, primary, "sync_full") == "1"
			})
			w.Write(t, primary, 200)
			testenv.InSync(t, "after the full sync", primary, replica)
			primary.Do("CLIENT", "KILL", "TYPE", "replica")
			w.Write(t, primary, 50)
			testenv.InSync(t, "after a broken link", primary, replica)
			named := strings.Contains(p.Log(), "is compressed codec="+c.want)
			if on := c.want != ""; linkIsCompressed(t, primary, replica) != on || named != on {
				t.Errorf("want the codec %q:\n%s", c.want, p.LogTail())
			}
			if full := testenv.Info(t, primary, "sync_full"); full != "1" {
				t.Errorf("%s full syncs", full)
			}
			if !strings.Contains(c.more, "swapdb") {
				wantCodec(t, filepath.Join(r.Dir, "dump.rdb"), "no")
			}
		})
	}
}

func TestLoadRDBTakesCompressedFilesButNoCommands(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--rdbcompression", "zstd")
	c := s.Client(t)
	c.Pipeline([]any{"SET", "k", "of the file"}, []any{"SAVE"}, []any{"SET", "k", "present"})
	compressed, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	await := func(text string) {
		t.Helper()
		testenv.Eventually(t, time.Minute, text, func() bool {
			return strings.Contains(fmt.Sprint(c.Do("LOADRDB", "STATUS")), text)
		})
	}
	upload := func(file string) { c.Pipeline([]any{"LOADRDB", "BEGIN", len(file)}, []any{"LOADRDB", "APPEND", file}) }

	upload("VALKEY081\xf2*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n\xff" + string(make([]byte, 8)))
	await("commands between its keys")
	upload(string(compressed))
	await("state loaded")
	if got := c.Do("GET", "k"); got != "present" {
		testenv.Lost(t, "before the commit: %v", got)
	}
	c.Do("LOADRDB", "COMMIT")
	await("state committed")
	if got := c.Do("GET", "k"); got != "of the file" {
		testenv.Lost(t, "after it: %v", got)
	}
}

func TestALinkFollowsReplCompression(t *testing.T) {
	t.Parallel()
	p := startDigesting(t, t.TempDir(), "--repl-diskless-sync-delay", "0", "--repl-compression", "lz4")
	primary, replica := p.Client(t), startDigesting(t, t.TempDir()).Client(t)
	testenv.Follow(t, replica, p.Addr)
	primary.Do("SET", "k", "v")
	testenv.InSync(t, "at first", primary, replica)
	for i, step := range []struct {
		on    *testenv.Client
		codec string
	}{{replica, "zstd"}, {primary, "no"}, {primary, "zstd"}, {replica, "no"}} {
		step.on.Do("CONFIG", "SET", "repl-compression", step.codec)
		testenv.Eventually(t, time.Minute, "the replica resumes", func() bool {
			return testenv.Info(t, primary, "sync_partial_ok") == strconv.Itoa(i+1)
		})
		if linkIsCompressed(t, primary, replica) != (step.codec != "no") {
			t.Errorf("step %d has no effect", i)
		}
	}
}

// A client that sends SYNC and announces no capability gets the RDB file as it is, so that file must be uncompressed
// despite rdbcompression.
func TestAnOldReplicaGetsAPlainFile(t *testing.T) {
	t.Parallel()
	p := startDigesting(t, t.TempDir(), "--rdbcompression", "zstd", "--repl-compression", "zstd")
	c := p.Client(t)
	if err := c.Send([]byte("SYNC\r\n")); err != nil {
		t.Fatal(err)
	}
	var got []byte
	testenv.Eventually(t, time.Minute, "the snapshot begins", func() bool {
		b := make([]byte, 512)
		n, _ := c.Conn().Read(b)
		got = append(got, b[:n]...)
		return len(got) > 64
	})
	if !bytes.Contains(got, []byte("\r\nVALKEY080")) {
		t.Errorf("%.64q", got)
	}
}
