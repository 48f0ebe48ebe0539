//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sys/unix"

	"valkey/testenv"
)

// runCLI runs valkey-cli and returns what it has written.
func runCLI(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("VALKEY_BIN"), "valkey-cli"), args...).
		CombinedOutput()
	if err != nil {
		t.Fatalf("valkey-cli %v: %v\n%s", args, err, out)
	}
	return string(out)
}

// createCluster starts three primaries and three replicas, in that order, and joins them as an operator would.
func createCluster(t *testing.T, options ...string) (servers []*testenv.Server, addrs []string) {
	t.Helper()
	for range 6 {
		s := testenv.Ours.StartNode(t, options...).Server
		servers, addrs = append(servers, s), append(addrs, s.Addr)
	}
	runCLI(t, append(append([]string{"--cluster", "create"}, addrs...), "--cluster-replicas", "1", "--cluster-yes")...)
	for i, addr := range addrs {
		c := testenv.Connect(t, addr)
		testenv.Eventually(t, deadline, "the cluster is up at "+addr, func() bool {
			return strings.Contains(fmt.Sprint(c.Do("CLUSTER", "INFO")), "cluster_state:ok")
		})
		if i >= 3 {
			testenv.Linked(t, c)
		}
	}
	return servers, addrs
}

// TestNewPrimaryOfAShardWaitsForReplicas checks that a write to a new primary waits for min-replicas-to-write. Too few
// replicas connect, so the write is refused in the end.
func TestNewPrimaryOfAShardWaitsForReplicas(t *testing.T) {
	t.Parallel()
	servers, _ := createCluster(t, "--min-replicas-to-write", "2")
	began := time.Now()
	for _, s := range servers[3:] {
		begins(t, s.Client(t).Do("CLUSTER", "FAILOVER", "TAKEOVER"), "OK")
		if c := s.Client(t); !strings.HasPrefix(fmt.Sprint(c.Do("GET", "k")), "MOVED") {
			begins(t, c.Do("SET", "k", "v"), "NOREPLICAS")
		}
	}
	if waited := time.Since(began); waited < 2*time.Second {
		t.Errorf("the write has waited for %v", waited)
	}
}

// TestShutdownHandsSlotsOver shuts down a primary that owns slots: SHUTDOWN SAFE refuses, and SHUTDOWN FAILOVER picks a
// successor. The primary reads that command together with an acknowledgement of its replica, which must not keep the
// replica from hearing of the choice.
func TestShutdownHandsSlotsOver(t *testing.T) {
	t.Parallel()
	servers, addrs := createCluster(t, "--io-threads", "1", "--repl-ping-replica-period", "3600")
	primary := testenv.Connect(t, addrs[0])
	if v := primary.Do("SHUTDOWN", "SAFE"); !isError(v, "ERR Errors trying to SHUTDOWN") {
		t.Fatalf("SHUTDOWN SAFE: %#v", v)
	}
	primary.Do("SET", "b", "kept") // slot 3300
	if v := primary.Do("WAIT", 1, 0); v != int64(1) {
		t.Fatalf("WAIT: %#v", v)
	}
	var replicas []*testenv.Client
	for _, addr := range addrs[3:] {
		replicas = append(replicas, testenv.Connect(t, addr))
	}
	primary.Do("PING") // The server reads first from the socket that was ready first, which must not be the replica's.
	must(t, syscall.Kill(servers[0].PID(), syscall.SIGSTOP))
	must(t, unix.Waitid(unix.P_PID, servers[0].PID(), new(unix.Siginfo), unix.WSTOPPED, nil))
	must(t, primary.Send(testenv.AppendCommand(nil, "SHUTDOWN", "NOSAVE", "FAILOVER")))
	for _, c := range replicas {
		testenv.Eventually(t, deadline, "a replica's periodic acknowledgement has been due", func() bool {
			silentFor, _ := strconv.Atoi(testenv.Info(t, c, "master_last_io_seconds_ago"))
			return silentFor >= 2
		})
	}
	must(t, syscall.Kill(servers[0].PID(), syscall.SIGCONT))
	servers[0].Wait(t)
	testenv.Holds(t, "a replica serves the key", "kept", func() (reply any) {
		for _, c := range replicas {
			if reply = c.Do("GET", "b"); !isError(reply, "") {
				break
			}
		}
		return reply
	})
	for _, s := range servers[3:] {
		if strings.Contains(s.Log(), "primary request accepted") {
			return
		}
	}
	t.Error("no replica was asked to take over")
}

// TestReshardingLosesNoWrite moves slots while a cluster client increments counters in every shard.
func TestReshardingLosesNoWrite(t *testing.T) {
	const keys, slotsMoved = 2000, 100
	_, addrs := createCluster(t)
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addrs[0]}, MaxRedirects: 100, ReadTimeout: deadline})
	t.Cleanup(func() { c.Close() })
	countAll := func() error {
		_, err := c.Pipelined(t.Context(), func(p redis.Pipeliner) error {
			for i := range keys {
				p.Incr(t.Context(), fmt.Sprint("k", i))
			}
			return nil
		})
		return err
	}
	must(t, countAll())
	source, target := testenv.Connect(t, addrs[0]), testenv.Connect(t, addrs[1])
	before := target.Do("DBSIZE").(int64)

	rounds, done := 1, make(chan error, 1)
	moving, stop := context.WithCancel(t.Context())
	defer stop()
	go func() {
		var err error
		for ; err == nil && moving.Err() == nil; rounds++ {
			err = countAll()
		}
		done <- err
	}()
	runCLI(t, "--cluster", "reshard", addrs[0], "--cluster-from", source.Do("CLUSTER", "MYID").(string),
		"--cluster-to", target.Do("CLUSTER", "MYID").(string), "--cluster-slots", fmt.Sprint(slotsMoved), "--cluster-yes")
	stop()
	must(t, <-done)

	if after := target.Do("DBSIZE").(int64); after <= before {
		t.Errorf("the target had %d keys and has %d", before, after)
	}
	for i := range keys {
		stays(t, c.Get(t.Context(), fmt.Sprint("k", i)), fmt.Sprint(rounds))
	}
	host, port, _ := strings.Cut(addrs[5], ":")
	if got := strings.TrimSpace(runCLI(t, "-c", "-h", host, "-p", port, "GET", "k0")); got != fmt.Sprint(rounds) {
		testenv.Lost(t, "valkey-cli -c finds %q after %d rounds", got, rounds)
	}
}
