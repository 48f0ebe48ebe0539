//go:build e2e

package ha_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// newMovingFleet starts three servers that follow an old one of the given program, as the role sets them up.
func newMovingFleet(t *testing.T, program testenv.Program) (op *operator, old *ha.Node) {
	t.Helper()
	path, ok := program.Find()
	if !ok {
		t.Skipf("SKIPPED: no real %v here", program)
	}
	f := ha.Prepare(t, ha.Options{
		Size: 4, User: user, Password: password, Lines: "replica-priority 0\nreplicate-acl yes\n",
	})
	op = &operator{Fleet: f, t: t, cli: testenv.Ours.Tool(t, "valkey-cli"), env: []string{"VALKEYCLI_AUTH=" + password}}
	old = f.Servers[0]
	old.Program = path
	_, port, _ := strings.Cut(old.Addr, ":")
	op.check(os.WriteFile(op.file(old, "node.conf"), []byte("bind 127.0.0.1\nport "+port+"\ndir "+op.file(old, "")+
		"\nrepl-diskless-sync-delay 0\nuser default off\nuser "+user+" on >"+password+" ~* &* +@all\n"), 0o600))
	for _, s := range f.Sentinels {
		// The long recovery time keeps a busy machine from causing failovers.
		lines := "sentinel move-from mymaster " + old.HostAndPort() +
			"\nsentinel recover-within-milliseconds mymaster 60000\n"
		op.check(os.WriteFile(op.file(s, "node.conf"), []byte(op.read(op.file(s, "node.conf"))+lines), 0o600))
	}
	op.check(f.StartServers(t.Context()))
	op.check(f.Start(f.Sentinels...))
	op.succeeds("--primary-name", ha.Name, "wait-healthy", "--servers", addressList(f.Servers[1:]...))
	return op, old
}

func (op *operator) namedPrimary() *ha.Node {
	op.t.Helper()
	primary, err := op.Primary(op.Sentinels[0], testenv.Patience)
	op.check(err)
	return primary
}

func TestMoveInAndBack(t *testing.T) {
	t.Parallel()
	for _, program := range []testenv.Program{testenv.Ours, testenv.Valkey, testenv.Redis, testenv.Redis8} {
		t.Run(program.String(), func(t *testing.T) {
			t.Parallel()
			moveInAndBack(t, program)
		})
	}
}

func moveInAndBack(t *testing.T, program testenv.Program) {
	t.Helper()
	op, old := newMovingFleet(t, program)
	op.ask(old, "ACL", "SETUSER", "shop", "on", ">secret", "~shop:*", "+get")
	op.ask(old, "ZADD", "scores", "0.1", "a")
	w, err := op.StartWriter(old)
	op.check(err)
	op.writes(w)
	op.fails("run cut-over first", "configure", "maxmemory", "1gb")

	op.prints("without a front port: ", "cut-over", "--yes")
	op.prints("exactly once through any single fault", "status")
	says(t, old, "READONLY", "SET", "late", 1)
	for _, n := range op.Servers[1:] {
		says(t, n, "~shop:*", "ACL", "GETUSER", "shop")
	}
	op.writes(w)

	if strings.Contains(op.ask(old, "INFO", "server"), "redis_version:7.0") {
		op.fails("cannot take the data", "go-back", "--yes")
		says(t, old, "MASTERDOWN", "ZRANGE", "scores", 0, -1)
		op.ask(old, "CONFIG", "SET", "replica-serve-stale-data", "yes")
		holds(t, old, "a", "ZRANGE", "scores", 0, -1)
	} else {
		op.succeeds("hand-over", op.namedPrimary().Addr)
		says(t, old, op.namedPrimary().HostAndPort(), "ROLE")
		op.ask(op.namedPrimary(), "ACL", "SETUSER", "shop", "+set")
		former := op.namedPrimary()
		absent := op.Servers[1+slices.Index(op.Servers, former)%3]
		op.succeeds("wait-healthy")
		op.check(op.Kill(syscall.SIGTERM, absent))
		op.prints("is left out", "go-back", "--yes")
		op.check(op.Start(absent))
		says(t, absent, "master_link_status:up", "INFO")
		says(t, old, "master", "ROLE")
		says(t, old, "+set", "ACL", "GETUSER", "shop")
		says(t, former, "slave_priority:0", "INFO")
		op.succeeds("cut-over", "--yes")
	}
	op.writes(w)
	w.Stop()
	keeps(t, op.namedPrimary(), w, "the move")
}

func TestAbandonAMove(t *testing.T) {
	t.Parallel()
	for _, program := range []testenv.Program{testenv.Ours, testenv.Valkey, testenv.Redis} {
		t.Run(program.String(), func(t *testing.T) {
			t.Parallel()
			op, old := newMovingFleet(t, program)
			says(t, old, "OK", "SET", "order", "before")
			op.succeeds("cut-over", "--yes")
			says(t, op.namedPrimary(), "OK", "SET", "order", "after")
			want, hasWayBack := "before", !strings.Contains(op.ask(old, "INFO", "server"), "redis_version:7.0")
			if hasWayBack {
				want = "after"
				op.succeeds("go-back", "--yes")
			}
			op.check(op.Kill(syscall.SIGTERM, slices.Concat(op.Sentinels, op.Servers[1:])...))
			if !hasWayBack {
				op.ask(old, "REPLICAOF", "NO", "ONE")
				op.ask(old, "CONFIG", "SET", "replica-serve-stale-data", "yes")
				op.ask(old, "CONFIG", "REWRITE")
			}
			holds(t, old, want, "GET", "order")
			says(t, old, "OK", "SET", "next", "order")
		})
	}
}

func TestCutOverRefusals(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Ours)
	op.fails("is running", "cut-over", "--dead", "--yes")

	watcher := testenv.Ours.StartSentinel(t, strings.Split(op.Options.Watch("former", old), "\n")...)
	says(t, old, "name=sentinel-"+watcher.Client(t).Do("SENTINEL", "MYID").(string)[:8]+"-cmd", "CLIENT", "LIST")
	op.fails("other sentinels still watch", "cut-over", "--yes")
	watcher.Kill()

	for _, n := range op.Servers[1:] {
		op.ask(n, "CONFIG", "SET", "replica-read-only", "no")
		op.ask(n, "SET", "stray", 1)
	}
	op.fails(`"stray" in database 0 should not exist`, "cut-over", "--yes")
	says(t, old, "OK", "SET", "last", "write")

	op.check(op.Kill(syscall.SIGTERM, old))
	says(t, op.Sentinels[0], "disconnected", "SENTINEL", "MASTER", ha.Name)
	op.prints("run cut-over --dead", "status")
	op.succeeds("cut-over", "--dead", "--yes")
	holds(t, op.namedPrimary(), "write", "GET", "last")

	op.check(op.Start(old))
	says(t, op.Sentinels[0], "[old-server-writes]", "SENTINEL", "CKQUORUM", ha.Name)
	op.fails("may have writes that the fleet lacks", "go-back", "--yes")
	op.succeeds("cut-over")
	says(t, old, "READONLY", "SET", "late", 1)
}

func TestCutOverNeedsRoomOnEveryDisk(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Ours)
	value := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // It never fails.
	op.ask(old, "SET", "large", string(value))

	short, disk := op.Servers[2], testenv.SmallDisk(t, "8m")
	op.check(op.Kill(syscall.SIGTERM, short))
	file := op.file(short, "node.conf")
	op.check(os.WriteFile(file, []byte(op.read(file)+"dir "+disk+"\n"), 0o600))
	op.check(op.Start(short))
	op.succeeds("wait-healthy")
	ballast := filepath.Join(disk, "ballast")
	op.check(os.WriteFile(ballast, make([]byte, 6<<20), 0o600))

	op.fails("server "+short.Addr+" has ", "cut-over", "--yes")
	says(t, old, "OK", "SET", "last", "write")
	op.check(os.Remove(ballast))
	op.prints("exactly once is on", "cut-over", "--yes")
}
