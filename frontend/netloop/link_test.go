package netloop

import (
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/mux"
)

// frontPort plays the proxy's end of a link, a socket that multiplexes many client connections.
type frontPort struct {
	*client
	frames  mux.Decoder
	streams map[uint32]*farStream
	// challenge is the number of the last one.
	challenge uint32
}

type farStream struct {
	got    []byte
	credit int
	// endBy is the kind of frame that ended the stream, or 0 while it is open.
	endBy mux.Kind
}

func dialLink(t testing.TB, s *Server, number int) *frontPort {
	t.Helper()
	c := dial(t, s)
	c.send(fmt.Sprintf("SHARE %d\r\n", number))
	c.expect("+OK")
	return &frontPort{client: c, streams: map[uint32]*farStream{}}
}

func frameOf(kind mux.Kind, id uint32, value int, body string) string {
	head := binary.BigEndian.AppendUint32([]byte{byte(kind)}, id)
	return string(binary.BigEndian.AppendUint32(head, uint32(value))) + body
}

func openFrame(id uint32) string {
	ip := netip.MustParseAddr("192.0.2.1").As16()
	return frameOf(mux.KindOpen, id, len(ip)+2, string(ip[:])+"\x00\x07")
}

func dataFrame(id uint32, text string) string { return frameOf(mux.KindData, id, len(text), text) }

func (p *frontPort) open(ids ...uint32) {
	for _, id := range ids {
		p.streams[id] = &farStream{credit: mux.InitialWindow}
		p.send(openFrame(id))
	}
}

// offer sends as much of a text as the stream has credit for, and returns that length.
func (p *frontPort) offer(id uint32, text string) int {
	n := min(len(text), p.streams[id].credit)
	if n > 0 {
		p.streams[id].credit -= n
		p.send(dataFrame(id, text[:n]))
	}
	return n
}

// await reads frames until done returns true.
func (p *frontPort) await(done func() bool) {
	p.t.Helper()
	buf := make([]byte, 64<<10)
	for !done() {
		n, err := p.in.Read(buf)
		for piece := buf[:n]; len(piece) > 0 && err == nil; {
			var f *mux.Frame
			switch f, piece, err = p.frames.Next(piece); {
			case f == nil:
			case f.Kind == mux.KindData:
				p.streams[f.Stream].got = append(p.streams[f.Stream].got, f.Bytes...)
			case f.Kind == mux.KindChallenge:
				p.challenge = f.Value
			case f.Kind == mux.KindCredit:
				p.streams[f.Stream].credit += int(f.Value)
			default:
				p.streams[f.Stream].endBy = f.Kind
			}
		}
		if err != nil {
			p.t.Fatal(err)
		}
	}
}

// ask sends request on stream id, and expects the reply want.
func (p *frontPort) ask(id uint32, request, want string) {
	p.t.Helper()
	s := p.streams[id]
	p.offer(id, request)
	p.await(func() bool { return len(s.got) >= len(want) || s.endBy != 0 })
	if string(s.got) != want {
		p.t.Fatalf("stream %d has got %.100q, want %.100q", id, s.got, want)
	}
	s.got = nil
}

func (p *frontPort) awaitEnd(id uint32, want mux.Kind) {
	p.t.Helper()
	s := p.streams[id]
	p.await(func() bool { return s.endBy != 0 })
	if s.endBy != want {
		p.t.Fatalf("stream %d has ended by %c, want %c", id, s.endBy, want)
	}
}

func TestStreamsAreConnectionsOfTheirOwn(t *testing.T) {
	h := &echo{}
	p := dialLink(t, start(t, Config{}, h), 0)
	p.open(1, 2, 3)
	p.offer(1, "ECHO to")
	p.ask(2, "HOLD\r\nPING\r\n", "+OK\r\n")
	p.ask(1, "rn\r\n", "$4\r\ntorn\r\n")
	addresses := map[string]bool{}
	h.mu.Lock()
	for c := range h.mu.open {
		addresses[c.Remote()] = true
		if !strings.HasPrefix(c.Remote(), "127.0.0.1:") || c.Origin().String() != "192.0.2.1:7" {
			t.Errorf("a stream is at %s, from %s", c.Remote(), c.Origin())
		}
	}
	h.mu.Unlock()
	if len(addresses) != 3 {
		t.Errorf("three streams have the addresses %v", addresses)
	}
	p.ask(3, "KILL\r\n", "+OK\r\n")
	p.awaitEnd(2, mux.KindAbort)
	p.send(dataFrame(2, "PING\r\n") + dataFrame(1, "PING\r\n") + frameOf(mux.KindEnd, 1, 0, ""))
	p.ask(1, "", "+PONG\r\n")
	p.awaitEnd(1, mux.KindClose)
	p.ask(3, "PING\r\n", "+PONG\r\n")
	p.Close()
	eventually(t, "the link has taken its last stream along", func() bool { return h.opened() == 0 })
}

func TestStalledStreamDelaysNoOther(t *testing.T) {
	p := dialLink(t, start(t, Config{}, &echo{}), 0)
	p.open(1, 2)
	reply := "$1000000\r\n" + strings.Repeat("x", 1_000_000) + "\r\n"
	p.ask(1, "FILL 1000000\r\n", reply[:mux.InitialWindow])
	p.ask(2, "PING\r\n", "+PONG\r\n")
	p.send(frameOf(mux.KindCredit, 1, len(reply), ""))
	p.ask(1, "", reply[mux.InitialWindow:])
}

func TestHeldStreamPushesBackOnlyIfItMay(t *testing.T) {
	for first, mayPushBack := range map[string]bool{"PUSHBACK\r\n": true, "AUTH\r\n": false} {
		p := dialLink(t, start(t, Config{}, &echo{}), 0)
		p.open(1, 2)
		p.ask(1, first+"HOLD\r\n", "+OK\r\n+OK\r\n")
		const plenty = streamAheadMax + 8<<20
		pings, sent := strings.Repeat("PING\r\n", 100_000), 0
		for n := 1; n > 0 && sent < plenty; sent += n {
			n = p.offer(1, pings)
			for range 10 { // Each PING forces a loop iteration, in which stream 1 reads its buffered input.
				p.ask(2, "PING\r\n", "+PONG\r\n")
			}
		}
		if sent < streamAheadMax || sent < plenty != mayPushBack {
			t.Errorf("after %q the stream has taken %d bytes", first, sent)
		}
		p.send(frameOf(mux.KindEnd, 1, 0, ""))
		p.awaitEnd(1, mux.KindClose)
	}
}

func TestLinkOfAnUnrulyPeerIsClosed(t *testing.T) {
	h := &echo{}
	s := start(t, Config{Limits: &resp.Limits{Unauthenticated: true}}, h)
	for name, frames := range map[string]string{
		"garbage":           "*1\r\n$4\r\nPING\r\n",
		"a number again":    openFrame(1),
		"an unknown stream": dataFrame(2, "PING\r\n"),
		"data after an end": dataFrame(1, "WORK\r\n") + frameOf(mux.KindEnd, 1, 0, "") + dataFrame(1, "PING\r\n"),
		"too much credit":   frameOf(mux.KindCredit, 1, 1<<30, ""),
	} {
		t.Run(name, func(t *testing.T) {
			p := dialLink(t, s, 0)
			p.send(openFrame(1) + frames)
			if _, err := io.Copy(io.Discard, p); err != nil && strings.Contains(err.Error(), "timeout") {
				t.Error("the link stays open")
			}
		})
	}
	c := dial(t, s)
	c.send("KILL\r\n") // Close the connection that is still on hold (ForServer), which has outlived its link.
	c.expect("+OK")
}

func TestLinkAdmitsOnlyWhatANewConnectionWould(t *testing.T) {
	s := start(t, Config{}, &echo{})
	p := dialLink(t, s, 0)
	p.open(1)
	p.ask(1, "PING\r\n", "+PONG\r\n")
	s.SetTLS(&tls.Config{}) // A new TLS configuration does not affect a plain link.
	p.open(2)
	p.ask(2, "PING\r\n", "+PONG\r\n")
	s.CloseListeners()
	p.open(3)
	p.awaitEnd(3, mux.KindRefuse)
	p.ask(1, "PING\r\n", "+PONG\r\n")
}

func TestRejectedStreamIsToldWhy(t *testing.T) {
	s := start(t, Config{}, &echo{onOpen: func(c *Conn) []byte {
		if c.Origin().IsValid() {
			return []byte("-full\r\n")
		}
		return nil
	}})
	p := dialLink(t, s, 0)
	p.open(1)
	p.ask(1, "PING\r\n", "-full\r\n")
	p.awaitEnd(1, mux.KindClose)
	first := s.Loops()[0]
	if n := first.EmptyLinks(); n != 1 {
		t.Errorf("%d links count as empty", n)
	}
	p.Close()
	eventually(t, "the link is forgotten", func() bool { return first.EmptyLinks() == 0 })
}

func TestLinksSpreadOverTheLoops(t *testing.T) {
	loops := make(chan int, 1)
	s := start(t, Config{Loops: 3}, &echo{onOpen: func(c *Conn) []byte {
		if c.Origin().IsValid() {
			loops <- c.Loop().Index
		}
		return nil
	}})
	for _, number := range []int{8, 7, 6} {
		p := dialLink(t, s, number)
		p.open(1)
		p.ask(1, "PING\r\n", "+PONG\r\n")
		if got := <-loops; got != number%3 {
			t.Errorf("link %d is on loop %d", number, got)
		}
	}
}

func TestStreamPortsAreDistinctUntilNoneIsLeft(t *testing.T) {
	var ports streamPorts
	host, seen := netip.MustParseAddr("192.0.2.1"), map[uint16]bool{}
	for port, found := ports.take(host); found; port, found = ports.take(host) {
		if seen[port] || port >= ephemeralPortMin && len(seen) < ephemeralPortMin-streamPortMin {
			t.Fatalf("port %d is given after %d others", port, len(seen))
		}
		seen[port] = true
	}
	ports.give(host, 5000)
	if port, _ := ports.take(host); port != 5000 || len(seen) != 1<<16-streamPortMin {
		t.Errorf("after %d ports, the one that was freed is not given, but %d", len(seen), port)
	}
}

// FuzzLink checks that the server survives any input on a link, and closes every connection that it has opened.
func FuzzLink(f *testing.F) {
	f.Add([]byte(openFrame(1) + dataFrame(1, "PING\r\nQUIT\r\n") + openFrame(2) + dataFrame(2, "HOLD\r\n*1\r\n$")))
	f.Add([]byte(openFrame(1) + frameOf(mux.KindClose, 1, 0, "") + frameOf(mux.KindCredit, 1, 5, "")))
	h := &echo{}
	s := start(f, Config{Limits: &resp.Limits{Unauthenticated: true}}, &quietEcho{h})
	f.Fuzz(func(t *testing.T, frames []byte) {
		p := dialLink(t, s, 0)
		_, _ = p.Write(frames) // The server may have closed.
		_ = p.Conn.(*net.TCPConn).CloseWrite()
		_, _ = io.Copy(io.Discard, p)
		eventually(t, "all is closed", func() bool { return h.opened() == 0 && s.Loops()[0].EmptyLinks() == 0 })
	})
}

// quietEcho is an echo handler that runs every command but SHARE, HOLD and QUIT as a PING, since some of the others
// need setup by a test.
type quietEcho struct{ *echo }

func (h *quietEcho) Run(r *Round) {
	for i := range r.Commands {
		if cmd := &r.Commands[i]; cmd.Err == nil && !strings.Contains(" SHARE HOLD QUIT ", " "+string(cmd.Args[0])+" ") {
			cmd.Args = [][]byte{[]byte("PING")}
		}
	}
	h.echo.Run(r)
}

func TestLinkAnswersPingsAndEndsByName(t *testing.T) {
	h := &echo{}
	s := start(t, Config{}, h)
	old, other := dialLink(t, s, 0), dialLink(t, s, 0)
	old.open(1)
	var ping mux.Outbox
	ping.Ping(mux.Ping{Name: 7, Period: time.Hour})
	old.send(string(ping.Next(mux.InitialWindow)))
	want := frameOf(mux.KindPong, 0, 0, "")
	got := make([]byte, len(want))
	if _, err := io.ReadFull(old.in, got); err != nil || string(got) != want {
		t.Fatalf("a ping gets %q, %v", got, err)
	}

	other.send(string(mux.AppendDrop(mux.AppendDrop(nil, 0), 8)))
	other.open(1)
	other.ask(1, "ECHO a\r\n", "$1\r\na\r\n")
	old.ask(1, "ECHO b\r\n", "$1\r\nb\r\n")
	other.send(string(mux.AppendDrop(nil, 7)))
	eventually(t, "the named link's stream is closed", func() bool { return h.opened() == 1 })
	other.ask(1, "ECHO c\r\n", "$1\r\nc\r\n")
}

func TestOnlyTheLatestMigrationOfAKnownStreamCounts(t *testing.T) {
	h := &echo{}
	s := start(t, Config{}, h)
	old, overtaken, next := dialLink(t, s, 0), dialLink(t, s, 0), dialLink(t, s, 0)
	old.streams[0] = new(farStream) // It takes the frames of the link itself.
	var first mux.Outbox
	first.AllowMigration()
	first.Ping(mux.Ping{Name: 7, Period: time.Hour})
	old.send(string(first.Next(mux.InitialWindow)))
	old.open(1, 2)
	old.ask(1, "PING\r\n", "+PONG\r\n")
	migrate := func(p *frontPort, id uint32, name, attempt byte, want mux.Kind) {
		t.Helper()
		p.streams[id] = &farStream{credit: mux.InitialWindow}
		p.send(frameOf(mux.KindMigrate, id, 16, string([]byte{7: name, 11: 1, 15: attempt})))
		p.awaitEnd(id, want)
		p.streams[id].endBy = 0
	}
	migrate(next, 1, 8, 2, mux.KindRefuse)
	migrate(next, 2, 7, 2, mux.KindResume)
	migrate(overtaken, 1, 7, 1, mux.KindRefuse)
	old.send(dataFrame(1, "QUIT\r\n"))
	next.send(frameOf(mux.KindResume, 2, 8, string([]byte{3: 3, 5: 1, 7: 0})))
	next.ask(2, "ECHO a\r\n", "NG\r\n$1\r\na\r\n")
	old.Close()
	eventually(t, "only the stream that has migrated is left", func() bool { return h.opened() == 1 })
	next.ask(2, "PING\r\n", "+PONG\r\n")
}

func TestLateInputRunsOnlyForStreamsThatOutlastTheChallenge(t *testing.T) {
	h := &echo{}
	p := dialLink(t, start(t, Config{}, h), 0)
	p.streams[0] = new(farStream) // It takes the frames of the link itself.
	p.open(1, 2, 3)
	var o mux.Outbox
	o.AllowChallenges()
	o.Ping(mux.Ping{Name: 7, Period: time.Millisecond, Unreachable: sweepEvery})
	p.send(string(o.Next(mux.InitialWindow)))
	for range 4 { // The server sends a pong in each sweep.
		p.streams[0].endBy = 0
		p.await(func() bool { return p.streams[0].endBy != 0 })
	}

	o = mux.Outbox{}
	o.Ping(mux.Ping{Name: 7, Period: time.Hour, Unreachable: time.Hour})
	p.send(dataFrame(1, "ECHO late\r\n") + dataFrame(2, "ECHO a\r\n") + frameOf(mux.KindEnd, 2, 1, "") +
		dataFrame(3, "ECHO b\r\n") + string(o.Next(mux.InitialWindow)))
	p.await(func() bool { return p.challenge != 0 })
	p.send(frameOf(mux.KindClose, 1, 0, "") + frameOf(mux.KindChallenge, 0, int(p.challenge), ""))
	p.ask(3, "ECHO c\r\n", "$1\r\nb\r\n$1\r\nc\r\n")
	p.awaitEnd(2, mux.KindClose)
	if late, halfClosed := p.streams[1].got, p.streams[2].got; len(late) > 0 || string(halfClosed) != "$1\r\na\r\n" {
		t.Errorf("the abandoned stream gets %q, and the half-closed one %q", late, halfClosed)
	}
}
