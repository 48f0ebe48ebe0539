//go:build e2e

package e2e

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/proxy"
)

const (
	linkSeed   = 0x11_2233 // linkSeed seeds the faults and writes of this file.
	replicas   = 8         // replicas is the number of replicas of one primary.
	linkRounds = 16        // In each round, every replica's link breaks once.
)

// replicationOptions make a full sync begin at once.
var replicationOptions = []string{"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0"}

// follower is a replica that reaches its primary through a separate proxy.
type follower struct {
	server *testenv.Server
	client *testenv.Client
	link   *proxy.Proxy
}

// follow starts a replica of the server, and waits until its link is up.
func follow(t *testing.T, primary *testenv.Server, args ...string) follower {
	t.Helper()
	f := follower{server: testenv.Start(t, append(args, replicationOptions...)...), link: proxy.New(t, primary.Addr)}
	f.client = f.server.Client(t)
	testenv.Follow(t, f.client, f.link.Addr)
	testenv.Linked(t, f.client)
	return f
}

// TestTornLinksOfReplicas breaks 128 links at random bytes, half of them around a full sync: in the handshake, in the
// snapshot or in the stream. Half of the replicas use dual-channel replication. After every round all replicas must
// have the primary's data.
func TestTornLinksOfReplicas(t *testing.T) {
	t.Logf("seed %#x", linkSeed)
	rng := rand.New(rand.NewPCG(linkSeed, 0))
	primary := testenv.Start(t, append([]string{"--repl-diskless-sync-max-replicas", "4",
		"--dual-channel-replication-enabled", "yes"}, replicationOptions...)...)
	p := primary.Client(t)
	w := testenv.NewWorkload(linkSeed)
	w.Write(t, p, 1000)
	all := make([]follower, replicas)
	for i := range all {
		load := []string{"disabled", "swapdb", "on-empty-db", "flush-before-load"}[i%4]
		all[i] = follow(t, primary, "--repl-diskless-load", load,
			"--dual-channel-replication-enabled", []string{"yes", "no"}[i/(replicas/2)])
	}
	for round := range linkRounds {
		p.Do("CONFIG", "SET", "repl-diskless-sync", []string{"yes", "no"}[round%2])
		w.Calm = round%5 != 0
		var faults []string
		for i, f := range all {
			fault := proxy.Fault{Kind: proxy.Kind(rng.IntN(2)), Dir: proxy.Down, After: rng.Int64N(30_000)}
			if (i+round)%2 == 0 {
				f.link.BreakNow(fault)
			} else {
				fault = inCopy(rng, fault)
				f.link.Break(fault)
				f.client.Do("REPLICAOF", "NO", "ONE") // A new replication history forces a full sync.
				f.client.Do("SET", "of the replica", "goes")
				testenv.Follow(t, f.client, f.link.Addr)
			}
			faults = append(faults, fault.String())
			w.Write(t, p, 50)
		}
		for i, f := range all {
			testenv.InSync(t, fmt.Sprintf("round %d, replica %d, %s", round, i, faults[i]), p, f.client)
			f.link.Mend() // Cancel a fault whose position was never reached.
		}
	}
	t.Logf("%s full, %s partial", testenv.Info(t, p, "sync_full"), testenv.Info(t, p, "sync_partial_ok"))
}

// inCopy repositions a fault to hit the handshake or the full sync at the start of a link.
func inCopy(rng *rand.Rand, f proxy.Fault) proxy.Fault {
	switch rng.IntN(4) {
	case 0:
		f.After = rng.Int64N(200) // in the primary's side of the handshake
	case 1:
		f.Dir, f.After = proxy.Up, rng.Int64N(250) // in the replica's side of the handshake
	default:
		f.After = rng.Int64N(150_000)
	}
	return f
}

// TestLinksThatFallSilent makes a link stall, or lose what is sent, in the handshake, in the snapshot and in the
// stream. Both sides must give it up after repl-timeout, and start over.
func TestLinksThatFallSilent(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, append([]string{"--repl-timeout", "2", "--repl-ping-replica-period", "1",
		"--rdbcompression", "no"}, replicationOptions...)...)
	p := primary.Client(t)
	w := testenv.NewWorkload(linkSeed)
	w.Write(t, p, 2000)
	p.Do("SET", "large", strings.Repeat("0123456789abcdef", 4<<20/16))
	var all sync.WaitGroup
	const places = 5
	for _, kind := range []proxy.Kind{proxy.Stall, proxy.Lose} {
		for _, place := range [places]proxy.Fault{
			{Kind: kind, Dir: proxy.Down, After: 9}, {Kind: kind, Dir: proxy.Down, After: 50_000},
			{Kind: kind, Dir: proxy.Down, After: 2 << 20}, {Kind: kind, Dir: proxy.Up, After: 120},
			{Kind: kind, Dir: proxy.Up, After: 350},
		} {
			f := follower{server: testenv.Start(t, append([]string{"--repl-timeout", "2"}, replicationOptions...)...)}
			f.client, f.link = f.server.Client(t), proxy.New(t, primary.Addr)
			f.link.Break(place)
			testenv.Follow(t, f.client, f.link.Addr)
			mine, begun := primary.Client(t), time.Now()
			all.Go(func() { // ends within Eventually's deadline
				testenv.Eventually(t, deadline, place.String()+": a second link is up", func() bool {
					return f.link.Accepted() > 1 && testenv.Info(t, f.client, "master_link_status") == "up"
				})
				t.Logf("%v: %v", place, time.Since(begun))
				if n := mine.Do("EXISTS", "large"); n != int64(1) {
					testenv.Lost(t, "EXISTS: %v", n)
				}
			})
		}
	}
	all.Wait()
	testenv.Eventually(t, deadline, "the primary has forgotten the links of before", func() bool {
		return testenv.Info(t, p, "connected_slaves") == strconv.Itoa(2*places)
	})
}

// TestReplicaThatNeverReads stalls a replica in the middle of the stream. The primary must drop it at its output buffer
// limit and keep its memory bounded, and the replica must catch up once it reads again.
func TestReplicaThatNeverReads(t *testing.T) {
	primary := testenv.Start(t, append([]string{"--client-output-buffer-limit", "replica 16mb 0 0",
		"--repl-backlog-size", "1mb"}, replicationOptions...)...)
	p := primary.Client(t)
	f := follow(t, primary)
	value := strings.Repeat("x", 1<<20)
	f.link.BreakNow(proxy.Fault{Kind: proxy.Stall, Dir: proxy.Down, After: 1000})
	for i := range 150 {
		p.Do("SET", "k"+strconv.Itoa(i%4), value)
	}
	testenv.Eventually(t, deadline, "the replica is dropped", func() bool {
		return info(t, p, "client_output_buffer_limit_disconnections") >= 1 // It may return, and be dropped again.
	})
	if mb := resident(t, primary) >> 20; mb > 150 {
		t.Errorf("%d MB are resident", mb)
	}
	f.link.Sever()
	testenv.InSync(t, "after it was dropped", p, f.client)
}

// TestKillsUnderLoad kills the primary, the replica or both with SIGKILL during writes. The primary restarts from its
// append-only file, which must have every acknowledged write, and the replica must end up equal to it.
func TestKillsUnderLoad(t *testing.T) {
	t.Parallel()
	const rounds = 6
	t.Logf("seed %#x", linkSeed)
	rng := rand.New(rand.NewPCG(linkSeed, 1))
	primary := testenv.Start(t, append([]string{"--appendonly", "yes", "--appendfsync", "always"},
		replicationOptions...)...)
	f := follow(t, primary, "--appendonly", "yes")
	acknowledged := 0
	for round := range rounds {
		p := primary.Client(t)
		stop := make(chan struct{})
		var load sync.WaitGroup
		load.Go(func() { // The goroutine ends with the connection, or with stop.
			for {
				select {
				case <-stop:
					return
				default:
				}
				if v, err := p.Call("INCR", "n"); err != nil || v != int64(acknowledged+1) {
					if err == nil {
						testenv.Lost(t, "round %d: INCR: %v after %d", round, v, acknowledged)
					}
					return
				}
				acknowledged++
			}
		})
		begun := primary.Client(t)
		if rng.IntN(2) == 0 {
			begun.Do("BGREWRITEAOF")
		}
		for range 20 + rng.IntN(200) {
			begun.Do("PING")
		}
		victim := rng.IntN(3)
		if victim != 0 {
			f.server.Kill()
		}
		if victim != 1 {
			primary.Kill()
		}
		close(stop)
		load.Wait()
		if victim != 1 {
			primary.Launch(t)
			f.link.SetTarget(primary.Addr)
			f.link.Sever()
		}
		if victim != 0 {
			f.server.Launch(t)
			f.client = f.server.Client(t)
			testenv.Follow(t, f.client, f.link.Addr)
		}
		p = primary.Client(t)
		n, _ := strconv.Atoi(fmt.Sprint(p.Do("GET", "n")))
		if n != acknowledged && n != acknowledged+1 { // The last write may have been executed but not answered.
			testenv.Lost(t, "round %d: %d after %d acknowledged writes", round, n, acknowledged)
			t.FailNow()
		}
		acknowledged = n
		testenv.InSync(t, fmt.Sprintf("round %d, victim %d", round, victim), p, f.client)
	}
	if acknowledged < rounds {
		t.Errorf("only %d writes were acknowledged", acknowledged)
	}
}

// TestSlowLink passes everything in pieces of a few bytes, so that both sides see nothing but torn messages.
func TestSlowLink(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, replicationOptions...)
	p := primary.Client(t)
	w := testenv.NewWorkload(linkSeed)
	w.Calm = true
	w.Write(t, p, 100)
	for _, piece := range []int{1, 3, 17} {
		f := follower{server: testenv.Start(t, replicationOptions...), link: proxy.New(t, primary.Addr)}
		f.client = f.server.Client(t)
		f.link.SetPace(piece, 0)
		testenv.Follow(t, f.client, f.link.Addr)
		testenv.Linked(t, f.client)
		w.Write(t, p, 20)
		testenv.InSync(t, fmt.Sprintf("pieces of %d", piece), p, f.client)
		f.link.SetPace(1<<20, time.Millisecond)
	}
}

// A dual-channel sync from an idle primary leaves the offset at 0. At that offset a primary adds a PING to the stream
// for a new replica, but a replica that serves a chained replica must not.
func TestReplicaAddsNothingToItsPrimarysStream(t *testing.T) {
	t.Parallel()
	start := func(dualChannel string) (*testenv.Server, *testenv.Client) {
		s := testenv.Start(t, append([]string{"--dual-channel-replication-enabled", dualChannel,
			"--repl-ping-replica-period", "3600"}, replicationOptions...)...)
		return s, s.Client(t)
	}
	first, primary := start("yes")
	second, middle := start("yes")
	_, last := start("no")
	testenv.Follow(t, middle, first.Addr)
	testenv.Linked(t, middle)
	testenv.Follow(t, last, second.Addr)
	testenv.Linked(t, last)
	testenv.InSync(t, "at the end of the chain", primary, last)
	if theirs, own := info(t, last, "master_repl_offset"), info(t, primary, "master_repl_offset"); theirs > own {
		t.Errorf("the last replica is at offset %d, ahead of the primary at %d", theirs, own)
	}
}
