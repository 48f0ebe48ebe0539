//go:build e2e

package e2e

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

func TestRolesReachReplicasAndFiles(t *testing.T) {
	t.Parallel()
	config := filepath.Join(t.TempDir(), "valkey.conf")
	must(t, os.WriteFile(config, []byte("role local +get\n"), 0o600))
	a, primary := startSharing(t)
	b, replica := startSharing(t, config)
	begins(t, primary.Do("ACL", "SETROLE", "reader", "+get", "~a:*"), "OK")
	begins(t, primary.Do("ACL", "SETUSER", "app", "on", ">s3cret", "role=reader"), "OK")
	testenv.Follow(t, replica, a.Addr)
	awaitUsers(t, "the full sync brings the role", primary, replica)
	begins(t, replica.Do("ACL", "SETROLE", "local"), "READONLY")
	begins(t, replica.Do("ACL", "DELROLE", "reader"), "READONLY")

	app := b.Client(t)
	begins(t, app.Do("AUTH", "app", "s3cret"), "OK")
	begins(t, app.Do("GET", "b:1"), "NOPERM")
	begins(t, primary.Do("ACL", "SETROLE", "reader", "~b:*"), "OK")
	awaitUsers(t, "a change of the role arrives", primary, replica)
	begins(t, app.Do("GET", "b:1"), "$-1")
	begins(t, replica.Do("ACL", "DIGEST"), fmt.Sprint(primary.Do("ACL", "DIGEST")))

	want := usersOf(primary)
	a.Kill()
	b.Kill()
	b.Launch(t)
	if got := usersOf(b.Client(t)); got != want {
		testenv.Lost(t, "after a restart the replica has %s, want %s", got, want)
	}
}

// TestReplicaWithoutRolesGetsSelectors acts as a replica that accepts replicated users but does not announce acl-roles.
func TestReplicaWithoutRolesGetsSelectors(t *testing.T) {
	t.Parallel()
	s, primary := startSharing(t)
	begins(t, primary.Do("ACL", "SETROLE", "reader", "+get", "~a:*"), "OK")
	begins(t, primary.Do("ACL", "SETUSER", "app", "on", "role=reader"), "OK")
	_, other := startSharing(t)
	testenv.Follow(t, other, s.Addr) // A replica gives the primary a replication history to resume from.
	testenv.Linked(t, other)

	old := s.Client(t)
	old.Do("REPLCONF", "capa", "psync2", "capa", "acl-users")
	begins(t, old.Do("PSYNC", testenv.Info(t, primary, "master_replid"), info(t, primary, "master_repl_offset")+1),
		"CONTINUE")
	users := ""
	for !strings.Contains(users, "user app") {
		users = fmt.Sprint(next(t, old))
	}
	if strings.Contains(users, "role") || !strings.Contains(users, "(~a:* resetchannels -@all +get)") {
		t.Errorf("the replica gets %s", users)
	}
}

func TestEffectsAreCommandsOfValkey91(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--repl-diskless-sync-delay", "0")
	primary, replica := s.Client(t), testenv.StartValkey(t).Client(t)
	testenv.Follow(t, replica, s.Addr)
	testenv.Linked(t, replica)
	for _, line := range []string{
		"INCREX a BYINT 7 EX 1000", "INCREX a BYFLOAT 0.5", "INCREX b UBOUND 0 SATURATE", "INCREX c EX 1000",
		"INCREX c PERSIST", "INCREX d", "INCREX d EXAT 1", "SELECT 1", "RPUSH a old", "SELECT 0", "MOVE a 1 REPLACE",
		"MULTI", "INCREX e", "MOVE e 1 REPLACE", "EXEC XX b NX a",
	} {
		if reply := primary.Do(fieldsOf(line)...); reply == testenv.Null("*-1") || isError(reply, "") {
			t.Fatalf("%s: %v", line, reply)
		}
	}
	const source = "redis.call('INCREX', 'e', 'BYINT', 5) return redis.call('MOVE', 'e', 1, 'REPLACE')"
	begins(t, primary.Do("EVAL", source, 0), "1")
	testenv.SamePlace(t, primary, replica)
	begins(t, testenv.Info(t, replica, "unexpected_error_replies"), "0")
	kept(t, replica.Do("MGET", "a", "b", "c", "d"), "[$-1 0 2 $-1]")
	begins(t, replica.Do("TTL", "c"), "-1")
	begins(t, replica.Do("SELECT", 1), "OK")
	kept(t, replica.Do("MGET", "a", "e"), "[7.5 5]")
	if ttl, _ := replica.Do("TTL", "a").(int64); ttl <= 0 {
		testenv.Lost(t, "the deadline is lost: TTL is %d", ttl)
	}
}

func TestStrictHoldsAConditionOnAnUncommittedKey(t *testing.T) {
	a, b, c := strictTrio(t)
	c.stall()
	writer := a.sendHeld("INCREX lock NX\r\n")
	reader := a.Client(t)
	must(t, reader.Send([]byte("MULTI\r\nPING\r\nEXEC NX lock\r\n")))
	testenv.Eventually(t, deadline, "the reply of EXEC is held", func() bool {
		return testenv.Info(t, a.admin, "sync_held_clients") == "2"
	})
	a.lead(2, b)
	begins(t, next(t, writer), "[1 1]")
	for _, want := range []string{"OK", "QUEUED", "*-1"} {
		begins(t, next(t, reader), want)
	}
}

func TestReservedConnections(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t)
	admin := s.Client(t)
	testenv.Eventually(t, deadline, "one client is left", func() bool { return info(t, admin, "connected_clients") == 1 })
	begins(t, admin.Do("CONFIG", "SET", "maxclients", 3, "maxclients-reserved", 2, "priority-subnets", "127.0.0.2"), "OK")
	greeting := func(from string) any {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
		conn, err := dialer.DialContext(t.Context(), "tcp", s.Addr)
		must(t, err)
		c := testenv.NewClient(conn)
		t.Cleanup(c.Close)
		_ = c.Send([]byte("PING\r\n")) // a refused connection may be closed already
		return next(t, c)
	}
	const full = "ERR max number of clients reached"
	begins(t, greeting("127.0.0.1"), full)
	begins(t, greeting("127.0.0.2"), "PONG")
	begins(t, greeting("127.0.0.2"), "PONG")
	begins(t, greeting("127.0.0.2"), full)
	for name, want := range map[string]int64{
		"connected_priority_clients": 2, "rejected_priority_connections": 1, "rejected_connections": 2,
	} {
		if got := info(t, admin, name); got != want {
			t.Errorf("%s is %d, want %d", name, got, want)
		}
	}
}

func TestHandshakesLeaveTheReserveFree(t *testing.T) {
	t.Parallel()
	const maxclients = 4
	s := startSecured(t, "--maxclients", fmt.Sprint(maxclients), "--maxclients-reserved", "2")
	testenv.Eventually(t, deadline, "one client is left", func() bool {
		return info(t, s.admin, "connected_clients") == 1
	})
	s.set(t, "priority-subnets", "127.0.0.2")
	for range maxclients { // None of these connections begins its TLS handshake.
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", s.addr)
		must(t, err)
		t.Cleanup(func() { conn.Close() })
	}
	operator := tls.Dialer{
		NetDialer: &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP("127.0.0.2")}},
		Config:    &tls.Config{RootCAs: s.Pool, Certificates: []tls.Certificate{s.me}},
	}
	conn, err := operator.DialContext(t.Context(), "tcp", s.addr)
	must(t, err)
	c := testenv.NewClient(conn)
	defer c.Close()
	begins(t, c.Do("PING"), "PONG")
}

func TestHotKeysOfParallelReads(t *testing.T) {
	t.Parallel()
	s := startLoops(t, "--hotkeys-sampling-percentage", "100")
	admin, readers := s.Client(t), clients(t, s, 3)
	begins(t, admin.Do("MSET", "k0", 0, "k1", 1, "k2", 2), "OK")
	begins(t, admin.Do("CONFIG", "SET", "hotkeys-top-k", 8), "OK")
	testenv.Eventually(t, deadline, "the key of each loop is reported", func() bool {
		for i, c := range readers {
			c.Do("GET", fmt.Sprint("k", i))
		}
		keys, _ := admin.Do("HOTKEYS", "GET").([]any)
		return len(keys) == len(readers)
	})

	begins(t, admin.Do("CONFIG", "SET", "hotkeys-top-k", 0), "OK")
	defer load(t, s, 1)()
	_, port, _ := net.SplitHostPort(s.Addr)
	if out := runCLI(t, "-p", port, "--hotkeys"); !strings.Contains(out, "keyname: \"count\"\tdb: 0") {
		t.Errorf("valkey-cli --hotkeys prints %s", out)
	}
	begins(t, admin.Do("CONFIG", "GET", "hotkeys-top-k"), "[hotkeys-top-k 0]")
}

func TestMigrationLogsInAsTold(t *testing.T) {
	t.Parallel()
	c := startShards(t, 0)
	source, target := c[0], c[1]
	expectReply(t, source, "OK", "SET", "{06S}k", "v")
	expectReply(t, target, "OK", "ACL", "SETUSER", "mover", "on", ">s3cret", "+@all", "~*")
	expectReply(t, target, "OK", "ACL", "SETUSER", "default", "-cluster|syncslots")
	for _, try := range [][2]string{{"wrong", "failed"}, {"s3cret", "success"}} {
		source.Order(t, "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", target.ID, "AUTH", "mover", try[0])
		awaitMigration(t, source, try[1])
	}
	kept(t, target.Do(t, "GET", "{06S}k"), "v")
	shown := source.Log() + fmt.Sprint(source.Do(t, "CLUSTER", "GETSLOTMIGRATIONS"))
	if strings.Contains(shown, "s3cret") {
		t.Errorf("the password is shown: %s", shown)
	}
	figures := fmt.Sprint(source.Do(t, "CLUSTER", "INFO"))
	for _, side := range []string{"inbound", "outbound"} {
		if name := "total_cluster_links_established_" + side + ":"; !strings.Contains(figures, name) ||
			strings.Contains(figures, name+"0") {
			t.Errorf("no %s link is counted: %s", side, figures)
		}
	}
}

func TestSaveAndSyncFigures(t *testing.T) {
	t.Parallel()
	const keys, delayMs = 20, 10
	s := testenv.Start(t, "--repl-diskless-sync-delay", "0", "--rdb-key-save-delay", fmt.Sprint(delayMs*1000),
		"--enable-debug-command", "yes")
	primary, replica := s.Client(t), testenv.Start(t).Client(t)
	begins(t, primary.Do("DEBUG", "POPULATE", keys), "OK")
	begins(t, testenv.Info(t, primary, "rdb_last_bgsave_type"), "none")
	begins(t, primary.Do("BGSAVE"), "Background")
	awaitSave(t, primary)
	begins(t, testenv.Info(t, primary, "rdb_last_bgsave_type"), "forkless")
	begins(t, testenv.Info(t, primary, "rdb_current_bgsave_type"), "none")

	testenv.Follow(t, replica, s.Addr)
	testenv.Linked(t, replica)
	if ms := info(t, replica, "last_successful_sync_duration_ms"); ms < keys*delayMs/2 {
		t.Errorf("a sync of at least %d ms is reported as %d", keys*delayMs, ms)
	}
}
