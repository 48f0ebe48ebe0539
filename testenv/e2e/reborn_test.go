//go:build e2e

package e2e

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/proxy"
)

// refusal is the log message of a replica that refuses a full sync in order to keep its data.
const refusal = "came back without its data, with an unrelated history"

// refuses waits until the replica has refused a full sync. The replica must still have key with value, and must have
// logged why its link is down.
func (f follower) refuses(t *testing.T, key, value string) {
	t.Helper()
	testenv.Eventually(t, deadline, "the replica refuses the copy", func() bool {
		return testenv.Info(t, f.client, "replica_keeps_data_seconds") != ""
	})
	if v := f.client.Do("GET", key); v != value {
		testenv.Lost(t, "the replica has %v", v)
	}
	if status := testenv.Info(t, f.client, "master_link_status"); status != "down" {
		t.Errorf("its link is %s", status)
	}
	if n := strings.Count(f.server.Log(), refusal); n != 1 {
		t.Errorf("its log says so %d times", n)
	}
}

// TestRebornPrimary restarts a primary without its data, at the address that its replicas follow, for every kind of
// full sync. The replicas must keep serving their data, even when the primary gets new data, and must not flood it with
// connections. They accept the full sync when told to; one replica is promoted instead, and another syncs from it.
func TestRebornPrimary(t *testing.T) {
	t.Parallel()
	for _, diskless := range []string{"yes", "no"} {
		t.Run("diskless "+diskless, func(t *testing.T) {
			t.Parallel()
			options := append([]string{"--repl-diskless-sync", diskless, "--dual-channel-replication-enabled", "yes"},
				replicationOptions...)
			primary := testenv.Start(t, options...)
			p := primary.Client(t)
			var all []follower
			for i, load := range []string{"disabled", "swapdb", "on-empty-db", "flush-before-load", "flush-before-load"} {
				all = append(all, follow(t, primary, "--repl-diskless-load", load,
					"--dual-channel-replication-enabled", []string{"yes", "no"}[i%2]))
			}
			for i := range 100 {
				p.Do("SET", "k"+strconv.Itoa(i), i)
			}
			for _, f := range all {
				testenv.InSync(t, "before", p, f.client)
			}
			primary.Kill()
			reborn := testenv.Start(t, options...)
			r := reborn.Client(t)
			if diskless == "yes" { // Write before any replica has connected.
				r.Do("SET", "early", "data")
			}
			begun, before := time.Now(), all[0].link.Accepted()
			for _, f := range all {
				f.link.SetTarget(reborn.Addr)
			}
			for _, f := range all {
				f.refuses(t, "k25", "25")
			}
			r.Do("SET", "late", "data")
			testenv.Eventually(t, deadline, "the replica asks again", func() bool { return all[0].link.Accepted() > before+3 })
			for _, f := range all {
				f.refuses(t, "k25", "25")
			}
			// Each attempt makes up to two connections, and attempts are a second apart.
			if n, most := all[0].link.Accepted()-before, 2*(2+int(time.Since(begun)/time.Second)); n > most {
				t.Errorf("%d connections, at most %d", n, most)
			}
			told := all[0]
			promoted := all[1]
			second := all[2]
			told.client.Do("CONFIG", "SET", "replica-keep-data-seconds", 0)
			testenv.Linked(t, told.client)
			testenv.InSync(t, "told to take the copy", r, told.client)
			if n := told.client.Do("EXISTS", "k25"); n != int64(0) {
				t.Error("the replica still has the old data")
			}
			promoted.client.Do("REPLICAOF", "NO", "ONE")
			testenv.Follow(t, second.client, promoted.server.Addr)
			testenv.Follow(t, r, promoted.server.Addr)
			testenv.Linked(t, second.client)
			testenv.Linked(t, r)
			testenv.InSync(t, "promoted", promoted.client, second.client)
			testenv.InSync(t, "promoted", promoted.client, r)
			if v := r.Do("GET", "k25"); v != "25" {
				testenv.Lost(t, "the reborn primary has %v", v)
			}
		})
	}
}

// TestRebornPrimaryOutwaited checks that a replica accepts the empty primary's full sync once replica-keep-data-seconds
// has passed, and at once after an explicit REPLICAOF.
func TestRebornPrimaryOutwaited(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, replicationOptions...)
	p := primary.Client(t)
	waits := follow(t, primary, "--replica-keep-data-seconds", "2")
	told := follow(t, primary)
	p.Do("SET", "k", "v")
	testenv.InSync(t, "before", p, waits.client)
	testenv.InSync(t, "before", p, told.client)
	primary.Kill()
	reborn := testenv.Start(t, replicationOptions...)
	r := reborn.Client(t)
	waits.link.SetTarget(reborn.Addr)
	testenv.Eventually(t, deadline, "the replica refuses the copy", func() bool {
		return strings.Contains(waits.server.Log(), refusal)
	})
	testenv.Follow(t, told.client, reborn.Addr)
	testenv.Linked(t, told.client)
	testenv.InSync(t, "told", r, told.client)
	testenv.Linked(t, waits.client)
	testenv.InSync(t, "waited", r, waits.client)
	if n := waits.client.Do("EXISTS", "k"); n != int64(0) {
		t.Error("the replica still has the old data")
	}
	if s := testenv.Info(t, waits.client, "replica_keeps_data_seconds"); s != "" {
		t.Errorf("it still keeps data for %s seconds", s)
	}
}

// TestRebornPrimaryFromSeed restarts a primary from a dump that it saved before it had any replica. The replica must
// refuse the full sync and keep its newer data.
func TestRebornPrimaryFromSeed(t *testing.T) {
	t.Parallel()
	options := append([]string{"--dir", t.TempDir(), "--save", ""}, replicationOptions...)
	primary := testenv.Start(t, options...)
	p := primary.Client(t)
	p.Do("SET", "seed", "v")
	p.Do("SAVE")
	f := follow(t, primary, "--repl-diskless-load", "swapdb")
	p.Do("SET", "k", "v")
	testenv.InSync(t, "before", p, f.client)
	primary.Kill()
	reborn := testenv.Start(t, options...)
	f.link.SetTarget(reborn.Addr)
	testenv.Eventually(t, deadline, "the replica refuses the copy", func() bool {
		return strings.Contains(f.server.Log(), "came back with a data file from before it had replicas")
	})
	if v := f.client.Do("GET", "k"); v != "v" {
		testenv.Lost(t, "the replica has %v", v)
	}
	f.client.Do("CONFIG", "SET", "replica-keep-data-seconds", 0)
	testenv.Linked(t, f.client)
	testenv.InSync(t, "restored on purpose", reborn.Client(t), f.client)
}

// TestRebornPrimaryAndReplica restarts a replica while its primary comes back empty. The replica must keep the data
// that it loads, from an AOF or a dump, but accept a full sync from a different primary that its configuration names.
func TestRebornPrimaryAndReplica(t *testing.T) {
	t.Parallel()
	for _, appendonly := range []string{"yes", "no"} {
		t.Run("appendonly "+appendonly, func(t *testing.T) {
			t.Parallel()
			primary, other := testenv.Start(t, replicationOptions...), testenv.Start(t, replicationOptions...)
			link := proxy.New(t, primary.Addr)
			start := func(dir, of string) follower {
				host, port, _ := strings.Cut(of, ":")
				s := testenv.Start(t, append([]string{"--dir", dir, "--appendonly", appendonly, "--replicaof", host, port},
					replicationOptions...)...)
				return follower{server: s, client: s.Client(t), link: link}
			}
			dir := t.TempDir()
			f, p := start(dir, link.Addr), primary.Client(t)
			testenv.Linked(t, f.client)
			p.Do("SET", "k", "v")
			testenv.InSync(t, "before", p, f.client)
			testenv.Eventually(t, deadline, "the replica has its file", func() bool {
				return testenv.Info(t, f.client, "aof_rewrite_in_progress") == "0" &&
					testenv.Info(t, f.client, "aof_rewrite_scheduled") == "0" && f.client.Do("SAVE") == testenv.Simple("OK")
			})
			f.server.Stop(t)
			link.SetTarget(testenv.Start(t, replicationOptions...).Addr)
			for range 2 { // The second restart shows that a refusal does not make the replica forget its primary.
				f = start(dir, link.Addr)
				f.refuses(t, "k", "v")
				f.client.Do("SAVE")
				f.server.Stop(t)
			}
			f = start(dir, other.Addr)
			testenv.Linked(t, f.client)
			if strings.Contains(f.server.Log(), refusal) {
				t.Error("the copy of another primary was refused")
			}
		})
	}
}

// TestPrimaryWithData checks two cases in which a replica must not refuse its primary. A primary that restarts from an
// AOF that names its replication history is resumed without a full sync. A primary that was flushed on purpose, and so
// has the same history, is copied by a full sync.
func TestPrimaryWithData(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, append([]string{"--appendonly", "yes"}, replicationOptions...)...)
	p := primary.Client(t)
	f := follow(t, primary)
	p.Do("SET", "k", strings.Repeat("v", 1000))
	testenv.InSync(t, "before", p, f.client)
	primary.Stop(t)
	primary.Launch(t)
	p = primary.Client(t)
	f.link.SetTarget(primary.Addr)
	testenv.Linked(t, f.client)
	testenv.InSync(t, "with data", p, f.client)

	p.Do("CONFIG", "SET", "repl-backlog-size", "16kb")
	f.link.SetTarget("127.0.0.1:1") // Redirect the proxy before the break, because the replica reconnects at once.
	f.link.BreakNow(proxy.Fault{Kind: proxy.Reset, Dir: proxy.Down})
	missed := info(t, p, "master_repl_offset") + 1
	testenv.Eventually(t, deadline, "the backlog has moved past the replica", func() bool {
		p.Do("SET", "k", strings.Repeat("v", 20_000))
		return info(t, p, "repl_backlog_first_byte_offset") > missed
	})
	p.Do("FLUSHALL")
	f.link.SetTarget(primary.Addr)
	testenv.Linked(t, f.client)
	testenv.Eventually(t, deadline, "the replica is empty, too", func() bool { return f.client.Do("DBSIZE") == int64(0) })
	if n := strings.Count(f.server.Log(), "The primary starts a full sync"); n != 2 {
		t.Errorf("%d copies, want 2", n)
	}
	if strings.Contains(f.server.Log(), refusal) {
		t.Error("a copy was refused")
	}
}

// TestPrimaryWithAnotherPrimary points the middle server of a chain at a primary with a shorter history. The middle
// server was started without data, but its data comes from a full sync, so the last replica must accept it at once.
func TestPrimaryWithAnotherPrimary(t *testing.T) {
	t.Parallel()
	first, other := testenv.Start(t, replicationOptions...), testenv.Start(t, replicationOptions...)
	middle := follow(t, first)
	last := follow(t, middle.server)
	first.Client(t).Do("SET", "k", strings.Repeat("v", 1000))
	testenv.InSync(t, "before", first.Client(t), last.client)
	other.Client(t).Do("SET", "other", "data")
	testenv.Follow(t, middle.client, other.Addr)
	testenv.Linked(t, middle.client)
	testenv.Linked(t, last.client)
	testenv.InSync(t, "after", other.Client(t), last.client)
	if strings.Contains(last.server.Log(), refusal) {
		t.Error("a copy was refused")
	}
}

// TestStaleEpoch checks that a server refuses a change of role whose epoch is older than one that it has seen.
func TestStaleEpoch(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, replicationOptions...)
	f := follow(t, primary)
	const stale = testenv.Error("STALEEPOCH A later epoch has given this server its role")
	host, port, _ := strings.Cut(primary.Addr, ":")
	for _, step := range []struct {
		words []any
		want  any
		role  string
		epoch string
	}{
		{[]any{"REPLICAOF", host, port + "/7"}, testenv.Simple("OK"), "slave", "7"},
		{[]any{"REPLICAOF", "NO", "ONE/6"}, stale, "slave", "7"},
		{[]any{"SLAVEOF", host, "1/6"}, stale, "slave", "7"},
		{[]any{"REPLICAOF", host, port + "/7"}, testenv.Simple("OK Already connected to specified master"), "slave", "7"},
		{[]any{"REPLICAOF", "NO", "ONE/seven"}, testenv.Error("ERR Invalid master port"), "slave", "7"},
		{[]any{"REPLICAOF", host, "/8"}, testenv.Error("ERR Invalid master port"), "slave", "7"},
		{[]any{"REPLICAOF", "no", "one/8"}, testenv.Simple("OK"), "master", "8"},
		// Name a dead address, because a live primary would start a full sync, and REPLICAOF is refused while that loads.
		{[]any{"REPLICAOF", host, strconv.Itoa(testenv.Port(t))}, testenv.Simple("OK"), "slave", "8"},
		{[]any{"REPLICAOF", "NO", "ONE"}, testenv.Simple("OK"), "master", "8"},
	} {
		got := f.client.Do(step.words...)
		role, epoch := testenv.Info(t, f.client, "role"), testenv.Info(t, f.client, "fencing_epoch")
		if got != step.want || role != step.role || epoch != step.epoch {
			t.Errorf("%v answers %v, then the role is %s and the epoch %s", step.words, got, role, epoch)
		}
	}
}

// TestSentinelsOrdersAreLoggedAsSuch checks that the log distinguishes a sentinel's commands from a user's.
func TestSentinelsOrdersAreLoggedAsSuch(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t)
	c := s.Client(t)
	c.Do("REPLICAOF", "127.0.0.1", "1")
	c.Do("CLIENT", "SETNAME", "sentinel-0123abcd-cmd")
	c.Do("SLAVEOF", "NO", "ONE/7")
	c.Do("SLAVEOF", "127.0.0.1", "2")
	at := c.Conn().LocalAddr().String()
	for _, line := range []string{
		"REPLICAOF 127.0.0.1:1 enabled (user request from 'id=",
		"Now a primary (promoted by sentinel 0123abcd at " + at + ", epoch 7)\n",
		"REPLICAOF 127.0.0.1:2 enabled (ordered by sentinel 0123abcd at " + at + ")\n",
	} {
		testenv.Eventually(t, 10*time.Second, "the log has "+line, func() bool { return strings.Contains(s.Log(), line) })
	}
}
