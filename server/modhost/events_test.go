//go:build cgo

package modhost_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// The numbers of the events, for the test module's LISTEN command.
const (
	onRole, onPersistence, onFlush, onLoading, onClient, onShutdown = "0 ", "1 ", "2 ", "3 ", "4 ", "5 "
	onReplica, onLink, onCron, onModule, onProgress, onSwap         = "6 ", "7 ", "8 ", "9 ", "10 ", "11 "
	onAsyncLoad, onLoop, onConfig, onKey, onMigration               = "14 ", "15 ", "16 ", "17 ", "19 "
	onKeyLoaded, onGeneric                                          = "100 ", "101 "
)

const eventWait = 20 * time.Second

// listening runs a server whose module has subscribed to some events from its start.
func listening(t *testing.T, events string, args ...string) (*testenv.Server, *testenv.Client) {
	t.Helper()
	s := start(t, "", slices.Concat([]string{"--save", "", "--repl-diskless-sync-delay", "0"}, args,
		[]string{"--loadmodule", library(t, "listener")}, strings.Fields(events))...)
	return s, s.Client(t)
}

// startPair runs a primary and its replica with a library.
func startPair(t *testing.T, name string) (primary, replica *testenv.Client) {
	t.Helper()
	s := start(t, name, "--repl-diskless-sync-delay", "0")
	replica = start(t, name).Client(t)
	testenv.Follow(t, replica, s.Addr)
	testenv.Linked(t, replica)
	return s.Client(t), replica
}

func awaitReply(t *testing.T, c *testenv.Client, command, want string) {
	t.Helper()
	testenv.Eventually(t, eventWait, command+" replies "+want, func() bool { return do(c, command) == want })
}

// awaitJournal reads the module's journal of events until it has as many lines as want, a regular expression that the
// whole journal must match.
func awaitJournal(t *testing.T, c *testenv.Client, want string) {
	t.Helper()
	var got []string
	defer func() {
		t.Helper()
		if text := strings.Join(got, " "); !regexp.MustCompile("^" + want + "$").MatchString(text) {
			t.Errorf("the journal is %q, want %q", text, want)
		}
	}()
	testenv.Eventually(t, eventWait, "the journal fills", func() bool {
		got = append(got, strings.Fields(strings.Trim(do(c, "JOURNAL"), "[]"))...)
		return len(got) >= len(strings.Fields(want))
	})
}

func TestEventsOfCommands(t *testing.T) {
	_, c := listening(t, onFlush+onSwap+onConfig+onModule)
	converse(t, c, `
		SET a 1 => OK
		SWAPDB 0 3 => OK
		JOURNAL => [swap:0:3:keys=0]
		SELECT 3 => OK
		FLUSHDB ASYNC => OK
		JOURNAL => [flush/0:sync=0:db=3:keys=1 flush/1:sync=0:db=3:keys=0]
		FLUSHALL SYNC => OK
		JOURNAL => [flush/0:sync=1:db=-1:keys=0 flush/1:sync=1:db=-1:keys=0]
		CONFIG SET HZ 20 timeout 1000 => OK
		CONFIG SET hz many => ERR…
		JOURNAL => [config:2:hz:timeout]
		MODULE LOAD `+library(t, "messenger")+` => OK
		MODULE UNLOAD messenger => OK
		JOURNAL => [module/0:messenger:3 module/1:messenger:3]`)
}

func TestSubscriptions(t *testing.T) {
	_, c := listening(t, "")
	converse(t, c, `
		LISTEN 11 11 24 => 1
		SWAPDB 1 1 => OK
		JOURNAL => [swap:1:1:keys=0]
		IGNORE 11 2 => 0
		SWAPDB 0 1 => OK
		JOURNAL => []
		SUPPORTS 1 5 => 1
		SUPPORTS 1 6 => 0
		SUPPORTS 24 0 => 0
		LISTEN 2 17 => 0
		MODULE LOAD `+library(t, "messenger")+` => OK
		MODULE UNLOAD listener => OK
		MSET a 1 a 2 => OK
		FLUSHALL => OK`)
}

func TestEventsOfTheLoop(t *testing.T) {
	_, c := listening(t, "", "--hz", "100")
	converse(t, c, "LISTEN "+onCron+"=> 0")
	awaitJournal(t, c, "cron:100 cron:100 (cron:100 ?)+")
	converse(t, c, "IGNORE "+onCron+"=> 0\nJOURNAL => […\nLISTEN "+onLoop+"=> 0")
	awaitJournal(t, c, "loop/0 loop/1 (loop/0 loop/1 ?)+")
}

func TestEventsOfClients(t *testing.T) {
	s, c := listening(t, "")
	awaitInfo(t, c, "connected_clients", "1")
	converse(t, c, "LISTEN "+onClient+"=> 0")
	for _, end := range []string{"QUIT", "CLIENT KILL"} {
		other := s.Client(t)
		id := do(other, "CLIENT ID")
		if end == "QUIT" {
			do(other, end)
		} else {
			do(c, end+" ID "+id)
		}
		awaitJournal(t, c, fmt.Sprintf("client/0:%s:127.0.0.1 client/1:%[1]s:127.0.0.1", id))
	}
}

func TestEventsOfClientsWaitForAScript(t *testing.T) {
	s, c := listening(t, "", "--busy-reply-threshold", "1")
	looping := s.Client(t)
	awaitInfo(t, c, "connected_clients", "2")
	converse(t, c, "LISTEN "+onClient+"=> 0")
	if err := looping.Send(testenv.AppendCommand(nil, "EVAL", "while true do end", 0)); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, eventWait, "the script runs", func() bool { return strings.HasPrefix(do(c, "PING"), "BUSY") })
	converse(t, s.Client(t), "SCRIPT KILL => OK")
	awaitReply(t, c, "PING", "PONG")
	awaitJournal(t, c, `client/0:\d+:127.0.0.1`)
}

func TestEventsOfSavesAndLoads(t *testing.T) {
	s, c := listening(t, onPersistence+onLoading+onKeyLoaded+onShutdown)
	const elements = 200_000 // A set this large is loaded in pieces.
	c.Do("EVAL", "for i = 1, ARGV[1] do server.call('SADD', 'big', 'member ' .. i) end", 0, elements)
	loads := fmt.Sprintf("loaded:0:big:len=%d loading/3:keys=1", elements)
	converse(t, c, `
		JOURNAL => []
		DEBUG RELOAD => OK
		JOURNAL => [persistence/2 persistence/3 loading/0:keys=1 `+loads+`]
		BGSAVE => Background saving started`)
	awaitJournal(t, c, "persistence/0 persistence/3")
	converse(t, c, `
		CONFIG SET rdb-key-save-delay 100000000 => OK
		BGSAVE => Background saving started
		BGSAVE CANCEL => Background saving cancelled`)
	awaitJournal(t, c, "persistence/0 persistence/4")
	s.Stop(t)
	if !strings.Contains(s.Log(), "<listener> farewell with 1 keys") {
		t.Errorf("the module has not heard of the shutdown:\n%s", s.LogTail())
	}
	s.Launch(t)
	awaitJournal(t, s.Client(t), "loading/0:keys=0 "+loads)
}

func TestNoEventFollowsTheShutdown(t *testing.T) {
	s, c := listening(t, onShutdown+onClient+onLoop+onCron)
	if err := c.Send(testenv.AppendCommand(nil, "SHUTDOWN")); err != nil {
		t.Fatal(err)
	}
	if code := s.Wait(t); code != 0 || !strings.Contains(s.Log(), "<listener> farewell") {
		t.Errorf("the server has ended with %d:\n%s", code, s.LogTail())
	}
}

func TestEventsOfTheAppendOnlyFile(t *testing.T) {
	s, c := listening(t, onPersistence+onLoading+onKeyLoaded, "--appendonly", "yes")
	converse(t, c, `
		JOURNAL => [persistence/5 persistence/3]
		SET in-base x => OK
		BGREWRITEAOF => Background…`)
	awaitJournal(t, c, "persistence/1 persistence/3")
	awaitInfo(t, c, "aof_rewrite_in_progress", "0")
	converse(t, c, "SET in-increment x => OK")
	s.Stop(t)
	s.Launch(t)
	c = s.Client(t)
	awaitJournal(t, c, "loading/1:keys=0 loaded:0:in-base:len=1 loading/3:keys=2")
	converse(t, c, "IGNORE "+onLoading+"=> 0\nLISTEN "+onProgress+"=> 0\nDEBUG LOADAOF => OK")
	awaitJournal(t, c, `(progress/0:10:\d+.)?loaded:0:in-base:len=1 ?progress/[01]:10:\d+.*`)
}

func TestEventsOfReplication(t *testing.T) {
	for mode, load := range map[string]string{
		"disabled": "flush/0:sync=.:db=-1:keys=1 flush/1:sync=.:db=-1:keys=0 loading/2:keys=0 loading/3:keys=2",
		"swapdb":   "async/0 loading/2:keys=1 async/2 loading/3:keys=2",
	} {
		t.Run(mode, func(t *testing.T) {
			s, primary := listening(t, onReplica)
			_, replica := listening(t, onRole+onLink+onFlush+onLoading+onAsyncLoad, "--repl-diskless-load", mode)
			converse(t, primary, "MSET a 1 b 2 => OK")
			converse(t, replica, "SET old 1 => OK")
			testenv.Follow(t, replica, s.Addr)
			awaitJournal(t, replica, "role/1:0:"+s.Addr+":40 "+load+" link/0")
			awaitJournal(t, primary, "replica/0")
			converse(t, replica, "REPLICAOF NO ONE => OK\nJOURNAL => [link/1 role/0:1::0:40]")
			awaitJournal(t, primary, "replica/1")
		})
	}
}

func TestARestoreIsAFlushAndALoad(t *testing.T) {
	s, c := listening(t, "")
	converse(t, c, "SET saved abc => OK\nSAVE => OK\nSET later x => OK\nLISTEN "+onFlush+onLoading+onKeyLoaded+"=> 0")
	file, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	c.Do("LOADRDB", "BEGIN", len(file))
	c.Do("LOADRDB", "APPEND", file)
	awaitReply(t, c, "LOADRDB COMMIT", "OK")
	awaitJournal(t, c, "flush/0:sync=0:db=-1:keys=2 flush/1:sync=0:db=-1:keys=0 loading/0:keys=1 loaded:0:saved:len=3 "+
		"loading/3:keys=1")
}

func TestEventOfAKeyThatLeaves(t *testing.T) {
	_, c := listening(t, onKey)
	converse(t, c, `
		SELECT 2 => OK
		SET s abc => OK
		APPEND s d => 4
		SET s 12345 => OK
		INCR s => 12346
		RENAME s t => OK
		DEL t missing => 1
		JOURNAL => [overwritten:2:s:len=4:exists=1 deleted:2:s:len=5:exists=1 deleted:2:t:len=5:exists=1]
		SADD set a b => 2
		SUNIONSTORE set set => 2
		SREM set a b => 2
		JOURNAL => [overwritten:2:set:len=2:exists=1 deleted:2:set:len=0:exists=1]
		SET past x => OK
		PEXPIREAT past 1 => 1
		JOURNAL => [expired:2:past:len=1:exists=1]
		SET soon xy PX 1 => OK`)
	awaitJournal(t, c, "expired:2:soon:len=2:exists=1")
	converse(t, c, "HSETEX hash PX 1 FIELDS 1 f v => 1")
	awaitJournal(t, c, "expired:2:hash:len=0:exists=1")
	converse(t, c, `
		SET victim x => OK
		CONFIG SET maxmemory-policy allkeys-random maxmemory 1 => OK`)
	awaitJournal(t, c, "evicted:2:victim:len=1:exists=1")
}

func TestAKeyThatLeavesCannotBeWritten(t *testing.T) {
	_, c := listening(t, onKey)
	converse(t, c, `
		MSET a 1 b 2 => OK
		MEDDLE => 1
		SET a new => OK
		JOURNAL => [overwritten:0:a:len=1:exists=1 DeleteKey=1:DEL=-1]
		MGET a b departures => [new 2 1]`)
}

func TestSavingAndLoadingNamedFiles(t *testing.T) {
	s, c := listening(t, "", "--appendonly", "yes")
	_, replica := listening(t, "")
	testenv.Follow(t, replica, s.Addr)
	if err := os.WriteFile(filepath.Join(s.Dir, "garbage"), []byte("no snapshot at all"), 0o600); err != nil {
		t.Fatal(err)
	}
	converse(t, c, `
		SET k saved => OK
		RDB save nowhere/named.rdb => ENOENT
		RDB save named.rdb => done
		MSET k later other 1 => OK
		RDB load missing.rdb => ENOENT
		RDB load garbage => EIO
		MGET k other => [later 1]`)
	awaitReply(t, replica, "GET other", "1")
	converse(t, replica, "RDB load named.rdb => ENOTSUP")
	converse(t, c, "RDB load named.rdb => done\nSET after 1 => OK")
	awaitReply(t, replica, "MGET k after", "[saved 1]")
	converse(t, replica, "DBSIZE => 2")
	awaitInfo(t, c, "aof_rewrite_scheduled", "0")
	awaitInfo(t, c, "aof_rewrite_in_progress", "0")
	s.Stop(t)
	s.Launch(t)
	awaitReply(t, s.Client(t), "MGET k after", "[saved 1]")
	converse(t, s.Client(t), "DBSIZE => 2")
}
