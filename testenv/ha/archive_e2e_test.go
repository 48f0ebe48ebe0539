//go:build e2e

package ha_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"valkey/archive/object"
	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/fakes3"
	"valkey/testenv/ha"
)

// archive runs valkey-archive on one place.
type archive struct {
	t     *testing.T
	place string
	env   []string
}

func inFolder(t *testing.T) archive {
	t.Helper()
	return archive{t: t, place: t.TempDir()}
}

func inBucket(t *testing.T) (archive, *fakes3.Server) {
	t.Helper()
	service := fakes3.Start(t, fakes3.Options{})
	return archive{t, "s3://" + fakes3.Bucket + "/fleet", service.Env()}, service
}

func sentinelsOf(f *ha.Fleet) string { return "--sentinel=" + strings.Join(f.SentinelAddrs(), ",") }

func (a archive) command(words ...string) *exec.Cmd {
	c := exec.Command(testenv.Ours.Tool(a.t, "valkey-archive"), words...)
	c.Dir, c.Env = a.t.TempDir(), append(os.Environ(), a.env...)
	return c
}

func (a archive) start(f *ha.Fleet, options ...string) *testenv.Process {
	return testenv.Spawn(a.t, a.command(append([]string{"run", sentinelsOf(f), "--to", a.place}, options...)...))
}

func (a archive) try(words ...string) (string, error) {
	out, err := a.command(append(words, "--from", a.place)...).CombinedOutput()
	return string(out), err
}

func (a archive) read(words ...string) string {
	a.t.Helper()
	out, err := a.try(words...)
	if err != nil {
		a.t.Fatalf("%s: %v\n%s", words, err, out)
	}
	return out
}

// open serves a dump of the archive.
func (a archive) open(options ...string) *testenv.Client {
	a.t.Helper()
	dir := a.t.TempDir()
	a.read(append([]string{"dump", filepath.Join(dir, "dump.rdb")}, options...)...)
	return testenv.Ours.StartIn(a.t, dir, "--enable-debug-command", "yes").Client(a.t)
}

// await waits until the archive has the present second, and returns that.
func (a archive) await(fleets ...*ha.Fleet) (second string) {
	a.t.Helper()
	var now int64
	for _, f := range fleets {
		testenv.Eventually(a.t, testenv.Patience, "the archive catching up", func() bool {
			primary, err := f.Leading()
			if err != nil {
				return false
			}
			info, _ := ha.Info(primary)
			newest, _ := strconv.ParseInt(info["archive_newest_time"], 10, 64)
			if now == 0 && newest != 0 {
				now = time.Now().Unix()
			}
			// This write changes nothing, and saves the wait for an idle segment.
			_, _ = ha.Ask(primary, time.Second, "FUNCTION", "LOAD", "REPLACE", tickLibrary)
			return now != 0 && newest >= now
		})
	}
	return fmt.Sprint(now)
}

const tickLibrary = "#!lua name=tick\nserver.register_function('tick', function() end)"

func (a archive) hasOneUnbrokenChain() {
	a.t.Helper()
	if list := a.read("list"); strings.Count(list, "chain") != 1 || strings.Contains(list, "gap") {
		a.t.Errorf("the archive is broken:\n%s", list)
	}
}

func awaitLogged(t *testing.T, p *testenv.Process, text string) {
	t.Helper()
	testenv.Eventually(t, testenv.Patience, "the log saying "+text, func() bool { return strings.Contains(p.Log(), text) })
}

func TestArchiveOutlivesTheMachines(t *testing.T) {
	t.Parallel()
	o := ha.Options{Strict: true, Lines: modules, User: "admin", Password: "old"}
	old := newOperator(t, o, nil)
	key, err := age.GenerateHybridIdentity()
	old.check(err)
	identity := filepath.Join(t.TempDir(), "identity")
	old.check(os.WriteFile(identity, []byte(key.String()), 0o600))
	a, _ := inBucket(t)
	a.env = append(a.env, old.env...)
	archiver, primary := a.start(old.Fleet, "--user=admin", "--recipient", key.Recipient().String()), old.Settle(t)
	old.ask(primary, "ACL", "SETUSER", "former", "on", ">revoked")
	a.await(old.Fleet)
	old.fill(primary)
	filled := a.await(old.Fleet)
	old.ask(primary, "SET", "later", 1)
	old.ask(primary, "ACL", "DELUSER", "former")
	old.ask(primary, "ACL", "SETROLE", "reader", "~*", "+get")
	old.ask(primary, "ACL", "SETUSER", "app", "on", ">secret", "role=reader", "(~own:* +set)")
	a.await(old.Fleet)
	a.await(old.Fleet)
	archiver.Kill()
	old.check(old.Kill(syscall.SIGKILL, old.All()...))

	o.Password = "new"
	op := newOperator(t, o, nil)
	a.env = append(a.env, op.env...)
	awaitLogged(t, a.start(op.Fleet, "--user=admin"), "--no-encryption")
	a.start(op.Fleet, "--user=admin", "--keep=1s", "--base-every=1s", "--no-encryption")
	a.await(op.Fleet)
	restore := []string{"restore", sentinelsOf(op.Fleet), "--user=admin", "--yes", "--identity", identity}
	out, err := a.try(restore...)
	if err == nil || strings.Count(out, "--chain") != 2 {
		t.Fatalf("with an empty new fleet in the archive: %v\n%s", err, out)
	}
	if out, err := a.try(append(restore, "--at", filled)...); err == nil {
		t.Fatalf("a time has chosen the fleet:\n%s", out)
	}
	a.read(append(restore, "--at", filled, "--chain", regexp.MustCompile(`--chain (\S+)`).FindStringSubmatch(out)[1])...)
	op.isFilled(op.Settle(t))
	for _, n := range op.Servers {
		says(t, &ha.Node{Addr: n.Addr, User: "app", Password: "secret"}, "0.1", "GET", "k1")
		says(t, n, "[admin app default]", "ACL", "USERS")
		if !strings.Contains(op.read(op.file(n, "node.conf")), "user app") {
			t.Errorf("%s has not saved the user", n.Name)
		}
	}
}

func TestArchiveHasOnlyCommittedWrites(t *testing.T) {
	t.Parallel()
	f, primary, _ := retainingFleet(t, 0, "")
	a := inFolder(t)
	archiver := a.start(f.Fleet)
	says(t, primary, "OK", "SET", "k", "committed")
	a.await(f.Fleet)
	says(t, primary, "connected_slaves:2\r", "INFO", "replication")
	says(t, primary, "2", "WAIT", 3, 100)
	for _, n := range f.Servers {
		if n != primary {
			says(t, n, "OK", "CLIENT", "PAUSE", 600_000, "WRITE")
		}
	}
	if v, err := ha.Ask(primary, 500*time.Millisecond, "SET", "k", "uncommitted"); err == nil {
		t.Fatalf("the write is answered with %v", v)
	}
	says(t, primary, "cmdstat_set:calls=2,", "INFO", "commandstats")
	archiver.Stop(t)
	if got := a.open().Do("GET", "k"); got != "committed" {
		t.Errorf("the archive has %v", got)
	}
}

func TestArchiveHasEachSecondThroughFaults(t *testing.T) {
	t.Parallel()
	f, primary, _ := retainingFleet(t, 1, "")
	a, service := inBucket(t)
	digests := map[string]string{}
	// change writes more than the backlog holds, and notes the state of a second in which nothing else changes.
	change := func() {
		primary, _ = f.whole()
		says(t, primary, "1", "EVAL", "server.call('SELECT', 3) server.call('RPUSH', 'list', 'x') return 1", 0)
		for range 3 {
			says(t, primary, "OK", "SET", "noise", noise(1<<20))
		}
		now := time.Now().Unix()
		digests[fmt.Sprint(now)] = f.ask(primary, "DEBUG", "DIGEST")
		testenv.Eventually(t, testenv.Patience, "the second ends", func() bool { return time.Now().Unix() > now })
	}
	first := a.start(f.Fleet, "--spool-max=1mb", "--base-every=3s")
	a.await(f.Fleet)
	service.SetOutage(fakes3.Refusing)
	change()
	change()
	awaitLogged(t, first, "--spool-max")
	service.SetOutage(fakes3.None)
	a.await(f.Fleet)

	standby := a.start(f.Fleet)
	awaitLogged(t, standby, "stands by")
	first.Signal(syscall.SIGSTOP)
	change()
	crashed := primary
	f.Crash(t, crashed)
	awaitLogged(t, standby, "Following the primary chain")
	f.must(f.Start(crashed))
	first.Signal(syscall.SIGCONT)
	change()
	a.await(f.Fleet)

	a.hasOneUnbrokenChain()
	a.read("verify")
	for second, want := range digests {
		if got := fmt.Sprint(a.open("--at", second).Do("DEBUG", "DIGEST")); got != want {
			testenv.Lost(t, "the second %s has the digest %s, not %s", second, got, want)
		}
	}
}

func TestEmptiedArchiveGetsANewBase(t *testing.T) {
	t.Parallel()
	f, _, _ := retainingFleet(t, 1, "")
	a := inFolder(t)
	a.start(f.Fleet, "--keep=1s")
	a.await(f.Fleet)
	chains, _ := filepath.Glob(filepath.Join(a.place, ha.Name+"-*"))
	f.must(os.Rename(chains[0], filepath.Join(a.place, "gone")))
	testenv.Eventually(t, testenv.Patience, "data and users being stored again", func() bool {
		out, err := a.try("dump", "--users=users.acl", "out.rdb")
		return err == nil && strings.Contains(out, "give 1 key")
	})
}

func noise(bytes int) string {
	b := make([]byte, bytes)
	rand.Read(b) // never fails
	return string(b)
}

func TestArchiveUndoesAFlushAndIsForgotten(t *testing.T) {
	t.Parallel()
	op, a := newOperator(t, ha.Options{Strict: true, Lines: "rename-command FLUSHALL wipe\n"}, nil), inFolder(t)
	const renamed = "--rename-command=FLUSHALL=wipe"
	archiver, primary := a.start(op.Fleet, renamed), op.Settle(t)
	a.await(op.Fleet)
	op.ask(primary, "MSET", "order:1", "paid", "other", "early")
	op.ask(primary, "wipe")
	op.ask(primary, "SET", "other", "later")
	flushed := a.await(op.Fleet)
	a.read("restore", sentinelsOf(op.Fleet), "--yes", "--before-flush=last", "--keys=order:*")
	says(t, primary, "[paid later]", "MGET", "order:1", "other")
	a.read("restore", sentinelsOf(op.Fleet), "--yes", "--before-flush=last")
	says(t, primary, "[paid early]", "MGET", "order:1", "other")
	a.await(op.Fleet)
	before, after := a.open("--at", flushed, renamed).Do("GET", "other"), a.open().Do("GET", "other")
	if before != "later" || after != "early" {
		t.Errorf("the archive has %v before the restore, and %v after it", before, after)
	}
	if out, _ := a.try("verify"); !strings.Contains(out, "--rename-command") {
		t.Errorf("an unknown command gives:\n%s", out)
	}

	archiver.Stop(t)
	op.awaitReply(primary, "archiver=0,", "INFO")
	op.prints("no archiver is connected", "status")
	op.check(a.command("forget", sentinelsOf(op.Fleet)).Run())
	for _, n := range op.Servers {
		strictFleet{op.Fleet, t}.awaitInfo(n, "archive_age_seconds", "")
	}
}

func TestArchiveOfACluster(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	a := inFolder(t)
	archiver := a.start(op.Fleet)
	a.await(c.Shards...)
	before := a.await(c.Shards...)
	moved := slot.Of([]byte(lowKey))
	op.check(c.Move(t.Context(), c.Shards[0], c.Shards[1], slot.Range{First: moved, Last: moved}))
	owner := c.Shards[1].Settle(t)
	op.ask(owner, "APPEND", lowKey, "er")
	a.await(c.Shards...)
	if got := fmt.Sprint(a.open().Do("MGET", lowKey, highKey)); got != "[older old]" {
		testenv.Lost(t, "the archive has %s", got)
	}
	archiver.Stop(t)
	partial := filepath.Join(t.TempDir(), "partial.rdb")
	a.read("dump", "--keys", lowKey, partial)
	op.fails("holds only some keys", "restore", partial, "--yes")
	a.read("restore", sentinelsOf(op.Fleet), "--yes", "--at", before)
	if got := op.ask(owner, "GET", lowKey) + op.ask(owner, "GET", highKey); got != "oldold" {
		testenv.Lost(t, "the restore gives %s", got)
	}
	a.stepsBackOverAMove(c.Shards[1], before)
}

// stepsBackOverAMove ends the archive of a move's target at a second before the move, so that the slot has no owner in
// a later one.
func (a archive) stepsBackOverAMove(target *ha.Fleet, before string) {
	a.t.Helper()
	second, _ := strconv.ParseInt(before, 10, 64)
	files, _ := filepath.Glob(filepath.Join(a.place, target.Name()+"-*", "log", "*", "*"))
	for _, file := range files {
		if s, ok := object.ParseSegment(filepath.Base(file)); ok && s.Second > second && os.Remove(file) != nil {
			a.t.Fatalf("%s stays", file)
		}
	}
	for !strings.Contains(a.read("dump", "out.rdb", "--at", fmt.Sprint(second)), "Trying") {
		second++
	}
	if got := fmt.Sprint(a.open("--at", fmt.Sprint(second)).Do("MGET", lowKey, highKey)); got != "[old old]" {
		testenv.Lost(a.t, "the archive has %s", got)
	}
}
