package sockets

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// gatedPair returns the reader of a Gated connection, brisk or not, and its peer.
func gatedPair(t *testing.T, isBrisk bool) (*Receiver, *net.TCPConn) {
	t.Helper()
	procs := runtime.GOMAXPROCS(2)
	t.Cleanup(func() { runtime.GOMAXPROCS(procs) })
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	near, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	far, farErr := l.AcceptTCP()
	g, err := NewGated(near)
	if err = errors.Join(err, farErr); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { g.Close(); far.Close() })
	r := NewReceiver(g, func(bool) {})
	r.MayBeBrisk = isBrisk
	for r.isBrisk != isBrisk {
		_, _ = far.Write([]byte{0}) // A failure shows in the read.
		if _, err := r.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
	}
	return r, far
}

func TestGatedCarriesMoreThanTheBuffersHold(t *testing.T) {
	for _, isBrisk := range []bool{false, true} {
		r, far := gatedPair(t, isBrisk)
		sent := make([]byte, 16<<20)
		_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
		go func() {
			_, _ = io.CopyN(far, far, int64(len(sent))) // A failure shows in the echoed bytes.
			far.Close()
		}()
		go func() { _, _ = r.conn.Write(sent) }()
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, sent) {
			t.Fatalf("brisk %v: %d of %d bytes came back: %v", isBrisk, len(got), len(sent), err)
		}
	}
}

func TestReceiverReturnsToThePollerInASilence(t *testing.T) {
	r, far := gatedPair(t, true)
	waits := 0
	r.waits = func(begins bool) {
		if begins && !r.isBrisk {
			waits++
			_, _ = far.Write([]byte{1}) // A failure shows in the read.
		}
	}
	if n, err := r.Read(make([]byte, 1)); n != 1 || err != nil || waits == 0 {
		t.Errorf("%d bytes after %d waits in the poller: %v", n, waits, err)
	}
}

func TestEveryEndInterruptsAReceiver(t *testing.T) {
	for name, test := range map[string]struct {
		end  func(near *Gated, far *net.TCPConn)
		want error
	}{
		"close":    {func(near *Gated, _ *net.TCPConn) { near.Close() }, nil},
		"deadline": {func(near *Gated, _ *net.TCPConn) { _ = near.SetDeadline(time.Now()) }, os.ErrDeadlineExceeded},
		"hang-up":  {func(_ *Gated, far *net.TCPConn) { far.Close() }, io.EOF},
		"reset":    {func(_ *Gated, far *net.TCPConn) { _, _ = far.SetLinger(0), far.Close() }, syscall.ECONNRESET},
	} {
		for _, isBrisk := range []bool{false, true} {
			r, far := gatedPair(t, isBrisk)
			time.AfterFunc(time.Millisecond, func() { test.end(r.conn, far) })
			if _, err := r.Read(make([]byte, 1)); err == nil || test.want != nil && !errors.Is(err, test.want) {
				t.Errorf("%s, brisk %v: got %v, want %v", name, isBrisk, err, test.want)
			}
		}
	}
}

func TestGatedWriteEndsAtItsDeadlineOrAtClose(t *testing.T) {
	r, _ := gatedPair(t, false)
	g, b := r.conn, make([]byte, 64<<20)
	_ = g.SetWriteDeadline(time.Now().Add(time.Millisecond))
	if _, err := g.Write(b); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("at the deadline: %v", err)
	}
	_ = g.SetWriteDeadline(time.Time{})
	time.AfterFunc(time.Millisecond, func() { g.Close() })
	if _, err := g.Write(b); err == nil {
		t.Error("a closed connection has taken everything")
	}
}

func TestGatedExchangeAllocatesNothing(t *testing.T) {
	r, far := gatedPair(t, true)
	b := []byte{0}
	if n := testing.AllocsPerRun(100, func() {
		_, _ = far.Write(b)
		_, _ = r.Read(b)
		_, _ = r.conn.Write(b)
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
