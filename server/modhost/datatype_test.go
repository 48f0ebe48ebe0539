//go:build cgo

package modhost_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// withNotes starts a server, and loads the test module "notes" with moduleArgs.
func withNotes(t *testing.T, moduleArgs string, args ...string) (*testenv.Server, *testenv.Client) {
	t.Helper()
	s := start(t, "", args...)
	c := s.Client(t)
	converse(t, c, "MODULE LOAD "+library(t, "notes")+" "+moduleArgs+" => OK")
	return s, c
}

func awaitInfo(t *testing.T, c *testenv.Client, field, want string) {
	t.Helper()
	testenv.Eventually(t, time.Minute, field+" is "+want, func() bool { return testenv.Info(t, c, field) == want })
}

// The expected digest is the one that Valkey 9.1.2 computes with the same module.
func TestTypeCallbacksAreToldTheKey(t *testing.T) {
	converse(t, start(t, "notes").Client(t), `
		SELECT 2 => OK
		NOTE.SET a hello => OK
		TYPE a => test-note
		MEMORY USAGE a SAMPLES 70 => 700000…
		COPY a b DB 3 => 1
		NOTE.GET a => [hello 0]
		COPY a c => ERR module key failed to copy
		NOTE.CALLS => [2 copy:3:b copy:2:c]
		DEBUG DIGEST-VALUE a => [bd227fb5fb5be00bd0acbacc29e766edd0b0dcd7]
		EXPIRE a 1000 => 1
		NOTE.RELOAD a => OK
		RENAME a c => OK
		NOTE.CALLS => [2 digest:2:a save:-1:- load:-1:- unlink:2:a]
		NOTE.MOTTO onward => onward
		DEBUG RELOAD => OK
		NOTE.CALLS => [2 save:2:c save:3:b aux:1:- load:2:c load:3:b aux:2:-]
		NOTE.GET c => [hello 1]
		PERSIST c => 1
		SET c text => OK
		NOTE.GET c => ERR no note
		FLUSHALL SYNC => OK
		NOTE.CALLS => [0 unlink:2:c]
		MODULE UNLOAD notes => ERR Error unloading module: the module exports one or more…`)
}

// The test module fills in every data type method, but declares an older version of the methods struct. A newer method
// is called only if the host wrongly reads past that version.
func TestOlderVersionsOfTheMethods(t *testing.T) {
	for version, script := range map[string]string{
		"1": `
			COPY a b => ERR not supported for this module key
			DEL a => 1
			NOTE.CALLS => [0 ]`,
		"3": `
			MEMORY USAGE a SAMPLES 70 => 10000…
			COPY a b => 1
			DEL a => 1
			NOTE.CALLS => [1 copy:-1:b unlink:-1:a]`,
		"4": `
			NOTE.MOTTO unsaved => unsaved
			DEBUG RELOAD => OK
			DEL a => 1
			NOTE.CALLS => [0 save:0:a load:0:a unlink:0:a]`,
	} {
		_, c := withNotes(t, version)
		converse(t, c, "NOTE.SET a x => OK"+script)
	}
}

func TestFailedLoadLeavesNoType(t *testing.T) {
	s := start(t, "", "--loadmodule", "json")
	load := "MODULE LOAD " + library(t, "notes")
	converse(t, s.Client(t), strings.ReplaceAll(`
		LOAD 0 => ERR…
		LOAD 5 0 short => ERR…
		LOAD 5 0 bad/chars => ERR…
		LOAD 5 0 ReJSON-RL => ERR…
		LOAD 5 0 test-note leftover => ERR…
		DBSIZE => 0
		LOAD => OK`, "LOAD", load))
	if !strings.Contains(s.Log(), `the type "ReJSON-RL" belongs to the built-in module json`) {
		t.Errorf("the log does not name the clash:\n%s", s.LogTail())
	}
}

func TestValueThatTheModuleCannotReadIsRefused(t *testing.T) {
	// Without HANDLE_IO_ERRORS, the module would dereference the NULL of a failed read.
	for _, options := range []string{"0", "1"} {
		s, c := withNotes(t, "5 "+options)
		do(c, "NOTE.SET a short")
		do(c, "NOTE.SET b stays")
		if got := fmt.Sprint(c.Do("RESTORE", "b", 0, c.Do("DUMP", "a"), "REPLACE")); got != "ERR Bad data format" {
			t.Errorf("RESTORE: %s", got)
		}
		converse(t, c, `
			NOTE.RELOAD a => ERR not loaded
			NOTE.GET b => [stays 0]`)
		if logged := strings.Contains(s.Log(), "a note with 0 reads is cut off"); logged != (options == "1") {
			t.Errorf("options %s: the module has seen the error: %v", options, logged)
		}
	}
}

func TestSaveHasValuesAsOfItsStart(t *testing.T) {
	const notes = 300
	s := start(t, "notes", "--rdb-key-save-delay", "1000000")
	c := s.Client(t)
	for i := range notes {
		do(c, fmt.Sprintf("NOTE.SET k%d %s", i, strings.Repeat("x", i+1)))
	}
	do(c, "NOTE.MOTTO then")
	want := do(c, "DEBUG DIGEST")
	do(c, "BGSAVE")
	for i := range notes / 2 {
		do(c, fmt.Sprintf("NOTE.GET k%d", i))
	}
	converse(t, c, `
		NOTE.MOTTO now => now
		SWAPDB 0 1 => OK
		CONFIG SET rdb-key-save-delay 0 => OK`)
	awaitInfo(t, c, "rdb_bgsave_in_progress", "0")
	s.Kill()
	s.Launch(t)
	converse(t, s.Client(t), "NOTE.MOTTO => then\nDEBUG DIGEST => "+want)
}

func TestRewriteWithoutAPreamble(t *testing.T) {
	s := start(t, "notes", "--appendonly", "yes", "--aof-use-rdb-preamble", "no")
	c := s.Client(t)
	for _, step := range []struct{ text, command string }{
		{"plain", "NOTE.SET"}, {"unknown", "RESTORE"}, {"calls", "RESTORE"},
	} {
		do(c, "NOTE.SET k "+step.text+" 7")
		do(c, "EXPIRE k 1000")
		want := do(c, "DEBUG DIGEST")
		do(c, "BGREWRITEAOF")
		testenv.Eventually(t, time.Minute, "the base has "+step.text, func() bool {
			bases, _ := filepath.Glob(filepath.Join(s.Dir, "appendonlydir", "*.base.aof"))
			if len(bases) != 1 || testenv.Info(t, c, "aof_rewrite_in_progress") != "0" {
				return false
			}
			base, _ := os.ReadFile(bases[0])
			return bytes.Contains(base, []byte(step.text)) && bytes.Contains(base, []byte(step.command))
		})
		converse(t, c, "DEBUG LOADAOF => OK\nDEBUG DIGEST => "+want)
	}
}

func TestFullSyncCarriesValues(t *testing.T) {
	primary := start(t, "notes", "--repl-diskless-sync-delay", "0")
	p := primary.Client(t)
	do(p, "NOTE.SET a one 3")
	do(p, "NOTE.MOTTO shared")
	for _, mode := range []struct{ load, options, route string }{
		{"disabled", "0", "disk"}, {"flush-before-load", "0", "parser"}, {"swapdb", "4", "parser"}, {"swapdb", "0", "disk"},
	} {
		replica, r := withNotes(t, "5 "+mode.options, "--repl-diskless-load", mode.load)
		do(r, "NOTE.SET old gone")
		testenv.Follow(t, r, primary.Addr)
		testenv.Linked(t, r)
		do(p, "NOTE.SET b "+mode.load)
		testenv.InSync(t, mode.load, p, r)
		converse(t, r, "NOTE.MOTTO => shared\nDEBUG DIGEST => "+do(p, "DEBUG DIGEST"))
		if !strings.Contains(replica.Log(), "goes to "+mode.route) {
			t.Errorf("%v: the copy has taken another route", mode)
		}
	}

	bare := start(t, "")
	b := bare.Client(t)
	do(b, "SET old stays")
	do(b, "REPLICAOF "+strings.Replace(primary.Addr, ":", " ", 1))
	testenv.Eventually(t, time.Minute, "a server without the module refuses the copy", func() bool {
		return strings.Contains(bare.Log(), "whose module is not loaded")
	})
	converse(t, b, "GET old => stays")
}

func TestValuesAreEvicted(t *testing.T) {
	const valueBytes, limitBytes = 100_000, 10_000_000
	c := start(t, "notes", "--maxmemory", fmt.Sprint(limitBytes), "--maxmemory-policy", "allkeys-random").Client(t)
	for i := range 3 * limitBytes / valueBytes {
		c.Do("NOTE.SET", i, strings.Repeat("x", valueBytes))
	}
	if n := c.Do("DBSIZE").(int64); n < limitBytes/valueBytes*2/3 || n > limitBytes/valueBytes {
		t.Errorf("%d values of %d bytes are left", n, valueBytes)
	}
}

func TestValuesMoveBetweenShards(t *testing.T) {
	var nodes [2]*testenv.Server
	var c [2]*testenv.Client
	for i := range nodes {
		port, err := testenv.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		// Option 32 declares that the module handles slot migrations.
		nodes[i], c[i] = withNotes(t, "5 32", "--cluster-enabled", "yes", "--cluster-port", port)
		do(c[i], fmt.Sprint("CLUSTER SET-CONFIG-EPOCH ", i+1))
		if i > 0 {
			do(c[0], "CLUSTER MEET "+strings.Replace(nodes[i].Addr, ":", " ", 1)+" "+port)
		}
	}
	do(c[0], "CLUSTER ADDSLOTSRANGE 0 16383")
	for _, node := range c {
		testenv.Eventually(t, time.Minute, "the cluster is up", func() bool {
			info := do(node, "CLUSTER INFO")
			return strings.Contains(info, "cluster_state:ok") && !strings.Contains(do(node, "CLUSTER NODES"), "handshake")
		})
	}
	converse(t, c[0], `
		NOTE.SET a moved 5 => OK
		CLUSTER MIGRATESLOTS SLOTSRANGE 15495 15495 NODE `+do(c[1], "CLUSTER MYID")+" => OK")
	testenv.Eventually(t, time.Minute, "the slot has moved", func() bool { return do(c[0], "DBSIZE") == "0" })
	converse(t, c[1], "NOTE.GET a => [moved 5]")
	if calls := do(c[0], "NOTE.CALLS"); !strings.HasSuffix(calls, " save:0:a unlink:0:a]") {
		t.Errorf("the source: %s", calls)
	}
}

func TestRestartFromALogWithAPreamble(t *testing.T) {
	s := start(t, "notes", "--appendonly", "yes", "--appendfsync", "always")
	c := s.Client(t)
	converse(t, c, `
		NOTE.SET a base 1 => OK
		NOTE.MOTTO kept => kept
		BGREWRITEAOF => Background…`)
	awaitInfo(t, c, "aof_rewrite_in_progress", "0")
	do(c, "NOTE.SET b increment 2")
	s.Kill()
	s.Launch(t)
	converse(t, s.Client(t), `
		NOTE.CALLS => [2 aux:1:- load:0:a aux:2:-]
		NOTE.GET a => [base 1]
		NOTE.GET b => [increment 2]`)
}

func TestLoadRDBSparesAModuleThatFollowsFlushes(t *testing.T) {
	const hearsFlushes, handlesAsyncLoad = 1 << 8, 1 << 2
	for options, reply := range map[int]string{
		hearsFlushes: "ERR LOADRDB is not safe with the module notes…", hearsFlushes | handlesAsyncLoad: "OK",
	} {
		s := start(t, "", "--loadmodule", library(t, "notes"), "5", fmt.Sprint(options))
		converse(t, s.Client(t), "LOADRDB BEGIN 100 => "+reply)
	}
}

func TestMigrateAndLoadRDB(t *testing.T) {
	from, to := start(t, "notes"), start(t, "notes")
	f, c := from.Client(t), to.Client(t)
	converse(t, f, `
		NOTE.SET a sent 1 => OK
		MIGRATE `+strings.Replace(to.Addr, ":", " ", 1)+` a 0 60000 => OK
		NOTE.SET b uploaded 2 => OK`)
	upload := func(outcome string) {
		t.Helper()
		do(f, "SAVE")
		file, err := os.ReadFile(filepath.Join(from.Dir, "dump.rdb"))
		if err != nil {
			t.Fatal(err)
		}
		c.Do("LOADRDB", "BEGIN", len(file))
		c.Do("LOADRDB", "APPEND", file)
		testenv.Eventually(t, time.Minute, outcome, func() bool { return strings.Contains(do(c, "LOADRDB STATUS"), outcome) })
	}
	upload("loaded")
	converse(t, c, "NOTE.GET a => [sent 1]")
	do(c, "LOADRDB COMMIT")
	testenv.Eventually(t, time.Minute, "the file is the data", func() bool { return do(c, "EXISTS b") == "1" })
	converse(t, c, "NOTE.GET b => [uploaded 2]")
	if calls := do(c, "NOTE.CALLS"); !strings.HasSuffix(calls, " aside:0:- load:0:b aside:2:-]") {
		t.Errorf("a commit: %s", calls)
	}

	// Loading this file would replace the module's global data (its motto) even before LOADRDB COMMIT.
	do(f, "NOTE.MOTTO foreign")
	upload("cannot load its data beside the present one")
	converse(t, c, "NOTE.MOTTO => none")
	testenv.Eventually(t, time.Minute, "the module learns of the failure", func() bool {
		return strings.Contains(do(c, "NOTE.CALLS"), "aside:1:-")
	})
}
