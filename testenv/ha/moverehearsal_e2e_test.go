//go:build e2e

package ha_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestCheckJudgesTheCutOverWhileTheFleetFollows(t *testing.T) {
	t.Parallel()
	op, _ := newMovingFleet(t, testenv.Ours)
	op.prints("No gap was found", "check")

	op.ask(op.Servers[2], "CONFIG", "SET", "primaryauth", "wrong")
	op.fails("[move-rehearsal]", "check")
	op.prints("cut-over would fail", "status")
	op.fails("Nothing was changed", "cut-over", "--yes")

	op.ask(op.Servers[2], "CONFIG", "SET", "primaryauth", password)
	op.succeeds("cut-over", "--yes")
	op.ask(op.namedPrimary(), "SCRIPT", "LOAD", "return 1")
	op.succeeds("go-back", "--yes")
	says(t, op.Servers[0], "return 1", "SCRIPT", "SHOW", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db")
	for _, n := range op.Servers[1:] {
		says(t, n, "replica_announced:0", "INFO")
	}
}

// startOldReplica returns a replica of old, once the sentinels watch it.
func startOldReplica(op *operator, program testenv.Program, old *ha.Node) *testenv.Server {
	op.t.Helper()
	host, port, _ := strings.Cut(old.Addr, ":")
	replica := program.Start(op.t, "--replicaof", host, port, "--masteruser", user, "--masterauth", password,
		"--user", user, "on", ">"+password, "~*", "&*", "+@all")
	for _, s := range op.Sentinels {
		says(op.t, s, replica.Addr+" role slave", "SENTINEL", "REHEARSE", ha.Name)
	}
	testenv.Eventually(op.t, testenv.Patience, "it is linked", func() bool {
		return strings.Contains(replica.Client(op.t).Do("INFO").(string), "master_link_status:up")
	})
	return replica
}

func TestCutOverWithoutTheOldServerLooksForItsSuccessor(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Valkey)
	heir := startOldReplica(op, testenv.Valkey, old)
	op.check(op.Kill(syscall.SIGTERM, old))
	op.prints("the fleet's copy is at least", "cut-over", "--dead", "--dry-run")

	heir.Client(t).Do("REPLICAOF", "NO", "ONE")
	op.fails(heir.Addr, "cut-over", "--dead", "--yes")
	says(t, op.Servers[1], "role:slave", "INFO")
}

func TestAnOldSideThatCannotFollowRefusesReads(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Redis)
	if !strings.Contains(op.ask(old, "INFO", "server"), "redis_version:7.0") {
		t.Skip("SKIPPED: no real Redis 7.0 here")
	}
	replica := startOldReplica(op, testenv.Redis, old).Client(t)
	op.prints("MASTERDOWN", "cut-over", "--yes")
	says(t, old, "MASTERDOWN", "GET", "price")
	testenv.Eventually(t, testenv.Patience, "its replica refuses reads", func() bool {
		return strings.Contains(fmt.Sprint(replica.Do("GET", "price")), "MASTERDOWN")
	})
}

func TestCutOverWithoutTheOldServerPassesAStaleCopy(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Valkey)
	stale := startOldReplica(op, testenv.Valkey, old)
	reader := stale.Client(t)
	reader.Do("REPLICAOF", "NO", "ONE")
	op.ask(old, "SET", "later", "kept")
	says(t, op.Servers[1], "kept", "GET", "later")
	op.check(op.Kill(syscall.SIGTERM, old))
	for _, s := range op.Sentinels {
		op.awaitReply(s, "s_down", "SENTINEL", "MASTER", ha.Name)
	}
	reader.Do("GET", "later")
	op.fails("It lacks", "cut-over", "--dead", "--yes")

	reader.Do("INFO")
	op.prints("has less than the fleet", "cut-over", "--dead", "--yes")
	says(t, op.namedPrimary(), "kept", "GET", "later")
}

func TestGoBackCountsOnlyTheServersThatRun(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Valkey)
	op.succeeds("cut-over", "--yes")
	op.awaitReply(old, "master_link_status:up", "INFO")
	primary := op.namedPrimary()
	lost := op.Servers[1+slices.IndexFunc(op.Servers[1:], func(n *ha.Node) bool { return n != primary })]
	op.check(op.Kill(syscall.SIGKILL, lost))
	for _, s := range op.Sentinels {
		op.awaitReply(s, "s_down", "SENTINEL", "REPLICAS", ha.Name)
	}
	op.ask(old, "CONFIG", "SET", "min-replicas-to-write", "3")
	op.fails("would refuse writes with its 2 replicas", "go-back", "--yes")
	op.ask(old, "CONFIG", "SET", "min-replicas-to-write", "2")
	op.succeeds("go-back", "--yes")
	says(t, old, "OK", "SET", "after", "1")
}

func TestStatusWarnsOfAnOldServerThatLocksTheSentinelsOut(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Valkey)
	op.succeeds("cut-over", "--yes")
	op.awaitReply(old, "master_link_status:up", "INFO")
	op.check(op.Kill(syscall.SIGTERM, old))
	file := op.file(old, "node.conf")
	lines := slices.DeleteFunc(strings.Split(op.read(file), "\n"), func(line string) bool {
		return strings.HasPrefix(line, "user ")
	})
	op.check(os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\nrequirepass another\n"), 0o600))
	op.check(op.Start(old))
	for _, s := range op.Sentinels {
		op.awaitReply(s, "[move-rehearsal]", "SENTINEL", "MASTER", ha.Name)
	}
	op.prints("go-back would fail or strand an application: the old server "+old.Addr+" follows the fleet", "status")
	op.succeeds("status", "--check")

	op.check(op.Kill(syscall.SIGKILL, old))
	testenv.Eventually(t, testenv.Patience, "the warning ends with the old server", func() bool {
		return !strings.Contains(op.succeeds("status"), "[move-rehearsal]")
	})
}

func TestCheckWarnsThatTheFleetConfirmsTheOldServersWrites(t *testing.T) {
	t.Parallel()
	op, old := newMovingFleet(t, testenv.Valkey)
	startOldReplica(op, testenv.Valkey, old)
	const loss = "can lose confirmed writes"
	if said := op.succeeds("check"); strings.Contains(said, loss) {
		t.Errorf("without a cause:\n%s", said)
	}
	op.ask(old, "CONFIG", "SET", "min-replicas-to-write", "1")
	op.prints("min-replicas-to-write, so a failover of the old side "+loss, "check")
	op.ask(old, "WAIT", "1", "100")
	op.prints("wait for 3 replicas more", "check")
}
