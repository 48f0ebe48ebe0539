// Package proxy is a TCP relay between two servers of a test, which breaks the link on command: after a given number of
// bytes in one direction it closes, resets, stalls, or discards what follows.
//
// Nothing in it is random: the same faults at the same bytes have the same effect. A test draws them from a generator
// with a seed that it prints. The proxy's address stays the same when the target moves, as it does when a server
// restarts.
//
// A Proxy may be used from several goroutines. Start reading at [Fault].
package proxy

import (
	"fmt"
	"net"
	"sync"
	"testing"
	"time"
)

// Direction is the direction in which bytes flow through the proxy.
type Direction int

// The two directions.
const (
	Up   Direction = iota // Up is from the client to the target.
	Down                  // Down is from the target to the client.
)

// Kind is what a fault does when its byte is reached.
type Kind int

// The kinds of fault.
const (
	Cut   Kind = iota // Cut closes both sides, after the bytes before the fault have been passed on.
	Reset             // Reset is like Cut with a TCP reset, so bytes in flight may be lost.
	// Stall stops reading in that direction: the sender's buffers fill up, and the connection stays open.
	Stall
	Lose // Lose reads and discards everything in that direction: a one-way cut.
)

func (k Kind) String() string { return [...]string{"cut", "reset", "stall", "lose"}[k] }

func (d Direction) String() string { return [...]string{"up", "down"}[d] }

// Fault breaks one connection after exactly After bytes of a direction.
type Fault struct {
	Kind  Kind
	Dir   Direction
	After int64
}

func (f Fault) String() string { return fmt.Sprintf("%v after %d bytes %v", f.Kind, f.After, f.Dir) }

const (
	chunkMax = 32 << 10 // the most bytes that are passed on at once
	dialMax  = 5 * time.Second
)

// Proxy relays connections to its target.
type Proxy struct {
	// Addr is the address on which the proxy listens.
	Addr string

	listener net.Listener
	mu       sync.Mutex
	target   string
	closed   bool
	// faults are queued for the next connections, one each.
	faults []Fault
	// piece is the most bytes that are passed on at once.
	piece    int
	delay    time.Duration
	passed   [2]int64
	accepted int
	links    map[*link]struct{}
	running  sync.WaitGroup
}

// New listens on a free port; everything ends with the test.
func New(t testing.TB, target string) *Proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatalf("proxy: %v", err)
	}
	p := &Proxy{Addr: l.Addr().String(), listener: l, target: target, piece: chunkMax, links: map[*link]struct{}{}}
	p.running.Add(1)
	go p.accept() // owned by the Proxy; ends when the listener is closed
	t.Cleanup(p.Close)
	return p
}

// Close ends the relay and every connection.
func (p *Proxy) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.listener.Close()
	p.Sever()
	p.running.Wait()
}

// SetTarget relays future connections to addr.
func (p *Proxy) SetTarget(addr string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = addr
}

// Break queues faults, one for each of the next connections. Later connections have no fault.
func (p *Proxy) Break(f ...Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults = append(p.faults, f...)
}

// Mend cancels the faults that have not struck yet. It does not undo a fault that has struck: see Sever.
func (p *Proxy) Mend() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults = nil
	for l := range p.links {
		l.forget()
	}
}

// SetPace makes the proxy pass on at most piece bytes at once, and wait for delay before each piece. A reader then sees
// fragmented messages, or a slow link.
func (p *Proxy) SetPace(piece int, delay time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.piece, p.delay = min(max(piece, 1), chunkMax), delay
}

// Sever closes all current connections. New connections are still accepted.
func (p *Proxy) Sever() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for l := range p.links {
		l.close(false)
	}
}

// BreakNow gives every current connection the fault f, whose After counts from now.
func (p *Proxy) BreakNow(f Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for l := range p.links {
		l.arm(f)
	}
}

// Passed is how many bytes have been passed on in a direction.
func (p *Proxy) Passed(d Direction) int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.passed[d]
}

// Accepted returns the number of connections relayed so far.
func (p *Proxy) Accepted() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.accepted
}

// Open returns the number of open connections.
func (p *Proxy) Open() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.links)
}

func (p *Proxy) accept() {
	defer p.running.Done()
	for {
		conn, err := p.listener.Accept()
		if err != nil {
			return
		}
		p.running.Add(1)
		go p.relay(conn.(*net.TCPConn)) // owned by the Proxy; ends with its two connections
	}
}

// relay serves one connection until both its directions have ended.
func (p *Proxy) relay(near *net.TCPConn) {
	defer p.running.Done()
	defer func() { _ = near.Close() }()
	p.mu.Lock()
	target := p.target
	p.mu.Unlock()
	conn, err := net.DialTimeout("tcp", target, dialMax)
	if err != nil {
		return // The client sees a close, as if the host were down.
	}
	far := conn.(*net.TCPConn)
	defer func() { _ = far.Close() }()
	l := &link{p: p, near: near, far: far, done: make(chan struct{})}
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return
	}
	p.accepted++
	if len(p.faults) > 0 {
		l.arm(p.faults[0])
		p.faults = p.faults[1:]
	}
	p.links[l] = struct{}{}
	p.mu.Unlock()
	var both sync.WaitGroup
	both.Go(func() { l.pass(near, far, Up) })   // Both goroutines end with the link.
	both.Go(func() { l.pass(far, near, Down) }) // The first to end closes both connections.
	both.Wait()
	p.mu.Lock()
	delete(p.links, l)
	p.mu.Unlock()
}
