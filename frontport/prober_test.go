package frontport

import (
	"crypto/tls"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"valkey/frontend/resp"
	"valkey/frontport/core"
	"valkey/frontport/core/paths"
)

func TestProbeTellsHowAServerAnswers(t *testing.T) {
	p := newProber(t.Context(), &port{options: Options{Log: zerolog.Nop()}, follower: new(follower)})
	for answer, want := range map[string]paths.Result{
		"+OK\r\n":                                 paths.Serving,
		"-ERR unknown command 'QUIT'\r\n":         paths.Serving,
		"+UNAVAILABLE it is a replica\r\n":        paths.Unavailable,
		"+UNAVAILABLE it is loading its data\r\n": paths.Refusing,
		"-ERR max number of clients reached\r\n":  paths.Refusing,
		"":                                        paths.Unreachable,
	} {
		server := serve(t, func(c net.Conn) {
			_, _ = resp.NewReader(c).Read()
			_, _ = io.WriteString(c, answer)
		})
		if got := p.try(paths.Probe{Address: server.String(), IsOfPrimary: true, Asks: true}); got.Result != want {
			t.Errorf("%q gives %+v", answer, got)
		}
	}
	if got := p.try(paths.Probe{Address: gone(t).String()}); got.Result != paths.Unreachable {
		t.Errorf("a closed port gives %+v", got)
	}
}

func TestProbeUsesSmallPackets(t *testing.T) {
	segments := make(chan int, 1)
	server := serve(t, func(c net.Conn) {
		raw, err := c.(syscall.Conn).SyscallConn()
		bytes := 0
		if err == nil {
			_ = raw.Control(func(fd uintptr) {
				bytes, _ = syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG)
			})
		}
		segments <- bytes
	})
	p := newProber(t.Context(), &port{options: Options{Log: zerolog.Nop()}, follower: new(follower)})
	p.try(paths.Probe{Address: server.String(), IsOfPrimary: true, Asks: true})
	if bytes := <-segments; bytes == 0 || bytes > 536 {
		t.Errorf("the server may answer with %d bytes in a packet", bytes)
	}
}

func TestServerThatClosesBeforeTheHandshakeIsFullUnlessLinksHaveEnded(t *testing.T) {
	server := serve(t, func(c net.Conn) { _, _ = c.Read(make([]byte, 1)) }).String()
	for name, c := range map[string]struct {
		answer *support
		links  int64
		isOld  bool
		isFull bool
	}{
		"no client has come yet": {isFull: true},
		"it keeps no sessions":   {answer: &support{err: core.ErrNoSessions}, isFull: true},
		"a link works":           {answer: &support{}, links: 1, isFull: true},
		"its links have ended":   {answer: &support{}},
		"it is an old server":    {answer: &support{}, isOld: true, isFull: true},
	} {
		f := &port{options: Options{Log: zerolog.Nop()}, follower: new(follower), stats: new(stats)}
		f.options.SessionTLS = &SessionTLS{}
		f.follower.tls.Store(&tls.Config{ServerName: "primary", MinVersion: tls.VersionTLS12})
		f.stats.pools[core.ServingLinks].Store(c.links)
		r := &route{primary: server}
		r.isAdapted.Store(c.isOld)
		if c.answer != nil {
			c.answer.done = make(chan struct{})
			close(c.answer.done)
			r.support.Store(c.answer)
		}
		f.follower.route.Store(r)
		got := newProber(t.Context(), f).try(paths.Probe{Address: server, IsOfPrimary: true, Asks: true, UsesTLS: true})
		if got.IsFull != c.isFull || got.Result == paths.Serving {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestCertificatesOfARelayCountOnlyForItsUnixSocket(t *testing.T) {
	strict := &tls.Config{Certificates: serverCertificates(t), ClientAuth: tls.RequireAnyClientCert}
	server := serve(t, func(c net.Conn) {
		_ = tls.Server(c, strict).Handshake()
		_, _ = io.Copy(io.Discard, c) // Closing with unread input could destroy the alert.
	}).String()
	for hasUnixSocket, want := range map[bool]paths.Result{false: paths.Serving, true: paths.Distrusted} {
		f := &port{options: Options{Log: zerolog.Nop()}, follower: new(follower), hasUnixSocket: hasUnixSocket}
		f.follower.tls.Store(&tls.Config{InsecureSkipVerify: true})
		if got := newProber(t.Context(), f).try(paths.Probe{Address: server, Asks: true, UsesTLS: true}); got.Result != want {
			t.Errorf("with a Unix socket: %v; the outcome is %+v", hasUnixSocket, got)
		}
	}
}

func TestProbeHearsAnAnswerThatComesAfterItsTimeout(t *testing.T) {
	isFree := make(chan struct{})
	server := serve(t, func(c net.Conn) {
		select {
		case <-isFree:
			_, _ = io.WriteString(c, "+OK\r\n")
		case <-t.Context().Done():
		}
	}).String()
	p := newProber(t.Context(), &port{options: Options{Log: zerolog.Nop()}, follower: new(follower), started: time.Now()})
	probe := paths.Probe{Address: server, IsOfPrimary: true, Asks: true}
	p.table.Follow(paths.Scene{Primary: server, Servers: []string{server}, CanAsk: true}, 1)
	p.table.Due(1)
	outcome := p.try(probe)
	p.use(func(t *paths.Table, _ time.Duration) { t.Record(server, outcome, time.Hour) }) // So no other probe is due.
	freedAt := p.port.now()
	close(isFree)
	p.port.running.Wait()
	if last, since := p.table.Failure(); last.Result != paths.Silent || since < freedAt {
		t.Errorf("after an answer at %v, the outcome is %+v since %v", freedAt, last, since)
	}
}
