//go:build e2e

package ha_test

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"valkey/frontend/resp"
	"valkey/testenv"
	"valkey/testenv/ha"
)

// serveEach listens on a new port, and calls handle for each connection. All are closed when the test ends.
func serveEach(t *testing.T, handle func(net.Conn)) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			context.AfterFunc(t.Context(), func() { c.Close() })
			go handle(c)
		}
	}()
	return l.Addr().String()
}

// forgetfulProxy forwards to a server, but never the end of a connection. Raising up or down makes the present
// connections discard that direction. While dropsLarge is set, so does a packet's worth of bytes. While outage is
// locked, all bytes are delayed.
type forgetfulProxy struct {
	up, down   atomic.Int64
	dropsLarge atomic.Bool
	outage     sync.RWMutex
}

const packetBytes = 1500

func (p *forgetfulProxy) start(t *testing.T, server string) (address string) {
	t.Helper()
	forward := func(to, from net.Conn, era *atomic.Int64) {
		born, buf := era.Load(), make([]byte, 64<<10)
		for n, err := from.Read(buf); err == nil; n, err = from.Read(buf) {
			if n >= packetBytes && p.dropsLarge.Load() {
				born = -1
			}
			p.outage.RLock()
			if era.Load() == born {
				_, _ = to.Write(buf[:n]) // A failure is one more silence.
			}
			p.outage.RUnlock()
		}
	}
	return serveEach(t, func(near net.Conn) {
		far, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		context.AfterFunc(t.Context(), func() { far.Close() })
		go forward(near, far, &p.down)
		forward(far, near, &p.up)
	})
}

// frontBehind starts a front port whose only sentinel is a fake that names address.
func frontBehind(t *testing.T, address string) *ha.Node {
	t.Helper()
	host, port, _ := net.SplitHostPort(address)
	sentinel := serveEach(t, func(c net.Conn) {
		in := resp.NewReader(c)
		for v, err := in.Read(); err == nil; v, err = in.Read() {
			reply := []string{host, port}
			if v.Elems[1].Str == "MASTER" {
				reply = []string{"down-after-milliseconds", "60000", "recover-within-milliseconds", "800"}
			}
			_, _ = c.Write(resp.AppendCommand(nil, reply...)) // The next read shows a failure.
		}
	})
	front := startFront(t, "", "--keep-sessions", "--name", ha.Name, "--sentinels", sentinel)
	says(t, front, "PONG", "PING")
	return front
}

func TestSessionsOutlastAProxyThatStopsForwarding(t *testing.T) {
	t.Parallel()
	fleet := ha.Start(t, ha.Options{Strict: true, Lines: "io-threads 2\n"})
	primary := fleet.Settle(t)
	var proxy forgetfulProxy
	f := keptFleet{fleet, t, frontBehind(t, proxy.start(t, primary.Addr))}
	counter, subscriber, worker := f.connect("PING => PONG"), f.connect("SUBSCRIBE c => c"), f.connect("BLPOP q 0")
	for i, direction := range []*atomic.Int64{&proxy.up, &proxy.down, &proxy.up} {
		direction.Add(1)
		counter.play(fmt.Sprint("INCR n => ", i+1))
		says(t, primary, "<nil>", "PUBLISH", "c", fmt.Sprint("message", i))
		subscriber.play(fmt.Sprint("=> message", i))
	}
	counter.play("RPUSH q job => 1")
	worker.play("=> job")
}

func TestDeadLinkKeepsNoClientThatHasLeft(t *testing.T) {
	t.Parallel()
	server := &ha.Node{Name: "server", Addr: testenv.Start(t).Addr}
	var proxy forgetfulProxy
	worker := keptFleet{t: t, front: frontBehind(t, proxy.start(t, server.Addr))}.connect("BLPOP q 0")
	says(t, server, "blocked_clients:1", "INFO", "clients")
	proxy.up.Add(1)
	proxy.down.Add(1)
	worker.Close()
	says(t, server, "\nblocked_clients:0", "INFO", "clients")
}

func TestAbandonedWriteDoesNotRunAfterAnOutage(t *testing.T) {
	t.Parallel()
	server := &ha.Node{Name: "server", Addr: testenv.Start(t).Addr}
	var proxy forgetfulProxy
	f := keptFleet{t: t, front: frontBehind(t, proxy.start(t, server.Addr))}
	leaver, stayer := f.connect("PING => PONG"), f.connect("PING => PONG")
	proxy.outage.Lock()
	leaver.play("SET state pending")
	stayer.play("INCR n")
	says(t, server, "absent_clients:2", "INFO", "clients")
	leaver.Close() // It has waited for a second.
	says(t, server, "OK", "SET", "state", "paid")
	proxy.outage.Unlock()
	stayer.play("=> 1", "GET state => paid")
}

// Without strict mode no session has a recovery point, so each continues only if its stream migrates.
func TestLargePacketStallsOnlyItsOwnSession(t *testing.T) {
	t.Parallel()
	value := strings.Repeat("x", 10*packetBytes)
	for request, reply := range map[string]string{"APPEND other " + value: fmt.Sprint(len(value)), "GET large": value} {
		server := &ha.Node{Name: "server", Addr: testenv.Start(t).Addr}
		says(t, server, "OK", "SET", "large", value)
		var proxy forgetfulProxy
		f := keptFleet{t: t, front: frontBehind(t, proxy.start(t, server.Addr))}
		large, counter := f.connect("PING => PONG"), f.connect("PING => PONG")
		subscriber, worker := f.connect("SUBSCRIBE c => c"), f.connect("PING => PONG", "BLPOP q 0")
		proxy.dropsLarge.Store(true)
		large.play(request)
		for n := 1; linksOf(t, server) < 4; n++ {
			counter.play(fmt.Sprint("INCR n => ", n))
		}
		f.connect("RPUSH q job => 1", "PUBLISH c news => 1")
		worker.play("=> job")
		subscriber.play("=> news")
		proxy.dropsLarge.Store(false)
		large.play("=> " + reply)
	}
}

// linksOf counts the sockets on which a server has kept sessions.
func linksOf(t *testing.T, server *ha.Node) int {
	t.Helper()
	list, err := ha.Ask(server, testenv.Patience, "CLIENT", "LIST")
	if err != nil {
		t.Fatal(err)
	}
	sockets := map[string]bool{}
	for _, match := range regexp.MustCompile(` fd=(\d+) .* origin=`).FindAllStringSubmatch(fmt.Sprint(list), -1) {
		sockets[match[1]] = true
	}
	return len(sockets)
}
