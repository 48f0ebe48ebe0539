//go:build cgo

package modhost_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"valkey/testenv"
)

const patience = 20 * time.Second

// await polls a command until its reply is want.
func await(t *testing.T, c *testenv.Client, line, want string) {
	t.Helper()
	testenv.Eventually(t, patience, line+" => "+want, func() bool { return do(c, line) == want })
}

// blockOn sends a command from a new client, and returns that client once it is the only blocked one.
func blockOn(t *testing.T, s *testenv.Server, line string) *testenv.Client {
	t.Helper()
	c, observer := s.Client(t), s.Client(t)
	if err := c.Send([]byte(line + "\r\n")); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, patience, line+" blocks", func() bool {
		return testenv.Info(t, observer, "blocked_clients") == "1"
	})
	return c
}

func wantReply(t *testing.T, c *testenv.Client, want string) {
	t.Helper()
	if got, err := c.Read(); err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
}

// logged returns the commands of a server's append-only file, as words in lower case.
func logged(t *testing.T, s *testenv.Server) string {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(s.Dir, "appendonlydir", "*.incr.aof"))
	if len(files) != 1 {
		t.Fatalf("the files are %q", files)
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	var words []string
	for word := range strings.FieldsSeq(strings.ToLower(string(text))) {
		if !strings.ContainsAny(word[:1], "*$#") {
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

func wantLogged(t *testing.T, s *testenv.Server, want string) {
	t.Helper()
	testenv.Eventually(t, patience, "the file has "+want, func() bool { return strings.Contains(logged(t, s), want) })
}

func TestBlockedClientEndsInEveryWay(t *testing.T) {
	s := start(t, "later")
	c := s.Client(t)

	waiter := blockOn(t, s, "later.park 0\r\nping")
	converse(t, c, `
		module unload later => ERR Error unloading module: the module has blocked clients…
		later.release go => OK`)
	wantReply(t, waiter, "go")
	wantReply(t, waiter, "PONG")
	await(t, c, "later.counts", "[1 0]")

	converse(t, waiter, "later.park 1 => late\nlater.release go => OK")
	await(t, c, "later.counts", "[2 0]")

	blockOn(t, s, "later.park 0").Close()
	await(t, c, "later.counts", "[2 1]")
	converse(t, c, "later.release go => OK")
	await(t, c, "later.counts", "[3 1]")

	converse(t, c, `
		multi => OK
		later.park 0 => QUEUED
		exec => [ERR Blocking module command called from transaction]
		later.release go => OK
		eval return(server.pcall('later.park',0)) 0 => ERR Blocking module command called from Lua script
		later.release go => OK`)
	await(t, c, "module unload later", "OK")
}

func TestThreadsTakeTheLock(t *testing.T) {
	const clients, transfers = 4, 200
	s, primary, replica := withReplica(t, "later")
	converse(t, primary, "mset from 0 to 0 => OK")
	var all sync.WaitGroup
	for range clients {
		c := s.Client(t)
		all.Go(func() {
			for range transfers {
				moved, _ := c.Do("later.transfer").(int64)
				both := strings.Fields(strings.Trim(do(c, "mget from to"), "[]"))
				if moved == 0 || both[0] != "-"+both[1] {
					t.Errorf("the transfer %d is followed by %v", moved, both)
					return
				}
			}
		})
	}
	all.Wait()
	testenv.InSync(t, "the transfers", primary, replica)
	converse(t, replica, fmt.Sprint("get to => ", clients*transfers))
	if n := strings.Count(logged(t, s), "multi decr from incr to exec"); n != clients*transfers {
		t.Errorf("%d transfers are transactions", n)
	}
}

func TestThreadWaitsForTheData(t *testing.T) {
	s := start(t, "", "--loadmodule", library(t, "later"), "census", "--key-load-delay", "100")
	await(t, s.Client(t), "getdel census", "0")
	converse(t, s.Client(t), "debug populate 2000 => OK\nsave => OK")
	s.Kill()
	s.Launch(t)
	await(t, s.Client(t), "get census", "2000")
}

func TestBlockingOnKeys(t *testing.T) {
	s, primary, replica := withReplica(t, "later")
	waiter := blockOn(t, s, "later.awaittwo other l")
	converse(t, primary, "rpush l a => 1\nllen l => 1\nrpush other b c => 2")
	wantReply(t, waiter, "b")
	testenv.InSync(t, "the pop", primary, replica)

	blockOn(t, s, "later.awaittwo l").Close()
	await(t, primary, "module unload later", "OK")
}

func TestPromise(t *testing.T) {
	s := start(t, "later", "--appendonly", "yes")
	waiter := blockOn(t, s, "later.blpop l 0")
	converse(t, s.Client(t), "rpush l a => 1")
	wantReply(t, waiter, "[l a]")
	wantLogged(t, s, "rpush l a multi lpop l incr pops exec")
	converse(t, waiter, "later.blpop l 0.001 => *-1\nget pops => 2")
}

func TestTimers(t *testing.T) {
	_, primary, replica := withReplica(t, "later")
	converse(t, primary, `
		later.after 1000000 never => 1
		select 2 => OK
		multi => OK
		later.after 0 first => QUEUED
		later.after 30 second => QUEUED
		exec => [2 3]`)
	converse(t, replica, "select 2 => OK")
	// The timers must fire although the primary gets no command meanwhile.
	await(t, replica, "lrange log 0 -1", "[first second]")
	converse(t, primary, `
		module unload later => ERR Error unloading module: the module holds timer…
		later.stop 1 => never
		later.stop 1 => $-1
		module unload later => OK`)
}

func TestNotifications(t *testing.T) {
	s := start(t, "later", "--appendonly", "yes")
	c := s.Client(t)
	converse(t, c, "later.listen => OK\nmset a 1 b 2 => OK\ndel a => 1\npexpire b 1 => 1")
	await(t, c, "lrange log 0 -1", "[set:a set:b del:a job expire:b expired:b]")
	wantLogged(t, s, "multi rpush log del:a del a rpush log job exec")
	converse(t, c, `
		set c 1 ex 1000 => OK
		config set maxmemory-policy volatile-ttl maxmemory 1 => OK`)
	wantLogged(t, s, "multi unlink c rpush log evicted:c exec")
	converse(t, c, "config set maxmemory 0 => OK\nmodule unload later => OK\nset d 1 => OK\nlindex log -1 => evicted:c")
}
