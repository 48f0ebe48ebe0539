//go:build e2e

package e2e

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// TestClientsCannotFillTheContainer checks that clients that would make the server buffer several times its memory
// limit get an error or are closed, and that the server keeps running with its data.
func TestClientsCannotFillTheContainer(t *testing.T) {
	const limit = 48 << 20
	megabyte := strings.Repeat("v", 1<<20)
	// repeat returns total/each copies of a request. The argument each is the size in bytes of one request, or of its
	// reply.
	repeat := func(total, each int, args ...any) []byte {
		return bytes.Repeat(testenv.AppendCommand(nil, args...), total/each)
	}
	type load struct {
		clients int
		send    func(w workload, i int) []byte
	}
	for name, l := range map[string]load{
		"a transaction": {1, func(workload, int) []byte {
			return append(testenv.AppendCommand(nil, "MULTI"), repeat(2*limit, 1000, "SET", "k", megabyte[:1000])...)
		}},
		"blocked clients": {400, func(_ workload, i int) []byte {
			return testenv.AppendCommand(nil, "BLPOP", strconv.Itoa(i)+megabyte[:200_000], 0)
		}},
		"overwritten values": {40, func(w workload, _ int) []byte {
			w.ok("SET", "big", strings.Repeat(megabyte, 2))
			return repeat(8, 1, "GET", "big")
		}},
		"unread replies": {10, func(workload, int) []byte { return repeat(limit, 10_000, "GET", "value") }},
		"a request":      {1, func(workload, int) []byte { return repeat(1, 1, "ECHO", strings.Repeat(megabyte, 96)) }},
		"a request that outgrows its first argument": {1, func(workload, int) []byte {
			return repeat(1, 1, "MSET", "a", strings.Repeat(megabyte, 28), "b", strings.Repeat(megabyte, 28))
		}},
		"a reply after an announced length": {1, func(w workload, _ int) []byte {
			w.c.Do("SADD", "set", megabyte[:3000])
			c := w.server.Client(w.t)
			must(w.t, c.Send([]byte("*2\r\n$4\r\nECHO\r\n$400000000\r\n"+megabyte)))
			awaitReply(w.t, w.c, "qbuf=1048576 ", "CLIENT", "LIST")
			c.Close()
			awaitReply(w.t, w.c, "connected_clients:2", "INFO", "clients")
			return repeat(1, 1, "SRANDMEMBER", "set", -100_000)
		}},
		"torn requests": {400, func(workload, int) []byte {
			return testenv.AppendCommand(nil, "ECHO", megabyte[:200_001])[:200_000]
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := testenv.Start(t)
			w := workload{t, s, s.Client(t)}
			if s.LimitMemory(t, limit) != "cgroup" {
				t.Skip("no memory cgroup can be made here")
			}
			w.ok("SET", "value", megabyte[:10_000])
			for i := range l.clients {
				c := s.Client(t)
				_ = c.Send(l.send(w, i)) // The server may close the connection.
			}
			testenv.Eventually(t, time.Minute, "a client is refused or closed", func() bool {
				return testenv.Info(t, w.c, "evicted_clients") != "0" || testenv.Info(t, w.c, "total_error_replies") != "0"
			})
			if got := w.c.Do("STRLEN", "value"); got != int64(10_000) {
				testenv.Lost(t, "the value has %v bytes", got)
			}
		})
	}
}
