//go:build e2e

package e2e

import (
	"strconv"
	"strings"
	"testing"

	"valkey/testenv"
)

// figure reads a numeric field of INFO.
func figure(t *testing.T, c *testenv.Client, field string) float64 {
	t.Helper()
	_, rest, _ := strings.Cut(c.Do("INFO", "everything").(string), "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	n, err := strconv.ParseFloat(value, 64)
	must(t, err)
	return n
}

// TestThreadCounters checks that the I/O thread counters count the work of all loops but the first, since the last
// reset.
func TestThreadCounters(t *testing.T) {
	t.Parallel()
	const rounds = 50
	for _, threads := range []string{"1", "2"} {
		s := testenv.Start(t, "--io-threads", threads)
		clients := []*testenv.Client{s.Client(t), s.Client(t)} // one for each loop
		for range rounds {
			for _, c := range clients {
				c.Pipeline([]any{"SET", "a", "v"}, []any{"GET", "b"})
			}
		}
		c := clients[0]
		fields := []string{"reads_processed", "writes_processed", "poll_processed", "total_prefetch_batches",
			"total_prefetch_entries"}
		for _, field := range fields {
			if n := figure(t, c, "io_threaded_"+field); threads == "1" && n != 0 || threads == "2" && n < rounds-1 {
				t.Errorf("with %s threads, %s is %v", threads, field, n)
			}
		}
		if all, other := figure(t, c, "total_reads_processed"), figure(t, c, "io_threaded_reads_processed"); other >= all {
			t.Errorf("%v of %v reads are counted as another thread's", other, all)
		}
		c.Do("CONFIG", "RESETSTAT")
		for _, field := range fields[:2] {
			if n := figure(t, c, "io_threaded_"+field); n >= rounds-1 {
				t.Errorf("after a reset, %s is %v", field, n)
			}
		}
	}
}

func TestReplicationRates(t *testing.T) {
	t.Parallel()
	primary, replica := testenv.Start(t, "--repl-diskless-sync-delay", "0").Client(t), testenv.Start(t)
	c := replica.Client(t)
	testenv.Follow(t, c, primary.Conn().RemoteAddr().String())
	testenv.Linked(t, c)
	testenv.Eventually(t, deadline, "both ends see the stream flow", func() bool {
		primary.Do("SET", "key", strings.Repeat("v", 100<<10))
		return figure(t, primary, "instantaneous_output_repl_kbps") > 10 && figure(t, c, "instantaneous_input_repl_kbps") > 10
	})
	if n := figure(t, primary, "instantaneous_input_repl_kbps"); n != 0 {
		t.Errorf("the primary receives %v KB/s of replication", n)
	}
}

func TestHandshakesAndPayloadsAreCounted(t *testing.T) {
	t.Parallel()
	s := startSecured(t, "--repl-diskless-sync-delay", "0")
	replica := &secured{Authority: s.Authority}
	replica.start(t, "--tls-replication", "yes")
	testenv.Follow(t, replica.admin, s.addr)
	testenv.Linked(t, replica.admin)
	c := s.admin
	c.Do("RPUSH", "list", "a")
	c.Do("RESTORE", "copy", 0, c.Do("DUMP", "list"))
	for _, field := range []string{"io_threaded_accept_processed", "dump_payload_sanitizations"} {
		if n := figure(t, c, field); n < 1 {
			t.Errorf("%s is %v", field, n)
		}
	}
}
