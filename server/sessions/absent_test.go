package sessions_test

import (
	"bufio"
	"io"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/frontend/absence"
	"valkey/frontend/netloop"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// expectPings tells the server after what silence the session's link is cut off.
func (k *kept) expectPings(within time.Duration) {
	s := k.stream
	s.outbox.Ping(mux.Ping{Name: 7, Period: time.Hour, Unreachable: within})
	n, err := s.conn.Write(s.outbox.Next(mux.InitialWindow))
	must(k.t, err)
	s.outbox.Sent(n)
}

// awaitAbsent lets virtual time pass until so many sessions are absent.
func (n *node) awaitAbsent(want int) {
	n.t.Helper()
	n.await(strconv.Itoa(want)+" sessions are absent", func() bool {
		if n.Engine.Front.AbsentClients() != want {
			n.Sleep(time.Millisecond)
		}
		return n.Engine.Front.AbsentClients() == want
	})
}

func (n *node) silence(all ...*kept) {
	n.t.Helper()
	for _, k := range all {
		k.expectPings(time.Millisecond)
	}
	n.awaitAbsent(len(all))
}

// direct is a client that is connected to the server itself.
type direct struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

func (n *node) direct() direct {
	conn := n.dial()
	return direct{n.t, conn, bufio.NewReader(conn)}
}

// do returns a reply of one line, or the text of a bulk string.
func (d direct) do(args ...string) string {
	d.t.Helper()
	_, err := d.conn.Write(resp.AppendCommand(nil, args...))
	must(d.t, err)
	line, err := d.in.ReadString('\n')
	must(d.t, err)
	if line[0] != '$' {
		return line
	}
	length, err := strconv.Atoi(strings.TrimSpace(line[1:]))
	must(d.t, err)
	text := make([]byte, length+len("\r\n"))
	_, err = io.ReadFull(d.in, text)
	must(d.t, err)
	return string(text)
}

// sees checks fields of INFO, each given as name:value.
func (d direct) sees(fields ...string) {
	d.t.Helper()
	info := d.do("INFO", "clients", "stats")
	for _, field := range fields {
		says(d.t, info, "\n"+field+"\r")
	}
}

func (n *node) subscribe(channel string) *kept {
	k := n.connect()
	k.send("SUBSCRIBE " + channel).gets("*3 $9 subscribe $1 " + channel + " :1")
	return k
}

// fill stores 100 keys, and then sets a maxmemory that leaves spareBytes.
func (n *node) fill(d direct, policy string, spareBytes uint64) {
	for i := range 100 {
		d.do("SET", strconv.Itoa(i), strings.Repeat("v", 10_000))
	}
	says(n.t, d.do("CONFIG", "SET", "maxmemory-policy", policy, "client-output-buffer-limit", "pubsub 0 0 0"), "OK")
	n.batch(func() { n.Config.Maxmemory = n.Engine.Memory.Used() - n.Engine.Memory.NotEvictable() + spareBytes })
}

func TestIdleAbsentSessionGivesUpItsPlace(t *testing.T) {
	n := newNode(t).serve()
	d := n.direct()
	subscriber, idle := n.subscribe("c"), n.connect()
	d.do("PING")
	n.batch(func() { n.Config.Maxclients = int64(n.Engine.Front.Clients.Len()) })
	idle.send("INCR n") // The front port has not read the reply when it falls silent.
	n.awaitCommand("incr")
	n.pass(2 * absence.InFlightMax)
	n.silence(subscriber, idle)

	probe := n.dial()
	says(t, ask(probe, "QUIT\r\n"), "+OK")
	_, _ = io.ReadAll(probe) // It only waits for the end.
	n.await("the probe has left", func() bool { return n.Engine.Front.Clients.Len() == 3 })
	n.pass(2 * absence.Grace)
	d.sees("absent_clients:2", "evicted_absent_clients:0")

	says(t, ask(n.dial(), "PING\r\n"), "+PONG")
	n.pass(2 * absence.Grace)
	n.awaitAbsent(1)
	d.sees("evicted_absent_clients:1", "pubsub_clients:1", "connected_clients:3")

	// The session that has given way recovers, and its request has run once.
	n.await("the empty link is closed", func() bool {
		return n.Engine.Front.Clients.First().Link.(*netloop.Conn).Loop().EmptyLinks() == 0
	})
	says(t, idle.moveTo(n), keep.OK)
	idle.send("INCR n").gets(":1 :2")
	says(t, ask(n.dial(), "PING\r\n"), session.ErrMaxClients)

	// The subscriber stays on top of the limit, since its recovery would cost a copy of its messages.
	n.pass(2 * absence.Grace)
	d.sees("evicted_absent_clients:1", "absent_clients:1", "pubsub_clients:1")
}

func TestReturningSessionsLeaveTheReserveFree(t *testing.T) {
	n := newNode(t).serve()
	subscriber := n.subscribe("c")
	n.silence(subscriber)
	d := n.direct()
	says(t, d.do("CONFIG", "SET", "priority-subnets", "192.0.2.1", "maxclients-reserved", "1"), "OK")
	n.batch(func() { n.Config.Maxclients = 2 })
	subscriber.expectPings(time.Hour)
	n.awaitAbsent(0)
	n.batch(func() {
		if f := &n.Engine.Front; f.Clients.Len() != 2 || !f.HasRoom(true, 0) || f.HasRoom(false, 0) {
			t.Errorf("with %d clients, the reserve is not for priority clients alone", f.Clients.Len())
		}
	})
}

func TestSubscribersOfEarlierLossesKeepNoClientOut(t *testing.T) {
	n := newNode(t).serve()
	d := n.direct()
	n.silence(n.subscribe("a"))
	n.pass(time.Second)
	for _, channel := range []string{"b", "c", "d"} {
		n.subscribe(channel).expectPings(time.Millisecond)
	}
	n.awaitAbsent(4)
	n.batch(func() { n.Config.Maxclients = 3 })
	says(t, n.direct().do("PING"), "+PONG")
	n.pass(2 * absence.Grace)
	n.awaitAbsent(3)
	says(t, d.do("PUBLISH", "a", "m"), ":0")
	says(t, n.direct().do("PING"), "+PONG")
}

func TestAbsentSessionKeepsAJobThatIsOnItsWay(t *testing.T) {
	for _, c := range []struct {
		isStrict bool
		rest     time.Duration
		evicted  string
	}{{false, 0, "0"}, {true, 0, "0"}, {false, 2 * absence.InFlightMax, "1"}} {
		n, worker := newNode(t), &kept{t: t}
		if c.isStrict {
			worker = n.serve().connect()
		} else {
			n.Config.MinSyncReplicas = 0
			says(t, worker.greet(n.serve(), keep.New, keep.Terms{}), keep.OK)
		}
		d := n.direct()
		d.do("RPUSH", "q", "job")
		worker.send("LPOP q").gets("$3 job") // The server cannot know that it has arrived.
		d.do("PING")
		n.batch(func() { n.Config.Maxclients = int64(n.Engine.Front.Clients.Len()) })
		n.pass(c.rest)
		worker.expectPings(time.Millisecond)
		n.await("the worker is absent", func() bool { // No virtual time may pass meanwhile.
			n.Engine.Front.ReviewAbsence()
			return n.Engine.Front.AbsentClients() == 1
		})
		says(t, n.direct().do("PING"), "+PONG")
		n.pass(2 * absence.Grace)
		n.batch(n.Engine.Front.ReviewAbsence)
		d.sees("evicted_absent_clients:" + c.evicted)
	}
}

func TestAbsentSubscribersCostNoKeyAndNoWrite(t *testing.T) {
	for _, policy := range []string{"allkeys-lru", "noeviction"} {
		for _, messageBytes := range []int{10_000, 500_000} { // The long one is shared, and not copied.
			n := newNode(t)
			n.Config.MinStringSizeAvoidCopyReply, n.Config.ReplBacklogSize = 100_000, 16<<10
			d := n.serve().direct()
			flooded, quiet := n.subscribe("c"), n.subscribe("d")
			n.fill(d, policy, 3<<20)
			n.silence(flooded, quiet)
			for d.do("PUBLISH", "c", strings.Repeat("m", messageBytes)) != ":0\r\n" {
				says(t, d.do("SET", "k", "v"), "OK")
			}
			d.sees("evicted_keys:0", "evicted_absent_clients:1", "absent_clients:1")
			says(t, flooded.moveTo(n), keep.ErrUnproven) // Its recovery would bring the messages back.
		}
	}
}

func TestAbsentSubscriberOutlastsAFullCache(t *testing.T) {
	n := newNode(t).serve()
	d, k := n.direct(), n.subscribe("c")
	n.fill(d, "allkeys-lru", 0)
	n.silence(k)
	for i := range 100 {
		d.do("SET", "new"+strconv.Itoa(i), strings.Repeat("v", 10_000))
		d.do("PUBLISH", "c", "m")
	}
	k.expectPings(time.Hour)
	n.awaitAbsent(0)
	k.gets(strings.Repeat("*3 $7 message $1 c $1 m ", 100))
	n.batch(func() {
		if s := n.Engine.Stats; s.EvictedKeys == 0 || s.EvictedAbsent > 0 || n.Engine.Front.AbsentBytes() != 0 {
			t.Errorf("%d keys and %d sessions are evicted", s.EvictedKeys, s.EvictedAbsent)
		}
	})
}

func TestClientListShowsAbsence(t *testing.T) {
	n := newNode(t).serve()
	d, k := n.direct(), n.subscribe("c")
	n.silence(k)
	for range 20 {
		n.pass(time.Second)
		d.do("PUBLISH", "c", "m")
		k.gets("*3 $7 message $1 c $1 m")
	}
	list := d.do("CLIENT", "LIST", "TYPE", "pubsub")
	if !regexp.MustCompile(` idle=\d\d+ flags=P .* absent=\d\d+`).MatchString(list) {
		t.Errorf("the absent subscriber is shown as %s", list)
	}
	k.expectPings(time.Hour)
	n.awaitAbsent(0)
	if list = d.do("CLIENT", "LIST"); strings.Contains(list, "absent") {
		t.Errorf("after its return it is shown as %s", list)
	}
}

func TestSessionIsNoLongerSilentWhenItsRequestRuns(t *testing.T) {
	n := newNode(t).serve()
	k := n.connect()
	k.send("INCR n").gets(":1")
	n.silence(k)
	var link *netloop.Conn
	n.batch(func() {
		for c := range n.Engine.Front.Clients.All {
			link, _ = c.Link.(*netloop.Conn)
		}
	})
	if !link.IsSilent() {
		t.Fatal("an absent session is not silent")
	}
	k.expectPings(time.Hour)
	k.send("INCR n").gets(":2")
	if link.IsSilent() {
		t.Error("it is still silent, and could be closed for its reply")
	}
}

func TestTimeoutClosesNoAbsentSession(t *testing.T) {
	for _, isStrict := range []bool{true, false} {
		n := newNode(t)
		k := &kept{t: t}
		if isStrict {
			k = n.serve().connect()
		} else {
			n.Config.MinSyncReplicas = 0
			says(t, k.greet(n.serve(), keep.New, keep.Terms{}), keep.OK)
		}
		k.send("INCR n")
		n.awaitCommand("incr")
		n.silence(k)
		n.batch(func() {
			n.Config.Timeout = 10
			n.Sleep(time.Minute)
		})
		n.batch(func() { n.Engine.Front.ClientsCron(1) })
		k.expectPings(time.Hour)
		n.awaitAbsent(0)
		n.batch(func() { n.Engine.Front.ClientsCron(1) })
		k.send("INCR n").gets(":1 :2")
	}
}

func TestOutageIsNoIdleTimeIfEvictionIsOff(t *testing.T) {
	n := newNode(t).serve()
	k := n.connect()
	k.send("INCR n").gets(":1")
	n.silence(k)
	n.batch(func() { n.Config.EvictAbsentClients = false })
	n.awaitAbsent(0)
	n.batch(func() {
		n.Config.Timeout = 10
		n.Sleep(time.Minute)
	})
	n.batch(func() { n.Engine.Front.ClientsCron(1) })
	k.expectPings(time.Hour)
	n.await("the link is back", func() bool { return !n.hasCutOffClient() })
	n.batch(func() { n.Engine.Front.ClientsCron(1) })
	k.send("INCR n").gets(":2")
}

func (n *node) hasCutOffClient() bool {
	return slices.ContainsFunc(slices.Collect(n.Engine.Front.Clients.All), (*session.Client).IsCutOff)
}

func TestSilentSessionKeepsItsPlaceIfEvictionIsOff(t *testing.T) {
	n := newNode(t).serve()
	d := n.direct()
	n.silence(n.subscribe("c"))
	says(t, d.do("CONFIG", "SET", "evict-absent-clients", "no"), "OK")
	n.awaitAbsent(0)
	n.batch(func() { n.Config.Maxclients = int64(n.Engine.Front.Clients.Len()) })
	says(t, ask(n.dial(), "PING\r\n"), session.ErrMaxClients)
	n.pass(2 * absence.Grace)
	d.sees("evicted_absent_clients:0", "pubsub_clients:1")
}

func TestAbsentSessionKeepsALargeRequestInAFullCache(t *testing.T) {
	const requestBytes = 8 << 20
	n := newNode(t).serve()
	d, writer := n.direct(), n.connect()
	writer.send("PING").gets("+PONG")
	request := resp.AppendCommand(nil, "SET", "k", strings.Repeat("v", requestBytes))
	writer.stream.write(request[:requestBytes])
	n.await("most of the request has arrived", func() bool {
		return slices.ContainsFunc(slices.Collect(n.Engine.Front.Clients.All), func(c *session.Client) bool {
			used, _ := c.Link.QueryBuffer()
			return used > requestBytes*3/4
		})
	})
	n.silence(writer)
	n.fill(d, "allkeys-lru", 100_000)
	n.pass(2 * absence.Grace)
	d.sees("absent_clients:1", "evicted_absent_clients:0", "evicted_keys:0")
}
