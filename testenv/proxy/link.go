package proxy

import (
	"io"
	"net"
	"sync"
	"time"
)

// link is one relayed connection.
type link struct {
	p         *Proxy
	near, far *net.TCPConn
	// done is closed by close.
	done chan struct{}
	once sync.Once

	// mu guards fault. It is taken after the proxy's mutex.
	mu sync.Mutex
	// fault is the pending fault, or nil. Its After counts down as bytes pass.
	fault *Fault
}

func (l *link) arm(f Fault) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fault = &f
}

func (l *link) forget() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fault = nil
}

// allowance returns how many of n bytes may pass in direction d, and the fault that strikes after them, if any.
func (l *link) allowance(d Direction, n int) (pass int, broken *Fault) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fault == nil || l.fault.Dir != d {
		return n, nil
	}
	if int64(n) < l.fault.After {
		l.fault.After -= int64(n)
		return n, nil
	}
	pass = int(l.fault.After)
	broken, l.fault = l.fault, nil
	return pass, broken
}

func (l *link) close(reset bool) {
	l.once.Do(func() {
		if reset {
			_ = l.near.SetLinger(0) // A zero linger only turns the close into a reset, so an error does not matter.
			_ = l.far.SetLinger(0)
		}
		close(l.done)
		_, _ = l.near.Close(), l.far.Close() // Both connections are finished with, whatever Close returns.
	})
}

// pass copies one direction until the connection ends or a fault strikes.
func (l *link) pass(from, to *net.TCPConn, d Direction) {
	// A fault at byte 0 happens before anything is read.
	buf := make([]byte, chunkMax)
	if _, f := l.allowance(d, 0); f != nil {
		l.breakWith(*f, from)
		return
	}
	for {
		l.p.mu.Lock()
		piece, delay := l.p.piece, l.p.delay
		l.p.mu.Unlock()
		n, err := from.Read(buf[:piece])
		if delay > 0 && !l.wait(delay) {
			return
		}
		pass, f := l.allowance(d, n)
		l.p.mu.Lock()
		l.p.passed[d] += int64(pass)
		l.p.mu.Unlock()
		if _, e := to.Write(buf[:pass]); e != nil && err == nil {
			err = e
		}
		if f != nil {
			l.breakWith(*f, from)
			return
		}
		if err != nil {
			l.close(false)
			return
		}
	}
}

// breakWith applies a fault. Afterwards nothing more passes in that direction.
func (l *link) breakWith(f Fault, from io.Reader) {
	switch f.Kind {
	case Cut:
		l.close(false)
	case Reset:
		l.close(true)
	case Stall:
		<-l.done
	case Lose:
		_, _ = io.Copy(io.Discard, from) // ends with the connection
		l.close(false)
	}
}

// wait sleeps for d, and returns false if the link is closed first.
func (l *link) wait(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-l.done:
		return false
	}
}
