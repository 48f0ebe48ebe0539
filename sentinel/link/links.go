package link

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"

	"valkey/internal/names"
	"valkey/internal/sockets"
)

// Role is what a connection is for.
type Role uint8

// The roles.
const (
	Commands Role = iota
	PubSub
)

// Target says what to connect to.
type Target struct {
	// Link is a number that the owner chooses to identify the peer. Events carry it.
	Link uint64
	Role Role
	// Host is an IP address, or a name that is resolved on each dial.
	Host string
	Port int
	// Insist starts further dial attempts in quick succession while the peer does not answer. Use it sparingly: a slow
	// peer may see extra connections that send nothing.
	Insist bool
	// LogIn, if set, runs before anything else is sent, and returns the connection to use from then on.
	LogIn func(net.Conn) (net.Conn, error)
	// Setup lists the commands to send first, such as AUTH, CLIENT SETNAME and SUBSCRIBE. Their replies are not reported;
	// a failed login shows in the replies to PING.
	Setup [][]string
}

// Kind says what an event is.
type Kind uint8

// The kinds of events.
const (
	// Up means that the connection is open and Setup is being sent. Text is the local IP address.
	Up Kind = iota
	// Down means that the connection could not be opened, or has ended. Text is the reason.
	Down
	// Reply is the answer to a Send.
	Reply
	// Message is a message on a subscribed channel. Text is its payload.
	Message
	// Resolved is the answer to Resolve. Text is the IP address, or empty if there is none.
	Resolved
	// Rehearsed is the outcome of [Links.Rehearse], a trial of commands on a temporary connection. Text says why replies
	// are missing, if any are.
	Rehearsed
)

// Event is what happened to a connection.
type Event struct {
	Kind Kind
	Link uint64
	Role Role
	// Seq is the sequence number of the Send that a Reply answers.
	Seq uint64
	// Text depends on Kind. For a Reply it is the status, string or number, or an error with a leading "-", and Items has
	// the elements of an array. For a transaction these describe the reply to EXEC; if EXEC fails, Items has the errors
	// with which the queued commands were refused.
	Text  string
	Items []string
	// Host is the name that was passed to Resolve.
	Host string

	// Answers holds the replies to the commands sent by [Links.Rehearse].
	Answers []Answer

	from *conn
}

// Dialer holds the settings for opening connections.
type Dialer struct {
	// Source is the local IP address. If it is empty, the system chooses.
	Source string
	// TLS is nil for plain TCP.
	TLS *tls.Config
	// Unacknowledged is how long sent data may go unacknowledged before the kernel ends the connection. With 0 the
	// system's default applies, which is about 15 minutes.
	Unacknowledged time.Duration
	// Names has the last known addresses of host names. With nil, every dial waits for its lookup.
	Names *names.Book
}

// Links is the set of a sentinel's outgoing connections.
type Links struct {
	dialer    Dialer
	open      map[key]*conn
	resolving map[string]bool
	// events queues events for the owner. Senders block while it is full.
	events  chan Event
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

type key struct {
	link uint64
	role Role
}

// New returns a Links without connections.
func New(dialer Dialer) *Links {
	ctx, cancel := context.WithCancel(context.Background())
	return &Links{dialer: dialer, open: map[key]*conn{}, resolving: map[string]bool{},
		events: make(chan Event, eventsMax), ctx: ctx, cancel: cancel}
}

// SetDialer changes how the next connections are opened.
func (l *Links) SetDialer(dialer Dialer) { l.dialer = dialer }

// Events returns the channel of events. The owner must pass each event to Take before acting on it.
func (l *Links) Events() <-chan Event { return l.events }

// Take reports whether the owner should act on e. It returns false for an event from a connection that has since been
// closed, even if a new connection has the same link number.
func (l *Links) Take(e Event) bool {
	if e.Kind == Resolved {
		delete(l.resolving, e.Host)
		return true
	}
	if e.Kind == Rehearsed {
		return true
	}
	k := key{e.Link, e.Role}
	if l.open[k] != e.from {
		return false
	}
	if e.Kind == Down {
		delete(l.open, k)
	}
	return true
}

// Connect starts to open a connection; an Up or Down event will follow. Any existing connection with the same link
// number and role is closed.
func (l *Links) Connect(t Target) {
	l.Disconnect(t.Link, t.Role)
	c := newConn(l, t)
	l.open[key{t.Link, t.Role}] = c
	l.running.Go(c.run) // The goroutine ends when the connection ends or is closed.
}

// Disconnect closes a connection, or aborts its dial. Take rejects any remaining events from it.
func (l *Links) Disconnect(link uint64, role Role) {
	k := key{link, role}
	if c := l.open[k]; c != nil {
		delete(l.open, k)
		c.close()
	}
}

// Send sends one command, or a transaction from MULTI to EXEC, on a command connection. One Reply event with seq
// follows, or else Down. It returns false if the connection is not up.
func (l *Links) Send(link, seq uint64, commands [][]string) bool {
	c := l.open[key{link, Commands}]
	return c != nil && c.send(pending{seq: seq, left: len(commands)}, commands)
}

// Resolve looks up a host name in the background; a Resolved event follows. It does nothing if a lookup of that name is
// already in progress.
func (l *Links) Resolve(host string) {
	if l.resolving[host] {
		return
	}
	l.resolving[host] = true
	l.running.Go(func() { // The goroutine ends when the resolver answers, or with Close.
		ctx, cancel := context.WithTimeout(l.ctx, dialTimeout)
		defer cancel()
		text := ""
		if found, err := net.DefaultResolver.LookupIPAddr(ctx, host); err == nil && len(found) > 0 {
			text = pick(found)
		}
		select {
		case l.events <- Event{Kind: Resolved, Host: host, Text: text}:
		case <-l.ctx.Done():
		}
	})
}

// pick prefers an IPv4 address, which is what most fleets listen on.
func pick(found []net.IPAddr) string {
	for _, a := range found {
		if a.IP.To4() != nil {
			return a.String()
		}
	}
	return found[0].String()
}

// Close closes all connections, and waits for their goroutines to end.
func (l *Links) Close() {
	l.cancel()
	for k := range l.open {
		l.Disconnect(k.link, k.role)
	}
	l.running.Wait()
}

// errSource is returned if Dialer.Source is not an IP address.
var errSource = errors.New("bind-source-addr is no address")

// Dial opens a connection, with TLS if configured. With insisting, it starts further attempts while the peer does not
// answer; see Target.Insist.
func (d Dialer) Dial(ctx context.Context, host string, port int, insisting bool) (net.Conn, error) {
	byName := names.Dialer{Book: d.Names, Connect: d.connect, TLS: d.TLS, ReportsRefusal: true}
	if insisting {
		byName.Connect = func(ctx context.Context, address string) (net.Conn, error) {
			return insist(ctx, func(ctx context.Context) (net.Conn, error) { return d.connect(ctx, address) })
		}
	}
	address := net.JoinHostPort(host, strconv.Itoa(port))
	c, err := byName.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	byName.Learn(address) // A new connection often means a new process.
	if d.TLS == nil {
		return c, nil
	}
	secured := tls.Client(c, d.TLS)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = c.Close() // The handshake's error is the one to report.
		return nil, err
	}
	return secured, nil
}

// connect opens a TCP connection to an ip:port.
func (d Dialer) connect(ctx context.Context, address string) (net.Conn, error) {
	dialer := net.Dialer{Control: d.control}
	if d.Source != "" {
		ip := net.ParseIP(d.Source)
		if ip == nil {
			return nil, errSource
		}
		dialer.LocalAddr = &net.TCPAddr{IP: ip}
	}
	c, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return sockets.Quiet(c), nil
}

// tcpUserTimeout is TCP_USER_TIMEOUT, which package syscall lacks.
const tcpUserTimeout = 0x12

// control sets TCP_USER_TIMEOUT on a new socket. A failure is ignored, so that a kernel without the option still
// connects.
func (d Dialer) control(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(d.Unacknowledged.Milliseconds()))
	})
}
