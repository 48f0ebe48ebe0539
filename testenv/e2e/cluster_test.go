//go:build e2e

package e2e

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/server/cluster/wire"
	"valkey/testenv"
)

// TestDebugRestartOfAReplica makes a node rewrite its configuration and restart from it, in the same process.
func TestDebugRestartOfAReplica(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "valkey.conf")
	must(t, os.WriteFile(file, nil, 0o600))
	primary, replica := testenv.Ours.StartNode(t), testenv.Ours.StartNode(t, file)
	replica.Meet(t, primary)
	testenv.Eventually(t, deadline, "the replica knows its primary", func() bool {
		return replica.Do(t, "CLUSTER", "REPLICATE", primary.ID) == testenv.Simple("OK")
	})
	c := replica.Client(t)
	c.Do("CONFIG", "SET", "maxmemory", "1gb")
	run := testenv.Info(t, c, "run_id")
	if v, err := c.Call("DEBUG", "RESTART"); err == nil {
		t.Fatalf("DEBUG RESTART: %v", v)
	}
	testenv.Eventually(t, deadline, "the node listens again", func() bool {
		probe, err := testenv.Dial(replica.Addr)
		if err == nil {
			probe.Close()
		}
		return err == nil
	})
	c = replica.Client(t)
	testenv.Linked(t, c)
	if testenv.Info(t, c, "run_id") == run || testenv.Info(t, c, "maxmemory") != "1073741824" {
		t.Errorf("after the restart: %v", c.Do("INFO", "server", "memory"))
	}
}

// TestAShardFollowsItsLastSlot checks that a replica switches to the new owner of its shard's last slot, when it learns
// of the move in the middle of its old primary's replication stream.
func TestAShardFollowsItsLastSlot(t *testing.T) {
	t.Parallel()
	c := testenv.StartCluster(t, 2, slices.Repeat([]testenv.Program{testenv.Ours}, 4))
	target := c[0]
	source := c[1]
	replica := c[3]
	// Drop all bus packets, so that the replica learns of the move only from the replication stream.
	replica.Do(t, "DEBUG", "DROP-CLUSTER-PACKET-FILTER", -2)
	source.Do(t, "CONFIG", "SET", "cluster-allow-replica-migration", "no")
	for _, n := range []*testenv.Node{source, replica} {
		n.Order(t, "DELSLOTSRANGE", 8193, 16383)
	}
	source.Order(t, "SETSLOT", 8192, "NODE", target.ID)
	testenv.Eventually(t, deadline, "the replica follows the slot", func() bool {
		return replica.Members(t)[replica.ID].Primary == target.ID
	})
	testenv.Linked(t, replica.Client(t))
}

// TestAnOpenSlotSurvivesACrash kills the source and the target of a slot migration as soon as a key has moved.
func TestAnOpenSlotSurvivesACrash(t *testing.T) {
	t.Parallel()
	const key, slot = "foo", 12182
	c := testenv.StartCluster(t, 2, slices.Repeat([]testenv.Program{testenv.Ours}, 2),
		"--appendonly", "yes", "--appendfsync", "always")
	target, source := c[0], c[1]
	from, to := source.Client(t), target.Client(t)
	from.Do("SET", key, "kept")
	for _, open := range []int{slot - 1, slot} { // The second SETSLOT comes right after the first was saved.
		to.Do("CLUSTER", "SETSLOT", open, "IMPORTING", source.ID)
		from.Do("CLUSTER", "SETSLOT", open, "MIGRATING", target.ID)
	}
	host, port, err := net.SplitHostPort(target.Addr)
	must(t, err)
	if reply := from.Do("MIGRATE", host, port, key, 0, deadline.Milliseconds()); reply != testenv.Simple("OK") {
		t.Fatalf("MIGRATE: %v", reply)
	}
	target.Kill()
	source.Kill()
	for n, mark := range map[*testenv.Node]string{target: "-<-", source: "->-"} {
		n.Restart(t, testenv.Ours)
		if nodes := fmt.Sprint(n.Do(t, "CLUSTER", "NODES")); !strings.Contains(nodes, fmt.Sprint(slot, mark)) {
			t.Errorf("the slot is no longer open: %s", nodes)
		}
	}
	if keys := target.Do(t, "DBSIZE"); keys != int64(1) {
		testenv.Lost(t, "the target has %v keys", keys)
	}
}

func TestAPromotionSurvivesACrashAfterItsFirstWrite(t *testing.T) {
	t.Parallel()
	c := testenv.StartCluster(t, 1, slices.Repeat([]testenv.Program{testenv.Ours}, 2))
	primary, replica := c[0], c[1]
	testenv.Linked(t, replica.Client(t))
	primary.Kill()
	replies := replica.Client(t).Pipeline([]any{"CLUSTER", "FAILOVER", "TAKEOVER"}, []any{"SET", "key", "value"})
	replica.Kill()
	begins(t, replies, "[OK OK]")
	replica.Restart(t, testenv.Ours)
	if role := testenv.Info(t, replica.Client(t), "role"); role != "master" {
		testenv.Mismatch(t, "the role after the crash", role, "master")
	}
}

// pingBus sends the packets in before and then a ping from an unknown node, and reports whether a pong comes.
func pingBus(t *testing.T, conn net.Conn, before ...[]byte) bool {
	t.Helper()
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(deadline)))
	ping := wire.Encode(&wire.Message{Header: wire.Header{Sender: strings.Repeat("a", wire.IDLength), Down: true}})
	var prefix [wire.PrefixLength]byte
	_, err := conn.Write(bytes.Join(append(before, ping), nil))
	if err == nil {
		_, err = io.ReadFull(conn, prefix[:])
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the node neither answers nor hangs up")
	}
	_, kind, malformed := wire.Length(prefix)
	return err == nil && malformed == nil && kind == wire.Pong
}

func dialBus(t *testing.T, n *testenv.Node) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", n.BusPort))
	must(t, err)
	return conn
}

func TestMalformedBusPackets(t *testing.T) {
	t.Parallel()
	n := testenv.Ours.StartNode(t, "--loglevel", "verbose")
	meet := wire.Encode(&wire.Message{Type: wire.Meet, Header: wire.Header{Sender: strings.Repeat("b", wire.IDLength)}})
	with := func(at int, b ...byte) []byte { return slices.Concat(meet[:at], b, meet[at+len(b):]) }
	for _, tc := range []struct {
		packet []byte
		// survives is whether the connection stays open.
		survives bool
		logged   string
	}{
		{with(14, 0xff, 0xff), true, "the length does not match the content"},
		{with(40, '!'), true, "an ID is not"},
		{with(8, 0, 9), true, "version 9 of the protocol"},
		{with(4, 0, 0, 0, 20), false, "20 bytes are less than a header"},
		{with(4, 0x7f), false, "more than the limit"},
		{[]byte("GET / HTTP/1.1\r\n\r\n"), false, "the signature is not"},
	} {
		if answered := pingBus(t, dialBus(t, n), tc.packet); answered != tc.survives {
			t.Errorf("%s: the next ping is answered: %v", tc.logged, answered)
		}
		testenv.Eventually(t, deadline, "in the log: "+tc.logged, func() bool { return strings.Contains(n.Log(), tc.logged) })
	}
	if members := n.Members(t); len(members) != 1 {
		t.Errorf("the node knows %v", members)
	}
}

// TestTheBusWantsACertificate checks that the cluster bus requires a certificate even where clients need none.
func TestTheBusWantsACertificate(t *testing.T) {
	t.Parallel()
	a, err := testenv.NewAuthority(t.TempDir())
	must(t, err)
	pair, err := a.Issue("node", testenv.Identity{})
	must(t, err)
	c := testenv.StartCluster(t, 2, []testenv.Program{testenv.Ours, testenv.Ours}, "--tls-cluster", "yes",
		"--tls-auth-clients", "no",
		"--tls-cert-file", a.CertFile("node"), "--tls-key-file", a.KeyFile("node"), "--tls-ca-cert-file", a.CAFile())
	if v := c[0].Do(t, "GET", "a"); !isError(v, "MOVED 15495 "+c[1].Addr) {
		t.Errorf("GET: %v", v)
	}
	secured := func(shown ...tls.Certificate) net.Conn {
		return tls.Client(dialBus(t, c[0]), &tls.Config{RootCAs: a.Pool, ServerName: "127.0.0.1", Certificates: shown})
	}
	with := pingBus(t, secured(pair))
	without := pingBus(t, secured())
	plain := pingBus(t, dialBus(t, c[0]))
	if !with || without || plain {
		t.Errorf("answered with a certificate: %v, without one: %v, without TLS: %v", with, without, plain)
	}
}

// TestEditsOfTheNodesFile edits nodes.conf, first as start scripts do to give a pod its new address, and then in other
// ways.
func TestEditsOfTheNodesFile(t *testing.T) {
	t.Parallel()
	n := testenv.Ours.StartNode(t, "--cluster-announce-ip", "10.0.0.1")
	n.Order(t, "ADDSLOTSRANGE", 0, 100)
	file := filepath.Join(n.Dir, "nodes.conf")
	sed := func(script string) { must(t, exec.CommandContext(t.Context(), "sed", "-i", "-e", script, file).Run()) }

	n.Stop(t)
	sed(`/myself/ s/[0-9]\{1,3\}\.[0-9]\{1,3\}\.[0-9]\{1,3\}\.[0-9]\{1,3\}/10.20.30.40/`)
	n.Restart(t, testenv.Ours)
	if !strings.Contains(n.Log(), "line 1: the line was edited") {
		t.Error("the edit is not logged")
	}

	n.Stop(t)
	sed("s/ 0-100/ 0-200/; s/vote:0/vote:7/; s/currentEpoch 0/currentEpoch 7/")
	path, _ := testenv.Ours.Find()
	_, err := testenv.Run(path, n.Dir, "--cluster-enabled", "yes", "--cluster-port", n.BusPort)
	if want := "line 3: the node has voted in epoch 7"; !strings.Contains(fmt.Sprint(err), want) {
		t.Fatalf("the start gives %v", err)
	}
	sed("s/lastVoteEpoch 0/lastVoteEpoch 7/")
	n.Restart(t, testenv.Ours)
	if n.Members(t)[n.ID].Slots != "0-200" {
		t.Errorf("with the vote put back: %v", n.Members(t))
	}
}

// TestAFunctionThatMakesItsNodeAReplica runs a function that calls CLUSTER REPLICATE, and then keeps running past the
// point at which the full sync would replace the function itself.
func TestAFunctionThatMakesItsNodeAReplica(t *testing.T) {
	t.Parallel()
	c := testenv.StartCluster(t, 1, []testenv.Program{testenv.Ours})
	primary, n := c[0], testenv.Ours.StartNode(t, "--busy-reply-threshold", "1")
	n.Meet(t, primary)
	append(c, n).Settle(t)
	expectReply(t, primary, "OK", "SET", "key", "value")
	expectReply(t, n, "l", "FUNCTION", "LOAD", `#!lua name=l
		redis.register_function('f', function(_, args)
			redis.call('CLUSTER', 'REPLICATE', args[1])
			for _ = 1, 5e6 do end
			return redis.pcall('FLUSHALL')
		end)`)
	expectReply(t, n, "READONLY", "FCALL", "f", 0, primary.ID)
	testenv.Eventually(t, deadline, "the node has its primary's data", func() bool {
		return n.Do(t, "DBSIZE") == int64(1)
	})
}

// TestALongClusterSlots checks a long CLUSTER SLOTS reply, which connections share and a topology change replaces.
func TestALongClusterSlots(t *testing.T) {
	t.Parallel()
	n := testenv.Ours.StartNode(t)
	c, slots := n.Client(t), []any{"CLUSTER", "SLOTS"}
	for _, ranges := range []int{500, 1000} {
		add := []any{"ADDSLOTS"}
		for i := ranges - 500; i < ranges; i++ {
			add = append(add, 2*i)
		}
		n.Order(t, add...)
		replies := c.Pipeline(slots, []any{"MULTI"}, slots, slots, []any{"EXEC"}, slots)
		first, _ := replies[0].([]any)
		if len(first) != ranges || fmt.Sprint(replies[4]) != fmt.Sprint([]any{first, replies[5]}) {
			t.Errorf("%d of %d ranges; EXEC gives %.100v", len(first), ranges, fmt.Sprint(replies[4]))
		}
	}
}
