//go:build e2e

package ha_test

import (
	"strings"
	"syscall"
	"testing"

	"valkey/testenv/ha"
)

func addressList(nodes ...*ha.Node) string {
	var list []string
	for _, n := range nodes {
		list = append(list, n.Addr)
	}
	return strings.Join(list, ",")
}

func (op *operator) prints(want string, words ...string) {
	op.t.Helper()
	if out := op.succeeds(words...); !strings.Contains(out, want) {
		op.t.Fatalf("%s does not print %q", words, want)
	}
}

func TestAutomationHandsOverWithASentinelDown(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{}, nil)
	old := op.Servers[0]
	retiring := op.Servers[1]
	staying := op.Servers[2]
	op.succeeds("wait-healthy", "--servers", addressList(op.Servers...))
	for _, n := range op.Servers {
		op.succeeds("check-ready", n.Addr)
	}
	op.prints("Nothing to do", "hand-over", staying.Addr)
	op.prints("Dry run", "hand-over", old.Addr, "--dry-run")
	says(t, old, "master", "ROLE")
	op.fails("after", "find-primary", "--founder", old.Addr, "--servers", retiring.Addr, "--timeout", "1")

	w := op.write()
	op.check(op.Kill(syscall.SIGKILL, op.Sentinels[0]))
	op.check(op.Configure(old, "hz 17\n"))
	op.succeeds("hand-over", old.Addr, "--servers", addressList(old, staying))
	wantInFile(t, op.Fleet, old, "hz 17")
	says(t, staying, "master", "ROLE")
	follow := strings.Replace(staying.Addr, ":", " ", 1)
	op.prints(follow, "find-primary")
	if !strings.Contains(op.read(op.file(old, "node.conf")), "replicaof "+follow) {
		t.Error("the former primary has not saved its role")
	}
	op.check(op.Start(op.Sentinels[0]))
	op.lostNothing(w)
}

func TestAutomationDoesNotWaitForASpareThatIsNotListed(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Size: 2, Strict: true}, nil)
	const verdict = ha.Name + " is up with 2 servers, but has none to spare"
	// A task that has waited until its timeout puts "after <time>: " before the cause.
	op.fails("wait-healthy: "+verdict, "wait-healthy", "--servers", addressList(op.Servers...), "--timeout", "60")
	op.fails("wait-healthy: after", "wait-healthy", "--timeout", "1")
	for _, n := range op.Servers {
		op.succeeds("check-ready", n.Addr)
	}
}

func TestAutomationForgetsOnlyRetiredServers(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{}, nil)
	staying, retired := addressList(op.Servers[:2]...), op.Servers[2]
	op.prints("[unchanged]", "forget-retired", "--servers", staying)

	// SENTINEL PAUSE keeps a slow machine from causing a failover under the short down-after.
	op.ask(op.Sentinels[0], "SENTINEL", "PAUSE", ha.Name)
	op.Crash(t, retired)
	for _, s := range op.Sentinels {
		says(t, s, "s_down", "SENTINEL", "REPLICAS", ha.Name)
	}
	op.fails("after", "forget-retired", "--servers", addressList(op.Servers...), "--timeout", "1")
	op.prints(retired.Addr, "forget-retired", "--servers", staying, "--dry-run")
	op.prints(retired.Addr, "forget-retired", "--servers", staying)
	for _, s := range op.Sentinels {
		known := op.ask(s, "SENTINEL", "REPLICAS", ha.Name)
		if strings.Contains(known, retired.Addr) || !strings.Contains(known, op.Servers[1].Addr) {
			t.Errorf("%s knows %s", s.Name, known)
		}
	}

	op.check(op.Kill(syscall.SIGKILL, op.Sentinels...))
	op.prints("cannot confirm", "--primary-name", ha.Name, "check-ready", op.Servers[1].Addr)
	op.fails(retired.Addr, "--primary-name", ha.Name, "check-ready", retired.Addr)
}
