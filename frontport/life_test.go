package frontport

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

// startWithOrders runs a front port with Options.Orders set. The returned function sends an Order, and waits until the
// listener is closed.
func startWithOrders(t *testing.T, l net.Listener, primary *net.TCPAddr) (*sentinel, func(Order)) {
	t.Helper()
	orders, watched := make(chan Order), watchedListener{l, make(chan struct{}, 2)}
	s := start(t, watched, primary, func(o *Options) { o.Orders = orders })
	return s, func(order Order) {
		orders <- order
		<-watched.closed
	}
}

type watchedListener struct {
	net.Listener
	closed chan struct{}
}

func (l watchedListener) Close() error {
	defer func() { l.closed <- struct{}{} }()
	return l.Listener.Close()
}

func expectEnd(t *testing.T, c net.Conn) {
	t.Helper()
	if rest, err := io.ReadAll(c); err != nil || len(rest) > 0 {
		t.Fatalf("got %q, %v; want the connection's end", rest, err)
	}
}

func TestRetiredPortServesAndFollowsItsClients(t *testing.T) {
	l := listen(t)
	s, give := startWithOrders(t, l, echo(t, "a"))
	c := connect(t, l)
	expect(t, c, "a")
	give(Retire)
	_, _ = io.WriteString(c, "still")
	expect(t, c, "still")
	s.name(echo(t, "b"))
	expectEnd(t, c)
}

// The server answers only when its input has ended, so the drain never sees a quiet moment and has to cut the input
// off.
func TestDrainDeliversTheReplyThatIsOwed(t *testing.T) {
	asked := make(chan struct{}, 1)
	slow := serve(t, func(c net.Conn) {
		_, _ = io.WriteString(c, "a")
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			asked <- struct{}{}
			_, _ = io.Copy(io.Discard, c)
			_, _ = io.WriteString(c, "reply")
		}
	})
	l := listen(t)
	_, give := startWithOrders(t, l, slow)
	idle, waiting := connect(t, l), connect(t, l)
	expect(t, idle, "a")
	expect(t, waiting, "a")
	_, _ = io.WriteString(waiting, "?")
	<-asked
	give(Drain)
	expectEnd(t, idle)
	expect(t, waiting, "reply")
	expectEnd(t, waiting)
}

func TestDrainWaitsForAQuietMoment(t *testing.T) {
	const due, over = time.Second, 10 * time.Second
	for name, c := range map[string]struct {
		client, server end
		from           time.Duration
	}{
		"idle":           {from: due},
		"just answered":  {server: end{leaving: leaving{spoke: true}}, from: due + drainGrace},
		"awaits a reply": {client: end{leaving: leaving{spokeLast: true}}, from: over + drainGrace},
		"reads slowly":   {client: end{unsent: []byte("reply")}, from: over + drainGrace},
		"is read slowly": {server: end{unsent: []byte("request")}, from: over + drainGrace},
	} {
		c.client.peer = &c.server
		c.client.due = due
		if d := (drain{over: over}); d.releases(&c.client, c.from-1) || !d.releases(&c.client, c.from) {
			t.Errorf("%s: the connection does not end from %v on", name, c.from)
		}
	}
}

func TestStandbyComesAfterTheRouteAndBeforeTheClients(t *testing.T) {
	l, standing := listen(t), make(chan struct{})
	s := start(t, l, nil, func(o *Options) {
		o.Standby = func() bool {
			standing <- struct{}{}
			<-t.Context().Done()
			return false
		}
	})
	c := connect(t, l)
	select {
	case <-standing:
		t.Fatal("the port stands by without a primary")
	case <-time.After(50 * time.Millisecond):
	}
	s.name(echo(t, "a"))
	<-standing
	_ = l.(*net.TCPListener).SetDeadline(time.Now().Add(patience))
	taken, err := l.Accept()
	if err != nil || taken.RemoteAddr().String() != c.LocalAddr().String() {
		t.Fatalf("the client was not left to another process: %v", err)
	}
	taken.Close()
}
