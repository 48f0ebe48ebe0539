//go:build cgo

package modhost_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// careless is a test server with the module "careless" loaded. Its client in the field writer is waiting for that
// module to make a write.
type careless struct {
	*testenv.Server
	operator, writer *testenv.Client
	way              string
}

// inEveryWay runs a test for each way in which a module can write after its command has returned.
func inEveryWay(t *testing.T, test func(t *testing.T, x careless), args ...string) {
	t.Helper()
	for _, way := range []string{"thread", "detached", "timer", "event", "reply"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			bus, err := testenv.FreePort()
			if err != nil {
				t.Fatal(err)
			}
			s := start(t, "careless", append([]string{"--cluster-port", bus}, args...)...)
			test(t, careless{Server: s, operator: s.Client(t), writer: s.Client(t), way: way})
		})
	}
}

func (x careless) block(t *testing.T, command string) {
	t.Helper()
	if err := x.writer.Send(testenv.AppendCommand(nil, command, "k")); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, time.Minute, "the writer blocks", func() bool {
		return testenv.Info(t, x.operator, "blocked_clients") == "1"
	})
}

// wantHeld tells the module to write while the server forbids changes to the data (see change.Gate), and checks that
// the write is held back.
func (x careless) wantHeld(t *testing.T) {
	t.Helper()
	converse(t, x.operator, "GO "+x.way+" => 1")
	if reply, err := x.writer.ReadWithin(50 * time.Millisecond); err == nil {
		t.Fatalf("the writer gets %v while the gate is closed", reply)
	}
	converse(t, x.operator, "DBSIZE => 0")
}

func (x careless) wantAnswer(t *testing.T, prefix string) {
	t.Helper()
	if reply, err := x.writer.Read(); !strings.HasPrefix(fmt.Sprint(reply), prefix) {
		t.Errorf("the writer gets %v, %v; want %s", reply, err, prefix)
	}
	awaitReply(t, x.operator, "FINISHED", "1")
}

func TestBackgroundWriteWaitsOutAPause(t *testing.T) {
	inEveryWay(t, func(t *testing.T, x careless) {
		x.block(t, "DECLARED")
		do(x.operator, "CLIENT PAUSE 600000 WRITE")
		x.wantHeld(t)
		do(x.operator, "CLIENT UNPAUSE")
		x.wantAnswer(t, "stored")
		converse(t, x.operator, "DBSIZE => 2")
	})
}

func TestBackgroundWriteFollowsARestore(t *testing.T) {
	inEveryWay(t, func(t *testing.T, x careless) {
		converse(t, x.operator, "SAVE => OK")
		file, err := os.ReadFile(filepath.Join(x.Dir, "dump.rdb"))
		if err != nil {
			t.Fatal(err)
		}
		x.block(t, "DECLARED")
		x.operator.Do("LOADRDB", "BEGIN", len(file))
		x.operator.Do("LOADRDB", "APPEND", file)
		converse(t, x.operator, "LOADRDB HOLD => OK\nUNDECLARED.NOW => LOADING…")
		x.wantHeld(t)
		awaitReply(t, x.operator, "LOADRDB COMMIT", "OK")
		x.wantAnswer(t, "stored")
		converse(t, x.operator, "DBSIZE => 2")
	})
}

func TestBackgroundWriteFailsAfterAFailover(t *testing.T) {
	inEveryWay(t, func(t *testing.T, x careless) {
		successor := start(t, "careless").Client(t)
		testenv.Follow(t, successor, x.Addr)
		converse(t, x.operator, "FLUSHALL => OK\nWAIT 1 0 => 1")
		x.block(t, "DECLARED")
		do(x.operator, "CLIENT PAUSE 600000 WRITE")
		x.wantHeld(t)
		converse(t, x.operator, "FAILOVER => OK")
		testenv.Eventually(t, time.Minute, "the successor leads", func() bool {
			return testenv.Info(t, successor, "role") == "master"
		})
		do(x.operator, "CLIENT UNPAUSE")
		x.wantAnswer(t, "UNBLOCKED")
		converse(t, x.operator, "DBSIZE => 0")
	}, "--repl-diskless-sync-delay", "0")
}

func TestBackgroundWriteFailsOnceItsSlotHasLeft(t *testing.T) {
	inEveryWay(t, func(t *testing.T, x careless) {
		slot := do(x.operator, "CLUSTER KEYSLOT k")
		do(x.operator, "CLUSTER ADDSLOTSRANGE 0 16383")
		awaitReply(t, x.operator, "EXISTS k", "0")
		x.block(t, "DECLARED")
		converse(t, x.operator, "CLUSTER DELSLOTS "+slot+" => OK\nGO "+x.way+" => 0")
		x.wantAnswer(t, "UNBLOCKED")
	}, "--cluster-enabled", "yes")
}

func TestUndeclaredWriteFailsInAPause(t *testing.T) {
	inEveryWay(t, func(t *testing.T, x careless) {
		do(x.operator, "CLIENT PAUSE 600000 WRITE")
		x.block(t, "UNDECLARED")
		do(x.operator, "GO "+x.way)
		x.wantAnswer(t, "ERR a module has tried to write")
		converse(t, x.operator, "UNDECLARED.NOW => ERR a module has tried to write…\nDBSIZE => 0")
	})
}

func TestAdmittedWriteOutlastsAPause(t *testing.T) {
	converse(t, start(t, "careless").Client(t), `
		MULTI => OK
		CLIENT PAUSE 600000 WRITE => QUEUED
		DECLARED.NOW => QUEUED
		EXEC => [OK stored]
		DBSIZE => 2`)
}
