package preflight

import (
	"strings"
	"testing"

	"valkey/cli/remote"
)

func categoriesOf(table map[string]string) categories {
	c := categories{map[string][]string{}, map[string]bool{}}
	for category, commands := range table {
		for command := range strings.FieldsSeq(commands) {
			c.add(command, category)
		}
	}
	return c
}

func TestAUserKeepsItsCommands(t *testing.T) {
	t.Parallel()
	older := categoriesOf(map[string]string{
		"keyspace": "select del script", "admin": "client", "connection": "ping client",
	})
	newer := categoriesOf(map[string]string{
		"keyspace": "del copy", "admin": "client|kill script|cached", "slow": "client",
		"connection": "ping select client|kill client|id",
	})
	for rules, added := range map[string]string{
		"~* -@all +@keyspace":                  "~* -@all +@keyspace +select",
		"-@all +@keyspace -select":             "-@all +@keyspace -select",
		"+@all":                                "+@all",
		"+@all -@admin":                        "+@all -@admin -client|id",
		"+@all -@admin +client|id":             "+@all -@admin +client|id",
		"-@all +@connection +select|0":         "-@all +@connection +select|0 -select +select|0",
		"~(a) -@all (~b +@keyspace) (~c +del)": "~(a) -@all (~b +@keyspace +select) (~c +del)",
	} {
		line := "user +@all " + rules
		if got := withSameCommands(older, newer, line, line); got != "user +@all "+added {
			t.Errorf("%q becomes %q", rules, got)
		}
	}
}

func TestWhoIsLockedOut(t *testing.T) {
	t.Parallel()
	from, to := start(t), start(t)
	run(t, from, "ACL SETROLE all +@all", "ACL SETUSER plain on >a", "ACL SETUSER cast on >a role=all")
	run(t, to)
	if users, anonymous := LockedOut(from, to); users != nil || anonymous {
		t.Errorf("between equal servers: %q, %t", users, anonymous)
	}
	run(t, to, "ACL SETUSER default >fleet")
	delete(to.Info, "fencing_epoch")
	delete(to.Info, "role_epoch")
	if users, anonymous := LockedOut(from, to); strings.Join(users, " ") != "cast" || !anonymous {
		t.Error(users, anonymous)
	}
}

func TestARefusalIsFoundWithoutRunningTheCommand(t *testing.T) {
	t.Parallel()
	n := start(t)
	must(t, Refuses(n, "SET", "k", "v"))
	if v, err := n.Do("EXISTS", "k"); err != nil || v.Int != 0 {
		t.Errorf("EXISTS answers %v, %v", v, err)
	}
	run(t, n, "CONFIG SET maxmemory 1")
	must(t, Refuses(n, "SET", "k", "v")) // A refusal that depends on the server's state says nothing about rights.
	run(t, n, "ACL SETUSER default -set")
	if err := Refuses(n, "SET", "k", "v"); !strings.HasPrefix(remote.Refusal(err), "NOPERM") {
		t.Error(err)
	}
}
