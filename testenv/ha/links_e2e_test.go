//go:build e2e

package ha_test

import (
	"bytes"
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// field returns a field of a session's row in CLIENT LIST.
func (c talk) field(name string) string {
	c.t.Helper()
	row := fmt.Sprint(c.Do("CLIENT", "INFO"))
	found := regexp.MustCompile(" " + name + `=(\S+)`).FindStringSubmatch(row)
	if found == nil {
		c.t.Fatalf("no %s in %s", name, row)
	}
	return found[1]
}

func TestSessionsOfALinkAreClientsOfTheirOwn(t *testing.T) {
	t.Parallel()
	f := startKept(t, false, "io-threads 2\nslowlog-log-slower-than 0\nslowlog-max-len 10000\n")
	var all []talk
	sockets := map[string]bool{}
	for range 6 {
		c := f.connect()
		all = append(all, c)
		sockets[c.field("fd")] = true
	}
	if len(sockets) != 2 {
		t.Errorf("the sessions of a server with two loops use the sockets %v", sockets)
	}
	operator, victim, neighbor := all[0], all[1], all[3]

	origin := neighbor.Conn().LocalAddr().String()
	if got := neighbor.field("origin"); got != origin {
		t.Errorf("the client at %s is shown as %s", origin, got)
	}
	neighbor.play("CLIENT SETNAME me => OK", "AUTH app wrong => WRONGPASS")
	operator.play("ACL LOG => origin="+origin, "SLOWLOG GET -1 WITHORIGIN => me "+origin+"]", "SLOWLOG GET -1 => me]")

	victim.play("AUTH app secret => OK", "SELECT 3 => OK")
	neighbor.play("ACL WHOAMI => default", "CLIENT INFO => db=0")
	operator.play("CONFIG RESETSTAT => OK", "CLIENT KILL ADDR "+victim.field("addr")+" => 1")
	victim.play("=> CLOSED")
	neighbor.play("PING => PONG")
	if stats := fmt.Sprint(operator.Do("INFO", "commandstats")); strings.Contains(stats, "cmdstat_select") {
		t.Error("the front port has tried to resume the session that was killed")
	}

	stalled := all[2]
	operator.play("SETRANGE large 1000000 x => 1000001", "CONFIG SET client-output-buffer-limit 'normal 8mb 0 0' => OK")
	stalled.play(strings.Repeat("GET large\r\n", 100) + "PING")
	says(t, f.front, "client_output_buffer_limit_disconnections:1\r", "INFO", "stats")
	testenv.Eventually(t, testenv.Patience, "the front port has closed the clients that were dropped", func() bool {
		_, metrics := ha.Get(f.front.URL("/metrics"))
		return strings.Contains(metrics, "front_clients 4\n")
	})

	operator.play("CONFIG SET maxclients 4 => OK")
	f.connect("PING => max number of clients")
	operator.play("CONFIG SET maxclients 1000 => OK")

	// A client that times out sends its command again, so the abandoned attempt must not run.
	operator.play("CLIENT PAUSE 60000 WRITE => OK")
	impatient := f.connect("PING => PONG", "INCR abandoned")
	says(t, f.front, "cmd=incr", "CLIENT", "LIST")
	isPaused := func() bool { return strings.Contains(fmt.Sprint(operator.Do("CLIENT", "LIST")), "cmd=incr") }
	timeout := time.Now().Add(100 * time.Millisecond)
	testenv.Eventually(t, testenv.Patience, "the client times out", func() bool { return time.Now().After(timeout) })
	impatient.Close()
	testenv.Eventually(t, testenv.Patience, "the command is dropped", func() bool { return !isPaused() })
	operator.play("CLIENT UNPAUSE => OK", "EXISTS abandoned => 0")

	// PSYNC must work through the front port too. A replication stream is not made of RESP replies, and the server sends
	// it by a different path.
	replica := f.connect("SET before snapshot => OK", "PSYNC ? -1").Conn()
	awaitBytes(t, replica, "snapshot")
	operator.play("SET after streamed => OK")
	awaitBytes(t, replica, "streamed")
}

// awaitBytes reads from c until text has arrived.
func awaitBytes(t *testing.T, c net.Conn, text string) {
	t.Helper()
	_ = c.SetReadDeadline(time.Now().Add(testenv.Patience)) // If this fails, the read fails too.
	var got []byte
	for buf := make([]byte, 4096); !bytes.Contains(got, []byte(text)); {
		n, err := c.Read(buf)
		got = append(got, buf[:n]...)
		if err != nil {
			t.Fatalf("%q has not come in %q: %v", text, got, err)
		}
	}
}
