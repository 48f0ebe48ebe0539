//go:build e2e

package ha_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// operator runs valkey-cli's tasks on a fleet.
type operator struct {
	*ha.Fleet
	t   *testing.T
	cli string
	env []string
}

// newOperator starts a healthy fleet. edit, if not nil, may first change each node's configuration and address.
func newOperator(t *testing.T, o ha.Options, edit func(f *ha.Fleet, n *ha.Node, conf string) string) *operator {
	t.Helper()
	f := ha.Prepare(t, o)
	op := &operator{Fleet: f, t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	if o.User != "" {
		op.env = []string{"VALKEYCLI_AUTH=" + o.Password}
	}
	for _, n := range f.All() {
		if edit != nil && n != f.Front {
			op.check(os.WriteFile(op.file(n, "node.conf"), []byte(edit(f, n, op.read(op.file(n, "node.conf")))), 0o600))
		}
	}
	f.Launch(t)
	op.settle()
	return op
}

func (op *operator) check(err error) {
	op.t.Helper()
	if err != nil {
		op.t.Fatal(err)
	}
}

func (op *operator) file(n *ha.Node, name string) string { return filepath.Join(op.Dir, n.Name, name) }

func (op *operator) read(name string) string {
	op.t.Helper()
	data, err := os.ReadFile(name)
	op.check(err)
	return string(data)
}

func (op *operator) ask(n *ha.Node, args ...any) string {
	op.t.Helper()
	v, err := ha.Ask(n, time.Minute, args...)
	op.check(err)
	return fmt.Sprint(v)
}

func (op *operator) restart(nodes ...*ha.Node) {
	op.t.Helper()
	op.check(op.Kill(syscall.SIGKILL, nodes...))
	op.check(op.Start(nodes...))
	op.settle()
}

// settle waits until the fleet is as healthy as tasks require, since their own timeouts may be too short on a slow
// machine.
func (op *operator) settle() {
	op.t.Helper()
	op.Settle(op.t)
	for _, s := range op.Sentinels {
		testenv.Eventually(op.t, time.Minute, "no vote is moving", func() bool {
			v, err := ha.Ask(s, time.Minute, "SENTINEL", "CKQUORUM", ha.Name)
			return err == nil && !strings.Contains(fmt.Sprint(v), "[votes-changing]")
		})
	}
}

func (op *operator) command(words ...string) *exec.Cmd {
	args := []string{"--sentinel", strings.Join(op.SentinelAddrs(), ",")}
	if op.Options.User != "" {
		args = append(args, "--user", op.Options.User)
	}
	c := exec.CommandContext(op.t.Context(), op.cli, append(args, words...)...)
	c.Dir, c.Env = op.Dir, append(os.Environ(), op.env...)
	return c
}

// succeeds runs a task, and returns all that it has printed.
func (op *operator) succeeds(words ...string) string {
	op.t.Helper()
	out, err := op.command(words...).CombinedOutput()
	op.t.Logf("%s\n%s", words, out)
	op.check(err)
	return string(out)
}

func (op *operator) fails(cause string, words ...string) {
	op.t.Helper()
	c := op.command(words...)
	if out, _ := c.CombinedOutput(); c.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), cause) {
		op.t.Fatalf("%s ends with %v and without %q:\n%s", words, c.ProcessState, cause, out)
	}
}

// stoppedAt starts a task, and sends it signal once it has printed text. The task may have progressed further by then.
func (op *operator) stoppedAt(text string, signal syscall.Signal, words ...string) string {
	op.t.Helper()
	c := op.command(words...)
	out, err := c.StdoutPipe()
	op.check(err)
	c.Stderr = c.Stdout
	op.check(c.Start())
	var all strings.Builder
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if !strings.Contains(all.String(), text) && strings.Contains(lines.Text(), text) {
			_ = c.Process.Signal(signal) // The task may have ended already.
		}
		all.WriteString(lines.Text() + "\n")
	}
	_ = c.Wait() // The task may have ended by itself or by the signal, so its status is ignored.
	op.t.Logf("%s, with %v\n%s", words, signal, &all)
	if !strings.Contains(all.String(), text) {
		op.t.Fatalf("the task never printed %q", text)
	}
	return all.String()
}

// write starts a client, and returns when one of its writes is acknowledged.
func (op *operator) write() *traffic.Writer {
	op.t.Helper()
	w, err := op.StartWriter(op.Settle(op.t))
	op.check(err)
	op.writes(w)
	return w
}

func (op *operator) writes(w *traffic.Writer) {
	op.t.Helper()
	op.check(w.Await(op.t.Context()))
}

func (op *operator) lostNothing(w *traffic.Writer) {
	op.t.Helper()
	op.writes(w)
	w.Stop()
	keeps(op.t, op.Settle(op.t), w, "the task")
}

// valueIn loads a dump into a separate server, and returns a key's value.
func (op *operator) valueIn(dump, key string) string {
	op.t.Helper()
	dir := op.t.TempDir()
	op.check(os.WriteFile(filepath.Join(dir, "dump.rdb"), []byte(op.read(dump)), 0o600))
	s := testenv.Ours.StartIn(op.t, dir, "--loadmodule", "rejson.so")
	defer s.Kill()
	return fmt.Sprint(s.Client(op.t).Do("GET", key))
}

const modules = "loadmodule rejson.so\nloadmodule redisearch.so\n"

// fill gives a primary some of everything that a dump holds.
func (op *operator) fill(primary *ha.Node) {
	op.ask(primary, "FUNCTION", "LOAD", "#!lua name=l\nserver.register_function('f', function() return 1 end)")
	op.ask(primary, "JSON.SET", "document", "$", `{"a":1}`)
	op.ask(primary, "HSET", "item:1", "colour", "red")
	op.ask(primary, "FT.CREATE", "items", "PREFIX", 1, "item:", "SCHEMA", "colour", "TAG")
	op.ask(primary, "EVAL", "for db = 0, 15 do server.call('SELECT', db) for i = 1, 50 do "+
		"server.call('SET', 'k' .. i, db .. '.' .. i, 'EX', 9999) end end", 0)
}

func (op *operator) isFilled(n *ha.Node) {
	op.t.Helper()
	holds(op.t, n, "item:1", "FT.SEARCH", "items", "@colour:{red}")
	holds(op.t, n, `{"a":1}`, "JSON.GET", "document")
	holds(op.t, n, "library_name l", "FUNCTION", "LIST")
	holds(op.t, n, "db15:keys=50,expires=50", "INFO", "keyspace")
	holds(op.t, n, "0", "EXISTS", "later")
}

// TestBackupAndRestore undoes a FLUSHALL. Each acknowledged write must be in the backup, in the file of replaced data
// or in the fleet, except those that the FLUSHALL removed.
func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]ha.Options{
		"dumps":  {Lines: modules},
		"strict": {Lines: modules + "appendonly yes\nappendfsync always\n", Strict: true, User: user, Password: password},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			op := newOperator(t, o, nil)
			backUp(op)
			restore(op)
		})
	}
}

func backUp(op *operator) {
	t, file := op.t, filepath.Join(op.Dir, "b.rdb")
	primary := op.Settle(t)
	op.fill(primary)
	w := op.write()
	op.succeeds("backup", file, "--dry-run")
	if _, err := os.Stat(file); err == nil {
		t.Error("a dry run has written the file")
	}
	op.stoppedAt("[1/3]", syscall.SIGKILL, "backup", file)
	before := op.ask(primary, "GET", ha.WriteKey)
	op.succeeds("backup", file)
	op.lostNothing(w)
	if got := op.valueIn(file, ha.WriteKey); !strings.HasPrefix(got, before) {
		testenv.Lost(t, "the backup has %d bytes of the key, which had %d before it began", len(got), len(before))
	}
	info, err := os.Stat(file)
	op.check(err)
	if left, _ := filepath.Glob(file + ".*"); info.Mode() != 0o600 || len(left) > 0 {
		t.Errorf("the backup has the mode %v, and lies beside %v", info.Mode(), left)
	}
	op.ask(primary, "FLUSHALL")
	op.ask(primary, "FUNCTION", "FLUSH")
	op.fails("the fleet has no keys", "backup", file)
}

func restore(op *operator) {
	t, primary := op.t, op.Settle(op.t)
	whole := op.read(filepath.Join(op.Dir, "b.rdb"))
	op.check(os.WriteFile(filepath.Join(op.Dir, "cut.rdb"), []byte(whole[:len(whole)-9]), 0o600))
	op.fails("damaged or cut off", "restore", "cut.rdb", "--yes")
	op.fails("add --yes", "restore", "b.rdb")
	op.ask(primary, "SET", "later", 1)
	const key = "during the restore"
	w := traffic.StartWriter(key, traffic.TestPace, func(key, value string) error {
		_, err := ha.Ask(primary, time.Minute, "APPEND", key, value)
		return err
	})
	op.writes(w)
	words := []string{"restore", "b.rdb", "--yes", "--save-to", "old.rdb"}
	if op.Options.Strict {
		op.succeeds(append(words, "--in-place")...)
		for _, n := range op.Servers {
			op.isFilled(n)
		}
		op.writes(w)
		op.ask(primary, "SET", "later", 1)
	}
	op.stoppedAt("[3/7]", syscall.SIGINT, words...)
	// CKQUORUM would fail if the interrupted task had left failovers paused.
	op.ask(op.Sentinels[0], "SENTINEL", "CKQUORUM", ha.Name)
	op.stoppedAt("[5/7]", syscall.SIGKILL, words...)
	op.writes(w)
	op.succeeds(words...)
	op.writes(w)
	w.Stop()

	kept := "," + op.ask(primary, "GET", key)
	replaced, _ := filepath.Glob(filepath.Join(op.Dir, "old.rdb*"))
	for _, file := range replaced {
		kept += "," + op.valueIn(file, key)
	}
	for _, write := range w.Acked() {
		if !strings.Contains(kept, fmt.Sprintf(",%d,", write.N)) {
			testenv.Lost(t, "the acknowledged write %d is neither in the fleet nor in %v", write.N, replaced)
			break
		}
	}
	for _, n := range op.Servers {
		op.isFilled(n)
	}
	// Check that each server's own files have the data, by starting a standalone server from a copy of them.
	for _, n := range op.Servers {
		dir := t.TempDir()
		op.check(os.CopyFS(dir, os.DirFS(op.file(n, ""))))
		aof := map[bool]string{false: "no", true: "yes"}[op.Options.Strict]
		s := testenv.Ours.StartIn(t, dir, "--appendonly", aof, "--loadmodule", "rejson.so", "--loadmodule", "redisearch.so")
		op.isFilled(&ha.Node{Name: "a copy of " + n.Name, Addr: s.Addr})
		s.Kill()
	}
	op.ask(op.Sentinels[0], "SENTINEL", "FAILOVER", ha.Name, "COORDINATED")
	testenv.Eventually(t, time.Minute, "a replica takes over", func() bool { return op.Settle(t) != primary })
	op.isFilled(op.Settle(t))
}

func TestTasksWhileMachinesAreDown(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{}, nil)
	primary := op.Settle(t)
	op.ask(primary, "MSET", "a", 1, "b", 2, "c", 3)
	op.check(op.Kill(syscall.SIGKILL, op.Servers[2], op.Sentinels[0]))
	op.succeeds("backup", "b.rdb")
	op.ask(primary, "DEL", "a", "b")
	op.succeeds("backup", "b.rdb")
	kept, _ := filepath.Glob(filepath.Join(op.Dir, "b.rdb.until-*"))
	if len(kept) != 1 {
		t.Fatalf("the larger backup is kept as %v", kept)
	}
	if said := op.succeeds("restore", kept[0], "--yes"); !strings.Contains(said, op.Servers[2].Addr+" does not answer") {
		t.Errorf("the restore does not name the server that it has left out:\n%s", said)
	}
	op.check(op.Kill(syscall.SIGKILL, op.Servers[1]))
	op.succeeds("config", "set", "maxmemory", "1gb")
	says(t, primary, "1073741824", "CONFIG", "GET", "maxmemory")
	op.succeeds("backup", "last.rdb")
	if got := op.valueIn(filepath.Join(op.Dir, "last.rdb"), "b"); got != "2" {
		testenv.Lost(t, "the backup of the last copy has %q", got)
	}
}

// TestBackupPassesOverReplicasThatCannotSave makes the replicas' saves fail, by putting a folder in place of the file
// that each would send.
func TestBackupPassesOverReplicasThatCannotSave(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{}, nil)
	primary := op.Settle(t)
	op.ask(primary, "SET", "k", "v")
	for _, n := range op.Servers[1:] {
		op.ask(n, "CONFIG", "SET", "repl-diskless-sync", "no")
		op.check(os.RemoveAll(op.file(n, "dump.rdb")))
		op.check(os.Mkdir(op.file(n, "dump.rdb"), 0o700))
	}
	op.succeeds("backup", "b.rdb")
	if got := op.valueIn(filepath.Join(op.Dir, "b.rdb"), "k"); got != "v" {
		testenv.Lost(t, "the backup has %q", got)
	}
}

func TestRestoreLeavesOutAReplicaWithoutALink(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{}, nil)
	primary, cutOff := op.Settle(t), op.Servers[2]
	op.ask(primary, "SET", "k", "saved")
	op.succeeds("backup", "b.rdb")
	op.ask(primary, "SET", "k", "later")
	op.ask(cutOff, "CONFIG", "SET", "primaryuser", "nobody", "primaryauth", "wrong")
	op.ask(cutOff, "CLIENT", "KILL", "TYPE", "primary")
	op.fails("exclude each other", "restore", "b.rdb", "--no-save", "--save-to", "old.rdb")
	if said := op.succeeds("restore", "b.rdb", "--yes", "--no-save"); !strings.Contains(said, "primary, and is left out") {
		t.Errorf("the restore does not say what it has left out:\n%s", said)
	}
	if saved, _ := filepath.Glob(filepath.Join(op.Dir, "replaced-*")); len(saved) > 0 {
		t.Errorf("--no-save has left %v", saved)
	}
	op.ask(cutOff, "CONFIG", "SET", "primaryuser", "", "primaryauth", "")
	holds(t, cutOff, "saved", "GET", "k")
}

// TestTasksWhileThePrimaryCannotWrite makes the primary's writes to disk fail, by putting folders in place of its
// files.
func TestTasksWhileThePrimaryCannotWrite(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Lines: "save 3600 1\n"}, nil)
	primary := op.Settle(t)
	op.succeeds("backup", "b.rdb")
	for _, name := range []string{"dump.rdb", "node.conf"} {
		op.check(os.RemoveAll(op.file(primary, name)))
		op.check(os.Mkdir(op.file(primary, name), 0o700))
	}
	op.ask(primary, "BGSAVE")
	says(t, primary, "rdb_last_bgsave_status:err", "INFO", "persistence")
	op.fails("cannot write its files", "restore", "b.rdb", "--yes")
	op.fails("Every server has its old value", "configure", "stop-writes-on-bgsave-error", "no")
	op.succeeds("config", "set", "stop-writes-on-bgsave-error", "no")
	op.ask(primary, "SET", "k", "v")
}

func TestConfigureCuresAFleetWithoutAPrimary(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{}, nil)
	for _, n := range op.Servers[1:] {
		op.ask(n, "CONFIG", "SET", "replica-priority", 0)
	}
	for _, s := range op.Sentinels {
		testenv.Eventually(t, time.Minute, "no replica can be promoted", func() bool {
			return strings.Count(op.ask(s, "SENTINEL", "REPLICAS", ha.Name), "slave-priority 0") == 2
		})
	}
	op.check(op.Kill(syscall.SIGKILL, op.Servers[0]))
	op.fails("only its replicas get the value", "configure", "replica-priority", "50")
	op.succeeds("configure", "replica-priority", "50", "--yes")
	for _, n := range op.Servers[1:] {
		says(t, n, "50", "CONFIG", "GET", "replica-priority")
	}
}

func TestConfigSet(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{User: user, Password: password}, nil)
	primary, w := op.Servers[0], op.write()
	allHave := func(name, value string) {
		t.Helper()
		for _, n := range op.Servers {
			got := op.ask(n, "CONFIG", "GET", name)
			filed := regexp.MustCompile(`(?m)^`+name+` .*`).FindAllString(op.read(op.file(n, "node.conf")), -1)
			if want := "[" + name + " " + value + "]"; got != want || fmt.Sprint(filed) != want {
				t.Errorf("%s has %s, and in its file %s; want %s", n.Name, got, filed, want)
			}
		}
	}
	op.succeeds("config", "set", "maxmemory-policy", "volatile-ttl", "--dry-run")
	op.fails("use rotate-password", "config", "set", "requirepass", "x")
	op.fails("would stop all writes", "config", "set", "min-replicas-to-write", "3")
	op.fails("a new connection fails", "config", "set", "maxclients", "1")
	op.ask(primary, "ACL", "SETUSER", user, "-config|set")
	op.fails("Every server has its old value", "config", "set", "maxmemory-policy", "volatile-ttl")
	op.ask(primary, "ACL", "SETUSER", user, "+@all")
	allHave("maxmemory-policy", "noeviction")

	op.succeeds("CONFIG", "SET", "maxmemory-policy", "volatile-lru")
	op.fails("refuses SET: OOM", "config", "set", "maxmemory", "1") // No key has a TTL, so none can be evicted.
	allHave("maxmemory", "0")
	op.ask(op.Servers[1], "ACL", "SETUSER", "guest")
	status := op.succeeds("status")
	for _, want := range []string{`"noeviction", and the primary has "volatile-lru"`, "guest is not on the primary"} {
		if !strings.Contains(status, want) {
			t.Errorf("status lacks %q", want)
		}
	}
	op.stoppedAt("[2/6]", syscall.SIGKILL, "config", "set", "maxmemory-policy", "volatile-ttl")
	if out, err := op.command("config", "set", "maxmemory-policy", "volatile-ttl").Output(); string(out) != "OK\n" {
		t.Errorf("standard output has %q (%v)", out, err)
	}
	allHave("maxmemory-policy", "volatile-ttl")

	op.succeeds("config", "set", "min-sync-replicas", "1")
	says(t, primary, "sync_state:leading", "INFO", "replication")
	op.writes(w)
	op.succeeds("config", "set", "min-sync-replicas", "0")
	op.lostNothing(w)
}

// TestRotatePassword restarts nodes between the two runs of the task that changes a password, and after them. A client
// that logs in for each write must succeed throughout.
func TestRotatePassword(t *testing.T) {
	t.Parallel()
	const old, next, nextOfSentinels = "old-secret", "new secret", "new-group-secret"
	for _, form := range []string{"requirepass", "aclfile"} {
		t.Run(form, func(t *testing.T) {
			t.Parallel()
			op := newOperator(t, ha.Options{Strict: form == "aclfile"}, func(f *ha.Fleet, n *ha.Node, conf string) string {
				n.User, n.Password = "default", old
				if strings.HasPrefix(n.Name, "sentinel") {
					return conf + "requirepass " + old + "\nsentinel auth-pass mymaster " + old + "\n"
				}
				conf += "primaryauth " + old + "\nslowlog-log-slower-than 0\nslowlog-max-len 100000\n"
				if form == "requirepass" {
					return conf + "requirepass " + old + "\n"
				}
				users := filepath.Join(f.Dir, n.Name, "users.acl")
				if err := os.WriteFile(users, []byte("user default on >"+old+" ~* &* +@all\n"), 0o600); err != nil {
					t.Fatal(err)
				}
				return conf + "aclfile " + users + "\nreplicate-acl yes\n"
			})
			op.env = []string{"VALKEYCLI_AUTH=" + old, "VALKEYCLI_NEW_AUTH=" + next}
			ofSentinels := next
			if form == "aclfile" {
				ofSentinels = nextOfSentinels
				op.env = append(op.env, "VALKEYCLI_SENTINEL_AUTH="+old, "VALKEYCLI_NEW_SENTINEL_AUTH="+ofSentinels)
			}
			op.fails("without --finish first", "rotate-password", "--finish")
			printed := rotateUnder(op, old, "rotate-password")
			op.check(op.Kill(syscall.SIGKILL, op.Servers[1], op.Sentinels[1]))
			op.fails("would be locked out", "rotate-password", "--finish")
			op.check(op.Start(op.Servers[1], op.Sentinels[1]))
			op.settle()
			for _, n := range op.Servers {
				n.Password = next
			}
			for _, n := range op.Sentinels {
				n.Password = ofSentinels
			}
			if got := testenv.Connect(t, op.Servers[0].Addr).Do("AUTH", old); fmt.Sprint(got) != "OK" {
				t.Fatalf("the old password gets %v", got)
			}
			if !strings.Contains(op.succeeds("rotate-password", "--finish", "--dry-run"), "from 127.0.0.1. A client") {
				t.Error("the plan does not mention the client with the old password")
			}
			printed += rotateUnder(op, next, "rotate-password", "--finish")
			printed += op.ask(op.Servers[0], "SLOWLOG", "GET", -1)
			op.restart(op.Servers[2], op.Sentinels[0], op.Sentinels[2])
			for _, n := range op.All() {
				printed += op.read(op.Log(n))
				if _, err := ha.Ask(&ha.Node{Addr: n.Addr, User: n.User, Password: old}, time.Minute, "PING"); err == nil {
					t.Errorf("%s still takes the old password", n.Name)
				}
				if conf := op.read(op.file(n, "node.conf")); strings.Contains(conf, old) {
					t.Errorf("the file of %s still has the old password:\n%s", n.Name, conf)
				}
			}
			if strings.Contains(printed, "secret") {
				t.Error("a password is in the output, a log or the slow log")
			}
		})
	}
}

// rotateUnder runs the valkey-cli task in words twice, killing the first run at its third step. Meanwhile a client
// keeps writing with password, and must see no error.
func rotateUnder(op *operator, password string, words ...string) (printed string) {
	client := &ha.Node{Addr: op.Settle(op.t).Addr, User: "default", Password: password}
	w := traffic.StartWriter(password[:3], traffic.TestPace, func(key, value string) error {
		_, err := ha.Ask(client, time.Minute, "APPEND", key, value)
		if err != nil {
			op.t.Errorf("a client fails during %s: %v", words, err)
		}
		return err
	})
	defer op.lostNothing(w)
	return op.stoppedAt("[3/", syscall.SIGKILL, words...) + op.succeeds(words...)
}

// TestRolling runs the rolling task on three machines, which are three addresses of the loopback network. The task's
// --exec command hands each host to the test through a pipe, and waits until the test has restarted that machine's
// processes.
func TestRolling(t *testing.T) {
	t.Parallel()
	o := ha.Options{Strict: true, Lines: "appendonly yes\n"}
	op := newOperator(t, o, func(_ *ha.Fleet, n *ha.Node, conf string) string {
		host := "127.0.0." + n.Name[len(n.Name)-1:]
		n.Addr = strings.Replace(n.Addr, "127.0.0.1", host, 1)
		conf = strings.Replace(conf, "bind 127.0.0.1", "protected-mode no\nbind "+host, 1)
		if strings.HasPrefix(n.Name, "sentinel") {
			return conf + "sentinel announce-ip " + host + "\n"
		}
		return conf + "replica-announce-ip " + host + "\n"
	})
	w := op.write()
	op.ask(op.Servers[0], "ACL", "SETUSER", "app", "on", ">secret")
	op.awaitUsersWarning(true)
	op.fails("add --yes", "rolling", "--exec", "exit 7 # {host}")
	op.fails("exit status 7", "rolling", "--yes", "--exec", "exit 7 # {host}")
	op.ask(op.Servers[0], "ACL", "DELUSER", "app")
	op.awaitUsersWarning(false)
	var visited []string
	roll := func(signal syscall.Signal, words ...string) string {
		c := op.command(append([]string{"rolling", "--exec", `echo "restart {host}" && read done`}, words...)...)
		in, err := c.StdinPipe()
		op.check(err)
		out, err := c.StdoutPipe()
		op.check(err)
		c.Stderr = c.Stdout
		op.check(c.Start())
		last := ""
		for lines := bufio.NewScanner(out); lines.Scan(); {
			last = lines.Text()
			t.Log(last)
			if host, ok := strings.CutPrefix(last, "restart "); ok {
				visited = append(visited, host)
				if len(visited) == 1 {
					op.fails("Another task is running: rolling on", "rolling", "--exec", "exit 7 # {host}", "--timeout", "12")
				}
				op.restartMachine(int(host[len(host)-1] - '1'))
				op.check(c.Process.Signal(signal))
				fmt.Fprintln(in)
			}
		}
		if err := c.Wait(); (err == nil) != (signal == 0) {
			t.Errorf("with %v the task ends with %v", signal, err)
		}
		return last
	}
	_, skip, _ := strings.Cut(roll(syscall.SIGINT), "--skip ")
	roll(0, "--skip", skip)
	if got := strings.Join(visited, " "); got != "127.0.0.2 127.0.0.3 127.0.0.1" {
		t.Errorf("the order was %s", got)
	}
	says(t, op.Sentinels[0], "it has succeeded", "SENTINEL", "HISTORY", ha.Name)
	op.lostNothing(w)

	// The task cannot log in to a primary with another password, so it relies on the sentinels, which know that this
	// primary has no replica.
	host, port, _ := strings.Cut(testenv.Start(t, "--requirepass", "other").Addr, ":")
	for _, s := range op.Sentinels {
		op.ask(s, "SENTINEL", "MONITOR", "other", host, port, 2)
		op.ask(s, "SENTINEL", "SET", "other", "auth-pass", "other")
	}
	op.fails("wants a password", "--primary-name", "other", "rolling", "--exec", "true {host}", "--dry-run")
	testenv.Eventually(t, time.Minute, "the task gets past the login", func() bool {
		out, _ := op.command("rolling", "--exec", "true {host}", "--dry-run", "--timeout", "1").CombinedOutput()
		return strings.Contains(string(out), "other could not fail over")
	})
}

func (op *operator) awaitUsersWarning(want bool) {
	op.t.Helper()
	for _, s := range op.Sentinels {
		testenv.Eventually(op.t, time.Minute, s.Name+" has compared the users", func() bool {
			return strings.Contains(op.ask(s, "SENTINEL", "MASTER", ha.Name), "[other-users]") == want
		})
	}
}

// restartMachine kills a server and a sentinel and starts them again, and does not wait for them.
func (op *operator) restartMachine(i int) {
	op.t.Helper()
	for _, n := range op.Servers {
		if info, err := ha.Info(n, "replication"); err != nil || info["master_link_status"] == "down" {
			op.t.Errorf("machine %d is taken away before %s is back: %v", i+1, n.Name, err)
		} else if n == op.Servers[i] && info["role"] == "master" {
			op.t.Errorf("machine %d is taken away with the primary", i+1)
		}
	}
	op.check(op.Kill(syscall.SIGKILL, op.Servers[i], op.Sentinels[i]))
	op.check(op.Start(op.Servers[i], op.Sentinels[i]))
}
