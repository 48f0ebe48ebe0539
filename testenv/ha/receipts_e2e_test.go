//go:build e2e

package ha_test

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// stopReplicas freezes all servers but the primary, which then commits nothing.
func (f keptFleet) stopReplicas(primary *ha.Node) (resume func()) {
	signal := func(s syscall.Signal) {
		for _, n := range f.Servers {
			if n != primary {
				_ = syscall.Kill(n.PID, s) // A server that has ended needs no signal.
			}
		}
	}
	signal(syscall.SIGSTOP)
	resume = func() { signal(syscall.SIGCONT) }
	f.t.Cleanup(resume)
	return resume
}

func (f keptFleet) tellReplicas(primary *ha.Node, command ...any) {
	for _, n := range f.Servers {
		if n != primary {
			says(f.t, n, "OK", command...)
		}
	}
}

func startProtected(t *testing.T, lines string) (f keptFleet, primary *ha.Node) {
	t.Helper()
	f = startKept(t, true, lines)
	return f, f.Settle(t)
}

// uncommitted is the script of a session whose requests the primary runs but cannot answer before it dies. The fields
// before and after hold the exchanges that precede and follow the crash.
type uncommitted struct{ before, requests, after string }

var uncommittedStories = []uncommitted{
	{"", "GET n; INCR n; GET n; INCR n; GET n", "=> $-1; => 1; => 1; => 2; => 2; GET n => 2"},
	{"SADD set a => 1", "SPOP set; SCARD set", "=> a; => 0"},
	{"", "AUTH app secret; SELECT 3; INCR own", "=> OK; => OK; => 1; ACL WHOAMI => app; CLIENT INFO => db=3"},
	{"MULTI => OK; SELECT 4 => QUEUED; INCR m => QUEUED", "EXEC", "=> [OK 1]; GET m => 1"},
	{"", "INCR open; MULTI; INCR open", "=> 1; => OK; => QUEUED; EXEC => [2]"},
	{"", "CLIENT REPLY OFF; INCR quiet; INCR quiet", "CLIENT REPLY ON => OK; GET quiet => 2"},
	{"", "INCR last; QUIT", "=> 1; => OK; => CLOSED"},
	{"BLPOP jobs 0", "", "=> [jobs first]; LRANGE jobs 0 -1 => [second]"},
	{"", "RPUSH jobs first second", "=> 2"},
	{"SUBSCRIBE news => subscribe", "", "=> [message news once]; PING => pong"},
	{"", "PUBLISH news once", "=> 1"},
	{"", "SCRIPT LOAD 'return 2'", "=> 7f923f79; EVALSHA 7f923f79fe76194c868d7e1d0820de36700eb649 0 => 2"},
	{"", "INCR admin; CONFIG GET port", "=> 1; => port"},
	{"", "INCR admin2; CONFIG SET maxmemory-samples 7", "=> 1; => CLOSED"},
	{"ACL SETUSER mine on >pw ~* +@all => OK", "AUTH mine pw; INCR theirs", "=> CLOSED"},
}

func TestReceiptsAnswerForACrashedPrimary(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "appendonly yes\nnotify-keyspace-events Kg\n")
	const sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
	talk{testenv.Connect(t, primary.Addr), t}.play("SCRIPT LOAD 'return 1' => " + sha)
	sniffed := sniffReceipts(t, primary)
	var talks []talk
	for _, s := range uncommittedStories {
		talks = append(talks, f.connect(lines("PING => PONG; "+s.before)...))
	}
	f.tell(append([]story{
		{lines("MULTI => OK; INCR t => QUEUED"), lines("INCR t => QUEUED; EXEC => [1 2]")},
		{lines("MULTI => OK; NONSENSE => ERR"), lines("EXEC => EXECABORT")},
		{lines("PING => PONG"), lines("EVALSHA " + sha + " 0 => 1")},
		{lines("BLPOP list 0; ECHO behind"), lines("=> [list x]; => behind")},
		{lines("XREAD BLOCK 0 STREAMS stream $"), lines("=> 5-5")},
		{lines("PSUBSCRIBE la* => psubscribe"), lines("=> [pmessage la* later x]; PING => pong")},
		{lines("PSUBSCRIBE __keyspace@9__:* => psubscribe"), lines("=> __keyspace@9__:gone del]; PING => pong")},
		{lines("SET k v => OK"), lines("WAIT 1 0 => 1")},
		{lines("SCRIPT DEBUG YES => OK"), lines("=> CLOSED")},
	}, idleStories...), 3, func() {
		// Paused replicas still renew the lease, but acknowledge no writes.
		f.tellReplicas(primary, "CLIENT", "PAUSE", 60_000, "WRITE")
		talk{testenv.Connect(t, primary.Addr), t}.play("XADD stream 5-5 f v")
		// Two clients have a reply held back until it is committed: this XADD, and the stream's reader.
		says(t, primary, "sync_held_clients:2\r", "INFO", "replication")
		for i, s := range uncommittedStories {
			if s.requests != "" {
				talks[i].play(strings.ReplaceAll(s.requests, "; ", "\r\n"))
			}
		}
		// The front port has one link, so once this is answered the server has received all requests above.
		f.connect("CLIENT SETNAME behind => OK")
		if err := f.Kill(syscall.SIGKILL, primary); err != nil {
			t.Fatal(err)
		}
		f.tellReplicas(primary, "CLIENT", "UNPAUSE")
		f.Hasten(t)
		f.connect("RPUSH list x => 1", "PUBLISH later x")
		f.connect("SELECT 9 => OK", "SET gone v => OK", "DEL gone => 1")
	})
	for i, s := range uncommittedStories {
		talks[i].play(lines(s.after)...)
	}
	f.connect("MGET last admin admin2 theirs => [1 1 1 1]", "CONFIG GET maxmemory-samples => 5")

	stream := <-sniffed
	if !bytes.Contains(stream, []byte("$-1\r\n:1\r\n")) || bytes.Contains(stream, []byte("secret")) {
		t.Errorf("a replica should see the replies, and no password: %.2000q", stream)
	}
	logs, _ := filepath.Glob(filepath.Join(f.Dir, "*", "appendonlydir", "*.aof"))
	hasReceipts := func(path string) bool {
		content, err := os.ReadFile(path)
		return err != nil || bytes.Contains(content, []byte("ASIDE"))
	}
	if len(logs) < len(f.Servers) || slices.ContainsFunc(logs, hasReceipts) {
		t.Errorf("of the logs %v, one is missing or has receipts", logs)
	}
}

// sniffReceipts connects as a replica that accepts receipts. The channel delivers everything it was sent, once the
// server has ended.
func sniffReceipts(t *testing.T, server *ha.Node) <-chan []byte {
	t.Helper()
	conn, err := net.Dial("tcp", server.Addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	info, _ := ha.Ask(server, testenv.Patience, "INFO", "replication")
	field := func(name string) string {
		_, rest, _ := strings.Cut(fmt.Sprint(info), name+":")
		return strings.Fields(rest)[0]
	}
	_, _ = fmt.Fprintf(conn, "REPLCONF capa receipts\r\n")
	_, _ = conn.Read(make([]byte, len("+OK\r\n"))) // The stream's content shows any failure.
	_, _ = fmt.Fprintf(conn, "PSYNC %s %s\r\n", field("master_replid"), field("repl_backlog_first_byte_offset"))
	all := make(chan []byte, 1)
	go func() {
		var stream bytes.Buffer
		_, _ = stream.ReadFrom(conn) // The read ends when the server does.
		all <- stream.Bytes()
	}()
	return all
}

// TestRequestIsNotSentAgainAfterTwoCrashes simulates a command that kills every server that runs it.
func TestRequestIsNotSentAgainAfterTwoCrashes(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	suspect, worker := f.connect("PING => PONG"), f.connect("BLPOP jobs 0\r\nINCR behind")
	says(t, primary, "blocked_clients:1\r", "INFO", "clients")
	suspect.play("WAIT 9 0\r\nINCR poison")
	for range 2 {
		says(t, primary, "blocked_clients:2\r", "INFO", "clients")
		f.Crash(t, primary)
		f.connect("SET served again => OK")
		if err := f.Start(primary); err != nil {
			t.Fatal(err)
		}
		primary = f.Settle(t)
	}
	suspect.play("=> CLOSED")
	f.connect("EXISTS poison => 0", "RPUSH jobs x => 1")
	worker.play("=> [jobs x]", "=> 1")
	says(t, primary, "sync_receipt_sessions:0\r", "INFO", "replication")
}

// TestScriptThatHangsAPrimaryIsNotRunAgain runs a script that SCRIPT KILL cannot end. If it hung a second server too,
// too few would be left to serve.
func TestScriptThatHangsAPrimaryIsNotRunAgain(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	t.Cleanup(func() { _ = f.Kill(syscall.SIGKILL, primary) }) // The hung server would ignore SIGTERM.
	slow, bystander := f.connect("PING => PONG"), f.connect("BLPOP jobs 0")
	says(t, primary, "blocked_clients:1\r", "INFO", "clients")
	if err := f.SetDownAfter(t.Context(), time.Second); err != nil {
		t.Fatal(err)
	}
	slow.play(`EVAL "redis.call('INCR', 'n') while true do end" 0 => TOOSLOW`, "PING => PONG")
	f.connect("EXISTS n => 0", "RPUSH jobs x => 1")
	bystander.play("=> [jobs x]")
}

func TestProtectedSessionWaitsAsLongAsItsFrontPortAllows(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	if err := f.SetDownAfter(t.Context(), time.Minute); err != nil {
		t.Fatal(err)
	}
	hasty := f
	hasty.front = startFront(t, "", "--keep-sessions", "--name", ha.Name, "--sentinels", f.SentinelAddrs()[0],
		"--wait-milliseconds", "500")
	says(t, hasty.front, "PONG", "PING")
	refused, held := hasty.connect("PING => PONG"), hasty.connect("PING => PONG")
	f.tell([]story{
		{lines("BLPOP list 0"), lines("=> [list x]")},
		{lines("SUBSCRIBE news => subscribe"), lines("=> [message news x]")},
	}, 1, func() {
		writer, late := f.connect("PING => PONG"), f.connect("PING => PONG")
		resume := f.stopReplicas(primary)
		writer.play("INCR n")
		held.play("INCR other => UNCOMMITTED", "=> CLOSED")
		refused.play("INCR never => NOSYNCREPLICAS")
		late.play("RPUSH list x", "PUBLISH news x")
		resume()
		writer.play("=> 1", "EXISTS never => 0")
		late.play("=> 1", "=> 1")
	})
}

// TestClientThatSendsEverythingFirstOutlastsACrash has more reply bytes in its receipts than the front port's flow
// control window, and more requests pending than the sockets can buffer.
func TestClientThatSendsEverythingFirstOutlastsACrash(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	const half = 2000
	value, padding := strings.Repeat("v", 8<<10), strings.Repeat("p", 8<<10)
	c := f.connect("SET v " + value + " => OK")
	// The stored reply is so large that it is replicated in pieces.
	c.play("SETRANGE big 5000000 end => 5000003", "GETDEL big => end")
	requests := []byte(strings.Repeat("GET v\r\nINCR n\r\nEXISTS "+padding+"\r\n", half))
	_ = c.Send(requests) // The replies show a failure.
	says(t, primary, fmt.Sprint(half), "GET", "n")
	f.Crash(t, primary)
	_ = c.Send(requests)
	for n := 1; n <= 2*half && !t.Failed(); n++ {
		c.play("=> "+value, fmt.Sprint("=> ", n), "=> 0")
	}
	c.play(fmt.Sprint("GET n => ", 2*half))
}

func TestScriptFlushSparesTheScriptsOfAReplicasClients(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	const own, given = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "7f923f79fe76194c868d7e1d0820de36700eb649"
	replica := f.Servers[slices.IndexFunc(f.Servers, func(n *ha.Node) bool { return n != primary })]
	says(t, replica, own, "SCRIPT", "LOAD", "return 1")
	c := f.connect("SCRIPT LOAD 'return 1' => "+own, "SCRIPT LOAD 'return 2' => "+given)
	says(t, replica, "[1 1]", "SCRIPT", "EXISTS", own, given)
	c.play("SCRIPT FLUSH => OK")
	says(t, replica, "[1 0]", "SCRIPT", "EXISTS", own, given)
}

// TestSessionIsClosedWithoutProof turns strict mode off on the successor before the sessions arrive, so that it cannot
// prove which of their requests have run.
func TestSessionIsClosedWithoutProof(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	busy, idle := f.connect("PING => PONG"), f.connect("SELECT 1 => OK")
	busy.play("WAIT 9 0\r\nINCR unknown")
	says(t, primary, "blocked_clients:1\r", "INFO", "clients")
	if err := syscall.Kill(f.front.PID, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	// The frozen front port must be resumed before it can be shut down.
	resume := func() { _ = syscall.Kill(f.front.PID, syscall.SIGCONT) }
	t.Cleanup(resume)
	f.Crash(t, primary)
	var successor *ha.Node
	testenv.Eventually(t, time.Minute, "a successor serves", func() bool {
		return slices.ContainsFunc(f.Servers, func(n *ha.Node) bool {
			successor = n
			reply, _ := ha.Ask(n, testenv.Patience, "SET", "k", "v")
			return fmt.Sprint(reply) == "OK"
		})
	})
	says(t, successor, "OK", "CONFIG", "SET", "min-sync-replicas", 0)
	resume()
	busy.play("=> CLOSED")
	idle.play("CLIENT INFO => db=1", "SELECT 0 => OK", "EXISTS unknown => 0")
	says(t, successor, "OK", "CONFIG", "SET", "min-sync-replicas", 1)
	says(t, successor, "sync_unproven_sessions:1\r", "INFO", "replication")
}
