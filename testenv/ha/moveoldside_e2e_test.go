//go:build e2e

package ha_test

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestTheOldServerStaysOutAfterTheMove(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Ours)
	for _, n := range op.Servers[1:] {
		op.ask(n, "CONFIG", "SET", "replica-announced", "no")
	}
	op.succeeds("cut-over", "--yes")
	for _, n := range op.Servers[1:] {
		op.ask(n, "CONFIG", "SET", "replica-announced", "yes")
	}
	op.prints("no archive is being written", "status")

	op.ask(old, "CONFIG", "SET", "replica-serve-stale-data", "yes")
	op.ask(old, "REPLICAOF", "127.0.0.1", "0")
	op.awaitReply(op.Sentinels[0], "unlinked", "SENTINEL", "MASTER", ha.Name)
	op.prints("get frozen data from "+old.Addr, "status")
	op.ask(old, "CONFIG", "SET", "replica-serve-stale-data", "no")
	if said := op.succeeds("status"); strings.Contains(said, "frozen") {
		t.Errorf("the old server refuses reads, and status says:\n%s", said)
	}

	primary := op.namedPrimary()
	op.check(op.Kill(syscall.SIGKILL, old))
	for _, s := range op.Sentinels {
		op.ask(s, "SENTINEL", "SET", ha.Name, "move-from", "NO", "ONE")
	}
	op.check(op.Kill(syscall.SIGTERM, op.Sentinels[0]))
	op.check(op.Start(old, op.Sentinels[0]))
	op.awaitReply(old, "PONG", "PING")
	host, port, _ := strings.Cut(primary.Addr, ":")
	op.ask(old, "REPLICAOF", host, port) // Its file would say so, but for the REPLICAOF above.
	op.awaitReply(op.Sentinels[0], "[old-server-back]", "SENTINEL", "MASTER", ha.Name)
	op.succeeds("wait-healthy", "--servers", addressList(op.Servers[1:]...))
	op.prints("exactly once through any single fault", "status")
}

func TestStatusNamesAnOldServerThatBootsOnItsOwn(t *testing.T) {
	t.Parallel()
	for _, program := range []testenv.Program{testenv.Ours, testenv.Redis} {
		t.Run(program.String(), func(t *testing.T) {
			t.Parallel()
			op, old := newMovingFleet(t, program)
			file := op.file(old, "node.conf")
			asPrimary := op.read(file)
			op.succeeds("cut-over", "--yes")
			op.check(op.Kill(syscall.SIGKILL, old))
			for _, s := range op.Sentinels {
				op.ask(s, "SENTINEL", "SET", ha.Name, "move-from", "NO", "ONE")
			}
			for _, line := range []string{"", "replicaof 127.0.0.1 0\n"} {
				if said := op.succeeds("status"); strings.Contains(said, old.Addr) {
					t.Errorf("the old server is stopped, and status says:\n%s", said)
				}
				op.check(os.WriteFile(file, []byte(asPrimary+line), 0o600))
				op.check(op.Start(old))
				op.awaitReply(old, "role:", "INFO")
				op.prints("warning: the old server "+old.Addr+" runs", "status")
				op.succeeds("status", "--check")
				op.check(op.Kill(syscall.SIGKILL, old))
			}
		})
	}
}

func TestWaitHealthyNamesWhatACopyNeeds(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Ours)
	op.ask(old, "EVAL", "redis.call('SELECT', 15) return redis.call('SET', 'far', 1)", 0)
	short := op.Servers[1]
	op.check(op.Kill(syscall.SIGKILL, short))
	file := op.file(short, "node.conf")
	op.check(os.WriteFile(file, []byte(op.read(file)+"databases 4\ndbfilename none.rdb\n"), 0o600))
	op.check(op.Start(short))
	op.awaitReply(short, "replica_copy_needs", "INFO")
	op.fails("because of its databases", "wait-healthy", "--servers", addressList(op.Servers[1:]...), "--timeout", "1")
}
