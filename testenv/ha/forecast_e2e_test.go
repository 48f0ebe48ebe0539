//go:build e2e

package ha_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestEarlyWarnings(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{}, func(f *ha.Fleet, n *ha.Node, conf string) string {
		conf += "availability-zone east\n"
		switch {
		case n == f.Sentinels[2]:
			return conf + "availability-zone west\nsentinel auth-pass mymaster watch\n"
		case strings.HasPrefix(n.Name, "sentinel"):
			return conf + "sentinel auth-pass mymaster watch\n"
		case n == f.Servers[1]:
			conf += "databases 4\nmaxmemory 1gb\n"
		}
		n.User, n.Password = "default", "admin"
		return conf + "primaryauth follow\nuser default on >admin >watch >follow ~* &* +@all\n"
	})
	op.env = []string{"VALKEYCLI_AUTH=admin"}
	for _, n := range op.Sentinels {
		op.ask(n, "SENTINEL", "DEBUG", "INFO-PERIOD", 500)
	}
	await := func(firstWord, text string) {
		t.Helper()
		for _, n := range op.Sentinels {
			c := testenv.Connect(t, n.Addr)
			testenv.Eventually(t, time.Minute, firstWord+" with "+text, func() bool {
				reply := fmt.Sprint(c.Do("SENTINEL", "CKQUORUM", "mymaster"))
				return strings.HasPrefix(reply, firstWord) && strings.Contains(reply, text)
			})
		}
	}
	setUser := func(rule string) {
		for _, n := range op.Servers {
			op.ask(n, "ACL", "SETUSER", "default", rule)
		}
	}
	await("OK", `"east" has 2 of 3 sentinels, "east" has every in-sync copy`)
	await("OK", op.Servers[1].Addr+" has 4 of 16 databases")
	await("OK", op.Servers[1].Addr+" differs in maxmemory;")
	setUser("<follow")
	await("OK", "the primaryauth of "+op.Servers[2].Addr)
	if printed := op.succeeds("status", "--check"); !strings.Contains(printed, "[stale-login]") {
		t.Errorf("status has no warning:\n%s", printed)
	}
	op.fails("cannot follow "+op.Servers[1].Addr+": WRONGPASS", "check")
	op.ask(op.Sentinels[0], "SENTINEL", "FAILOVER", ha.Name, "COORDINATED")
	testenv.Eventually(t, time.Minute, "the failover is aborted with its cause", func() bool {
		return strings.Contains(op.read(op.Log(op.Sentinels[0])), "is aborted: "+op.Servers[0].Addr+" cannot follow")
	})
	setUser("<watch")
	await("NOQUORUM", "[no-new-links]")
	op.fails("no failover is possible", "status", "--check")
	setUser(">watch")
	setUser(">follow")
	await("OK", "")
	if printed := op.succeeds("check"); !strings.Contains(printed, "No gap was found.") {
		t.Errorf("check prints:\n%s", printed)
	}
}

func TestSentinelsThatCannotWriteAreNotCounted(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{}, nil)
	c := testenv.Connect(t, op.Sentinels[0].Addr)
	limitFiles := func(n *ha.Node, bytes uint64, want string) {
		t.Helper()
		op.check(unix.Prlimit(n.PID, unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: bytes, Max: unix.RLIM_INFINITY}, nil))
		testenv.Eventually(t, time.Minute, want, func() bool {
			return strings.HasPrefix(fmt.Sprint(c.Do("SENTINEL", "CKQUORUM", ha.Name)), want)
		})
	}
	limitFiles(op.Sentinels[1], 0, "OK 2 usable")
	op.fails(op.Sentinels[1].Addr+" is not counted: it cannot write its log", "check")
	limitFiles(op.Sentinels[2], 0, "NOQUORUM 1 usable")
	limitFiles(op.Sentinels[1], unix.RLIM_INFINITY, "OK 2 usable")
	limitFiles(op.Sentinels[2], unix.RLIM_INFINITY, "OK 3 usable")
}

func TestStrictReplicasWithoutPsync(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Strict: true}, nil)
	primary := op.Settle(t)
	c := testenv.Connect(t, op.Sentinels[0].Addr)
	for _, n := range op.Servers {
		if n != primary {
			conf := op.file(n, "node.conf")
			op.check(os.WriteFile(conf, []byte(op.read(conf)+"rename-command PSYNC \"\"\n"), 0o600))
			op.check(errors.Join(op.Kill(syscall.SIGTERM, n), op.Start(n)))
		}
	}
	testenv.Eventually(t, time.Minute, "CKQUORUM fails for it", func() bool {
		reply := fmt.Sprint(c.Do("SENTINEL", "CKQUORUM", ha.Name))
		return strings.HasPrefix(reply, "NOQUORUM") && strings.Contains(reply, "unknown command 'PSYNC'")
	})
}
