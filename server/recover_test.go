package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/internal/slot"
	"valkey/internal/vfs"
	"valkey/server"
	"valkey/server/aof"
	"valkey/server/cluster/slotmap"
	"valkey/server/persist"
	"valkey/testenv"
)

// recovered recovers the AOF in dir to dump.rdb, as of just before the last flush command. It returns what the recovery
// has printed.
func recovered(t *testing.T, dir string) (output string, err error) {
	t.Helper()
	archive, err := aof.OpenArchive(vfs.OS{}, dir)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	flush, err := archive.LastFlush()
	if err != nil {
		t.Fatal(err)
	}
	out, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	defer func(stdout *os.File) { os.Stdout = stdout }(os.Stdout)
	os.Stdout = out
	_, failure := server.Recover(persist.Recovery{Point: flush.Before, Dump: filepath.Join(dir, "dump.rdb")}, "9.1.2")
	text, err := os.ReadFile(out.Name())
	if err != nil {
		t.Fatal(err)
	}
	return string(text), failure
}

func TestRecoveryGivesTheDataThatWasServedAndNoAdvice(t *testing.T) {
	const writes = "SELECT 0; FT.DICTADD d word; FLUSHDB; JSON.SET k $ 3.5; JSON.NUMMULTBY k $ 2; FLUSHALL;"
	for name, c := range map[string]struct{ base, log, want string }{
		"0.4.0":             {baseOf040, writes, "7 [word]"},
		"0.5.0":             {baseOf050, writes + "#CK:00000000", "7 []"},
		"0.4.0 after Redis": {baseOfRedis, writes + "#RH:0 0", "7 [word]"},
		"Redis":             {baseOfRedis, writes + "#MEANING:redis", "7.0 []"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := logFolder(t, c.base, c.log)
			if output, err := recovered(t, dir); err != nil || strings.Contains(output, "loadmodule") {
				t.Fatalf("%v: %s", err, output)
			}
			socket := start(t, append([]string{"--dir", dir}, redisNames...)...)
			client := testenv.Connect(t, socket)
			if got := fmt.Sprintf("%v %v", client.Do("JSON.GET", "k"), client.Do("FT.DICTDUMP", "d")); got != c.want {
				t.Errorf("the dump has %s, want %s", got, c.want)
			}
			if warned := logHas(filepath.Dir(socket), "0.4.0"); warned != strings.Contains(name, "0.4.0") {
				t.Errorf("the server that loads the dump warns: %t", warned)
			}
		})
	}
	if _, err := recovered(t, logFolder(t, baseOfRedis, writes)); !strings.Contains(fmt.Sprint(err), "#MEANING:") {
		t.Errorf("a log of an unknown author gives %v", err)
	}
}

func TestRecoveryGivesTheKeysThatANodeServed(t *testing.T) {
	// The key a is in slot 15495, and b in 3300.
	job := strings.Repeat("1", 40)
	shard := slotmap.NewShardID("", strings.Repeat("2", 40))
	other := slotmap.NewShardID(slotmap.ClusterOf(shard), strings.Repeat("3", 40))
	record := func(n int, state slotmap.State, peer string) string {
		run := slotmap.Run{Range: slot.Range{First: n, Last: n}, Entry: slotmap.Entry{State: state, Version: 2, Peer: peer}}
		text := slotmap.Record{Shard: shard, Runs: []slotmap.Run{run}}.String()
		return string(resp.AppendCommand(nil, "CLUSTER", "SYNCSLOTS", "MAP", text))
	}
	logged := func(script string) string { return string(loggedAs(script)) }
	var (
		strict   = record(15495, slotmap.Owned, "")
		begun    = logged("SET a 1; CLUSTER SYNCSLOTS ESTABLISH NAME " + job + " SLOTSRANGE 3300 3300; SET b 1")
		ended    = logged("CLUSTER SYNCSLOTS FINISH STATE success NAME " + job)
		failed   = logged("CLUSTER SYNCSLOTS FINISH STATE failed NAME " + job)
		dropped  = logged("CLUSTER FLUSHSLOT 3300 ASYNC")
		prepared = strict + begun + record(3300, slotmap.Prepared, other)
		owned    = record(3300, slotmap.Owned, "")
		flushed  = logged("FT.CREATE ix SCHEMA n NUMERIC; FLUSHALL; SET a 1")
	)
	for name, c := range map[string]struct{ log, want string }{
		"under way":         {begun, "1 []"},
		"imported":          {begun + logged("CLUSTER SYNCSLOTS SNAPSHOT-EOF") + ended, "2 []"},
		"aborted":           {begun + dropped + failed, "1 []"},
		"given away":        {begun + ended + dropped, "1 []"},
		"strict, under way": {strict + begun, "1 []"},
		"undecided":         {prepared + failed, "1 []"},
		"decided later":     {prepared + failed + owned, "2 []"},
		"superseded":        {prepared + ended + owned + record(3300, slotmap.Superseded, other), "1 []"},
		"indexed and given": {logged("FT.CREATE ix SCHEMA n NUMERIC; HSET a n 1; HSET b n 2") + dropped, "1 [ix]"},
		"flushed shard":     {strict + flushed, "1 [ix]"},
		"flushed fleet":     {flushed, "1 []"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := logFolder(t, baseOf050, "")
			log := []byte(c.log + logged("FLUSHALL"))
			if err := os.WriteFile("appendonlydir/appendonly.aof.1.incr.aof", log, 0o600); err != nil {
				t.Fatal(err)
			}
			if output, err := recovered(t, dir); err != nil {
				t.Fatalf("%v: %s", err, output)
			}
			client := testenv.Connect(t, start(t, append([]string{"--dir", dir}, redisNames...)...))
			if got := fmt.Sprintf("%v %v", client.Do("EXISTS", "a", "b"), client.Do("FT._LIST")); got != c.want {
				t.Errorf("the dump's keys and indexes are %s, want %s", got, c.want)
			}
		})
	}
}

func TestSalvageKeepsAnImportWhoseEndMayBeLost(t *testing.T) {
	begun := "SET a 1; CLUSTER SYNCSLOTS ESTABLISH NAME " + strings.Repeat("1", 40) + " SLOTSRANGE 3300 3300; SET b 1;"
	for log, want := range map[string]int{begun: 1, begun + "CLUSTXR SYNCSLOTS FINISH": 2} {
		dir := logFolder(t, baseOf050, log)
		archive, err := aof.OpenArchive(vfs.OS{}, dir)
		if err != nil {
			t.Fatal(err)
		}
		got, err := server.Salvage([][]aof.Extent{archive.Parts()}, filepath.Join(dir, "dump.rdb"), "9.1.2", false)
		archive.Close()
		if err != nil || got.Keys != want {
			t.Errorf("%q gives %+v, %v", log, got, err)
		}
	}
}
